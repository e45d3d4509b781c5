// What the implementation of an admin verb receives, and the verbs that have source files of their own.
#pragma once

#include <functional>
#include <string>
#include <utility>

#include "core/api/masking.hpp"
#include "core/base/mutex.hpp"
#include "core/protocol/report.hpp"
#include "core/runtime/admin/admin.hpp"
#include "core/runtime/admin/admin_json.hpp"
#include "core/runtime/admin/admin_messages.hpp"
#include "core/runtime/operate/tap.hpp"
#include "core/runtime/views/journal.hpp"
#include "core/store/store.hpp"
#include "processhub/child.hpp"
#include "processhub/export.hpp"
#include "processhub/metrics.hpp"
#include "processhub/payload.hpp"
#include "processhub/time.hpp"
#include "processhub/transport.hpp"

namespace processhub::runtime {

// What each verb of admin.hpp is given.

inline AdminResult error_reply(const Error& error) {
  return {static_cast<std::uint8_t>(error.code), bytes_of(to_json(error))};
}

Error no_such_child(const std::string& id);

/// Collects the outcomes for the children of one request, and answers after the last. Any thread.
class ChildOutcomes {
 public:
  ChildOutcomes(std::size_t count, std::function<void(AdminResult)> answer)
      : open_(count), outcomes_(count), answer_(std::move(answer)) {}

  void done(std::size_t index, Json outcome, const std::optional<Error>& error) {
    const LockGuard lock(mutex_);
    if (error) outcome.update(to_json(*error));
    outcomes_[index] = std::move(outcome);
    if (!first_error_) first_error_ = error;
    if (--open_ > 0) return;
    Json out{{"children", outcomes_}};
    if (first_error_) out.update(to_json(*first_error_));
    answer_({static_cast<std::uint8_t>(first_error_ ? first_error_->code : ErrorCode{}), bytes_of(out)});
  }

 private:
  Mutex mutex_{};
  std::size_t open_ PH_GUARDED_BY(mutex_);
  std::vector<Json> outcomes_ PH_GUARDED_BY(mutex_);
  std::optional<Error> first_error_ PH_GUARDED_BY(mutex_){};
  const std::function<void(AdminResult)> answer_;
};

/// One request on its way: its hub, its arguments, its answer.
struct AdminAsked {
  AdminHub& hub;
  AdminArgs args;
  const protocol::Report& report;
  const std::vector<ConnectionInfo>& connections;
  const Principal& who;
  std::string_view subject;  ///< behind a verb's slash
  std::function<void(AdminResult)> answer;
  Change change{};  ///< of Deed::change_chosen: still to be written down
  protocol::EntityTypes entity_types{};

  bool is_entity(std::string_view id) const { return entity_types.kind_of(id) != protocol::EntityKind::none; }
  void ok(const Json& json) const { answer({0, bytes_of(json)}); }
  void fail(const Error& error) const { answer(error_reply(error)); }
  Json with_spec(const ChildInfo& child) const {
    auto out = to_json_with_spec(child);
    if (auto& spec = out["spec"]; spec.contains("args"))
      mask_args(spec["args"], hub.masked(), hub.worker_class(child.spec.type));
    mask(out, hub.masked());
    return out;
  }
};

void warn_about_request(AdminAsked& r);

}  // namespace processhub::runtime

namespace processhub::runtime::many {

// The verbs of admin.hpp that may concern all children, and are asked in pages or parts.

void list(AdminAsked& r);
void tree(AdminAsked& r);
void tag(AdminAsked& r);
void dump(AdminAsked& r);
void start(AdminAsked& r);
void stop(AdminAsked& r);
void erase(AdminAsked& r);

}  // namespace processhub::runtime::many

namespace processhub::runtime::insight {

// The verbs of admin.hpp that look at the workers of the asked node.

void types(AdminAsked& r);
void hot_begin(AdminAsked& r);
void hot(AdminAsked& r);
Json handlers_by_type(const AdminHub& hub);
void flows(AdminAsked& r);
void slow(AdminAsked& r);
void inspect_child(AdminAsked& r);
void inspect_state(AdminAsked& r);
void topics(AdminAsked& r);
/// {"stuck_workers", "hosts"}
Json troubles_of_workers(const AdminHub& hub);

}  // namespace processhub::runtime::insight

namespace processhub::runtime::stored {

// The verbs of admin.hpp for records, entities, sent messages, and the store as a whole.

/// Which revision of a child's record is there, since when and by whom.
void describe_record(AdminAsked& r);
void reset_record(AdminAsked& r);
void entities(AdminAsked& r);
void messages(AdminAsked& r);
void resolve_message(AdminAsked& r);
void retry_messages(AdminAsked& r);
void drop_messages(AdminAsked& r);
void reset_entity(AdminAsked& r);
void upgrade(AdminAsked& r);
void purge(AdminAsked& r);
void snapshot(AdminAsked& r);
void import_part(AdminAsked& r);
void import_all(AdminAsked& r);

}  // namespace processhub::runtime::stored

namespace processhub::runtime {

// What tools ask of the store: to read the records of durable children, and to put some there.
// Each answers once, on a thread of the store. `store` may be null.

using AnswerAdmin = std::function<void(AdminResult)>;

/// True: it has answered with an error.
bool lacks_store(const store::Store* store, const AnswerAdmin& answer);
/// Passes the stored row of a child or an entity, or null. Without a store it answers with an error instead.
void read_row(const AdminAsked& r, const std::string& id, std::function<void(const store::Row*)> then);
/// Of the living children behind an id; empty: from the first on.
void read_records(const AdminHub& hub, const std::string& after, std::uint32_t most,
                  const AnswerAdmin& answer);
/// As read_records() gives them. They live from then on: nodes learn of them in the store. Throws BadRequest
/// for what is no record; then nothing has been stored.
void import_records(store::Store* store, const Json& records, const AnswerAdmin& answer);
/// {"index", "error", "of_class"?} of the first record that cannot be imported as it is; null if all can.
/// `lenient`: a field that the class does not know is never taken for a misspelling.
Json first_mistake(const AdminHub& hub, const Json& records, bool lenient);

/// While it lives, the changes that this thread asks of its hub are on behalf of a client,
/// and are not begun after that client has stopped waiting.
class RequestDeadline {
 public:
  explicit RequestDeadline(Time deadline) : outer_(std::exchange(current_, deadline)) {}
  RequestDeadline(const RequestDeadline&) = delete;
  RequestDeadline& operator=(const RequestDeadline&) = delete;
  ~RequestDeadline() { current_ = outer_; }
  static Time current() { return current_; }

 private:
  static inline constinit thread_local Time current_ = kNever;
  const Time outer_;
};

// The answers of admin requests that only tools ask: the inside of a node, its metrics, its journal.

Json to_json(const std::vector<protocol::MoveInfo>& moves);
Json to_json(const protocol::MoveTotals& totals);
Json to_json(const protocol::CrashMark& mark);
/// Without the child.
Json to_json(const protocol::Report& report);
Json to_json(const std::vector<ConnectionInfo>& connections);
Json to_json(const protocol::ChildReport& child);
Json to_json(const Metrics& metrics);
Json to_json(const Journal::Read& read);
Json to_json(const Tap::Read& read);

// Whether a child of a running cluster is what a file says of it. Any thread.

/// `looked_up`: what a node answers to the admin verb `lookup`. What is masked there counts as equal, and so
/// does metadata if `spec` has none: it may have been set since.
PROCESSHUB_API bool runs_as(const ChildSpec& spec, const Bytes& looked_up);

}  // namespace processhub::runtime
