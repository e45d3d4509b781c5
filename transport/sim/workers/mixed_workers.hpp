// Workers of a node in a cluster with a store: durable children are real worker objects with all that stands
// between them and the store, the others are synthetic.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>

#include "transport/sim/workers/hosted_workers.hpp"
#include "transport/sim/workers/sim_worker.hpp"

namespace processhub::sim {

class MixedWorkers final : public NodeWorkers {
 public:
  explicit MixedWorkers(WorkerSite site);

  void start(const protocol::effect::StartWorker& start) override {
    if (start.spec->spec.kind->durable) is_durable_.insert(start.serial);
    of(start.serial).start(start);
  }
  void stop(std::uint64_t serial, StopReason reason) override { of(serial).stop(serial, reason); }
  void set_role(const protocol::effect::SetRole& change) override { of(change.serial).set_role(change); }
  void freeze(const protocol::effect::FreezeWorker& freeze) override { of(freeze.serial).freeze(freeze); }
  void cancel_freeze(std::uint64_t serial) override { of(serial).cancel_freeze(serial); }
  void merge(const protocol::effect::MergeState& merge) override { of(merge.serial).merge(merge); }
  void resume(const protocol::effect::ResumeWorker& resume) override { of(resume.serial).resume(resume); }
  void post(protocol::effect::Post post) override {
    const auto serial = post.serial;
    of(serial).post(std::move(post));
  }
  bool takes(std::uint64_t serial) const override {
    return !is_durable_.contains(serial) && plain_.takes(serial);
  }
  void close_gates() override { both(&NodeWorkers::close_gates); }
  void open_gates() override { both(&NodeWorkers::open_gates); }
  bool gates_open() const override { return plain_.gates_open(); }
  void look_again() override { both(&NodeWorkers::look_again); }
  void call_ended(protocol::Token token, Result<Bytes> answer) override {
    durable_.call_ended(token, std::move(answer));
  }
  void request_ended(protocol::Token token, protocol::Effect answer) override {
    durable_.request_ended(token, std::move(answer));
  }
  void child_changed(const std::string& id) override { durable_.child_changed(id); }
  void pause() override { both(&NodeWorkers::pause); }
  void wake() override { both(&NodeWorkers::wake); }
  void kill() override { both(&NodeWorkers::kill); }
  std::size_t count() const override { return plain_.count() + durable_.count(); }
  void each(const std::function<void(const Activation&, bool)>& visit) const override {
    plain_.each(visit);
    durable_.each(visit);
  }
  Worker* instance(std::uint64_t serial) const override { return durable_.instance(serial); }

 private:
  NodeWorkers& of(std::uint64_t serial) {
    if (is_durable_.contains(serial)) return durable_;
    return plain_;
  }
  void both(void (NodeWorkers::*what)()) {
    (plain_.*what)();
    (durable_.*what)();
  }

  SimWorkers plain_;
  HostedWorkers durable_;
  std::set<std::uint64_t> is_durable_{};
};

}  // namespace processhub::sim
