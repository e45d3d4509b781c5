// Every wire message, once: its fields drive encoding, decoding, description and the fuzz tests. To add one:
// a struct with fields, a `name`, and a row in Message (at the end: the position is its number on the wire).
// HubCore then does not compile until some part handles it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/base/containers.hpp"
#include "core/base/one_of.hpp"
#include "core/protocol/wire/call_messages.hpp"
#include "core/protocol/wire/codec.hpp"
#include "core/protocol/wire/crash_mark.hpp"
#include "core/protocol/wire/handover_messages.hpp"
#include "core/protocol/wire/load_messages.hpp"
#include "core/protocol/wire/quorum_messages.hpp"
#include "core/protocol/wire/spec_record.hpp"
#include "core/protocol/wire/spec_value.hpp"
#include "core/protocol/wire/topic_messages.hpp"
#include "core/protocol/wire/type_offers.hpp"
#include "processhub/child.hpp"
#include "processhub/ids.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

// -- values inside messages
// -----------------------------------------------------------------------------------

enum class MemberStatus : std::uint8_t { joining, synced, leaving };

/// What a node says of itself. `status_version` orders its own changes.
struct MemberRecord {
  NodeId id{};
  std::string router{};
  std::string pub{};
  double weight = 1.0;
  std::string zone{};
  std::vector<std::string> roles{};
  MemberStatus status = MemberStatus::joining;
  std::uint64_t status_version = 0;
  std::uint64_t refutation = 0;
  std::vector<std::uint64_t> declares{};  ///< hashes of the ids of its static children, sorted; some, if many
  OfferedTypes types{};                   ///< of workers, that it can make
  std::uint64_t joined = 0;               ///< as it was synced: one more than all it knew
  StoreReach store = StoreReach::unsure;
  std::uint64_t options = 0;               ///< digest of the cluster-wide ones in its configuration
  std::vector<std::uint64_t> unready{};    ///< hashes of the types for which it has no working host, sorted
  std::optional<bool> has_default_name{};  ///< none: not said
  PROCESSHUB_FIELDS(id, router, pub, weight, zone, roles, status, status_version, refutation, declares, types,
                    joined, store, options, unready, has_default_name)
};

/// What is remembered of an id that was declared as a static child: (spec hash, stopped) by (version,
/// writer).
struct StaticValue {
  std::string id{};
  std::uint64_t spec_hash = 0;
  bool stopped = false;
  std::uint64_t version = 0;
  NodeId writer{};
  bool is_temporary = false;  ///< the child runs again after a full stop, so no `registry_file` keeps this
  NodeId awaits{};            ///< the absent node that had the section and has been gone longest
  PROCESSHUB_FIELDS(id, spec_hash, stopped, version, writer, is_temporary, awaits)
};

/// One row of a node's table. A row that is gone travels as state `released` with epoch 0.
struct TableRow {
  Uid uid{};
  std::uint64_t epoch = 0;
  std::uint32_t restarts = 0;
  Role role = Role::none;
  InstanceState state = InstanceState::starting;
  std::uint64_t serial = 0;
  RunReason reason = RunReason::start;
  PROCESSHUB_FIELDS(uid, epoch, restarts, role, state, serial, reason)
};

/// All dots seen of one origin: 1..upto and the extra ones.
struct SeenDots {
  NodeId origin{};
  std::uint64_t upto = 0;
  std::vector<std::uint64_t> extra{};
  PROCESSHUB_FIELDS(origin, upto, extra)
};

/// Live dots of one origin as pairs first, last.
struct LiveDots {
  NodeId origin{};
  std::vector<std::uint64_t> ranges{};
  PROCESSHUB_FIELDS(origin, ranges)
};

struct TableHave {
  NodeId node{};
  std::uint64_t version = 0;
  PROCESSHUB_FIELDS(node, version)
};

struct UidEpoch {
  Uid uid{};
  std::uint64_t epoch = 0;
  PROCESSHUB_FIELDS(uid, epoch)
};

