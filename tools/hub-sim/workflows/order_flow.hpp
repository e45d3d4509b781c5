// The workers of `hub-sim --workflows`: an order uses every kind of step, against a provider outside the
// cluster.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <stdexcept>
#include <string>

#include "processhub/workflow.hpp"
#include "transport/sim/machine/sim_rng.hpp"

namespace processhub::sim::workflows {

// clang-format off
struct Reserve  { using ph_answer = void; std::string order{}; PROCESSHUB_FIELDS(order) };
struct Take     { using ph_answer = void; std::string order{}; PROCESSHUB_FIELDS(order) };
struct Release  { using ph_answer = void; std::string order{}; PROCESSHUB_FIELDS(order) };
struct Book     { std::string order{}; std::int64_t cents = 0; PROCESSHUB_FIELDS(order, cents) };
struct Shelf    { std::int64_t left = 6; std::map<std::string, int> held{}; std::map<std::string, std::int64_t> paid{}; PROCESSHUB_FIELDS(left, held, paid) };
struct Count    { using ph_answer = Shelf; PROCESSHUB_FIELDS() };
struct Ship     { using ph_answer = std::uint64_t; PROCESSHUB_FIELDS() };
struct Approve  { int number = 0; PROCESSHUB_FIELDS(number) };
struct Receipt  { std::int64_t cents = 0; std::uint64_t parcel = 0; std::uint32_t version = 0; int approval = 0; PROCESSHUB_FIELDS(cents, parcel, version, approval) };
struct Order    { using ph_answer = Receipt; std::string stock{}; bool is_transactional = false; PROCESSHUB_FIELDS(stock, is_transactional) };
// clang-format on

/// Its answers get lost, and each quote differs from the one before.
struct Provider {
  struct Payment {
    std::set<std::string> keys{};
    std::set<std::int64_t> amounts{};
  };
  std::int64_t quote() { return rng.between(std::int64_t{1}, std::int64_t{999}); }
  Result<void> charge(std::string_view key, const std::string& order, std::int64_t cents) {
    if (rng.chance(0.2)) throw std::runtime_error("the provider is unavailable");
    if (cents % 7 == 0) return Error::of("declined", "the card is declined");
    payments[order].keys.emplace(key);
    payments[order].amounts.insert(cents);
    if (rng.chance(0.2)) throw std::runtime_error("the provider has not answered");
    return {};
  }

  Rng rng;
  std::map<std::string, Payment> payments{};  ///< by order
  std::set<std::string> screened{};
};

struct Stock : Worker {
  static void handlers(Handlers<Stock>& h) {
    h.on<&Stock::reserve>()
        .on<&Stock::take>(transactional)
        .on<&Stock::release>()
        .on<&Stock::book>()
        .on<&Stock::count>();
  }
  Shelf& state() { return shelf; }
  Result<void> reserve(const Reserve& m) {
    return shelf.left == 0 ? Error::of("sold_out", "none is left") : take({m.order});
  }
  /// It checks last, and so relies on the undo.
  Result<void> take(const Take& m) {
    ++shelf.held[m.order];
    return --shelf.left < 0 ? Error::of("sold_out", "none is left") : Result<void>();
  }
  void release(const Release& m) {
    ++shelf.left;
    if (--shelf.held[m.order] == 0) shelf.held.erase(m.order);
  }
  void book(const Book& m) { shelf.paid[m.order] += m.cents; }
  Shelf count(const Count& /*m*/) const { return shelf; }
  Shelf shelf{};
};

struct ParcelFlow {
  Flow<std::uint64_t> run(Steps& steps, Ship /*input*/) const {
    const auto number = co_await steps.random("number");
    co_await steps.sleep("pack", std::chrono::milliseconds(number % 2'000));
    co_return number;
  }
};

struct OrderFlow {
  Provider& provider;
  bool knows_screening = false;

  Flow<Result<Receipt>> run(Steps& steps, const Order& order) const {
    const auto quoted = steps.run("quote", [&] { return provider.quote(); });
    const Take take{steps.id()};
    const Reserve reserve{steps.id()};
    const auto reserved = order.is_transactional ? steps.call("reserve", order.stock, take)
                                                 : steps.call("reserve", order.stock, reserve);
    const auto held = co_await reserved;
    if (!held) co_return held.error();
    const auto price = co_await quoted;
    const auto receipt = co_await sell(steps, *price);
    const Book book{steps.id(), *price};
    const Release release{steps.id()};
    if (receipt)
      steps.send("book", order.stock, book);
    else
      co_await steps.call("release", order.stock, release);
    co_return receipt;
  }

  Flow<Result<Receipt>> sell(Steps& steps, std::int64_t cents) const {
    const auto approved = co_await steps.receive<Approve>("approval", std::chrono::seconds(4));
    if (!approved) co_return Error::of("not_approved", approved.error().message);
    // After the long wait, so that a rollback often comes before this step is in the journal.
    if (knows_screening && steps.version() >= 2)
      co_await steps.run("screen", [&] { provider.screened.insert(steps.id()); });
    const auto paid = co_await steps.run(
        "charge", [&](std::string_view key) { return provider.charge(key, steps.id(), cents); });
    if (!paid) co_return paid.error();
    const auto parcel = co_await steps.call("ship", "parcel/" + steps.id(), Ship{});
    co_return Receipt{cents, parcel.value(), steps.version(), approved->number};
  }
};

}  // namespace processhub::sim::workflows
