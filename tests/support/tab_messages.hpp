// The messages and the view of the entity type `tab` in tests/plugins/tabs.cpp, and the requests that
// tests/programs/keyed_caller.cpp makes.
#pragma once

#include <cstdint>
#include <processhub/processhub.hpp>
#include <string>

namespace tabs {

/// Both the state and the view.
struct Bill {
  std::int64_t cents = 0;
  std::int64_t charges = 0;
  std::string status{};
  PROCESSHUB_FIELDS(cents, charges, status)
};

// clang-format off
struct Charge    { using ph_answer = Bill; std::int64_t cents = 0; PROCESSHUB_FIELDS(cents) };
struct SetStatus { using ph_answer = Bill; std::string status{}; PROCESSHUB_FIELDS(status) };
struct GetBill   { using ph_answer = Bill; PROCESSHUB_FIELDS() };
/// The worker sends a Charge with this idempotency key.
struct PassOn    { using ph_answer = void; std::string to{}, key{}; std::int64_t cents = 0; PROCESSHUB_FIELDS(to, key, cents) };
// clang-format on

inline constexpr std::int64_t kRequestsInRound = 30;

/// Every other request goes to one of a few busy tabs. The other tabs have time to become dormant.
inline std::string tab_of(std::int64_t request) {
  return "tab/" + std::to_string(request % (request % 2 == 0 ? 5 : 499));
}
inline std::int64_t cents_of(std::int64_t request) { return 1 + request * request % 9'973; }

}  // namespace tabs
