// The entities that are measured: accounts that pay each other, an invoice with a view, and a shelf with a
// table.
#pragma once

#include <cstdint>
#include <string>

#include "tools/hub-bench/measure/bench_worker.hpp"

namespace processhub::hub_bench {

struct Credit {
  PROCESSHUB_FIELDS()
};
struct Transfer {
  std::string to{};
  PROCESSHUB_FIELDS(to)
};
/// A transfer whose credit a durable subscription carries.
struct PublishedTransfer {
  std::string topic{};
  PROCESSHUB_FIELDS(topic)
};
struct Refill {
  PROCESSHUB_FIELDS()
};
struct Pay {
  PROCESSHUB_FIELDS()
};
/// Writes `count` entries from `first` on.
struct Stock {
  std::uint64_t first = 0;
  std::uint64_t count = 0;
  PROCESSHUB_FIELDS(first, count)
};

class Purse : public Worker {
 public:
  static void handlers(Handlers<Purse>& h) {
    h.on<&Purse::transfer>().on<&Purse::credit>().on<&Purse::look>().on<&Purse::refill>();
    h.on<&Purse::pay>(transactional).on<&Purse::publish_transfer>();
  }
  std::int64_t& state() { return cents_; }

 private:
  Echoed transfer(const Transfer& m) {
    --cents_;
    ctx().send(m.to, Credit{});
    return {};
  }
  Echoed publish_transfer(const PublishedTransfer& m) {
    --cents_;
    ctx().publish(m.topic, Credit{});
    return {};
  }
  void credit(const Credit& /*unused*/) {
    ++cents_;
    count_handled();
  }
  Echoed refill(const Refill& /*unused*/) {
    ++cents_;
    return {};
  }
  /// It could fail, so each call takes a save of its own.
  Result<Echoed> pay(const Pay& /*unused*/) {
    --cents_;
    return Echoed{};
  }
  Echoed look(const Look& /*unused*/) const { return {std::to_string(cents_)}; }
  std::int64_t cents_ = 0;
};

struct InvoiceView {
  std::string customer{};
  std::string status{};
  std::int64_t cents = 0;
  PROCESSHUB_FIELDS(customer, status, cents)
};

/// It handles Refill as a Purse does, and each one changes its view.
class Invoice : public Worker {
 public:
  static void handlers(Handlers<Invoice>& h) { h.on<&Invoice::refill>().view<&Invoice::view>(); }
  std::int64_t& state() { return cents_; }

 private:
  Echoed refill(const Refill& /*unused*/) {
    ++cents_;
    return {};
  }
  InvoiceView view() const { return {"Ada Lovelace", cents_ % 2 == 0 ? "open" : "paid", cents_}; }
  std::int64_t cents_ = 0;
};

class Shelf : public Worker {
 public:
  static void handlers(Handlers<Shelf>& h) { h.on<&Shelf::stock>(); }
  Table<std::uint64_t, std::string>& state() { return items_; }

 private:
  Echoed stock(const Stock& m) {
    for (auto key = m.first; key < m.first + m.count; ++key)
      items_.put(key, std::string(100, 'i') + std::to_string(++writes_));
    return {};
  }
  Table<std::uint64_t, std::string> items_{};
  std::uint64_t writes_ = 0;
};

inline std::string purse_id(std::uint64_t number) { return "purse/" + std::to_string(number); }

}  // namespace processhub::hub_bench
