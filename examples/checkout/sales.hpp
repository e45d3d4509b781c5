// The sales of one item. A durable subscription in node.ini brings them here, so the checkout does not know
// this entity.
#pragma once

#include <processhub/message.hpp>
#include <processhub/worker.hpp>

#include <cstdint>

namespace ph = processhub;

/// Published on sales.ITEM.
struct Sale {
  std::int64_t cents = 0;
  PROCESSHUB_FIELDS(cents)
};
struct SalesTotal {
  std::int64_t count = 0;
  std::int64_t cents = 0;
  PROCESSHUB_FIELDS(count, cents)
};
struct GetTotal {
  using ph_answer = SalesTotal;
  PROCESSHUB_FIELDS()
};

class Sales : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Sales>& h) { h.on<&Sales::add>().on<&Sales::total>(); }
  SalesTotal& state() { return total_; }

 private:
  void add(const Sale& sale) {
    ++total_.count;
    total_.cents += sale.cents;
  }
  SalesTotal total(const GetTotal& /*message*/) const { return total_; }

  SalesTotal total_{};
};
