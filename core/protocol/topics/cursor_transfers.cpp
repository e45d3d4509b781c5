#include "core/protocol/topics/cursor_transfers.hpp"
#include "core/protocol/wire/note_text.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace processhub::protocol {

namespace {

constexpr std::uint64_t kPartBytes = 32 << 10;
/// The receiver keeps the publications of a table, so the sender begins another after this time.
constexpr Duration kTableUsed = std::chrono::seconds(20);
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

void CursorTransfers::send(MovingCursor cursor, NodeId to) {
  if (const auto known = channels_.find(to);
      known != channels_.end() && known->second.uids.contains(cursor.uid))
    return;
  if (!links_.has_session(to))
    return meter_.count(LossPlace::worker, cursor.waiting.size(), cursor.uid.str());
  const auto& peer = links_.facts_of(to);
  if (!peer.reports_losses) reduce_for_older_node(cursor);
  drop(cursor, to, [&](std::size_t index) {
    return TopicLog::size_of(*cursor.waiting[index]) + kPartBytes > peer.longest_message;
  });
  if (cursor.waiting.empty()) return send_end(cursor, to, false);
  announce(cursor.uid, to);
  auto& channel = channels_[to];
  channel.uids.insert(cursor.uid);
  channel.queue.push_back({std::move(cursor)});
}

/// Such a node continues behind `had`, and uses the parts only for what its own history lacks.
void CursorTransfers::reduce_for_older_node(MovingCursor& cursor) {
  const auto lossy =
      std::erase_if(cursor.waiting, [](const TopicLog::Item& item) { return !item->reliable; });
  meter_.count(LossPlace::worker, lossy, cursor.uid.str());
  for (const auto& item : cursor.waiting) {
    auto& had = cursor.had.try_emplace({item->publisher, true}, item->order - 1).first->second;
    had = std::min(had, item->order - 1);
  }
}

/// The counts travel twice in the last message, beside those that the cursor has.
std::uint64_t CursorTransfers::drop(MovingCursor& cursor, NodeId to,
                                    const std::function<bool(std::size_t)>& drops) {
  LossCounts counts(std::min<std::uint64_t>(LossCounts::kMostBytes, links_.facts_of(to).longest_message / 8));
  auto& waiting = cursor.waiting;
  const auto returned = cursor.returned;
  std::size_t kept = 0;
  for (std::size_t index = 0; index < waiting.size(); ++index) {
    if (!drops(index)) {
      std::swap(waiting[kept++], waiting[index]);
      continue;
    }
    counts.add(loss_of(*waiting[index]));
    if (index < returned) --cursor.returned;
  }
  const auto dropped = waiting.size() - kept;
  waiting.resize(kept);
  cursor.unreported.append_range(counts.list());
  cursor.unrepeated.append_range(counts.list());
  if (dropped != 0) meter_.count(LossPlace::worker, dropped, cursor.uid.str());
  return dropped;
}

void CursorTransfers::flush_channels() {
  is_cut_short_ = false;
  for (auto next = channels_.begin(); next != channels_.end();) {
    auto& [to, channel] = *next;
    const bool is_lost = !links_.has_session(to);
    for (; is_lost && !channel.queue.empty(); channel.queue.pop_front()) {
      const auto& [cursor, sent] = channel.queue.front();
      meter_.count(LossPlace::worker, cursor.waiting.size() - sent, cursor.uid.str());
    }
    if (!channel.queue.empty()) flush(to, channel);
    const bool is_over = is_lost || (channel.queue.empty() && ctx_.now >= channel.began + kTableUsed);
    next = is_over ? channels_.erase(next) : std::next(next);
  }
}

/// Backlogs never fill the link, so states and calls pass them. A part refers to at most one share of
/// publications, and so does a frame; that bounds the turn of the receiver.
void CursorTransfers::flush(NodeId to, Channel& channel) {
  const auto& session = *links_.session_of(to);
  const auto room = links_.half_full(to) ? 0 : session.backlog_room();
  for (std::uint64_t bytes = 0; bytes < room && !channel.queue.empty() && !links_.half_full(to);) {
    if (ctx_.shares.cursors.is_spent()) {
      is_cut_short_ = true;
      return ctx_.housekeeping.request();
    }
    auto& first = channel.queue.front();
    if (channel.session != session.id() || (first.sent == 0 && ctx_.now >= channel.began + kTableUsed)) {
      first.sent = 0;
      channel.encoder.clear();
      channel.session = session.id();
      channel.began = ctx_.now;
    }
    bytes += send_part(to, channel);
    if (first.sent < first.cursor.waiting.size()) continue;
    send_end(first.cursor, to, true);
    channel.uids.erase(first.cursor.uid);
    channel.queue.pop_front();
  }
}

std::size_t CursorTransfers::send_part(NodeId to, Channel& channel) {
  auto& [cursor, sent] = channel.queue.front();
  const bool shares = links_.facts_of(to).paces_topics;  // ROLLS_WITH_0_5
  auto& share = ctx_.shares.cursors;
  TopicPlace part{.owner = cursor.uid, .waiting = sent};
  channel.encoder.begin(part);
  std::size_t bytes = 0;
  const auto first = sent;
  for (; sent < cursor.waiting.size() && !share.is_spent(); ++sent, share.spend(1)) {
    const auto& item = *cursor.waiting[sent];
    if (sent != first && bytes + TopicLog::size_of(item) > kPartBytes && !channel.encoder.has(item)) break;
    if (bytes > kPartBytes) break;
    if (!shares) part.earlier.push_back(news_of_backlog(item));
    bytes += shares ? channel.encoder.add(item, part) : TopicLog::size_of(item);
  }
  if (!links_.send(to, Lane::data, part, {LaneQueue::kBacklogs, Sending::kSpare})) channel.encoder.clear();
  return bytes;
}

std::optional<Time> CursorTransfers::last_progress() const {
  std::optional<Time> last;
  for (const auto& [to, channel] : channels_)
    if (const auto* session = links_.session_of(to); session != nullptr && !channel.queue.empty())
      last = std::max(last, std::optional(session->last_progress(ctx_.now)));
  return last;
}

std::uint64_t CursorTransfers::drop_unsent() {
  std::uint64_t dropped = 0;
  for (auto& [to, channel] : channels_) {
    for (; links_.has_session(to) && !channel.queue.empty(); channel.queue.pop_front()) {
      auto& out = channel.queue.front();
      dropped += drop(out.cursor, to, [&](std::size_t index) { return index >= out.sent; });
      send_end(out.cursor, to, true);
      channel.uids.erase(out.cursor.uid);
    }
  }
  return dropped;
}

void CursorTransfers::send_end(const MovingCursor& cursor, NodeId to, bool follows_parts) {
  TopicPlace message{.uid = cursor.uid,
                     .age = ctx_.now - cursor.since,
                     .waiting = cursor.waiting.size(),
                     .returned = cursor.returned,
                     .patterns = cursor.patterns,
                     .unreported = gaps_of(cursor.unreported),
                     .unrepeated = gaps_of(cursor.unrepeated),
                     .unclaimed = gaps_of(cursor.unclaimed)};
  for (const auto& [key, order] : cursor.had)
    (key.second ? message.had : message.had_lossy).push_back({key.first, order});
  const auto body = encode_body(message);
  if (body.size() > links_.facts_of(to).longest_message) return;
  const auto how = follows_parts ? Sending{LaneQueue::kBacklogs, Sending::kSpare} : Sending();
  links_.send(to, follows_parts ? Lane::data : Lane::control, message, how);
}

// -- at its new node

void CursorTransfers::take_part(NodeId from, TopicPlace&& part) {
  if (!part.owner) return backlog_.take(part.earlier, ctx_.now);
  auto& in = incoming_[{part.owner, from}];
  in.announced = ctx_.now;
  if (part.earlier.empty() && part.runs.empty()) return;
  if (part.waiting.value_or(0) == 0) in.items.clear();
  auto& source = sources_[from];
  source.last_part = ctx_.now;
  const auto before = in.items.size();
  source.decoder.take(std::move(part), ctx_.now, in.items);
  // So this node takes backlogs in before it hands them out: their sender may have little time.
  ctx_.shares.cursors.spend(in.items.size() - before);
}

Time CursorTransfers::last_part_before(const Uid& uid) const {
  Time last = Time::min();
  for (const auto& [from, source] : sources_)
    if (incoming_.contains({uid, from})) last = std::max(last, source.last_part);
  return last;
}

std::optional<MovingCursor> CursorTransfers::take(NodeId from, TopicPlace&& message) {
  if (!message.uid) return take_part(from, std::move(message)), std::nullopt;
  MovingCursor cursor{.uid = message.uid,
                      .since = ctx_.now - std::min(message.age.value_or(kOldestOwed), kOldestOwed),
                      .returned = message.returned,
                      .patterns = std::move(message.patterns),
                      .unreported = losses_of(message.unreported),
                      .unrepeated = losses_of(message.unrepeated),
                      .unclaimed = losses_of(message.unclaimed),
                      .has_only_orders = !message.waiting};
  for (const auto& [publisher, order] : message.had) cursor.had[{publisher, true}] = order;
  for (const auto& [publisher, order] : message.had_lossy) cursor.had[{publisher, false}] = order;
  const auto expected = message.waiting.value_or(0);
  if (auto parts = incoming_.extract({message.uid, from}); !parts.empty() && expected != 0)
    cursor.waiting = std::move(parts.mapped().items);
  if (cursor.waiting.size() != expected) {
    meter_.count(LossPlace::worker, cursor.unreported.emplace_back(Missed{.reliable = true}),
                 cursor.uid.str());
  }
  return cursor;
}

void CursorTransfers::purge() {
  std::erase_if(sources_, [this](const auto& one) { return ctx_.now >= one.second.last_part + kPartsKept; });
  std::erase_if(incoming_, [this](const auto& one) {
    return ctx_.now >= one.second.announced + kPartsKept && !sources_.contains(one.first.second);
  });
}

}  // namespace processhub::protocol