// -- before a session
// -----------------------------------------------------------------------------------------

enum class PeerRole : std::uint8_t { node, client };

struct Hello {
  std::uint32_t version_min = 1;
  std::uint32_t version_max = 1;
  std::string hub_id{};
  PeerRole role = PeerRole::node;
  MemberRecord self{};
  std::string target_name{};  ///< empty: whoever listens there
  std::uint64_t target_incarnation = 0;
  std::uint64_t nonce = 0;       ///< of this side, for this session
  std::uint64_t echo_nonce = 0;  ///< the other side's, 0 while unknown
  std::uint64_t link_token = 0;  ///< names the connection this was sent on
  std::uint64_t echo_token = 0;  ///< answers a hello with that link_token
  std::uint64_t options_digest = 0;
  std::string options{};              ///< readable form of what the digest covers, for the error text
  std::uint64_t longest_message = 0;  ///< that it takes, in bytes; 0: not said
  std::uint64_t options_rank = 0;     ///< how firmly it holds its options; 0: not said
  bool one_node = false;              ///< a client that asks only this node, as the tools do
  Time clock{};                       ///< of a node that greets a client; see AdminRequest::deadline
  bool reports_losses = false;  ///< this side knows TopicReplay::lost, and a node also TopicPlace::waiting
  Duration age{};               ///< of a node; 0: not said
  /// ROLLS_WITH_0_5: a node that knows TopicHold, TopicPlace::runs, and a `flush` without a token.
  bool paces_topics = false;
  PROCESSHUB_FIELDS(version_min, version_max, hub_id, role, self, target_name, target_incarnation, nonce,
                    echo_nonce, link_token, echo_token, options_digest, options, longest_message,
                    options_rank, one_node, clock, reports_losses, age, paces_topics)
};

struct Refusal {
  std::string hub_id{};
  NodeId to{};
  NodeId from{};
  std::string why{};
  std::uint64_t highest_incarnation = 0;  ///< set when the name is known with a later life
  bool final = true;                      ///< false: this address is of no use, but go on without it
  std::string options{};                  ///< set when those of the hello are others: these count here …
  std::uint64_t options_rank = 0;         ///< … and so firmly
  PROCESSHUB_FIELDS(hub_id, to, from, why, highest_incarnation, final, options, options_rank)
};

// -- publications
// ---------------------------------------------------------------------------------------------

struct Heartbeat {
  static constexpr std::string_view name = "heartbeat";
  std::uint64_t view_digest = 0;
  std::uint64_t table_version = 0;
  std::uint64_t table_digest = 0;
  std::uint64_t spec_digest = 0;
  MemberStatus status = MemberStatus::joining;
  std::uint64_t status_version = 0;
  std::uint64_t refutation = 0;
  std::uint64_t number = 0;     ///< orders those of one node: they come on several ways
  std::uint64_t published = 0;  ///< the digests contain every publication up to this one
  std::uint64_t joined = 0;     ///< as in MemberRecord
  std::uint64_t freeze = 0;     ///< the highest known; odd: redistribution is held
  StoreReach store = StoreReach::unsure;
  std::vector<std::uint64_t> unready{};  ///< as in MemberRecord
  PROCESSHUB_FIELDS(view_digest, table_version, table_digest, spec_digest, status, status_version, refutation,
                    number, published, joined, freeze, store, unready)
};

/// New, removed and changed specs.
struct SpecDelta {
  static constexpr std::string_view name = "spec_delta";
  std::vector<SpecPtr> added{};
  std::vector<Uid> removed{};
  std::vector<UidValue> values{};
  std::vector<StaticValue> statics{};
  std::vector<CrashMark> crashes{};
  PROCESSHUB_FIELDS(added, removed, values, statics, crashes)
};

struct TableDelta {
  static constexpr std::string_view name = "table_delta";
  NodeId node{};
  std::uint64_t from = 0;  ///< applies to this version, or a later one …
  std::uint64_t to = 0;    ///< … and makes it this one
  std::vector<TableRow> rows{};
  PROCESSHUB_FIELDS(node, from, to, rows)
};

