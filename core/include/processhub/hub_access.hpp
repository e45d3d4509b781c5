// HubAccess: a hub as its workers reach it, behind ctx(). What is asked is answered as a turn of the worker;
// the registry answers at once. Implemented by the runtime and by the simulator; turns of the worker only.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "processhub/child.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"
#include "processhub/status.hpp"
#include "processhub/to.hpp"

namespace processhub {

class HubAccess {
 public:
  using ms = std::chrono::milliseconds;
  template <class T>
  using Then = std::function<void(Result<T>)>;

  virtual ~HubAccess() = default;

  virtual void start_children(std::vector<ChildSpec> specs, StartOptions options, Then<StartResult> then) = 0;
  virtual void stop_children(StopBy by, std::vector<std::string> values, StopOptions options,
                             Then<StopResult> then) = 0;
  virtual void erase_children(StopBy by, std::vector<std::string> values, StopOptions options,
                              Then<StopResult> then) = 0;
  virtual void migrate(std::string id, std::string node, ms timeout, Then<void> then) = 0;
  virtual void update_metadata(std::string id, Metadata metadata, Then<void> then) = 0;
  virtual void restart_child(std::string id, Then<void> then) = 0;
  virtual void join(std::string endpoint, ms timeout, Then<void> then) = 0;
  virtual void forget(std::string node, Then<void> then) = 0;
  virtual void reset_cluster_size(Then<void> then) = 0;
  virtual void lock(std::string reason, int level, WhileLocked below, Then<std::uint64_t> then) = 0;
  virtual void unlock(std::uint64_t token, Then<void> then) = 0;
  virtual void dispatch(std::string name, Bytes body, Scope scope, int priority) = 0;
  virtual void cast_to(std::string_view id, std::string_view message, Bytes body, To to) = 0;
  virtual void broadcast_all(std::string_view tag, std::string_view message, Bytes body) = 0;

  virtual std::optional<ChildInfo> lookup(std::string_view id) const = 0;
  virtual std::vector<ChildInfo> list(Scope scope) const = 0;
  virtual std::vector<ChildInfo> by_tag(std::string_view tag) const = 0;
  virtual std::vector<ChildInfo> children_of(std::string_view parent) const = 0;
  virtual std::vector<NodeInfo> nodes(bool include_local, bool include_down) const = 0;
  virtual HubStatus status() const = 0;
  virtual std::vector<ChildInfo> by_metadata(const Metadata& wanted) const = 0;
};

}  // namespace processhub
