// A hub that remembers what it was asked, for tests of admin requests.
#pragma once

#include <doctest/doctest.h>
#include <nlohmann/json.hpp>
#include "core/api/rights.hpp"
#include "core/base/hash.hpp"
#include "core/protocol/report.hpp"
#include "core/runtime/admin/admin.hpp"
#include "processhub/message.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime::admin_test {

using Json = nlohmann::json;
using namespace std::chrono_literals;

/// A hub that remembers what it was asked and answers what it was told to.
class FakeHub final : public AdminHub {
 public:
  Result<void> submit(request::Any request, runtime::Answer answer) override {
    visit(
        [&]<class R>(R& one) {
          if constexpr (!std::is_same_v<R, request::Dispatch>)
            std::get<Promise<typename R::Answer>>(answer).complete(carry_out(one));
        },
        request);
    return {};
  }
  Result<StartResult> carry_out(request::Start& start) {
    started = std::move(start.specs);
    start_options = start.options;
    return start_result;
  }
  Result<StopResult> carry_out(request::Stop& stop) {
    select = stop.select;
    stopped = std::move(stop.values);
    return StopResult{CallStatus::ok, {{"c1", {"a"}, {}}}};
  }
  Result<void> carry_out(request::Join& join) {
    return noted({{"endpoint", join.endpoint}, {"ms", join.timeout.count()}});
  }
  Result<void> carry_out(request::Migrate& move) {
    return noted({{"id", move.id}, {"node", move.node}, {"ms", move.timeout.count()}});
  }
  Result<void> carry_out(request::ResetClusterSize&) { return noted("reset"); }
  Result<void> carry_out(request::Forget& forget) { return noted("forget " + forget.node); }
  Result<void> carry_out(request::Unlock& unlock) { return noted(unlock.lock); }
  Result<void> carry_out(request::UpdateMetadata& update) {
    child.spec.metadata = std::move(update.metadata);
    return {};
  }
  Result<void> carry_out(request::Restart& restart) {
    restarted.push_back(std::move(restart.id));
    return restart_result;
  }
  Result<void> carry_out(request::Operate& operate) {
    operated.push_back(operate.what);
    return {};
  }
  Result<std::uint64_t> carry_out(request::Lock& lock) {
    asked = Json{{"reason", lock.reason}, {"level", lock.level}};
    return 7;
  }
  template <class R>
  Result<void> carry_out(R&) {
    return noted(R::kTraits.verb);
  }
  Result<void> noted(Json what) {
    asked = std::move(what);
    return restart_result;
  }

  Future<Bytes> call_raw(std::string_view, std::string_view message, Bytes body,
                         std::chrono::milliseconds timeout, bool named, CallerPtr) override {
    asked = Json{
        {"message", message}, {"body", Json::from_msgpack(body)}, {"ms", timeout.count()}, {"named", named}};
    return Future<Bytes>(call_result);
  }
  Result<void> cast_raw(std::string_view, std::string_view, Bytes, CallerPtr) override { return cast_result; }
  std::vector<ChildInfo> children_of(std::string_view parent) const override {
    return parent == child.spec.parent ? std::vector{child} : std::vector<ChildInfo>{};
  }
  std::optional<ChildInfo> lookup(std::string_view id) const override {
    return id == child.spec.id ? std::optional(child) : std::nullopt;
  }
  std::vector<ChildInfo> list(Scope scope) const override { return list_some({}, scope); }
  std::vector<ChildInfo> list_some(runtime::ListFilter filter, Scope scope) const override {
    const auto& id = child.spec.id;
    const bool fits = id > filter.after && filter.wants(id) &&
                      (filter.tag.empty() || filter.tag == child.spec.tag) &&
                      (filter.parent.empty() || filter.parent == child.spec.parent);
    return scope == Scope::global && fits ? std::vector{child} : std::vector<ChildInfo>{};
  }
  std::vector<ChildInfo> by_metadata(const Metadata& /*wanted*/) const override { return {}; }
  std::vector<ChildInfo> by_tag(std::string_view tag) const override {
    return tag == child.spec.tag ? std::vector{child} : std::vector<ChildInfo>{};
  }
  std::string dump() const override { return "all of it\n"; }
  std::vector<NodeInfo> nodes(bool, bool include_down) const override {
    std::vector<NodeInfo> out{{NodeId::of("a", 5), "tcp://127.0.0.1:7001", NodeState::up, {}, 1.0}};
    if (include_down) out.push_back({NodeId::of("b", 6), "tcp://127.0.0.1:7002", NodeState::down, {}, 1.0});
    return out;
  }
  HubStatus status() const override {
    HubStatus s;
    s.node = NodeId::of("a", 5);
    s.hub_id = "orders";
    s.children_local = 1;
    s.children_total = 2;
    s.digest = 0xabc;
    s.joined = joined;
    return s;
  }

