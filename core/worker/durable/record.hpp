// Record: what the store keeps of a durable child. The form is that of wire messages: fields are only added
// at the end, a reader skips those that it does not know. docs/durable-format.md names each version of it.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/protocol/wire/codec.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"

namespace processhub::runtime {

/// A call that was handled, or begun.
struct KnownCall {
  std::uint64_t number = 0;
  bool ended = false;  ///< false: it was begun, and its answer is lost with the activation that owed it
  ErrorCode code = ErrorCode{};  ///< 0: body is the answer, else the text of an error
  Bytes body{};
  PROCESSHUB_FIELDS(number, ended, code, body)
};

struct KnownCaller {
  std::uint64_t caller = 0;
  std::uint64_t settled = 0;       ///< its calls below this number are over
  std::vector<KnownCall> calls{};  ///< in the order of their numbers
  PROCESSHUB_FIELDS(caller, settled, calls)
};

/// An activation of the child, and how many of the messages without a caller's number it has handled.
struct KnownLife {
  std::uint64_t life = 0;
  std::uint64_t handled = 0;
  PROCESSHUB_FIELDS(life, handled)
};

/// A node, and the last of its publications that was handled. It counts lossy and reliable ones apart.
struct KnownPublisher {
  std::uint64_t publisher = 0;  ///< NodeId::hash(); one more for lossy ones
  std::uint64_t order = 0;
  PROCESSHUB_FIELDS(publisher, order)
};

struct Reminder {
  std::string name{};
  std::uint64_t due = 0;  ///< by the wall clock, in µs
  std::string message{};
  Bytes body{};
  std::uint32_t failures = 0;  ///< attempts that have failed
  std::uint64_t id = 0;        ///< for its call_id(); 0: its due time stands in
  std::string error{};         ///< of the last attempt, once it has failed for good
  PROCESSHUB_FIELDS(name, due, message, body, failures, id, error)
};

struct Record {
  Bytes state{};  ///< as WorkerClass::record writes it
  std::vector<KnownCaller> callers{};
  std::uint64_t forgotten = 0;  ///< of the calls up to this number some are not in the list any more
  std::vector<Reminder> reminders{};
  std::vector<KnownLife> lives{};            ///< the last ones, the latest behind
  std::vector<KnownPublisher> publishers{};  ///< likewise
  bool ended = false;  ///< by itself and for good: it only waits to be erased; an entity has no state
  /// Present once it has used messages or tables, and from then on every save is a transaction: the highest
  /// number that a table of it has had.
  std::optional<std::uint32_t> last_table{};
  /// ViewType::shape() of the class that has saved it, also if that gave it no row. 0: it has no view.
  /// Otherwise `last_table` is present.
  std::uint64_t view_shape = 0;
};

using Reminders = std::map<std::string, Reminder>;  ///< by name
class CallMemory;
class ReminderBook;

void put_reminder(protocol::Writer& w, const Reminder& one);

Bytes encode_record(const Record& record);
/// The same of its parts, which stay where they are.
Bytes encode_record(const Bytes& state, const CallMemory& calls, const ReminderBook& reminders,
                    const std::vector<KnownLife>& lives, const std::vector<KnownPublisher>& publishers,
                    bool ended, std::optional<std::uint32_t> last_table = {}, std::uint64_t view_shape = 0);
/// Nothing: these are no such bytes, or not those that were written.
std::optional<Record> decode_record(std::string_view bytes);

}  // namespace processhub::runtime
