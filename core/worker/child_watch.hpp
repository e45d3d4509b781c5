// ChildWatch: which workers of this node want to know of which children, and what each was last sent. Any
// thread, but changed() is called by the loop, behind the registry that is read.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/mutex.hpp"
#include "processhub/worker_context.hpp"

namespace processhub::runtime {

class ChildWatch {
 public:
  /// How the registry answers.
  struct Registry {
    std::function<std::optional<ChildInfo>(const std::string& id)> lookup{};
    std::function<std::vector<ChildInfo>(const std::string& parent)> children_of{};
  };
  /// Hands a notification to a worker of this node. Called with a lock held: it must not come back here.
  using Deliver = std::function<void(std::uint64_t serial, MonitorId monitor, ChildNews news)>;

  ChildWatch(Registry registry, Deliver deliver)
      : registry_(std::move(registry)), deliver_(std::move(deliver)) {}

  /// The first notification, how the child is now, is on its way when this returns.
  void add(std::uint64_t serial, MonitorId monitor, std::string_view id);
  /// The same of every child that belongs to `parent`, also later ones.
  void add_family(std::uint64_t serial, MonitorId monitor, std::string_view parent);
  /// `monitor` 0: all of this worker.
  void remove(std::uint64_t serial, MonitorId monitor);
  bool any() const { return count_.load(std::memory_order_relaxed) != 0; }
  void changed(const std::string& id);

 private:
  using Key = std::pair<std::uint64_t, MonitorId>;
  struct Watcher {
    std::string parent{};  ///< empty: of one child
    std::set<std::string> ids{};
  };
  void drop(const Key& key, const std::string& id) PH_REQUIRES(mutex_);

  const Registry registry_;
  const Deliver deliver_;
  Mutex mutex_{};
  /// By id, with the last notification.
  std::map<std::string, std::map<Key, ChildNews>, std::less<>> watched_ PH_GUARDED_BY(mutex_){};
  std::map<std::string, std::set<Key>, std::less<>> families_ PH_GUARDED_BY(mutex_){};  ///< by parent
  std::map<Key, Watcher> watchers_ PH_GUARDED_BY(mutex_){};
  std::atomic<std::size_t> count_{0};
};

}  // namespace processhub::runtime
