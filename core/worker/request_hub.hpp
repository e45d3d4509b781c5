// RequestHub: turns the verbs of HubAccess into request values. `Hub` derives from it, and has
// `submit(request, then)` for each kind of request.
#pragma once

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "core/api/requests.hpp"
#include "processhub/hub_access.hpp"

namespace processhub::runtime {

template <class Hub>
class RequestHub : public HubAccess {
 public:
  // -- HubAccess
  void start_children(std::vector<ChildSpec> specs, StartOptions options, Then<StartResult> then) override {
    self().submit(request::Start{std::move(specs), std::move(options)}, std::move(then));
  }
  void stop_children(StopBy by, std::vector<std::string> values, StopOptions options,
                     Then<StopResult> then) override {
    self().submit(request::Stop{by, std::move(values), options}, std::move(then));
  }
  void erase_children(StopBy by, std::vector<std::string> values, StopOptions options,
                      Then<StopResult> then) override {
    self().submit(request::Stop{by, std::move(values), options, true}, std::move(then));
  }
  void migrate(std::string id, std::string node, ms timeout, Then<void> then) override {
    self().submit(request::Migrate{std::move(id), std::move(node), timeout}, std::move(then));
  }
  void update_metadata(std::string id, Metadata metadata, Then<void> then) override {
    self().submit(request::UpdateMetadata{std::move(id), std::move(metadata)}, std::move(then));
  }
  void restart_child(std::string id, Then<void> then) override {
    self().submit(request::Restart{std::move(id)}, std::move(then));
  }
  void join(std::string endpoint, ms timeout, Then<void> then) override {
    self().submit(request::Join{std::move(endpoint), timeout}, std::move(then));
  }
  void forget(std::string node, Then<void> then) override {
    self().submit(request::Forget{std::move(node)}, std::move(then));
  }
  void reset_cluster_size(Then<void> then) override {
    self().submit(request::ResetClusterSize{}, std::move(then));
  }
  void lock(std::string reason, int level, WhileLocked below, Then<std::uint64_t> then) override {
    self().submit(request::Lock{std::move(reason), level, below == WhileLocked::discard}, std::move(then));
  }
  void unlock(std::uint64_t token, Then<void> then) override {
    self().submit(request::Unlock{token}, std::move(then));
  }

 private:
  Hub& self() { return static_cast<Hub&>(*this); }
};

}  // namespace processhub::runtime
