// What a crashing node hands to its reporter, the program `processhub-report`. The crash is described by the
// arguments; whom to notify is read from standard input.
#pragma once

#include <string>
#include <vector>

#include "core/protocol/wire/codec.hpp"
#include "processhub/ids.hpp"

namespace processhub::runtime {

/// Positions in the reporter's argv.
enum ReporterArgument : unsigned {
  kChildArgument = 1,
  kFingerprintArgument,  ///< spec_fingerprint(), in hexadecimal digits
  kCauseArgument,
  kPlaceArgument,
  kStackArgument,  ///< a line for each frame
  kReporterArguments
};

/// In the wire encoding. Paths are absolute, because the program may change its directory.
struct CrashContacts {
  std::string hub_id{};
  NodeId node{};
  std::string notes{};  ///< where the mark is stored, in the form of the option `store`; empty: nowhere
  std::string secret_key_file{};
  std::string server_key_file{};
  std::string second_key_file{};
  std::vector<std::string> members{};  ///< addresses
  PROCESSHUB_FIELDS(hub_id, node, notes, secret_key_file, server_key_file, second_key_file, members)
};

}  // namespace processhub::runtime
