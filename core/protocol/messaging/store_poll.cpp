#include "core/protocol/messaging/store_poll.hpp"

#include <algorithm>
#include <map>
#include <string_view>
#include <utility>

#include "core/base/mutation.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kPurgeEvery = std::chrono::minutes(1);
constexpr Duration kOldMessage = std::chrono::minutes(1);
constexpr const char* kHasFailed = "has failed";

std::string counted_text(std::uint64_t count, const char* one, const char* many) {
  return (count >= store::kMostCounted ? "at least " : "") + std::to_string(count) +
         (count == 1 ? one : many);
}

std::pair<std::uint32_t, std::string_view> place_in_round(const std::string& id) {
  return {id.empty() ? 0 : store::partition_of(id), id};
}
}  // namespace

template <class Find>
void StorePoll::ask(Round<Find>& round) {
  if (round.asking || !activations_.has_room() || !placement_.facts().active()) return;
  round.asking = true;
  round.next.partitions = placement_.facts().partitions().polled();
  ctx_.emit(effect::AskStore{round.next});
}

void StorePoll::on_counted(const store::Totals& totals, std::uint32_t format) {
  if (!std::exchange(totals_, totals)) next_purge_ = ctx_.now + kPurgeEvery;
  if (mutated(Mutation::never_polls)) return;
  marks_strays_ = format >= 3;
  delayed_.on_counted(totals);
  if (placement_.facts().active()) expiry_.on_polled(format);
  views_.on_polled(format);
  blocked_.on_polled(format);
  if (totals.messages == 0) receivers_.strays = marked_.strays = marked_.so_far = {};
  if (totals.messages != 0) ask(receivers_);
  if (totals.messages != 0 && marks_strays_) sweep();
  if (totals.reminders_due) ask(reminders_);
  if (ctx_.now < next_purge_) return;
  const bool purges = placement_.facts().partitions().polls(0);
  next_purge_ = purges ? kNever : ctx_.now + kPurgeEvery;
  if (purges) ctx_.emit(effect::AskStore{store::Purge{}});
}

void StorePoll::on_purged(const store::Purge::Answer& answer) {
  const auto writers = static_cast<std::uint32_t>(std::max<std::size_t>(feed_.alive().size(), 1));
  if (answer.more) return ctx_.emit(effect::AskStore{store::Purge{.writers = writers}});
  next_purge_ = ctx_.now + kPurgeEvery;
}

/// Null: it can take them.
const char* StorePoll::why_stray(const std::string& id) const {
  const auto* child = registry_.winner(id);
  if (child != nullptr && !child->is_entity() && child->value->failed) return kHasFailed;
  if (child != nullptr && !child->is_entity()) return child->durable() ? nullptr : "is not durable";
  const auto kind = activations_.kind_of(id);
  if (kind == EntityKind::durable) return nullptr;
  return kind == EntityKind::none ? "does not exist" : "is not durable";
}

void StorePoll::end_page(ReceiverRound& round, bool goes_on) {
  round.asking = false;
  if (round.next.after.empty())
    round.strays = std::exchange(round.so_far, {});
  else if (goes_on)
    ask(round);
}

void StorePoll::on(const store::FindReceivers& find, const store::FindReceivers::Answer& answer) {
  (find.strays ? marked_ : receivers_).next.after = answer.more ? answer.ids.back() : std::string();
  if (find.strays) return on_swept(answer);
  store::MarkStrays mark;
  for (const auto& id : answer.ids) {
    const auto* why = why_stray(id);
    if (why == nullptr) {
      calls_.ring(id);
      if (activations_.cannot_start(id)) receivers_.so_far.add(id, "cannot start; the log says why");
    } else if (const auto* child = registry_.winner(id);
               marks_strays_ && (child == nullptr || !child->durable())) {
      mark.ids.push_back(id);
    } else {
      receivers_.so_far.add(id, why);
    }
  }
  if (mark.ids.empty()) return end_page(receivers_, true);
  ctx_.emit(effect::AskStore{std::move(mark)});
}

void StorePoll::on(const store::MarkStrays& mark, const store::MarkStrays::Answer& answer) {
  if (!mark.stray) return ask(receivers_);
  auto changed = answer.ids.begin();
  for (const auto& id : mark.ids) {
    const bool is_marked = changed != answer.ids.end() && *changed == id;
    (is_marked ? marked_.strays : receivers_.so_far).add(id, why_stray(id));
    if (!is_marked) continue;
    ++changed;
    if (place_in_round(id) <= place_in_round(marked_.next.after)) marked_.so_far.add(id, why_stray(id));
  }
  end_page(receivers_, true);
}

