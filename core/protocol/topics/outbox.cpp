#include "core/protocol/topics/outbox.hpp"

#include <algorithm>
#include <optional>

#include "core/base/check.hpp"

namespace processhub::protocol {

Outbox::Outbox(std::uint64_t longest_message)
    : counts_(std::min<std::uint64_t>(LossCounts::kMostBytes, longest_message / 2)) {}

std::size_t Outbox::size_of(const Entry& entry) {
  if (entry.item) return sizeof(Entry) + TopicLog::size_of(*entry.item);
  auto bytes = sizeof(Entry) + sizeof(TopicGap);
  for (const auto& count : entry.gap->counts) bytes += sizeof(count) + count.topic.size();
  return bytes;
}

void Outbox::enqueue(bool reliable, Entry entry) {
  entry.position = ++last_position_;
  bytes_ += size_of(entry);
  (reliable ? reliable_ : lossy_).push_back(std::move(entry));
}

void Outbox::push(Item item) {
  const bool reliable = item->reliable;
  enqueue(reliable, {std::move(item)});
}

void Outbox::push(TopicGap gap) {
  const bool reliable = gap.reliable;
  enqueue(reliable, entry_of(std::move(gap)));
}

// -- drops

Outbox::Item Outbox::drop_first(Queue& queue) {
  auto entry = std::move(queue.front());
  queue.pop_front();
  bytes_ -= size_of(entry);
  if (const auto& item = entry.item) {
    note_dropped(item->publisher, item->reliable, {item->order - 1, item->order});
    counts_.add(loss_of(*item));
  } else {
    note_dropped(entry.gap->publisher, entry.gap->reliable, {entry.gap->after, entry.gap->upto});
    for (const auto& loss : entry.gap->losses_after(0)) counts_.add(loss);
  }
  return std::move(entry.item);
}

void Outbox::note_dropped(NodeId publisher, bool reliable, Range range) {
  auto& known = dropped_[{publisher, reliable}];
  if (known.upto == 0) known.after = range.after;
  known.upto = std::max(known.upto, range.upto);
}

void Outbox::release_gaps() {
  std::map<std::pair<NodeId, bool>, std::vector<TopicGap::Count>> counts;
  for (auto& loss : counts_.take())
    counts[{loss.publisher, loss.reliable}].push_back({std::move(loss.topic), loss.count});
  for (const auto& [key, range] : std::exchange(dropped_, {})) {
    sent_.push_back(entry_of({key.first, key.second, range.after, range.upto, std::move(counts[key])}));
    bytes_ += size_of(sent_.back());
  }
}

void Outbox::drop_next() {
  auto& entry = at(in_flight_);
  auto gap = TopicGap::of(loss_of(*entry.item));
  gap.after = entry.item->order - 1;
  gap.upto = entry.item->order;
  bytes_ -= size_of(entry);
  entry = entry_of(std::move(gap));
  bytes_ += size_of(entry);
}

// -- sending

const Outbox::Entry& Outbox::next() {
  PH_CHECK(has_unsent());
  if (in_flight_ == sent_.size() && !dropped_.empty()) release_gaps();
  if (in_flight_ == sent_.size()) {
    const bool is_lossy =
        reliable_.empty() || (!lossy_.empty() && lossy_.front().position < reliable_.front().position);
    auto& queue = is_lossy ? lossy_ : reliable_;
    sent_.push_back(std::move(queue.front()));
    queue.pop_front();
  }
  return at(in_flight_);
}

bool Outbox::acknowledge(std::uint64_t position) {
  const auto before = in_flight_;
  for (; in_flight_ > 0 && sent_.front().position <= position; --in_flight_) {
    bytes_ -= size_of(sent_.front());
    sent_.pop_front();
  }
  return in_flight_ != before;
}

Time Outbox::oldest() const {
  Time oldest = kNever;
  for (const auto* queue : {&sent_, &reliable_, &lossy_})
    if (const auto first = std::ranges::find_if(*queue, &Entry::is_publication); first != queue->end())
      oldest = std::min(oldest, first->item->came);
  return oldest;
}

std::size_t Outbox::count_unsent() const {
  return static_cast<std::size_t>(std::ranges::count_if(reliable_, &Entry::is_publication) +
                                  std::ranges::count_if(lossy_, &Entry::is_publication));
}

std::size_t Outbox::count_unconfirmed() const {
  return static_cast<std::size_t>(std::ranges::count_if(sent_, &Entry::is_publication));
}

std::uint64_t Outbox::first_order(bool reliable, std::uint64_t otherwise) const {
  const auto first_of = [reliable](const Queue& queue) -> std::optional<std::uint64_t> {
    for (const auto& [item, gap, position] : queue) {
      if (item && item->reliable == reliable) return item->order;
      if (gap && gap->reliable == reliable && gap->upto != 0) return gap->after + 1;
    }
    return std::nullopt;
  };
  if (const auto sent = first_of(sent_)) return *sent;
  for (const auto& [key, range] : dropped_)
    if (key.second == reliable && range.upto != 0) return range.after + 1;
  return first_of(reliable ? reliable_ : lossy_).value_or(otherwise);
}

}  // namespace processhub::protocol
