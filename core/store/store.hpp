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

#include "core/base/one_of.hpp"
#include "core/store/format_2.hpp"
#include "core/store/format_3.hpp"
#include "core/store/spec_version.hpp"
#include "processhub/ids.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"

namespace processhub::store {

/// Where a store has the row of a claim, so that saves need not search for it. Only that store reads it; one
/// that is old or missing costs time and nothing else.
struct Bookmark {
  std::uint64_t row = 0;
  std::uint64_t change = 0;
};

/// A worker of the child starts: from now on only its generation may save. The first claim makes the row.
struct Claim {
  Uid uid{};
  std::string id{};
  std::shared_ptr<const Bytes> spec{};
  Generation generation{};
  struct Answer {
    Outcome outcome = Outcome::done;
    Generation latest{};  ///< if it is `outdated`
    std::uint64_t revision = 0;
    std::shared_ptr<const Bytes> record{};  ///< null: nothing has been saved
    Bookmark bookmark{};
  };
};

/// What the child is, whole. Later revisions of one generation take the place of earlier ones. A server that
/// lagged may lack the claim: it says `erased`, and a claim tells whether that is so.
struct Save {
  Uid uid{};
  Generation generation{};
  std::uint64_t revision = 0;
  std::shared_ptr<const Bytes> record{};
  Bookmark bookmark{};  ///< of the claim of this generation
  using Answer = Verdict;
};

/// The child is removed for good. The mark that stays refuses whatever is still on its way, a first claim,
/// too.
struct Erase {
  Uid uid{};
  std::string id{};
  std::shared_ptr<const Bytes> spec{};
  /// For a failed start. A child that has ever saved stays, and the outcome is `outdated`. Delayed messages
  /// stay in any case.
  bool only_if_unsaved = false;
  using Answer = Status;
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

/// A node that has not polled for so many µs counts as gone.
inline constexpr std::uint64_t kAliveTime = 5'000'000;
inline constexpr std::uint64_t kChangesPage = 1'000;

/// Which rows were made, claimed or erased after `since`? It also says that this node lives.
struct Look {
  std::uint64_t since = 0;
  NodeId node{};
  bool counts = false;  ///< the answer has totals, if the store has format 2
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<Row> rows{};  ///< in the order of their changes
    std::uint64_t upto = 0;   ///< `since` of the next poll
    bool more = false;
    std::vector<NodeId> alive{};          ///< the nodes that have polled within kAliveTime, in order
    std::uint64_t server = 0;             ///< if it changes, the last confirmed writes may be lost
    const char* risk = nullptr;           ///< why the store could lose confirmed writes, if known
    std::chrono::microseconds slowest{};  ///< the longest batch since the previous poll
    std::vector<Refused> refused{};
    std::uint32_t format = 0;
    std::optional<Totals> totals{};
    std::vector<Finding> findings{};
  };
};

/// The living children from this id on, with their records: some of them, in order.
struct Read {
  std::string from{};
  std::uint32_t most = 1'000;
  struct Answer {
    Outcome outcome = Outcome::done;
    std::vector<Row> rows{};
    bool more = false;
  };
};

/// The first id that can follow `id`, because no id contains a control character. Empty for an empty one.
inline std::string id_after(const std::string& id) { return id.empty() ? id : id + '\x01'; }

/// Replaces the spec. For `outdated`, see spec_version.hpp.
struct Edit {
  Uid uid{};
  std::shared_ptr<const Bytes> spec{};
  struct Answer {
    Outcome outcome = Outcome::done;
    std::uint64_t stored_version = 0;  ///< if it is `outdated`
  };
};

/// The child goes on under another uid, with another spec: what is stored of it is the heir's.
struct Renew {
  Uid uid{};
  Uid heir{};
  std::shared_ptr<const Bytes> spec{};
  using Answer = Status;
};

/// The record goes, the child stays: no life that there is may save any more, and the next one begins from
/// its args. `outdated`: the row is no longer as it was read, so a repetition spares what came since.
struct Reset {
  std::string id{};
  Uid uid{};
  std::uint64_t epoch = 0;
  /// It is not sent later than this, and is answered `unknown`.
  std::chrono::steady_clock::time_point not_after = std::chrono::steady_clock::time_point::max();
  using Answer = Verdict;
};

/// Small named texts that nodes need after a restart: crash marks and quorum votes. Names contain a slash.
using Notes = std::map<std::string, std::string>;

struct ReadNotes {
  std::string prefix{};
  struct Answer {
    Outcome outcome = Outcome::done;
    Notes notes{};
  };
};

/// Compare-and-set; the empty text stands for no note. `outdated`: the note is neither `expected` nor
/// `value`, and the answer contains it.
struct PutNote {
  std::string name{};
  std::string value{};
  std::optional<std::string> expected{};  ///< none: replace whatever is there
  struct Answer {
    Outcome outcome = Outcome::done;
    std::string stored{};  ///< if it is `outdated`
  };
};

using Request =
    std::variant<Claim, Save, Erase, Look, Read, Edit, Reset, Renew, ReadNotes, PutNote,  // format 1
                 Commit, Activate, Release, KeepLease, ReadInbox, ReadEntries, Send, Postpone, FindReceivers,
                 FindDue, Purge, KeepTombstone, ListEntities, ListMessages, ListEntries, Resolve, Import,
                 Upgrade, ReadRevision, DeliverDue, MarkStrays, ReadKeys, Expire, ListKeys, ListViews,
                 FindViews, FindOutdated, EraseEnded, Query>;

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

template <class R, class... Kinds>
concept IsOneOf = (std::is_same_v<R, Kinds> || ...);
template <class... Kinds>
bool is_one_of(const Request& request) {
  return (std::holds_alternative<Kinds>(request) || ...);
}
inline bool is_about_notes(const Request& request) { return is_one_of<ReadNotes, PutNote>(request); }

/// From a backend to the queue: another session has locked the row. Later writes of the batch for the same
/// child are not carried out either.
struct Locked {
  static constexpr Outcome outcome = Outcome::locked;
  std::string why = "it waits for a lock";
};

/// For a Commit, a Send or an Import: the database does not take these values, and has stored nothing.
struct Rejected {
  static constexpr Outcome outcome = Outcome::rejected;
  std::string why{};
};

/// The answer to any request, on its way through a backend and the queue.
using Answer =
    OneOf<Status, Verdict, Locked, Rejected, Claim::Answer, Look::Answer, Read::Answer, Edit::Answer,
          ReadNotes::Answer, PutNote::Answer, Activate::Answer, ReadRevision::Answer, Release::Answer,
          KeepLease::Answer, ReadInbox::Answer, ReadEntries::Answer, Send::Answer, FindReceivers::Answer,
          FindDue::Answer, Purge::Answer, ListEntities::Answer, ListEntries::Answer, Resolve::Answer,
          Upgrade::Answer, Import::Answer, DeliverDue::Answer, MarkStrays::Answer, ReadKeys::Answer,
          Expire::Answer, ListKeys::Answer, ListViews::Answer, FindOutdated::Answer, EraseEnded::Answer,
          Query::Answer>;
template <class R>
using AnswerTo = typename R::Answer;

inline Outcome outcome_of(const Answer& answer) {
  return visit([](const auto& one) { return one.outcome; }, answer);
}
/// The answer with the type of its request. A mere outcome is converted in place.
template <class R>
AnswerTo<R>& answer_to(Answer& answer) {
  if (!holds_alternative<AnswerTo<R>>(answer)) answer = AnswerTo<R>{outcome_of(answer)};
  return get<AnswerTo<R>>(answer);
}
template <class R>
AnswerTo<R> answer_to(Answer&& answer) {
  return std::move(answer_to<R>(answer));
}

/// `done`: the edit replaces the stored spec, or has replaced it.
inline Edit::Answer judge_edit(std::string_view edited, std::string_view stored) {
  const auto version = spec_version(edited);
  if (version == 0 || version > spec_version(stored) || edited == stored) return {};
  return {Outcome::outdated, spec_version(stored)};
}

/// A connection that only reads. One thread at a time.
class Snapshot {
 public:
  virtual ~Snapshot() = default;
  /// Throws what goes wrong.
  virtual Answer read(const Request& request) = 0;
  template <class R>
  AnswerTo<R> read(const R& request) {
    return answer_to<R>(read(Request(request)));
  }
};

/// The answer to `put`, given the note as it is stored. The store writes if the outcome is `done`.
inline PutNote::Answer compare_note(const PutNote& put, std::string stored) {
  if (!put.expected || stored == *put.expected || stored == put.value) return {};
  return {Outcome::outdated, std::move(stored)};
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
  /// carried out in order, except for ReadKeys.
  virtual void ask_any(Request request, Then then) = 0;
  template <class R, class F>
  void ask(R request, F then) {
    ask_any(std::move(request),
            [then = std::move(then)](Answer&& any) { then(std::move(answer_to<R>(any))); });
  }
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
