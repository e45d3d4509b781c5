// Decides whose fault the death of a host is.
#pragma once

#include <charconv>
#include <cstdint>
#include <span>
#include <string_view>

#include "core/runtime/hosts/host_frames.hpp"

namespace processhub::runtime {

struct DeathFacts {
  host::Progress progress{};
  std::uint64_t step = 0;         ///< that the node was waiting for; 0: none
  std::uint64_t object = 0;       ///< of that step
  std::uint64_t only_object = 0;  ///< 0: the host had several, or none
  bool is_shared = false;         ///< it is the host of a type, not of one child
  bool from_outside = false;      ///< an operator or the OOM killer has ended it
  bool broke_protocol = false;
};

struct Blame {
  std::uint64_t object = 0;  ///< whose child gets a host of its own; 0: nobody's
  bool is_proven = false;    ///< it has crashed; otherwise it only happened to be running
  bool is_certain = false;   ///< no neighbour can have caused it
};

inline Blame blame_for(const DeathFacts& death) {
  const bool in_step = death.step != 0 && (death.progress.step >= death.step || death.broke_protocol);
  auto object = in_step ? death.object : 0;
  // The OOM killer meets the same handler again in the child's own host.
  if (death.from_outside) return {object, object != 0 && !death.is_shared, !death.is_shared};
  if (death.only_object != 0) return {death.only_object, true, true};
  if (death.progress.blamed != 0)
    object = death.progress.blamed == host::Progress::kNobody ? 0 : death.progress.blamed;
  return {object, object != 0, false};
}

/// For a host that can only write the stack of the faulting thread, as Python's faulthandler does. The result
/// is as in Progress::blamed.
inline std::uint64_t blamed_in_stack(std::string_view stack) {
  constexpr std::string_view kMark = " in <object ";
  std::uint64_t object = 0;
  if (const auto at = stack.rfind(kMark); at != std::string_view::npos)
    std::from_chars(stack.data() + at + kMark.size(), stack.end(), object);
  if (object != 0) return object;
  const auto has = [&](std::string_view text) { return stack.find(text) != std::string_view::npos; };
  const bool may_be_other_thread = has(" in _bootstrap\n") || has("\n  ...\n");
  return stack.starts_with("Fatal Python error") && may_be_other_thread ? host::Progress::kNobody : 0;
}

/// An object that was in a step or had a waiting handler, when its host died without a proven culprit.
struct BusyObject {
  std::uint64_t object = 0;
  std::uint32_t deaths = 0;  ///< such deaths that its child has seen recently, with this one
};

/// A durable child's message runs again after such a death, and may cause the next one. So the child that is
/// busy each time first gets a host of its own, and is then blamed. Ties go to the earlier element.
inline BusyObject likeliest_cause(std::span<const BusyObject> busy) {
  BusyObject likeliest;
  for (const auto& one : busy)
    if (one.deaths > likeliest.deaths) likeliest = one;
  return likeliest;
}
inline constexpr std::uint32_t kDeathsToIsolate = 2;
inline constexpr std::uint32_t kDeathsToBlame = 3;  ///< in a shared host, when there is no room for another

}  // namespace processhub::runtime
