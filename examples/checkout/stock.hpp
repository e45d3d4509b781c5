// The stock of one item. It is an ordinary durable entity, and knows nothing of workflows.
#pragma once

#include <processhub/message.hpp>
#include <processhub/worker.hpp>

#include <cstdint>

namespace ph = processhub;

struct Reserve {
  using ph_answer = void;
  PROCESSHUB_FIELDS()
};
struct Restock {
  using ph_answer = std::int64_t;
  std::int64_t count = 0;
  PROCESSHUB_FIELDS(count)
};

class Stock : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Stock>& h) { h.on<&Stock::reserve>().on<&Stock::restock>(); }
  std::int64_t& state() { return left_; }

 private:
  ph::Result<void> reserve(const Reserve& /*message*/) {
    if (left_ == 0) return ph::Error::of("sold_out", "there is none left");
    --left_;
    return {};
  }
  std::int64_t restock(const Restock& message) { return left_ += message.count; }

  std::int64_t left_ = 0;
};
