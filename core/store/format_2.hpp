// The requests that need store format 2: saves as transactions, entities with their leases, sent messages,
// and the entries of tables. A part of store.hpp; docs/internals/entities.md has the rules. Times are in
// µs: by the node's wall clock for reminders, retries and call numbers, otherwise by the store's.
#pragma once

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/idempotency.hpp"
#include "core/base/hash.hpp"
#include "core/store/outcome.hpp"
#include "processhub/ids.hpp"
#include "processhub/payload.hpp"
#include "processhub/time.hpp"

namespace processhub::store {

inline constexpr std::uint32_t kLatestFormat = 3;
inline constexpr const char* kNeedsFormat2 = "the store has format 1; run `hubctl store upgrade`";

/// Part of the format.
inline constexpr std::uint32_t kPartitions = 1'024;
inline std::uint32_t partition_of(std::string_view id) {
  return static_cast<std::uint32_t>(hash64(id) % kPartitions);
}
/// One character for each partition; '1' selects it.
using Partitions = std::shared_ptr<const std::string>;

/// How long the store remembers tombstones, stopped entities and the numbers of sends.
inline constexpr std::uint64_t kRetention = 3'600'000'000;
/// A forgotten call whose number is further ahead of the clock, in µs, is from before a correction of it.
inline constexpr std::uint64_t kClockSlack = 60'000'000;
/// A lease ends if it is not renewed for so long.
inline constexpr std::uint64_t kLeaseTime = 5'000'000;
/// A lease that another node vouches for gets no older than this.
inline constexpr std::uint64_t kVouchedAge = 3'000'000;
/// An entity is woken so early for a reminder, because the next poll may be too late.
inline constexpr std::uint64_t kWakeAhead = 1'500'000;
inline constexpr std::uint32_t kInboxPage = 128;
inline constexpr std::uint64_t kPageBytes = 4U << 20;  ///< a page ends with the row that exceeds them
inline constexpr std::uint32_t kMostCounted = 100'000;
inline constexpr std::uint32_t kEntriesPage = 10'000;
/// Above every number that a store draws.
inline constexpr std::uint64_t kLastNumber = INT64_MAX;
/// Of work that has no deadline.
inline constexpr Duration kEndlessPatience = std::chrono::hours(24 * 365);

/// A node's right to hold entities.
struct Lease {
  std::uint64_t number = 0;
  NodeId node{};
  std::uint64_t renewed = 0;
  std::uint64_t batch = 0;  ///< the highest that has used it
};

/// Who asks: one activation of a durable child or of an entity.
struct Writer {
  Uid uid{};
  std::string id{};
  Generation generation{};
  std::uint64_t lease = 0;  ///< 0: a child
  std::uint64_t batch = 0;  ///< rises with each attempt, so that a late copy is refused; see stamp()

  bool is_entity() const { return lease != 0; }
};

/// Format 3: an idempotency key of one receiver.
struct Key {
  KeyName name{};
  std::uint64_t request = 0;    ///< request_hash()
  std::uint64_t retention = 0;  ///< when it is written: how long the store keeps it
  ErrorCode outcome{};          ///< 0: `answer` is a value; otherwise it is the text of an error
  Bytes answer{};
};
struct KeyRow {
  std::string receiver{};
  bool of_send = false;
  Key key{};
  std::uint64_t expires = 0;
};

/// Format 3: the row of a child or entity in the table of views.
struct View {
  std::string id{};
  std::string type{};
  std::uint64_t shape = 0;  ///< ViewType::shape()
  std::string json{};       ///< in a save, empty deletes the row
};

struct Message {
  std::string receiver{};
  std::uint64_t number = 0;  ///< drawn by the store; gives the order
  std::string tag{};
  std::string name{};
  Bytes body{};
  std::uint64_t delay = 0;  ///< counted from `sent`
  std::uint64_t sent = 0;
  std::uint32_t attempts = 0;        ///< that have failed
  std::uint64_t retry_at = 0;        ///< by the receiver's wall clock
  std::string error{};               ///< of the last attempt
  std::shared_ptr<const Key> key{};  ///< only when it is sent: it is dropped if the receiver has this key
  std::string origin{};  ///< SentOrigin::text(), in the column reply_to. Format 2 does not keep it

