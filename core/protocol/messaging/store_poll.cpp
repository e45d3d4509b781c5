#include "core/protocol/messaging/store_poll.hpp"

#include <utility>

#include "core/base/mutation.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kPurgeEvery = std::chrono::minutes(1);
constexpr Duration kOldMessage = std::chrono::minutes(1);

std::string counted_text(std::uint64_t count, const char* one, const char* many) {
  return (count >= store::kMostCounted ? "at least " : "") + std::to_string(count) +
         (count == 1 ? one : many);
}
}  // namespace

template <class Find>
void StorePoll::ask(Round<Find>& round) {
  if (round.asking || !activations_.has_room() || !placement_.facts().active()) return;
  round.asking = true;
  round.next.partitions = placement_.facts().partitions().polled();
  ctx_.emit(effect::AskStore{round.next});
}

void StorePoll::on_counted(const store::Totals& totals) {
  if (!std::exchange(totals_, totals)) next_purge_ = ctx_.now + kPurgeEvery;
  if (mutated(Mutation::never_polls)) return;
  if (totals.messages == 0) strays_ = {};
  if (totals.messages != 0) ask(receivers_);
  if (totals.reminders_due) ask(reminders_);
  if (ctx_.now < next_purge_) return;
  const bool purges = placement_.facts().partitions().polls(0);
  next_purge_ = purges ? kNever : ctx_.now + kPurgeEvery;
  if (purges) ctx_.emit(effect::AskStore{store::Purge{}});
}

void StorePoll::on_purged(const store::Answer& answer) {
  if (answer.more) return ctx_.emit(effect::AskStore{store::Purge{}});
  next_purge_ = ctx_.now + kPurgeEvery;
}

/// Null: it can take them.
const char* StorePoll::why_stray(const std::string& id) const {
  const auto* child = registry_.winner(id);
  if (child != nullptr && !child->is_entity() && child->value->failed) return "has failed";
  if (child != nullptr && !child->is_entity()) return child->durable() ? nullptr : "is not durable";
  const auto kind = activations_.kind_of(id);
  if (kind == EntityKind::durable) return nullptr;
  return kind == EntityKind::none ? "does not exist" : "is not durable";
}

void StorePoll::on(const store::FindReceivers& find, const store::Answer& answer) {
  if (find.after.empty()) strays_so_far_ = {};
  for (const auto& id : answer.ids) {
    const auto* why = why_stray(id);
    if (why == nullptr) calls_.ring(id);
    if (why == nullptr && activations_.cannot_start(id)) why = "cannot start; the log says why";
    if (why != nullptr && strays_so_far_.count++ == 0) strays_so_far_ = {1, id, why};
  }
  receivers_ = {};
  if (!answer.more) return static_cast<void>(strays_ = strays_so_far_);
  receivers_.next.after = answer.ids.back();
  ask(receivers_);
}

void StorePoll::on(const store::FindDue&, const store::Answer& answer) {
  for (const auto& id : answer.ids) calls_.ring(id);
  reminders_ = {};
  if (!answer.more) return;
  reminders_.next.after_due = answer.upto;
  reminders_.next.after = answer.ids.back();
  ask(reminders_);
}

void StorePoll::list(std::vector<Concern>& out) const {
  if (strays_.count != 0)
    out.push_back(
        {"messages_undeliverable", false,
         "sent messages wait for '" + strays_.first + "', which " + strays_.why +
             (strays_.count > 1 ? ", and for " + std::to_string(strays_.count - 1) + " more" : ""),
         "start it as a durable child, or declare a durable entity type; else see hubctl messages, and "
         "drop them"});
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
                       " failed for good, and the store keeps them as dead letters",
                   "hubctl messages --dead shows the errors; then hubctl messages retry TAG, or drop TAG"});
}

}  // namespace processhub::protocol