/// With other partitions or entity types, any mark may be wrong. Then one sweep runs at full speed.
void StorePoll::sweep() {
  if (marked_.asking) return;
  const auto& owners = placement_.facts().partitions();
  if (swept_partitions_ != *owners.polled() || swept_types_ != *owners.types().offers) {
    swept_partitions_ = *owners.polled();
    swept_types_ = *owners.types().offers;
    marked_.next = {.most = kPage, .strays = true};
    marked_.so_far = {};
  }
  ask(marked_);
}

void StorePoll::on_swept(const store::FindReceivers::Answer& answer) {
  store::MarkStrays clear{.stray = false};
  for (const auto& id : answer.ids) {
    const auto* why = why_stray(id);
    marked_.so_far.add(id, why);
    if (why == nullptr) clear.ids.push_back(id);
    // A sweep can take minutes, and the report must not name a receiver that has started meanwhile.
    if (auto& shown = marked_.strays; why != nullptr && shown.count != 0 && why_stray(shown.first) == nullptr)
      shown = {shown.count - 1, id, why};
  }
  if (!clear.ids.empty()) ctx_.emit(effect::AskStore{std::move(clear)});
  if (!answer.more) marked_.next.most = kSweptEachSecond;
  end_page(marked_, marked_.next.most == kPage);
}

/// Without room, dormant receivers are left to the next round.
void StorePoll::on(const store::DeliverDue& deliver, const store::DeliverDue::Answer& answer) {
  for (const auto& id : answer.ids)
    if (activations_.has_room() || registry_.winner(id) != nullptr) calls_.ring(id);
  delayed_.on(deliver, answer);
}

void StorePoll::on(const store::EraseEnded&, const store::EraseEnded::Answer& answer) {
  for (const auto& id : answer.erased)
    ctx_.note(LogPart::children, LogLevel::info, erasure_text(Removal::keep_passed), id);
  for (const auto& id : answer.others) calls_.ring(id);
}

/// An active entity has a timer for its reminders, and a doorbell would only make it read its inbox. The last
/// reminder of a workflow only erases it, which needs no activation.
void StorePoll::on(const store::FindDue&, const store::FindDue::Answer& answer) {
  std::map<Duration, std::vector<std::string>> by_keep;
  for (const auto& id : answer.ids) {
    if (registry_.winner(id) != nullptr) continue;
    const auto type = ctx_.identity.workflow_keeps.find(entity_type_in(id));
    if (type == ctx_.identity.workflow_keeps.end() || feed_.format() < 3)
      calls_.ring(id);
    else
      by_keep[type->second].push_back(id);
  }
  for (auto& [keep, ids] : by_keep)
    ctx_.emit(effect::AskStore{store::EraseEnded{std::move(ids), static_cast<std::uint64_t>(keep.count())}});
  reminders_ = {};
  if (!answer.more) return;
  reminders_.next.after_due = answer.last_due;
  reminders_.next.after = answer.ids.back();
  ask(reminders_);
}

void StorePoll::list(std::vector<Concern>& out) const {
  expiry_.list(out);
  views_.list(out);
  blocked_.list(out);
  const auto& example = receivers_.strays.count != 0 ? receivers_.strays : marked_.strays;
  if (const auto count = receivers_.strays.count + marked_.strays.count; count != 0)
    out.push_back({"messages_undeliverable", false,
                   "sent messages wait for '" + example.first + "', which " + example.why +
                       (count > 1 ? ", and for " + std::to_string(count - 1) + " more" : ""),
                   example.why == std::string_view(kHasFailed)
                       ? "they are handled when it runs again; hubctl lookup shows why it has failed"
                       : "start it as a durable child, or declare a durable entity type; otherwise list the "
                         "messages with hubctl messages, and drop them"});
  if (!totals_ || (totals_->messages == 0 && totals_->dead_letters == 0) ||
      !placement_.facts().partitions().polls(0))
    return;
  if (const Duration age(totals_->oldest_age); age >= kOldMessage)
    out.push_back({"messages_old", false,
                   counted_text(totals_->messages, " sent message waits", " sent messages wait") +
                       ", the oldest for " + seconds_text(age),
                   "hubctl messages shows their receivers, and why attempts have failed"});
  if (totals_->dead_letters != 0)
    out.push_back({"messages_dead", false,
                   counted_text(totals_->dead_letters, " sent message has", " sent messages have") +
                       " failed permanently, and the store keeps them as dead letters",
                   "hubctl messages --dead shows the errors; then hubctl messages retry TAG, or drop TAG"});
}

}  // namespace processhub::protocol
