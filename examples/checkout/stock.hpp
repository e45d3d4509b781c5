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

struct Shelf {
  std::int64_t left = 0;
  static constexpr std::string_view ph_bare_value = "left";  // an earlier state was only this number
  PROCESSHUB_FIELDS(left)
};

class Stock : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Stock>& h) { h.on<&Stock::reserve>().on<&Stock::restock>(); }
  Shelf& state() { return shelf_; }

 private:
  ph::Result<void> reserve(const Reserve& /*message*/) {
    if (shelf_.left == 0) return ph::Error::of("sold_out", "there is none left");
    --shelf_.left;
    return {};
  }
  std::int64_t restock(const Restock& message) { return shelf_.left += message.count; }

  Shelf shelf_{};
};
