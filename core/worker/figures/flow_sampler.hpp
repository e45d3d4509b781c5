// FlowSampler: estimates how many messages go from each worker type to each other type and topic. It samples
// only while somebody reads it, and then ever fewer messages until the next read. Any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>

#include "core/base/mutex.hpp"
#include "processhub/time.hpp"

namespace processhub::runtime {

class FlowSampler {
 public:
  enum class Way : std::uint8_t { to_child, to_tag, to_topic, from_topic, handled };
  /// The way, the type of the worker on this node, and the other end.
  using Edge = std::tuple<Way, std::string, std::string>;
  using Counts = std::map<Edge, std::uint64_t>;
  static constexpr Duration kPatience = std::chrono::seconds(5);

  explicit FlowSampler(std::function<Time()> clock) : clock_(std::move(clock)) {}

  bool is_open() const { return is_open_.load(std::memory_order_relaxed); }
  /// `other`: an id, a tag or a topic.
  void note(Way way, std::string_view type, std::string_view other);
  /// Since it was opened, which this does for kPatience. `type_of` replaces the ids of children.
  Counts read(const std::function<std::string(const std::string& id)>& type_of);

 private:
  const std::function<Time()> clock_;
  std::atomic<bool> is_open_{false};
  std::atomic<std::uint64_t> seen_{0};
  std::atomic<std::uint64_t> weight_{1};  ///< one in so many is sampled
  Mutex mutex_{};
  Time until_ PH_GUARDED_BY(mutex_){};
  std::vector<std::pair<Edge, std::uint64_t>> samples_ PH_GUARDED_BY(mutex_){};
  Counts totals_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::runtime