enum class Verdict : std::uint8_t { alive, silent, refused, left, forgotten };

/// The publisher's opinion of another member.
struct MemberNews {
  static constexpr std::string_view name = "member_news";
  NodeId node{};
  Verdict verdict = Verdict::alive;
  std::uint64_t refutation = 0;
  PROCESSHUB_FIELDS(node, verdict, refutation)
};

// -- over sessions
// --------------------------------------------------------------------------------------------

/// An event of the user's own; waits in the receiver's queue as it did in the sender's.
struct UserNews {
  static constexpr std::string_view name = "user_news";
  std::string event{};
  Bytes body{};
  std::uint32_t priority = 0;
  PROCESSHUB_FIELDS(event, body, priority)
};

struct Members {
  static constexpr std::string_view name = "members";
  std::vector<MemberRecord> up{};
  std::vector<NodeId> left{};
  std::vector<NodeId> gone{};  ///< as Absences::is_gone()
  PROCESSHUB_FIELDS(up, left, gone)
};

struct Leaving {
  static constexpr std::string_view name = "leaving";
  NodeId node{};
  std::uint64_t table_version = 0;  ///< with its last rows; who lacks them waits for them first
  PROCESSHUB_FIELDS(node, table_version)
};

/// A node that leaves has passed on all it had. The answer is the last that it gets of messages to children:
/// when it has passed those on, too, it says Leaving, and nothing that went through it can be overtaken any
/// more.
struct Farewell {
  static constexpr std::string_view name = "farewell";
  bool answer = false;
  PROCESSHUB_FIELDS(answer)
};

struct Probe {
  static constexpr std::string_view name = "probe";
  std::uint64_t nonce = 0;
  NodeId target{};  ///< the receiver, or somebody the receiver shall probe for us
  PROCESSHUB_FIELDS(nonce, target)
};

struct ProbeReply {
  static constexpr std::string_view name = "probe_reply";
  std::uint64_t nonce = 0;
  NodeId target{};
  Verdict verdict = Verdict::alive;
  std::optional<Heartbeat> last{};  ///< the target's newest heartbeat as the helper knows it
  PROCESSHUB_FIELDS(nonce, target, verdict, last)
};

/// Everything up to this publication of yours is here.
struct PubAck {
  static constexpr std::string_view name = "pub_ack";
  std::uint64_t seq = 0;
  std::uint64_t table_version =
      0;  ///< the sender's rows up to this show what it ran then; 0 from older nodes
  PROCESSHUB_FIELDS(seq, table_version)
};

/// Send me what I lack.
struct Pull {
  static constexpr std::string_view name = "pull";
  std::uint64_t nonce = 0;
  std::vector<SeenDots> seen{};
  bool all_values = false;
  std::vector<TableHave> tables{};
  bool others = false;              ///< also the tables of other living nodes
  std::uint64_t spec_digest = 0;    ///< equal to the receiver's: no spec, value or removal is lacking
  std::uint64_t static_digest = 0;  ///< the same for the values of static children alone
  bool is_restoring = false;        ///< the sender still holds back what it has from its `registry_file`
  PROCESSHUB_FIELDS(nonce, seen, all_values, tables, others, spec_digest, static_digest, is_restoring)
};

struct TablePart {
  NodeId node{};
  std::uint64_t version = 0;
  bool full = false;  ///< first part of a full copy: forget what you had
  bool last = false;  ///< now you have `version`
  std::vector<TableRow> rows{};
  PROCESSHUB_FIELDS(node, version, full, last, rows)
};