  /// The delay is no part of the request, because a retry may compute it again.
  void set_key(std::string_view caller, std::string_view given, Duration retention) {
    key = std::make_shared<const Key>(Key{{std::string(caller), Bytes(given)},
                                          request_hash(name, body),
                                          static_cast<std::uint64_t>(retention.count())});
  }
};

struct TakenMessage {
  std::uint64_t number = 0;
  std::string tag{};
};

struct TableEntry {
  std::uint32_t table = 0;  ///< numbered within the worker's state, from 1
  Bytes key{};
  std::optional<Bytes> value{};  ///< none: it is erased
};

/// All entries of one child or entity.
struct EntrySet {
  std::uint64_t number = 0;
  std::string owner{};
  bool of_entity = false;
  std::uint32_t entries = 0;  ///< in an answer: how many of its entries belong to this set
};

/// What one save changes.
struct Changes {
  std::shared_ptr<const Bytes> record{};
  std::uint64_t next_reminder = 0;  ///< of an entity; 0: none
  bool empty = false;               ///< of an entity: the record has no state, only the memory of calls …
  std::uint64_t newest_call = 0;    ///< … which ends at this number in any record of an entity
  bool drops_entries = false;       ///< all of them, before the next two apply
  std::vector<std::uint32_t> dropped_tables{};
  std::vector<TableEntry> entries{};  ///< each key once
  std::vector<Message> sent{};
  std::vector<TakenMessage> taken{};
  /// Format 3: the delayed messages for the writer with lower numbers are deleted, before `sent` applies.
  std::uint64_t drops_delayed_below = 0;
  std::vector<Key> keys{};             ///< format 3: of calls, each name once
  std::shared_ptr<const View> view{};  ///< format 3; null: it is unchanged
  bool releases = false;     ///< a Release follows in the same transaction, so a retry is `outdated`
  bool has_effects = false;  ///< outside the store, so it waits for an operator instead of being Rejected
};

/// A save as a transaction. `conflict`: the row lacks the previous revision, or a taken message is gone.
struct Commit {
  Writer by{};
  std::uint64_t revision = 0;
  std::shared_ptr<const Changes> changes{};
  using Answer = Verdict;
};

/// Finds or creates the entity's row, and holds it. `taken`: another lease does. `outdated`: this lease has
/// ended.
struct Activate {
  Writer by{};
  /// How long the message that causes the activation can wait. None: the entity is active already.
  std::optional<Duration> patience{};
  struct Answer {
    Outcome outcome = Outcome::done;
    Generation holder{};  ///< if it is `taken`
    std::uint64_t revision = 0;
    std::shared_ptr<const Bytes> record{};  ///< null: nothing has been saved
    bool was_holder_lost = false;           ///< the previous activation did not release the row
    std::uint64_t forgotten = 0;            ///< the highest call number that has been purged
  };
};

/// The revision of an entity's row; 0: it has no row.
struct ReadRevision {
  std::string id{};
  std::uint64_t confirmed = 0;  ///< for who asks
  struct Answer {
    Outcome outcome = Outcome::done;
    std::uint64_t revision = 0;
  };
};

/// Frees the entity's row, and deletes one that was never saved.
struct Release {
  Writer by{};
  struct Answer {
    Outcome outcome = Outcome::done;
    bool has_messages = false;
  };
};

/// Renews a lease.
struct KeepLease {
  NodeId node{};  ///< none: it wants no lease
  std::uint64_t lease = 0;
  std::vector<std::uint64_t> end{};
  /// Nodes that live, and may only have missed their renewals because the store was unavailable. The lease
  /// that each has renewed last does not expire.
  std::vector<NodeId> vouched{};
  struct Answer {
    Outcome outcome = Outcome::done;
    std::uint64_t lease = 0;  ///< a new number if the lease was 0 or has ended
    std::vector<Lease> leases{};
  };
};

/// The first messages of a receiver.
struct ReadInbox {
  std::string id{};
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<Message> messages{};
    bool more = false;
    std::uint64_t now = 0;  ///< by the store's clock
  };
};

/// The entries after this one, in order. `outdated`: the writer no longer holds its row.
struct ReadEntries {
  Writer by{};
  std::uint32_t table = 0;
  Bytes key{};
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<TableEntry> entries{};
    bool more = false;
  };
};

/// A message that no save sends. `full`: the inbox is. `unknown`: its number is too old to be deduplicated.
/// `taken`: its key was used for another message.
/// `conflict`: it has a key, and the store has format 2.
struct Send {
  std::uint64_t caller = 0;
  std::uint64_t number = 0;
  std::uint64_t settled = 0;  ///< the caller no longer waits for lower numbers
  std::shared_ptr<const Message> message{};
  std::uint64_t inbox_limit = 0;
  std::uint64_t token = 0;               ///< for who asks
  Duration patience = kEndlessPatience;  ///< how long the sender waits
  struct Answer {
    Outcome outcome = Outcome::done;
    bool is_repeat = false;  ///< its key is known, so it was not stored again
  };
};

/// Records a failed attempt, unless the message is gone or has more attempts.
struct Postpone {
  std::string id{};
  TakenMessage message{};
  std::uint32_t attempts = 0;
  std::uint64_t retry_at = 0;
  std::string error{};
  bool dead = false;  ///< it becomes a dead letter
  using Answer = Status;
};

