#include "core/protocol/topics/worker_cursor.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "processhub/message.hpp"

namespace processhub::protocol {

std::uint64_t WorkerCursor::had(NodeId publisher, bool reliable) const {
  const auto known = had_.find({publisher, reliable});
  return known != had_.end() ? known->second : 0;
}

void WorkerCursor::push(Item publication) {
  bytes_ += TopicLog::size_of(*publication);
  waiting_.push_back(std::move(publication));
}

WorkerCursor::Item WorkerCursor::hold(Item publication) {
  if (!is_full()) return push(std::move(publication)), nullptr;
  if (!limits_.drops_oldest || waiting_.empty()) return publication;
  auto oldest = waiting_.front();
  // Only a publication that frees as much may make room, or the bytes would grow without a limit.
  if (bytes_ >= limits_.bytes && TopicLog::size_of(*oldest) < TopicLog::size_of(*publication))
    return publication;
  waiting_.pop_front();
  bytes_ -= TopicLog::size_of(*oldest);
  push(std::move(publication));
  return oldest;
}

void WorkerCursor::put_back(std::vector<PostedMessage> leftovers) {
  for (const auto& message : leftovers) bytes_ += size_of(message);
  returned_.insert(returned_.begin(), std::make_move_iterator(leftovers.begin()),
                   std::make_move_iterator(leftovers.end()));
}

void WorkerCursor::add_returned(PostedMessage message) {
  bytes_ += size_of(message);
  returned_.push_back(std::move(message));
}

std::size_t WorkerCursor::count_publications() const {
  const auto is_publication = [](const PostedMessage& message) { return message.topic() != nullptr; };
  return waiting_.size() + static_cast<std::size_t>(std::ranges::count_if(returned_, is_publication));
}

std::uint64_t WorkerCursor::count_new_lossy(NodeId publisher) const {
  return static_cast<std::uint64_t>(std::ranges::count_if(waiting_, [&](const Item& item) {
    return !item->reliable && item->publisher == publisher && !has_had(*item);
  }));
}

std::vector<PostedMessage> WorkerCursor::take_returned() {
  for (const auto& message : returned_) bytes_ -= size_of(message);
  return std::exchange(returned_, {});
}

Fifo<WorkerCursor::Item> WorkerCursor::take_waiting() {
  for (const auto& item : waiting_) bytes_ -= TopicLog::size_of(*item);
  return std::exchange(waiting_, {});
}

PostedMessage WorkerCursor::message_of(Item publication) {
  if (const auto repeats = losses_.take_repeat(*publication); repeats != 0) {
    const auto own = std::make_shared<NumberedTopic>(*publication);
    own->missed += repeats;
    publication = own;
  }
  PostedMessage message;
  message.message = publication->message;
  message.shared = std::move(publication);
  return message;
}

/// Few enough that publications keep most of a small mailbox.
std::vector<PostedMessage> WorkerCursor::take_reports() {
  constexpr std::size_t kMostAtOnce = 256;
  std::vector<PostedMessage> reports;
  if (!last_report_.expired()) return reports;
  for (const auto& loss :
       losses_.take_reports(std::clamp<std::size_t>(limits_.messages / 2, 1, kMostAtOnce))) {
    auto& report = reports.emplace_back();
    report.message = Missed::ph_name;
    report.shared = std::make_shared<const TopicMessage>(TopicMessage{.body = encode(loss)});
    last_report_ = report.shared;
  }
  return reports;
}

MovingCursor WorkerCursor::place() const {
  MovingCursor place{
      .had = had_, .unreported = losses_.unreported().list(), .unrepeated = losses_.unrepeated().list()};
  for (const auto& message : returned_) {
    if (message.topic() != nullptr)
      place.waiting.push_back(std::static_pointer_cast<const NumberedTopic>(message.shared));
    else if (auto report = decode<Missed>(message.content()))
      place.unreported.push_back(std::move(*report));
  }
  place.returned = place.waiting.size();
  place.waiting.insert(place.waiting.end(), waiting_.begin(), waiting_.end());
  return place;
}

void WorkerCursor::adopt(MovingCursor place) {
  had_ = std::move(place.had);
  auto own = take_waiting();
  for (std::size_t index = 0; index < place.waiting.size(); ++index) {
    auto& item = place.waiting[index];
    index < place.returned ? add_returned(message_of(std::move(item))) : push(std::move(item));
  }
  for (auto& item : own)
    if (!has_had(*item)) push(std::move(item));
  for (const auto& loss : place.unreported) losses_.add_report(loss);
  for (const auto& loss : place.unrepeated) losses_.add_repeat(loss);
}

}  // namespace processhub::protocol