struct PullChunk {
  static constexpr std::string_view name = "pull_chunk";
  std::uint64_t nonce = 0;
  bool last = false;
  std::uint64_t as_of = 0;  ///< publications up to this one are contained (last chunk)
  std::vector<SpecPtr> specs{};
  std::vector<UidValue> values{};
  std::vector<StaticValue> statics{};
  std::vector<TablePart> tables{};
  std::vector<SeenDots>
      seen{};  ///< read before the first chunk, sent with the last; empty: nothing is removed
  std::vector<LiveDots> live{};
  std::vector<SeenDots> restored_seen{};  ///< like `seen`, but it removes only ordinary children
  PROCESSHUB_FIELDS(nonce, last, as_of, specs, values, statics, tables, seen, live, restored_seen)
};

struct Reserve {
  static constexpr std::string_view name = "reserve";
  std::uint64_t batch = 0;
  std::vector<UidEpoch> items{};
  std::vector<UidValue>
      placed{};  ///< to be made active; the sender asks all members, who may not know the wish for a place
  PROCESSHUB_FIELDS(batch, items, placed)
};

struct ReserveReply {
  static constexpr std::string_view name = "reserve_reply";
  std::uint64_t batch = 0;
  std::vector<UidEpoch> higher{};  ///< reserved or seen higher already
  PROCESSHUB_FIELDS(batch, higher)
};

/// The owner asks the node that runs these children to let them go.
struct MoveRequest {
  static constexpr std::string_view name = "move_request";
  std::vector<UidEpoch> items{};
  PROCESSHUB_FIELDS(items)
};

/// To the child's origin. An origin without a store sends it back, to have a durable child withdrawn.
struct StartFailed {
  static constexpr std::string_view name = "start_failed";
  Uid uid{};
  std::string why{};
  PROCESSHUB_FIELDS(uid, why)
};

struct AdminRequest {
  static constexpr std::string_view name = "admin_request";
  std::uint64_t request = 0;
  std::string verb{};
  Bytes args{};
  Time deadline{};  ///< by the node's clock; it is not begun later. Zero: none
  PROCESSHUB_FIELDS(request, verb, args, deadline)
};

struct AdminReply {
  static constexpr std::string_view name = "admin_reply";
  std::uint64_t request = 0;
  std::uint8_t code = 0;
  Bytes body{};
  Time clock{};  ///< as in Hello; zero: not said
  PROCESSHUB_FIELDS(request, code, body, clock)
};
/// To a request without a value: nil, or {"error"}.
AdminReply reply_to(const AdminRequest& request, const Result<void>& done);

/// A frame for a node that its sender cannot reach; the receiver is that node, or passes it on, once.
struct Relay {
  static constexpr std::string_view name = "relay";
  NodeId from{};
  NodeId to{};
  Bytes frame{};
  PROCESSHUB_FIELDS(from, to, frame)
};

// -- gossip
// ---------------------------------------------------------------------------------------------------

/// What the sender knows, as two numbers: of heartbeats and of specs. Equal numbers: nothing to say.
struct Digests {
  static constexpr std::string_view name = "digests";
  std::uint64_t heartbeats = 0;
  std::uint64_t specs = 0;
  bool steady = false;          ///< no news lately (repairs are none): a difference is not just on its way
  std::uint64_t published = 0;  ///< as in Heartbeat
  PROCESSHUB_FIELDS(heartbeats, specs, steady, published)
};

struct HeardOf {
  std::uint64_t node = 0;    ///< NodeId::hash()
  std::uint64_t number = 0;  ///< of its newest heartbeat that is known; 0: none
  PROCESSHUB_FIELDS(node, number)
};

/// Every member that the sender holds as up. The answer is what it lacks.
struct Heard {
  static constexpr std::string_view name = "heard";
  std::vector<HeardOf> members{};
  bool answer = false;  ///< with the receiver's own list, too
  PROCESSHUB_FIELDS(members, answer)
};

struct Rumour {
  NodeId node{};
  Heartbeat last{};
  PROCESSHUB_FIELDS(node, last)
};

/// Heartbeats of others that the receiver has not heard of.
struct Rumours {
  static constexpr std::string_view name = "rumours";
  std::vector<Rumour> heartbeats{};
  PROCESSHUB_FIELDS(heartbeats)
};

