// The worker and the cluster of the tests of idempotency keys, views and expiry.
#pragma once

#include <doctest/doctest.h>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"

namespace order_test {

namespace ph = processhub;
using namespace std::chrono_literals;
using Ids = std::vector<std::string>;

enum class Status : std::uint8_t { open, paid, archived };

// clang-format off
struct OrderView { std::string customer{}; Status status{}; int cents = 0; std::optional<double> rate{}; PROCESSHUB_FIELDS(customer, status, cents, rate) };
struct ShortView { int cents = 0; PROCESSHUB_FIELDS(cents) };
struct Set      { using ph_answer = void; OrderView to{}; PROCESSHUB_FIELDS(to) };
struct Add      { using ph_answer = int; int cents = 0; PROCESSHUB_FIELDS(cents) };
struct AddSlow  { using ph_answer = int; int cents = 0; PROCESSHUB_FIELDS(cents) };
struct AddWhole { using ph_answer = int; int cents = 0; PROCESSHUB_FIELDS(cents) };
struct Total    { using ph_answer = int; PROCESSHUB_FIELDS() };
struct Receipt  { using ph_answer = std::string; std::size_t padding = 0; PROCESSHUB_FIELDS(padding) };
struct Relay    { using ph_answer = void; std::string to{}; int cents = 0; bool sends = false; PROCESSHUB_FIELDS(to, cents, sends) };
struct Remind   { using ph_answer = void; PROCESSHUB_FIELDS() };
struct CountOpen { using ph_answer = std::size_t; PROCESSHUB_FIELDS() };
// clang-format on

struct Outside {
  int runs = 0;  ///< of the handlers that add
  int starts = 0;
  bool throws = false;
  bool declines = false;
  bool is_provider_down = false;
  int surcharge = 0;  ///< makes the view depend on more than the state
};

/// Version 1 has no view, and version 2 a shorter one.
template <int kVersion = 3>
class Order : public ph::Worker {
 public:
  explicit Order(Outside& outside) : outside_(outside) {}
  static void handlers(ph::Handlers<Order>& h) {
    h.template on<&Order::set>().template on<&Order::add>().template on<&Order::add_slow>(ph::reentrant);
    h.template on<&Order::add_whole>(ph::transactional)
        .template on<&Order::total>()
        .template on<&Order::receipt>();
    h.template on<&Order::relay>().template on<&Order::remind>().template on<&Order::count_open>();
    if constexpr (kVersion == 2) h.template view<&Order::short_view>();
    if constexpr (kVersion == 3) h.template view<&Order::view>();
  }
  OrderView& state() { return order_; }
  void on_start(ph::StartReason /*reason*/) override { ++outside_.starts; }

 private:
  ShortView short_view() const { return {order_.cents + outside_.surcharge}; }
  std::optional<OrderView> view() const {
    if (order_.cents < 0) throw std::runtime_error("a negative order");
    return order_.status == Status::archived ? std::nullopt : std::optional(order_);
  }
  void set(const Set& m) { order_ = m.to; }
  ph::Result<int> add(Add m) {
    ++outside_.runs;
    if (outside_.declines) return ph::Error::of("declined", "no credit");
    if (outside_.is_provider_down) return ph::Error{ph::ErrorCode::timeout, "the provider is down"};
    order_.cents += m.cents;
    if (outside_.throws) throw std::runtime_error("a bug");
    return order_.cents;
  }
  ph::Task<ph::Result<int>> add_slow(AddSlow m) {
    auto result = add({m.cents});
    co_await ctx().sleep(1s);
    co_return result;
  }
  ph::Task<ph::Result<int>> add_whole(AddWhole m) { return add_slow({m.cents}); }
  int total(Total /*unused*/) const { return order_.cents; }
  std::string receipt(Receipt m) { return ctx().call_id() + std::string(m.padding, ' '); }
  void relay(const Relay& m) {
    const std::string key = "a key that does not fit into a short string";
    if (m.sends) return ctx().send(m.to, Add{m.cents}, {.idempotency_key = key});
    ctx().call(m.to, Add{m.cents}, {.idempotency_key = key}, [](const auto&) {});
  }
  void remind(Remind /*unused*/) { ctx().remind("later", ctx().now() + 1h, Add{1}); }
  ph::Task<std::size_t> count_open(CountOpen /*unused*/) {
    order_.status = Status::paid;
    const ph::FindOptions open{.equal = {{"status", Status::open}}};
    const auto page = co_await ctx().template find<OrderView>("order", open);
    co_return page.value().rows.size();
  }

  Outside& outside_;
  OrderView order_{};
};

/// Three nodes and a client. "order/KEY" is a durable entity, "quote/KEY" one that expires, "draft/KEY" one
/// that is not durable, and children have the type "tab".
struct Market {
  explicit Market(const ph::HubConfig& config = {}) : cluster({.types = types(), .config = config}) {
    cluster.add_nodes({"a", "b", "c"});
    REQUIRE(cluster.settle());
    cluster.add_client("client");
  }

  template <int kVersion = 3>
  ph::WorkerTypes types(std::optional<std::chrono::milliseconds> expiry = 10s) {
    using W = Order<kVersion>;
    const auto make = [this] { return std::make_unique<W>(outside); };
    ph::WorkerTypes all;
    all.entity<W>("order", {.durable = true, .idle = 2s}, make);
    all.entity<W>("quote", {.durable = true, .idle = 2s, .expire_after = expiry}, make);
    all.entity<W>("draft", {.durable = false}, make);
    return all.add<W>("tab", make);
  }
  template <class M>
  auto call(const std::string& id, const M& message, std::string_view key = {},
            std::string_view from = "client") {
    return cluster.call(from, id, message, {.timeout = 30s, .idempotency_key = key});
  }
  int total(const std::string& id) { return call(id, Total{}).value(); }
  void start_tab(const std::string& id, bool durable = true) {
    REQUIRE(cluster.ensure("a", {{.id = id, .type = "tab", .durable = durable}}));
  }
  void restart_all(const ph::WorkerTypes& with) {
    for (const auto* node : {"a", "b", "c"}) cluster.crash(node);
    for (const auto* node : {"a", "b", "c"}) cluster.restart(node, with);
    REQUIRE(cluster.settle());
  }
  template <class V = OrderView>
  Ids found(const ph::FindOptions& options = {}, std::string_view type = "order") {
    Ids ids;
    const auto page = cluster.find<V>("client", type, options).value();
    for (const auto& row : page.rows) ids.push_back(row.id);
    return ids;
  }

  Outside outside;
  ph::testing::Cluster cluster;
};

}  // namespace order_test
