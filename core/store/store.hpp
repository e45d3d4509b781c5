// Store: what outlives the nodes, as the hub knows it. It keeps a row for each durable child, and decides
// between nodes that cannot see each other: of two that run the same child only the later generation may
// save.
//
// Every request may be repeated without harm, and is by whoever stands behind this, until its outcome is
// known. So there are no errors: an answer comes late, or not at all while nobody reaches the store.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "core/store/format_2.hpp"
#include "core/store/format_3.hpp"
#include "core/store/spec_version.hpp"
#include "processhub/ids.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"

namespace processhub::store {

/// A worker of the child starts: from now on only its generation may save. The first claim makes the row.
struct Claim {
  Uid uid{};
  std::string id{};
  std::shared_ptr<const Bytes> spec{};
  Generation generation{};
};

/// Where a store has the row of a claim, so that saves need not search for it. Only that store reads it; one
/// that is old or missing costs time and nothing else.
struct Bookmark {
  std::uint64_t row = 0;
  std::uint64_t change = 0;
};

/// What the child is, whole. Later revisions of one generation take the place of earlier ones. A server that
/// lagged may lack the claim: it says `erased`, and a claim tells whether that is so.
struct Save {
  Uid uid{};
  Generation generation{};
  std::uint64_t revision = 0;
  std::shared_ptr<const Bytes> record{};
  Bookmark bookmark{};  ///< of the claim of this generation
};

/// The child is removed for good. The mark that stays refuses whatever is still on its way, a first claim,
/// too.
struct Erase {
  Uid uid{};
  std::string id{};
  std::shared_ptr<const Bytes> spec{};
  bool only_if_unsaved = false;  ///< a child that has ever saved stays, and the outcome is `outdated`
};

/// A node that has not polled for so many µs counts as gone.
inline constexpr std::uint64_t kAliveTime = 5'000'000;
inline constexpr std::uint64_t kChangesPage = 1'000;

/// Which rows were made, claimed or erased after `since`? It also says that this node lives.
struct Look {
  std::uint64_t since = 0;
  NodeId node{};
  bool counts = false;  ///< the answer has totals, if the store has format 2
};

/// The living children from this id on, with their records: some of them, in order.
struct Read {
  std::string from{};
  std::uint32_t most = 1'000;
};

/// The first id that can follow `id`, because no id contains a control character. Empty for an empty one.
inline std::string id_after(const std::string& id) { return id.empty() ? id : id + '\x01'; }

/// Replaces the spec. `outdated`, with the stored version as the revision: see spec_version.hpp.
struct Edit {
  Uid uid{};
  std::shared_ptr<const Bytes> spec{};
};

/// The child goes on under another uid, with another spec: what is stored of it is the heir's.
struct Renew {
  Uid uid{};
  Uid heir{};
  std::shared_ptr<const Bytes> spec{};
};

/// The record goes, the child stays: no life that there is may save any more, and the next one begins from
/// its args. `outdated`: the row is no longer as it was read, so a repetition spares what came since.
struct Reset {
  std::string id{};
  Uid uid{};
  std::uint64_t epoch = 0;
  /// It is not sent later than this, and is answered `unknown`.
  std::chrono::steady_clock::time_point not_after = std::chrono::steady_clock::time_point::max();
};

/// Small named texts that nodes need after a restart: crash marks and quorum votes. Names contain a slash.
using Notes = std::map<std::string, std::string>;

struct ReadNotes {
  std::string prefix{};
};

/// Compare-and-set; the empty text stands for no note. `outdated`: the note is neither `expected` nor
/// `value`, and the answer contains it.
struct PutNote {
  std::string name{};
  std::string value{};
  std::optional<std::string> expected{};  ///< none: replace whatever is there
};

using Request =
    std::variant<Claim, Save, Erase, Look, Read, Edit, Reset, Renew, ReadNotes, PutNote,  // format 1
                 Commit, Activate, Release, KeepLease, ReadInbox, ReadEntries, Send, Postpone, FindReceivers,
                 FindDue, Purge, KeepTombstone, ListEntities, ListMessages, ListEntries, Resolve, Import,
                 Upgrade, ReadRevision, DeliverDue, MarkStrays, ReadKeys, Expire, ListKeys, ListViews,
                 FindViews, FindOutdated, Query>;

/// A store of format 1 answers it with `conflict`.
inline bool needs_format_2(const Request& request) {
  constexpr std::size_t kOfFormat1 = 10;
  static_assert(std::is_same_v<std::variant_alternative_t<kOfFormat1, Request>, Commit>);
  return request.index() >= kOfFormat1 && !std::holds_alternative<Upgrade>(request);
}

/// Whoever sends a batch calls this for each request before each attempt, with a higher number.
inline void stamp(Request& request, std::uint64_t batch) {
  if (!needs_format_2(request)) return;
  std::visit(
      [batch](auto& one) {
        if constexpr (requires { one.by; }) one.by.batch = batch;
      },
      request);
}

inline bool is_about_notes(const Request& request) {
  return std::holds_alternative<ReadNotes>(request) || std::holds_alternative<PutNote>(request);
}

enum class Outcome : std::uint8_t {
  done,
  outdated,  ///< a later generation has claimed the child
  erased,    ///< it was removed
  taken,     ///< another child of that id lives
  unknown,   ///< of a reset: there is none of that id
  conflict,  ///< the store has lost what the request builds on
  full,
  /// From a backend to the queue: another session has locked the row. `ids` may name that session. Later
  /// writes of the batch for the same child are not carried out either.
  locked,
  overloaded,  ///< from the queue: the store has not seen the request, whose patience has run out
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

/// A request that the store keeps refusing while it takes others.
struct Refused {
  Uid uid{};
  std::string id{};  ///< empty: the request does not name it
  std::string why{};
};

/// A warning for `doctor`.
struct Finding {
  std::string code{};
  std::string text{};
  std::string advice{};
};

struct Answer {
  Outcome outcome = Outcome::done;
  Generation generation{};                ///< outdated: the latest one
  std::uint64_t revision = 0;             ///< of a claim: that of the record
  std::shared_ptr<const Bytes> record{};  ///< of a claim; null: nothing was saved yet
  std::vector<Row> rows{};                ///< of a read; of a look, in the order of their changes …
  std::uint64_t upto = 0;                 ///< … to be asked for next time
  bool more = false;                      ///< there are more at once
  std::vector<NodeId> alive{};            ///< of a look: nodes that asked lately, in order
  std::uint64_t server = 0;    ///< of a look; another one than before may lack what that confirmed last
  const char* risk = nullptr;  ///< of a look: why it could lose what it confirms; null: no reason is known
  Bookmark bookmark{};         ///< of a claim
  Notes notes{};
  std::chrono::microseconds slowest{};  ///< of a look: the longest batch since the one before
  std::vector<Refused> refused{};       ///< of a look
  std::uint32_t format = 0;             ///< of a look
  // See format_2.hpp.
  std::optional<Totals> totals{};
  std::uint64_t number = 0;
  std::vector<std::string> ids{};
  std::vector<Lease> leases{};
  std::vector<Message> messages{};
  std::vector<TableEntry> entries{};
  std::vector<EntrySet> entry_sets{};  ///< of ListEntries: the owners of `entries`, in order
  std::uint64_t now = 0;               ///< the store's clock, if the answer has messages or lists entities
  std::vector<Finding> findings{};     ///< of a look
  std::vector<KeyRow> keys{};
  std::vector<View> views{};
};

/// `done`: the edit replaces the stored spec, or has replaced it.
inline Answer judge_edit(std::string_view edited, std::string_view stored) {
  const auto version = spec_version(edited);
  if (version == 0 || version > spec_version(stored) || edited == stored) return {};
  return {.outcome = Outcome::outdated, .revision = spec_version(stored)};
}

/// A connection that only reads. One thread at a time.
class Snapshot {
 public:
  virtual ~Snapshot() = default;
  /// Throws what goes wrong.
  virtual Answer read(const Request& request) = 0;
};

inline Answer answer_to_query(Result<Bytes> result) {
  if (result) return {.record = std::make_shared<const Bytes>(std::move(*result))};
  return {.number = static_cast<std::uint64_t>(result.error().code), .ids = {result.error().message}};
}
inline Result<Bytes> result_of_query(const Answer& answer) {
  if (answer.record) return *answer.record;
  return {static_cast<ErrorCode>(answer.number), answer.ids.at(0)};
}

/// The answer to `put`, given the note as it is stored. The store writes if the outcome is `done`.
inline Answer compare_note(const PutNote& put, std::string stored) {
  if (!put.expected || stored == *put.expected || stored == put.value) return {};
  return {.outcome = Outcome::outdated, .notes = {{put.name, std::move(stored)}}};
}

/// What it has to do.
struct StoreLoad {
  std::uint64_t waiting = 0;            ///< requests without an answer
  std::uint64_t done = 0;               ///< those with one, since it was opened
  std::chrono::microseconds oldest{0};  ///< how long the first of those that wait does so
  std::uint64_t shed = 0;               ///< work that was refused or dropped because of overload
};

/// What a caller is about to ask of the store.
enum class Work : std::uint8_t {
  save,  ///< of an active worker
  activation,
  send,  ///< of a program
};

class Store {
 public:
  using Then = std::function<void(Answer)>;
  virtual ~Store() = default;
  /// Any thread. `then` is called once, on a thread of the store, or never. Requests about one child are
  /// carried out in order.
  virtual void ask(Request request, Then then) = 0;
  /// `overloaded` if such work would not be done within `patience`. Any thread; it takes no lock.
  virtual Result<void> admit(Work /*work*/, Duration /*patience*/) { return {}; }
  /// Nodes with different ones use different stores, and cannot be one cluster.
  virtual std::string id() const = 0;
  /// False: ReadNotes and PutNote must not be asked, for example because the database role may not write
  /// notes.
  virtual bool keeps_notes() const { return false; }
  /// As last seen. Any thread.
  virtual std::uint32_t format() const { return 1; }
  /// Reads with Read or a List request from one snapshot, on the calling thread. A `snapshot` of 0 begins one
  /// and is set. A snapshot ends after an error, or when it has been idle for a minute.
  virtual Result<Answer> read_snapshot(std::uint64_t& /*snapshot*/, const Request& /*request*/) {
    return {ErrorCode::invalid, "this store has no snapshots"};
  }
  virtual void end_snapshot(std::uint64_t /*snapshot*/) {}
  /// Why it does not answer now; empty: nothing is wrong. Any thread.
  virtual std::string trouble() const { return {}; }
  /// Any thread.
  virtual StoreLoad load() const { return {}; }
  /// No answer comes from here on. Returns when none is under way.
  virtual void close() = 0;
};

}  // namespace processhub::store