  Metrics metrics() const override { return {NodeId::of("a", 5), "orders", {}, {}}; }
  const Journal& journal() const override { return events; }
  Tap& tap() override { return messages; }

  const std::vector<std::string>& masked() const override { return hidden; }
  void note_change(Change change) override { changes.push_back(std::move(change)); }
  void note_refused(const Principal& who, const Error& why) override {
    refusals.push_back(who.str() + ": " + why.message);
  }

  store::Store* store() const override { return its_store; }
  const WorkerTypes* worker_types() const override { return has_types ? &types : nullptr; }

  store::Store* its_store = nullptr;
  WorkerTypes types{};
  bool has_types = true;
  Time deadline = kNever;  ///< of each request
  std::vector<std::string> hidden{};
  std::vector<Change> changes{};
  std::vector<std::string> refusals{};
  PrincipalPtr asker = anonymous_principal();
  std::vector<protocol::event::OperatorAction> operated{};
  Journal events{};
  Tap messages{};
  protocol::Report report = [] {
    protocol::Report r;
    r.moves = {{"c1", NodeId::of("a", 5), NodeId::of("b", 6), "sending", 1500ms}};
    r.move_totals = {40, 20, 300, 2000ms, 0ms};
    r.locks = {{"user", "an operator", 10, false, 2s, 7}};
    r.waiting = {{0, 3, 1s}};
    r.moves_held = true;
    r.child.known = true;
    r.child.owners = {"b"};
    r.child.waits = "redistribution is frozen";
    return r;
  }();
  ChildInfo child{
      {.id = "c1",
       .type = "counter",
       .args = Payload(std::map<std::string, int>{{"start", 5}}),
       .metadata = {{"k", "v"}},
       .tag = "red"},
      {},
      {Instance{{NodeId::of("a", 5), 3}, Role::active, InstanceState::running, {1, 2, NodeId::of("a", 5)}}}};
  std::vector<ChildSpec> started{};
  StartOptions start_options{};
  Result<StartResult> start_result{StartResult{}};
  protocol::event::Select select{};
  std::vector<std::string> stopped{};
  Json asked{};
  Result<Bytes> call_result{Bytes()};
  Result<void> cast_result{};
  Result<void> restart_result{};
  std::vector<std::string> restarted{};
  bool joined = true;
};

struct Answer {
  int code = -1;
  Json body{};
};

inline Answer ask(FakeHub& hub, std::string_view verb, const Json& args) {
  Answer out;
  Bytes packed;
  Json::to_msgpack(args, nlohmann::detail::output_adapter<char>(packed));
  handle_admin(hub,
               {1,
                1,
                std::string(verb),
                packed,
                std::make_shared<protocol::Report>(hub.report),
                {},
                hub.asker,
                hub.deadline},
               [&](const AdminResult& reply) {
                 REQUIRE(out.code == -1);
                 out = {reply.code, Json::from_msgpack(reply.body)};
               });
  REQUIRE(out.code != -1);
  return out;
}

}  // namespace processhub::runtime::admin_test
