// Losses: the publications that one subscriber or outbox has lost, counted by publisher, kind and topic. An
// exact loss is passed on twice: in a report, and in `missed` of the next publication on its topic. Its owner
// locks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "processhub/topic.hpp"

namespace processhub {

/// Where a publication was lost.
enum class LossPlace : std::uint8_t { link, worker, program, client, stream, store };
inline constexpr std::size_t kLossPlaces = 6;
std::string_view to_string(LossPlace place);

inline Missed loss_of(const TopicMessage& publication) {
  return {publication.topic, publication.publisher, 1, publication.reliable, true};
}

/// A bounded multiset of losses. Beyond its limit, new topics share one inexact entry for each publisher and
/// kind.
class LossCounts {
 public:
  static constexpr std::size_t kMostBytes = 1 << 20;

  explicit LossCounts(std::size_t most_bytes = kMostBytes) : most_bytes_(most_bytes) {}

  void add(const Missed& loss);
  bool empty() const { return counts_.empty(); }
  bool has_room_for(const Missed& loss) const;
  std::vector<Missed> list() const;
  std::vector<Missed> take(std::size_t most = SIZE_MAX);
  /// Those of its publisher, kind and topic.
  std::uint64_t take_count(const TopicMessage& publication);

 private:
  using Key = std::tuple<NodeId, bool, std::string>;
  static std::size_t size_of(std::string_view topic) { return kEntryBytes + topic.size(); }
  static Missed loss_at(const Key& key, std::uint64_t count);
  static constexpr std::size_t kEntryBytes = 96;

  std::size_t most_bytes_;
  std::size_t bytes_ = 0;
  std::map<Key, std::uint64_t, std::less<>> counts_{};
};

class Losses {
 public:
  explicit Losses(std::size_t most_bytes = LossCounts::kMostBytes)
      : unreported_(most_bytes), unrepeated_(most_bytes) {}

  /// Reports are opt-in. Without them, a loss waits only for the next publication.
  void set_reporting(bool is_on);
  bool is_reporting() const { return is_reporting_; }

  void add(const Missed& loss) { add_report(loss), add_repeat(loss); }
  /// A publication is dropped. What it was to repeat waits for the next one.
  void drop(const TopicMessage& publication);
  /// For a report that has not arrived, and for losses that move with their subscriber.
  void add_report(const Missed& loss);
  void add_repeat(const Missed& loss);

  bool has_reports() const { return !unreported_.empty(); }
  std::vector<Missed> take_reports(std::size_t most = SIZE_MAX) { return unreported_.take(most); }
  /// For `missed` of this publication.
  std::uint64_t take_repeat(const TopicMessage& next) {
    return unrepeated_.empty() ? 0 : unrepeated_.take_count(next);
  }
  const LossCounts& unreported() const { return unreported_; }
  const LossCounts& unrepeated() const { return unrepeated_; }

 private:
  LossCounts unreported_;
  LossCounts unrepeated_;
  bool is_reporting_ = true;
};

}  // namespace processhub
