// What the answers of several requests share. A part of store.hpp.
#pragma once

#include <memory>

#include "processhub/ids.hpp"
#include "processhub/payload.hpp"

namespace processhub::store {

enum class Outcome : std::uint8_t {
  done,
  outdated,  ///< a later generation has claimed the child
  erased,    ///< it was removed
  taken,     ///< another child of that id lives
  unknown,   ///< of a reset: there is none of that id
  conflict,  ///< the store has lost what the request builds on
  full,
  locked,      ///< see Locked
  overloaded,  ///< from the queue: the store has not seen the request, whose patience has run out
  rejected,    ///< see Rejected
};

struct Row {
  Uid uid{};
  std::string id{};
  std::shared_ptr<const Bytes> spec{};
  Generation generation{};
  bool erased = false;
  // Of a read.
  std::uint64_t revision = 0;
  std::uint64_t saved = 0;  ///< when, by the calendar, in µs
  std::shared_ptr<const Bytes> record{};
};

/// An answer without data. Any request can get it, for example from a store that has an earlier format.
struct Status {
  Outcome outcome = Outcome::done;
};
/// The answer to a write that only the latest generation of a child may make.
struct Verdict {
  Outcome outcome = Outcome::done;
  Generation latest{};  ///< if it is `outdated`
};

}  // namespace processhub::store
