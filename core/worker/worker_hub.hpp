// WorkerHub: the hub as one worker reaches it. Each verb becomes a request value, which is answered by a turn
// of that worker unless the worker ends first. Turns of the worker only.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/worker/cell_context.hpp"
#include "core/worker/request_hub.hpp"

namespace processhub::runtime {

class WorkerHub final : public RequestHub<WorkerHub> {
 public:
  explicit WorkerHub(CellContext& context) : context_(context) {}

  template <request::IsRequest R>
  void submit(R asked, Then<typename R::Answer> then) {
    using Answered = Result<typename R::Answer>;
    if (context_.follows() || context_.given_up()) return;
    if constexpr (std::is_same_v<R, request::Migrate>) asked.by_itself = asked.id == context_.id();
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

  void dispatch(std::string name, Bytes body, Scope scope, int priority) override;
  void cast_to(std::string_view id, std::string_view message, Bytes body, To to) override;
  void broadcast_all(std::string_view tag, std::string_view message, Bytes body) override;

  std::optional<ChildInfo> lookup(std::string_view id) const override { return query(&HubPort::lookup, id); }
  std::vector<ChildInfo> list(Scope scope) const override { return query(&HubPort::list, scope); }
  std::vector<ChildInfo> by_tag(std::string_view tag) const override { return query(&HubPort::by_tag, tag); }
  std::vector<ChildInfo> by_metadata(const Metadata& wanted) const override {
    return query<std::vector<ChildInfo>, const Metadata&>(&HubPort::by_metadata, wanted);
  }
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
