#include "core/protocol/topics/cursor_transfers.hpp"
#include "core/protocol/wire/note_text.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace processhub::protocol {

namespace {

constexpr std::uint64_t kPartBytes = 32 << 10;
constexpr Duration kRetry = std::chrono::milliseconds(5);
constexpr Duration kPartsKept = std::chrono::minutes(1);

std::vector<TopicGap> gaps_of(const std::vector<Missed>& losses) {
  std::vector<TopicGap> gaps;
  gaps.reserve(losses.size());
  for (const auto& loss : losses) gaps.push_back(TopicGap::of(loss));
  return gaps;
}

std::vector<Missed> losses_of(const std::vector<TopicGap>& gaps) {
  std::vector<Missed> losses;
  for (const auto& gap : gaps) std::ranges::move(gap.losses_after(0), std::back_inserter(losses));
  return losses;
}

}  // namespace

// -- at the worker's old node

void CursorTransfers::send(MovingCursor place, NodeId to) {
  if (outgoing_.contains({to, place.uid})) return;
  if (!links_.has_session(to)) return meter_.count(LossPlace::worker, place.waiting.size(), place.uid.str());
  if (!links_.facts_of(to).reports_losses) reduce_for_older_node(place);
  if (place.waiting.empty()) return send_place(place, to, false);
  announce(place.uid, to);
  Outgoing out{std::move(place)};
  if (send_parts(out, to)) return;
  if (!is_sending()) retry_at_ = ctx_.now + kRetry;
  const std::pair key(to, out.place.uid);
  outgoing_.emplace(key, std::move(out));
}

/// Such a node continues behind `had`, and uses the parts only for what its own history lacks.
void CursorTransfers::reduce_for_older_node(MovingCursor& place) {
  const auto lossy = std::erase_if(place.waiting, [](const TopicLog::Item& item) { return !item->reliable; });
  meter_.count(LossPlace::worker, lossy, place.uid.str());
  for (const auto& item : place.waiting) {
    auto& had = place.had.try_emplace({item->publisher, true}, item->order - 1).first->second;
    had = std::min(had, item->order - 1);
  }
}

/// A part that is too long for the receiver is left out, so that its count shows the loss.
bool CursorTransfers::send_parts(Outgoing& out, NodeId to) {
  const auto& waiting = out.place.waiting;
  while (out.sent < waiting.size()) {
    if (links_.half_full(to)) return false;
    TopicPlace part{.owner = out.place.uid, .waiting = out.sent};
    std::uint64_t bytes = 0;
    for (; out.sent < waiting.size(); ++out.sent) {
      const auto& item = *waiting[out.sent];
      if (bytes != 0 && bytes + TopicLog::size_of(item) > kPartBytes) break;
      bytes += TopicLog::size_of(item);
      auto& news = part.earlier.emplace_back(item.news());
      news.publisher = item.publisher;
      news.missed = item.missed;
    }
    if (bytes + kPartBytes > links_.facts_of(to).longest_message ||
        !links_.send(to, Lane::data, part, Sending::in_flow(out.place.uid.hash())))
      meter_.count(LossPlace::worker, part.earlier.size(), out.place.uid.str());
  }
  send_place(out.place, to, true);
  return true;
}

void CursorTransfers::send_place(const MovingCursor& place, NodeId to, bool follows_parts) {
  TopicPlace message{.uid = place.uid,
                     .age = ctx_.now - place.since,
                     .waiting = place.waiting.size(),
                     .returned = place.returned,
                     .patterns = place.patterns,
                     .unreported = gaps_of(place.unreported),
                     .unrepeated = gaps_of(place.unrepeated),
                     .unclaimed = gaps_of(place.unclaimed)};
  for (const auto& [key, order] : place.had)
    (key.second ? message.had : message.had_lossy).push_back({key.first, order});
  const auto body = encode_body(message);
  if (body.size() > links_.facts_of(to).longest_message) return;
  const auto how = follows_parts ? Sending::in_flow(place.uid.hash(), Sending::kSpare) : Sending();
  links_.send(to, follows_parts ? Lane::data : Lane::control, message, how);
}

void CursorTransfers::tick() {
  if (!is_sending() || ctx_.now < retry_at_) return;
  retry_at_ = ctx_.now + kRetry;
  for (auto next = outgoing_.begin(); next != outgoing_.end();) {
    const auto& [to, uid] = next->first;
    auto& out = next->second;
    const bool is_lost = !links_.has_session(to);
    if (is_lost) meter_.count(LossPlace::worker, out.place.waiting.size() - out.sent, uid.str());
    next = is_lost || send_parts(out, to) ? outgoing_.erase(next) : std::next(next);
  }
}

// -- at its new node

void CursorTransfers::take_part(NodeId from, TopicPlace&& part) {
  if (!part.owner) return backlog_.take(part.earlier, ctx_.now);
  if (part.earlier.empty()) return;
  auto& in = incoming_[{from, part.owner}];
  if (part.waiting.value_or(0) == 0) in.items.clear();
  in.last_came = ctx_.now;
  for (auto& news : part.earlier) {
    const auto publisher = news.publisher;
    in.items.push_back(NumberedTopic::of(std::move(news), publisher, ctx_.now));
  }
}

std::optional<MovingCursor> CursorTransfers::take(NodeId from, TopicPlace&& message) {
  if (!message.uid) return take_part(from, std::move(message)), std::nullopt;
  MovingCursor place{.uid = message.uid,
                     .since = ctx_.now - std::min(message.age.value_or(kOldestOwed), kOldestOwed),
                     .returned = message.returned,
                     .patterns = std::move(message.patterns),
                     .unreported = losses_of(message.unreported),
                     .unrepeated = losses_of(message.unrepeated),
                     .unclaimed = losses_of(message.unclaimed),
                     .has_only_orders = !message.waiting};
  for (const auto& [publisher, order] : message.had) place.had[{publisher, true}] = order;
  for (const auto& [publisher, order] : message.had_lossy) place.had[{publisher, false}] = order;
  const auto expected = message.waiting.value_or(0);
  if (auto parts = incoming_.extract({from, message.uid}); !parts.empty() && expected != 0)
    place.waiting = std::move(parts.mapped().items);
  if (place.waiting.size() != expected) {
    meter_.count(LossPlace::worker, place.unreported.emplace_back(Missed{.reliable = true}), place.uid.str());
  }
  return place;
}

void CursorTransfers::purge() {
  std::erase_if(incoming_, [this](const auto& one) { return ctx_.now >= one.second.last_came + kPartsKept; });
}

}  // namespace processhub::protocol
