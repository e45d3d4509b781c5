#include "tools/hub-sim/bank/shop.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "core/api/idempotency.hpp"
#include "core/api/sending.hpp"
#include "core/worker/durable/record.hpp"
#include "processhub/message.hpp"

namespace processhub::sim::bank {

inline namespace tills {

constexpr const char* kDaybook = "daybook/all";

// clang-format off
struct Sell      { std::size_t payment = 0; PROCESSHUB_FIELDS(payment) };
struct SellLater { std::size_t payment = 0; PROCESSHUB_FIELDS(payment) };
struct Haggle    { std::size_t payment = 0; PROCESSHUB_FIELDS(payment) };
struct PassOn    { std::size_t payment = 0; std::string till{}; PROCESSHUB_FIELDS(payment, till) };
struct Takings   { int sales = 0; PROCESSHUB_FIELDS(sales) };
// clang-format on

bool has_row(const Takings& takings) { return takings.sales % 4 != 3; }

/// Each sale is sent to the daybook, so its effect outlives the till. Outcomes are random, so a second run of
/// a handler shows in its answer.
template <bool kHasView>
class Till : public Worker {
 public:
  explicit Till(Rng& rng) : rng_(rng) {}
  static void handlers(Handlers<Till>& h) {
    h.template on<&Till::sell>().template on<&Till::sell_later>(reentrant);
    h.template on<&Till::haggle>(transactional).template on<&Till::pass_on>();
    if constexpr (kHasView) h.template view<&Till::view>();
  }
  Takings& state() { return takings_; }

 private:
  std::optional<Takings> view() const { return has_row(takings_) ? std::optional(takings_) : std::nullopt; }
  std::uint64_t book(std::size_t payment) {
    ++takings_.sales;
    ctx().send(kDaybook, Sell{payment});
    return rng_.next();
  }
  std::uint64_t sell(Sell sale) {
    const auto receipt = book(sale.payment);
    if (rng_.chance(0.1)) throw std::runtime_error("the drawer is stuck");
    if (rng_.chance(0.1)) ctx().erase_self();
    return receipt;
  }
  Task<std::uint64_t> sell_later(SellLater sale) {
    const auto receipt = book(sale.payment);
    co_await ctx().sleep(std::chrono::milliseconds(200));
    co_return receipt;
  }
  Task<Result<std::uint64_t>> haggle(Haggle sale) {
    const auto receipt = book(sale.payment);
    co_await ctx().sleep(std::chrono::milliseconds(20));
    if (rng_.chance(0.5)) co_return Error::of("declined", std::to_string(receipt));
    co_return receipt;
  }
  void pass_on(const PassOn& sale) {
    ctx().send(sale.till, Sell{sale.payment}, {.idempotency_key = std::to_string(sale.payment)});
  }

  Rng& rng_;
  Takings takings_{};
};

struct Daybook : Worker {
  static void handlers(Handlers<Daybook>& h) { h.on<&Daybook::enter>(); }
  void enter(Sell sale) { payments.push_back(sale.payment); }
  std::vector<std::size_t>& state() { return payments; }
  std::vector<std::size_t> payments{};
};

/// Nothing: it has no state.
std::optional<runtime::Record> stored_record(const store::Referee& store, const std::string& id) {
  const auto row = store.all_entities().find(id);
  if (row == store.all_entities().end() || row->second.empty_since != 0) return std::nullopt;
  return runtime::decode_record(*row->second.record);
}

constexpr std::uint64_t kTills = 4;
std::string till_id(std::uint64_t number) { return fmt::format("till/{}", number); }

void check_till_views(SimCluster& cluster) {
  const auto& store = cluster.store()->referee;
  for (std::uint64_t number = 0; number < kTills; ++number) {
    const auto id = till_id(number);
    std::string expected;
    if (const auto record = stored_record(store, id); record && record->view_shape != 0)
      if (const auto takings = decode<Takings>(record->state).value(); has_row(takings))
        expected = fmt::format(R"({{"sales":{}}})", takings.sales);
    const auto found = store.all_views().contains(id) ? store.all_views().at(id).json : "";
    if (found != expected)
      return cluster.report(
          "I30", fmt::format("{} has the view '{}', and its state gives '{}'", id, found, expected));
  }
}

}  // namespace tills

WorkerTypes Shop::with_tills(WorkerTypes types, bool is_new, std::chrono::milliseconds idle) {
  const EntityOptions options{.durable = true, .idle = idle, .expire_after = std::chrono::seconds(1)};
  types.entity<Daybook>("daybook", {.durable = true, .idle = idle});
  if (is_new)
    return types.entity<Till<true>>("till", options, [this] { return std::make_unique<Till<true>>(rng_); });
  return types.entity<Till<false>>("till", options, [this] { return std::make_unique<Till<false>>(rng_); });
}

Shop::Payment Shop::draw_payment() {
  const auto number = payments_.size();
  const auto till = till_id(rng_.below(kTills));
  if (rng_.chance(0.15))
    return {till_id(rng_.below(kTills)), std::string(message_name<PassOn>()), encode(PassOn{number, till})};
  auto message = rng_.pick(
      std::vector{message_name<Sell>(), message_name<SellLater>(), message_name<Haggle>(), kSendMessage});
  auto body = encode(Sell{number});
  if (message == kSendMessage) body = encode(envelope_of(message_name<Sell>(), body, {}));
  return {till, std::string(message), std::move(body), make_key(std::to_string(number))};
}

void Shop::work(SimCluster& cluster, const std::string& asker) {
  using namespace std::chrono_literals;
  check_till_views(cluster);
  if (payments_.empty() || rng_.chance(0.5)) payments_.push_back(draw_payment());
  for (auto* payment : {&payments_.back(), &payments_[rng_.below(payments_.size())]})
    payment->attempts.push_back(&cluster.call(asker, payment->to, payment->message, payment->body,
                                              rng_.between(Duration(1ms), Duration(3s)), rng_.chance(0.3), {},
                                              payment->key));
}

bool Shop::is_idle() const {
  return std::ranges::all_of(payments_, [](const Payment& payment) {
    return std::ranges::all_of(payment.attempts,
                               [](const auto* one) { return one->done() || one->node_lost; });
  });
}

void Shop::check(SimCluster& cluster, bool store_went_back) const {
  check_till_views(cluster);
  const auto record = stored_record(cluster.store()->referee, kDaybook);
  const auto booked =
      record ? decode<std::vector<std::size_t>>(record->state).value() : std::vector<std::size_t>();
  for (std::size_t number = 0; number < payments_.size(); ++number) {
    const auto report = [&](const std::string& what) {
      cluster.report("I29", fmt::format("payment {} {}", number, what));
    };
    const auto times = std::ranges::count(booked, number);
    if (times > 1) return report(fmt::format("is booked {} times", times));
    std::optional<Bytes> first;
    for (const auto* attempt : payments_[number].attempts) {
      if (attempt->error && attempt->error->reason == kKeyReused) return report("counts as another request");
      const bool is_declined = attempt->error && attempt->error->reason == "declined";
      if (store_went_back || !(attempt->ok() || is_declined)) continue;
      if (times != (is_declined ? 0 : 1))
        return report(is_declined ? "was declined, and is booked" : "is lost");
      const auto& answer = is_declined ? attempt->error->message : attempt->answer;
      if (std::exchange(first, answer).value_or(answer) != answer) return report("has two answers");
    }
  }
}

}  // namespace processhub::sim::bank
