// Asked: a request in the queue of a store, with what the queue knows about it.
#pragma once

#include <cstdint>

#include "core/store/store.hpp"

namespace processhub::store {

/// The work that a request means for the store. A small save has 1.
using Weight = std::int64_t;

struct Ticket {
  Store::Then then{};
  std::uint64_t number = 0;  ///< in the order of arrival
  Time asked{};
  std::size_t bytes = 0;
  Weight weight = 0;
  Time refused_since = kNever;
  bool was_invalid = false;  ///< the store has refused its values once
  bool is_probe = false;     ///< it is retried in a batch of its own
};

struct Asked {
  Request request{};
  Ticket ticket{};
};

}  // namespace processhub::store
