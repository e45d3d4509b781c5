// CrashMark: the record that a child's code has ended a node. A node crashes once, so its id names the mark.
// A mark only advances, from active to released to stopped, so marks merge in any order.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "core/protocol/wire/codec.hpp"
#include "core/store/store.hpp"
#include "processhub/child.hpp"
#include "processhub/ids.hpp"

namespace processhub::protocol {

/// The admin verb of a crash reporter; its argument is an encoded CrashMark.
inline constexpr std::string_view kCrashedVerb = "crashed";
/// How the names of stored marks begin.
inline constexpr std::string_view kCrashNotes = "crash/";
/// The CrashMark::place of a crash in the destructor of a worker.
inline constexpr const char* kInDestructor = "the destructor";

struct CrashMark {
  NodeId node{};
  std::string child{};
  std::uint64_t spec = 0;            ///< spec_fingerprint() of the child
  std::string cause{};               ///< "SIGSEGV at address 0x0", "exit(3)"
  std::string place{};               ///< "a handler (message 'add')", "the constructor"
  std::uint64_t time_us = 0;         ///< wall clock of that node
  bool released = false;             ///< by a restart, a stop or a changed spec
  std::vector<std::string> stack{};  ///< innermost frame first; may be missing
  /// Under `on_native_crash = isolate`: the child's type, which runs in hosts. Empty: the child is
  /// quarantined.
  std::string isolated_type{};
  Uid uid{};             ///< of the child; may be missing
  bool stopped = false;  ///< released by a stop: a node that still lists the child removes it
  PROCESSHUB_FIELDS(node, child, spec, cause, place, time_us, released, stack, isolated_type, uid, stopped)

  bool holds_child() const { return !released && isolated_type.empty(); }
  /// "crashed node a/17 with SIGSEGV at address 0x0 in a handler (message 'add')"
  std::string text() const;
  /// The request that stores it. An active mark never replaces its own release.
  store::PutNote note() const;
};

/// Of everything in a spec except its id and metadata, which changes while a child runs. It is stored, so it
/// must stay the same in later versions. Async-signal-safe.
std::uint64_t spec_fingerprint(const ChildSpec& spec);

}  // namespace processhub::protocol
