// The requests that store format 3 adds. A store of format 2 answers them with an empty `done`. A part of
// store.hpp; docs/internals/entities.md has the rules.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "core/store/format_2.hpp"

namespace processhub::store {

inline constexpr const char* kNeedsFormat3 = "the store needs format 3; run `hubctl store upgrade`";
/// The error of the dead letter that a save makes of such a message: its sender gets no answer.
inline constexpr const char* kSentWithReusedKey =
    "key_reused: its idempotency key was used for another message";

/// The message may be due before a poll has seen it.
inline bool has_short_delay(const Message& message) {
  return message.delay != 0 && message.delay <= 2 * kWakeAhead;
}

/// Moves the delayed messages that are due to the ends of their inboxes, by due time and number.
struct DeliverDue {
  Partitions partitions{};
  std::uint32_t most = 0;
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<std::string> ids{};  ///< their receivers
    bool more = false;
    std::uint64_t next_in = 0;  ///< µs until the next message is due; 0 beyond kWakeAhead
  };
};

/// Sets or clears the mark that hides a receiver from the ordinary poll. A living child is never marked, and
/// its first claim clears the mark. A store may also clear it when the inbox changes.
struct MarkStrays {
  std::vector<std::string> ids{};
  bool stray = true;
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<std::string> ids{};  ///< the receivers whose mark has changed
  };
};

inline std::uint32_t hash_of_key(std::string_view caller, std::string_view key) {
  return static_cast<std::uint32_t>(hash64(key) ^ (caller.empty() ? 0 : hash64(caller) >> 1U));
}

/// The answer's `keys` are those among these keys of calls that the receiver has, in this order.
struct ReadKeys {
  std::string id{};
  std::vector<KeyName> names{};
  std::uint32_t lists_below = 0;  ///< a receiver with fewer keys of calls gets the hashes of all
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<KeyRow> keys{};
    std::optional<std::vector<std::uint32_t>> hashes{};  ///< in the order of callers and keys
  };
};

/// The ids of the entities of a type after the id `after`. Both bounds are exclusive.
struct EntityRange {
  std::string type{};
  std::string after{};
  std::uint32_t most = 1'000;  ///< rows to examine

  std::string low() const { return std::max(type + '/', after); }
  std::string high() const { return type + static_cast<char>('/' + 1); }
};

/// Clears the dormant entities that were last saved `age` ago, and have no reminder, message or dead letter.
struct Expire {
  EntityRange range{};
  std::uint64_t age = 0;
  struct Answer {
    Outcome outcome = Outcome::done;
    std::uint64_t cleared = 0;
    std::string next{};  ///< `after` of the next range; empty at the end
  };
};

/// Clears those of these workflows that are dormant, have no message, and were last saved `keep` ago with a
/// view that says that they have ended.
struct EraseEnded {
  std::vector<std::string> ids{};
  std::uint64_t keep = 0;
  /// Both lists keep the order. A workflow that can be cleared within kSoon is in neither.
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<std::string> erased{};
    std::vector<std::string> others{};
  };
  static constexpr std::uint64_t kSoon = 2 * kWakeAhead;
};

// -- reads for snapshots and queries

/// All keys after this one, by partition, receiver, kind, caller and key. An empty receiver begins.
struct ListKeys {
  KeyRow after{};
  std::uint32_t most = 0;
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<KeyRow> keys{};
    bool more = false;
  };
};

/// All views after the one with this id, by partition and id.
struct ListViews {
  std::string after{};
  std::uint32_t most = 0;
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<View> views{};
    bool more = false;
  };
};

/// The views of a type whose ids have the prefix, by id.
struct FindViews {
  struct Condition {
    std::string field{};
    std::string json{};  ///< a scalar; null also matches a missing field
  };
  std::string type{};
  std::vector<Condition> equal{};
  std::string prefix{};
  std::string after{};
  std::uint32_t most = 0;

  /// The lowest id, and one above the highest. The second is empty if there is no prefix.
  std::string first() const { return std::max(prefix, after + '\x01'); }
  std::string end() const { return prefix.empty() ? prefix : prefix + "\U0010FFFF"; }
  using Answer = ListViews::Answer;
};

/// The answer's `views` are the entities whose row has another shape, or the shape 0 if it is missing; they
/// have no JSON. An entity whose record names this shape lacks its row on purpose.
struct FindOutdated {
  EntityRange range{};
  std::uint64_t shape = 0;

  /// As msgpack has it in a record.
  Bytes shape_bytes() const {
    Bytes bytes(1, '\xcf');
    for (int shift = 56; shift >= 0; shift -= 8) bytes += static_cast<char>(shape >> shift);
    return bytes;
  }
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<View> views{};
    std::uint64_t examined = 0;
    std::string next{};  ///< `after` of the next range; empty at the end
  };
};

class Snapshot;

/// Runs `run` on a connection and a thread that no save uses, and is never retried. `run` may throw.
struct Query {
  std::uint64_t token = 0;  ///< for who asks
  Duration patience{};
  std::function<Bytes(Snapshot&)> run{};
  struct Answer {
    Outcome outcome = Outcome::done;
    Result<Bytes> page = Error{ErrorCode::system, "the store has not run the query"};
  };
};

}  // namespace processhub::store
