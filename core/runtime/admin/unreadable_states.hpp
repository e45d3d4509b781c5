// Finds the stored states that the classes of a program would refuse to load, for `hubd --check`. Any thread.
#pragma once

#include <cstdint>
#include <string>

#include "core/store/store.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

struct UnreadableStates {
  std::uint64_t count = 0;
  std::string first_id{};
  std::string first_why{};
};

/// It runs no code of the workers, and skips the types that only a host knows. It throws what the store
/// throws.
UnreadableStates find_unreadable_states(store::Snapshot& snapshot, const WorkerTypes& types);

}  // namespace processhub::runtime
