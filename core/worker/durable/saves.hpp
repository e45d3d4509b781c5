// Saves: one activation's claim on its row in the store, and how much of its work is stored. One save is
// under way at a time. The worker goes on meanwhile, and the next save covers all that it did. Turns of the
// worker only.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "core/base/clock.hpp"
#include "core/protocol/effect.hpp"
#include "core/store/store.hpp"
#include "core/worker/durable/record.hpp"
#include "core/worker/durable/stored_size.hpp"
#include "core/worker/durable/turn_tasks.hpp"

namespace processhub::runtime {

class Saves {
 public:
  /// `wake` gives the worker a turn. `on_end` follows each save, whether or not it was stored.
  Saves(const protocol::effect::StartWorker& start, std::shared_ptr<store::Store> store,
        std::function<void()> wake, std::function<void()> on_end);

  const store::Claim claim;
  const std::shared_ptr<TurnTasks> tasks;
  std::uint64_t now = 0;                                 ///< the wall clock in µs, as of this turn
  std::function<void(protocol::event::Saved)> report{};  ///< set before the first turn
  const std::unique_ptr<StoredSize> stored_size;         ///< null: nobody needs it
  const bool reports_records;                            ///< the child may have passive instances

  /// A passive instance never claims or saves.
  bool is_passive() const { return is_passive_; }
  bool is_entity() const { return lease_ != 0; }
  store::Writer writer() const { return {claim.uid, claim.id, claim.generation, lease_}; }
  store::Store& store() const { return *store_; }
  /// `then` runs on a turn.
  template <class Request, class Then>
  void ask(Request&& request, Then then) {
    store_->ask(std::forward<Request>(request), [then, queue = tasks](auto answer) {
      queue->post([then, answer = std::move(answer)] { then(answer); });
    });
  }
  void on_claimed(const store::Claim::Answer& answer);
  /// Of a passive instance. False: it has a later revision.
  bool follow(std::uint64_t revision);

  /// The next save is needed.
  void change() { change_ = is_passive_ ? Change::none : Change::certain; }
  /// The same, but only because code has run that may have changed the state.
  void suspect_change() {
    if (change_ == Change::none && !is_passive_) change_ = Change::suspected;
  }
  /// Everything is stored, unless the state differs from the stored one.
  bool is_only_suspected() const { return change_ == Change::suspected && !under_way_; }
  bool has_changes() const { return change_ != Change::none; }
  bool is_under_way() const { return under_way_; }
  bool has_short_delays() const { return with_short_delays_ != nullptr; }
  bool is_saved() const { return !has_changes() && !under_way_; }
  /// The store has a record, or will have one.
  bool has_record() const { return has_record_; }
  /// A save of this activation has been stored.
  bool has_saved() const { return has_saved_; }
  /// The revisions of the last save that is stored, of the last that has begun, and of the one that covers
  /// what the worker does now.
  std::uint64_t done() const { return done_; }
  std::uint64_t begun() const { return begun_; }
  std::uint64_t due() const { return begun_ + (has_changes() ? 1 : 0); }

  /// When the next save may begin; a large record is followed by a pause. Nothing: none can begin.
  std::optional<SteadyTime> next() const;
  void skip_pause() { pause_ends_ = {}; }
  /// `is_transaction`: more than the record is saved, now or earlier.
  void begin(store::Changes changes, bool is_transaction, SteadyTime time);
  /// The last write of an activation that has crashed. It releases nothing that the worker has sent.
  void amend(store::Changes changes, bool is_transaction, std::function<void(bool stored)> then);
  /// Reads the row again. No record: it is lost or damaged.
  void read(std::function<void(std::optional<Record>, std::uint64_t revision)> then);

  void refuse(const store::Verdict& answer) { refusal_ = std::make_unique<const store::Verdict>(answer); }
  /// The store's refusal that ends this activation; null: there is none.
  const store::Verdict* refusal() const { return refusal_.get(); }
  /// Why the store will never take the save `begun()`. That ends this activation, too. Mostly null.
  const std::string* rejection() const { return rejection_.get(); }
  /// A save that frees the entity's row has been stored.
  bool has_released() const { return releases_ && done_ == begun_; }
  /// The refusal means no loss: an operator has dropped a message that the save would have taken.
  bool was_message_dropped() const { return was_message_dropped_; }

 private:
  enum class Change : std::uint8_t { none, suspected, certain };

  store::Request request(std::uint64_t revision, store::Changes changes, bool is_transaction) const;
  void on_stored();
  void on_refused(const store::Verdict& answer);
  void on_rejected(const std::string& why);
  void end();

  const std::shared_ptr<store::Store> store_;
  const std::function<void()> on_end_;
  const std::uint64_t lease_;  ///< 0 for a child
  const bool is_passive_;
  Change change_ = Change::none;
  bool has_record_ = false;
  bool has_saved_ = false;
  bool under_way_ = false;
  bool is_transaction_ = false;  ///< the save under way
  bool takes_messages_ = false;  ///< the save under way
  bool releases_ = false;        ///< the last save that has begun
  bool was_message_dropped_ = false;
  std::uint64_t begun_ = 0;
  std::uint64_t done_ = 0;
  std::shared_ptr<const Bytes> unreported_{};
  std::shared_ptr<const store::Changes> with_short_delays_{};  ///< the save under way, if it has any
  store::Bookmark bookmark_{};
  SteadyTime pause_ends_{};
  std::unique_ptr<const store::Verdict> refusal_{};
  std::unique_ptr<const std::string> rejection_{};
};

}  // namespace processhub::runtime