/// What you publish does not reach me: send it over the session, too. Or: it does again.
struct Deaf {
  static constexpr std::string_view name = "deaf";
  bool deaf = false;
  PROCESSHUB_FIELDS(deaf)
};

/// A publication for one that is deaf to them.
struct PublicationCopy {
  static constexpr std::string_view name = "publication_copy";
  Bytes frame{};
  PROCESSHUB_FIELDS(frame)
};

/// A piece of what a node's file declares, where a hello has no room for all; as in MemberRecord.
struct Declares {
  static constexpr std::string_view name = "declares";
  std::vector<std::uint64_t> ids{};
  bool goes_on = false;  ///< behind the piece before
  bool more = false;     ///< another one follows
  PROCESSHUB_FIELDS(ids, goes_on, more)
};

/// The cluster-wide options that count now.
struct OptionNews {
  static constexpr std::string_view name = "option_news";
  std::string options{};
  std::uint64_t rank = 0;  ///< as in Hello; the highest one counts
  PROCESSHUB_FIELDS(options, rank)
};

using Message =
    OneOf<Heartbeat, SpecDelta, TableDelta, MemberNews, UserNews, Members, Leaving, Probe, ProbeReply, PubAck,
          Pull, PullChunk, Reserve, ReserveReply, MoveRequest, StartFailed, CallRequest, CallReply,
          AdminRequest, AdminReply, Relay, Digests, Heard, Rumours, QuorumProbe, QuorumReply, SeatList,
          HandoverState, HandoverReady, HandoverCommit, HandoverAbort, LoadReport, LoadBoard, LoadAsk,
          TopicNews, TopicMark, TopicAsk, TopicReplay, Farewell, RollNews, SeatPrepare, SeatPromise,
          SeatAccept, SeatAccepted, Deaf, PublicationCopy, Declares, TopicPlace, OptionNews, RecordSaved,
          RecordsMissed, CopyClaims, CopyVerdicts, TopicHold>;

inline constexpr std::size_t kMessageKinds = Message::kSize;

/// The wire number of a message type: its place in Message.
template <class M>
constexpr std::uint16_t message_kind() {
  static_assert(Message::kIndexOf<M> < kMessageKinds, "no message");
  return Message::kIndexOf<M>;
}

std::string_view message_kind_name(std::uint16_t kind);

/// Nothing if the body does not parse.
template <class M>
std::optional<M> decode_body(std::string_view body, Bytes* owner = nullptr) {
  Reader r(body, owner);
  std::optional<M> m(std::in_place);
  get(r, *m);
  if (r.bad() || !r.at_end()) m.reset();
  return m;
}

/// The same, whatever follows it: hellos and refusals are read of any version.
template <class M>
std::optional<M> decode_front(std::string_view body) {
  Reader r(body);
  std::optional<M> m(std::in_place);
  get(r, *m);
  if (r.bad()) m.reset();
  return m;
}

/// Nothing if the kind is unknown or the body does not parse.
std::optional<Message> decode_message(std::uint16_t kind, std::string_view body, Bytes* owner = nullptr);

namespace detail {
template <class T>
struct Codec<std::shared_ptr<const T>> {
  static void put(Writer& w, const std::shared_ptr<const T>& v) { Codec<T>::put(w, *v); }
  static void get(Reader& r, std::shared_ptr<const T>& v) {
    auto fresh = std::make_shared<T>();
    Codec<T>::get(r, *fresh);
    v = std::move(fresh);
  }
};
template <class T>
struct Codec<CountedPtr<T>> {
  static void put(Writer& w, const CountedPtr<T>& v) { Codec<T>::put(w, *v); }
  static void get(Reader& r, CountedPtr<T>& v) {
    T fresh;
    Codec<T>::get(r, fresh);
    v = counted(std::move(fresh));
  }
};
}  // namespace detail

}  // namespace processhub::protocol
