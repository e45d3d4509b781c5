#include "core/api/losses.hpp"

#include <array>

namespace processhub {

std::string_view to_string(LossPlace place) {
  constexpr std::array<std::string_view, kLossPlaces> kNames{"link",   "worker", "program",
                                                             "client", "stream", "store"};
  return kNames.at(static_cast<std::size_t>(place));
}

// -- LossCounts

namespace {

/// Finds a key without copying the topic.
using LossKeyView = std::tuple<NodeId, bool, std::string_view>;

}  // namespace

bool LossCounts::has_room_for(const Missed& loss) const {
  return bytes_ + size_of(loss.topic) <= most_bytes_ ||
         counts_.contains(LossKeyView(loss.publisher, loss.reliable, loss.topic));
}

/// An unknown count absorbs every bound that is added to it.
void LossCounts::add(const Missed& loss) {
  if (loss.exact && loss.count == 0) return;
  const auto topic = loss.exact && has_room_for(loss) ? std::string_view(loss.topic) : std::string_view();
  if (const auto known = counts_.find(LossKeyView(loss.publisher, loss.reliable, topic));
      known != counts_.end()) {
    known->second = known->second == 0 || loss.count == 0 ? 0 : known->second + loss.count;
    return;
  }
  counts_.emplace(Key(loss.publisher, loss.reliable, topic), loss.count);
  bytes_ += size_of(topic);
}

Missed LossCounts::loss_at(const Key& key, std::uint64_t count) {
  const auto& [publisher, reliable, topic] = key;
  return {topic, publisher, count, reliable, !topic.empty()};
}

std::vector<Missed> LossCounts::list() const {
  std::vector<Missed> all;
  all.reserve(counts_.size());
  for (const auto& [key, count] : counts_) all.push_back(loss_at(key, count));
  return all;
}

std::vector<Missed> LossCounts::take(std::size_t most) {
  std::vector<Missed> taken;
  for (; !counts_.empty() && taken.size() < most; counts_.erase(counts_.begin()))
    bytes_ -= size_of(taken.emplace_back(loss_at(counts_.begin()->first, counts_.begin()->second)).topic);
  return taken;
}

std::uint64_t LossCounts::take_count(const TopicMessage& publication) {
  const auto found =
      counts_.find(LossKeyView(publication.publisher, publication.reliable, publication.topic));
  if (found == counts_.end() || publication.topic.empty()) return 0;
  bytes_ -= size_of(publication.topic);
  return counts_.extract(found).mapped();
}

// -- Losses

void Losses::set_reporting(bool is_on) {
  is_reporting_ = is_on;
  if (!is_on) unreported_.take();
}

void Losses::drop(const TopicMessage& publication) {
  auto loss = loss_of(publication);
  add_report(loss);
  loss.count += publication.missed;
  add_repeat(loss);
}

void Losses::add_report(const Missed& loss) {
  if (is_reporting_) unreported_.add(loss);
}

/// A topic that is never used again must not keep the room for ever.
void Losses::add_repeat(const Missed& loss) {
  if (!loss.exact) return;
  while (!unrepeated_.empty() && !unrepeated_.has_room_for(loss)) unrepeated_.take(1);
  unrepeated_.add(loss);
}

}  // namespace processhub