/// Receivers that have messages, by partition and id.
struct FindReceivers {
  Partitions partitions{};
  std::string after{};
  std::uint32_t most = 0;
  bool strays = false;  ///< those that MarkStrays has marked, instead of the others
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<std::string> ids{};
    bool more = false;
  };
};

/// Entities whose next reminder is due soon, by its time and their id.
struct FindDue {
  Partitions partitions{};
  std::uint64_t after_due = 0;
  std::string after{};
  std::uint32_t most = 0;
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<std::string> ids{};
    bool more = false;
    std::uint64_t last_due = 0;
  };
};

inline constexpr std::uint32_t kSmallestPurge = 500;
inline constexpr std::uint32_t kLargestPurge = 10'000;

/// Deletes a slice of what has expired.
struct Purge {
  std::uint64_t tombstone_age = kRetention;
  std::uint64_t age = kRetention;  ///< of the rest
  /// Of each slice but the first: the nodes that use the store. The queue sets `rows` to keep up with them.
  std::uint32_t writers = 0;
  std::uint32_t rows = kSmallestPurge;  ///< of each table, except for entries
  struct Answer {
    Outcome outcome = Outcome::done;
    std::uint64_t tombstones = 0;
    bool more = false;
  };
};

/// This tombstone is never purged: it keeps a static child stopped.
struct KeepTombstone {
  Uid uid{};
  using Answer = Status;
};

// -- for tools

/// Entities that have a state, by id. A row's generation names the node that holds it.
struct ListEntities {
  std::string prefix{};
  std::string after{};
  std::uint32_t most = 0;
  bool with_records = false;
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<Row> rows{};
    bool more = false;
    std::uint64_t now = 0;  ///< by the store's clock
  };
};

/// Dead letters, or waiting and delayed messages, by partition, receiver and number.
struct ListMessages {
  bool dead = false;
  std::string after_receiver{};
  std::uint64_t after_number = 0;
  std::uint32_t most = 0;
  using Answer = ReadInbox::Answer;
};

/// The entries of all sets after this position, by set, table and key.
struct ListEntries {
  std::uint64_t set = 0;
  std::uint32_t table = 0;
  Bytes key{};
  std::uint32_t most = kEntriesPage;
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<TableEntry> entries{};
    std::vector<EntrySet> entry_sets{};  ///< their owners, in order
    bool more = false;
  };
};

/// Drops a message or a dead letter, or puts a dead letter at the end of its inbox. A waiting message that is
/// retried is due at once, and a delayed one keeps its time. `unknown`: none has this tag.
struct Resolve {
  std::string tag{};
  bool retry = false;
  std::string receiver{};    ///< empty: any
  std::uint64_t number = 0;  ///< 0: any. With the receiver, it spares a search through all messages
  struct Answer {
    Outcome outcome = Outcome::done;
    std::string receiver{};
  };
};

/// To the latest format. `taken`: nodes that are not `ready` have polled lately, and the answer names them.
struct Upgrade {
  std::vector<NodeId> ready{};
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<NodeId> not_ready{};
    std::string failure{};  ///< if it is `unknown`
  };
};

/// All that an export has.
struct Contents {
  struct Owner {
    Uid uid{};  ///< none: an entity
    std::string id{};
    std::shared_ptr<const Bytes> spec{};
    std::shared_ptr<const Bytes> record{};  ///< of a child it may be null
    std::uint64_t next_reminder = 0;
    std::vector<TableEntry> entries{};
    std::uint64_t saved = 0;  ///< of an entity, because its expiry counts from then; 0: now
  };
  std::uint64_t name = 0;  ///< random, so that a retry is recognized
  std::vector<Owner> owners{};
  std::vector<Message> messages{};  ///< in order
  std::vector<Message> dead_letters{};
  std::vector<KeyRow> keys{};  ///< each once
  std::vector<View> views{};   ///< each once, of an owner whose record has Record::view_shape

  /// An earlier format then answers `conflict`.
  bool needs_format_3() const {
    const auto has_origin = [](const Message& message) { return !message.origin.empty(); };
    return !keys.empty() || !views.empty() || std::ranges::any_of(messages, has_origin) ||
           std::ranges::any_of(dead_letters, has_origin);
  }
};

/// All or nothing. `taken`: the store has entities or messages, or a child with the id in the answer.
struct Import {
  std::shared_ptr<const Contents> contents{};
  struct Answer {
    Outcome outcome = Outcome::done;
    std::string living_child{};
  };
};

struct Totals {
  std::uint64_t entities = 0;
  std::uint64_t messages = 0;      ///< up to kMostCounted
  std::uint64_t oldest_age = 0;    ///< of these
  std::uint64_t dead_letters = 0;  ///< up to kMostCounted
  bool reminders_due = false;
  std::uint64_t delayed = 0;  ///< up to kMostCounted; they are not among `messages`
  bool delayed_due = false;   ///< within kWakeAhead
};

}  // namespace processhub::store
