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

#include "core/base/containers.hpp"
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
    HashSet<std::string> ids{};
  };
  /// What one monitor knows of one child.
  struct Watch {
    ChildNews last{};
    bool is_of_family = false;  ///< it ends with the child
  };
  void drop(const Key& key, const std::string& id) PH_REQUIRES(mutex_);

  const Registry registry_;
  const Deliver deliver_;
  Mutex mutex_{};
  // Hash tables, because the loop searches them for each change of the registry.
  HashMap<std::string, std::map<Key, Watch>> watched_ PH_GUARDED_BY(mutex_){};  ///< by id
  HashMap<std::string, std::set<Key>> families_ PH_GUARDED_BY(mutex_){};        ///< by parent
  std::map<Key, Watcher> watchers_ PH_GUARDED_BY(mutex_){};
  std::atomic<std::size_t> count_{0};
};

}  // namespace processhub::runtime
