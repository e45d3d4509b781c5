// WorkerHub: the hub as one worker reaches it. Each verb becomes a request value, which is answered by a turn
// of that worker unless the worker ends first. Turns of the worker only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/worker/cell_context.hpp"
#include "processhub/hub_access.hpp"

namespace processhub::runtime {

class WorkerHub final : public HubAccess {
 public:
  explicit WorkerHub(CellContext& context) : context_(context) {}

  template <request::IsRequest R>
  void submit(R asked, Then<typename R::Answer> then) {
    using Answered = Result<typename R::Answer>;
    if (context_.follows() || context_.given_up()) return;
    const auto answer = std::make_shared<std::optional<Answered>>();
    const auto number = context_.expect_answer(
        [answer, then = std::move(then)](const Result<Bytes>&) { then(std::move(**answer)); });
    context_.send<true>(
        [&context = context_, answer, number](WorkerEvents& node, R&& request) {
          auto done = context.answer_to(number);
          if (!done) return;
          node.hub().ask(std::move(request)).then([answer, done = std::move(done)](const Answered& result) {
            answer->emplace(result);
            done(Bytes());
          });
        },
        std::move(asked));
  }

  // -- HubAccess. That interface is released and cannot grow: a new verb calls submit().
  void start_children(std::vector<ChildSpec> specs, StartOptions options, Then<StartResult> then) override {
    submit(request::Start{std::move(specs), std::move(options)}, std::move(then));
  }
  void stop_children(StopBy by, std::vector<std::string> values, StopOptions options,
                     Then<StopResult> then) override {
    submit(request::Stop{by, std::move(values), options}, std::move(then));
  }
  void migrate(std::string id, std::string node, ms timeout, Then<void> then) override {
    submit(request::Migrate{std::move(id), std::move(node), timeout}, std::move(then));
  }
  void update_metadata(std::string id, Metadata metadata, Then<void> then) override {
    submit(request::UpdateMetadata{std::move(id), std::move(metadata)}, std::move(then));
  }
  void restart_child(std::string id, Then<void> then) override {
    submit(request::Restart{std::move(id)}, std::move(then));
  }
  void join(std::string endpoint, ms timeout, Then<void> then) override {
    submit(request::Join{std::move(endpoint), timeout}, std::move(then));
  }
  void forget(std::string node, Then<void> then) override {
    submit(request::Forget{std::move(node)}, std::move(then));
  }
  void reset_cluster_size(Then<void> then) override { submit(request::ResetClusterSize{}, std::move(then)); }
  void lock(std::string reason, int level, WhileLocked below, Then<std::uint64_t> then) override {
    submit(request::Lock{std::move(reason), level, below == WhileLocked::discard}, std::move(then));
  }
  void unlock(std::uint64_t token, Then<void> then) override {
    submit(request::Unlock{token}, std::move(then));
  }
  void dispatch(std::string name, Bytes body, Scope scope, int priority) override;
  void cast_to(std::string_view id, std::string_view message, Bytes body, To to) override;
  void broadcast_all(std::string_view tag, std::string_view message, Bytes body) override;

  std::optional<ChildInfo> lookup(std::string_view id) const override { return query(&HubPort::lookup, id); }
  std::vector<ChildInfo> list(Scope scope) const override { return query(&HubPort::list, scope); }
  std::vector<ChildInfo> by_tag(std::string_view tag) const override { return query(&HubPort::by_tag, tag); }
  std::vector<ChildInfo> children_of(std::string_view parent) const override {
    return query(&HubPort::children_of, parent);
  }
  std::vector<NodeInfo> nodes(bool include_local, bool include_down) const override {
    return query(&HubPort::nodes, include_local, include_down);
  }
  HubStatus status() const override { return query(&HubPort::status); }

 private:
  /// Empty if the hub is gone.
  template <class T, class... Args>
  T query(T (HubPort::*read)(Args...) const, Args... args) const {
    T out{};
    context_.with_node([&](WorkerEvents& node) { out = (node.hub().*read)(args...); });
    return out;
  }

  CellContext& context_;
};

}  // namespace processhub::runtime
