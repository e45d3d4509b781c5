#include "core/worker/durable/saves.hpp"

#include <algorithm>

#include "core/base/check.hpp"
#include "core/base/mutation.hpp"

namespace processhub::runtime {

Saves::Saves(const protocol::effect::StartWorker& start, std::shared_ptr<store::Store> store,
             std::function<void()> wake, std::function<void()> on_end)
    : claim{start.uid, start.spec->spec.id, start.stored_spec, start.generation},
      tasks(std::make_shared<TurnTasks>(std::move(wake))),
      stored_size(start.reports_size ? std::make_unique<StoredSize>() : nullptr),
      reports_records(start.tells_saves),
      store_(std::move(store)),
      on_end_(std::move(on_end)),
      lease_(start.lease),
      is_passive_(start.role == Role::passive) {}

void Saves::on_claimed(const store::Claim::Answer& answer) {
  begun_ = done_ = answer.revision;
  bookmark_ = answer.bookmark;
  has_record_ = answer.record != nullptr;
  if (stored_size && answer.record) stored_size->on_record(*answer.record);
}

bool Saves::follow(std::uint64_t revision) {
  if (revision <= done_) return false;
  begun_ = done_ = revision;
  return true;
}

std::optional<SteadyTime> Saves::next() const {
  if (!has_changes() || under_way_ || refusal_ || rejection_) return std::nullopt;
  return pause_ends_;
}

store::Request Saves::request(std::uint64_t revision, store::Changes changes, bool is_transaction) const {
  if (!is_transaction)
    return store::Save{claim.uid, claim.generation, revision, std::move(changes.record), bookmark_};
  return store::Commit{writer(), revision, std::make_shared<const store::Changes>(std::move(changes))};
}

void Saves::begin(store::Changes changes, bool is_transaction, SteadyTime time) {
  constexpr std::size_t kNeedsNoPause = 64 * 1024;
  constexpr std::chrono::nanoseconds kPausePerByte{50};  // ten times what encoding takes
  PH_CHECK(!is_passive_ && !under_way_);
  change_ = Change::none;
  under_way_ = has_record_ = true;
  is_transaction_ = is_transaction;
  releases_ = changes.releases;
  takes_messages_ = !changes.taken.empty();
  if (const auto size = changes.record->size(); size > kNeedsNoPause)
    pause_ends_ = time + std::chrono::duration_cast<SteadyTime::duration>(kPausePerByte * size);
  if (stored_size) stored_size->on_save(changes);
  unreported_ = reports_records ? changes.record : nullptr;
  const bool has_short_delays = std::ranges::any_of(changes.sent, store::has_short_delay);
  auto save = request(++begun_, std::move(changes), is_transaction);
  with_short_delays_ = has_short_delays ? std::get<store::Commit>(save).changes : nullptr;
  store_->ask_any(std::move(save), [this, queue = tasks](store::Answer&& any) {
    if (const auto* rejected = get_if<store::Rejected>(&any))
      return queue->post([this, why = rejected->why] { on_rejected(why); });
    const auto answer = store::answer_to<store::Save>(any);
    if (answer.outcome == store::Outcome::done) return queue->run_or_post([this] { on_stored(); });
    queue->post([this, answer] { on_refused(answer); });
  });
}

void Saves::on_stored() {
  PH_CHECK(under_way_ && done_ < begun_);
  done_ = begun_;
  has_saved_ = true;
  if (unreported_) report({claim.uid, done_, std::move(unreported_)});
  if (with_short_delays_) report({claim.uid, done_, nullptr, std::move(with_short_delays_)});
  end();
}

/// A server that lagged may lack the row. A claim creates it again, unless it finds a tombstone. Then the
/// record is saved again, but not a transaction: it would restore one half of a transfer.
void Saves::on_refused(const store::Verdict& answer) {
  if (mutated(Mutation::ignores_the_referee)) return on_stored();
  if (answer.outcome == store::Outcome::conflict && takes_messages_)
    return read([this](const std::optional<Record>& record, std::uint64_t revision) {
      was_message_dropped_ = record && revision == done_;
      refuse({.outcome = store::Outcome::conflict});
      end();
    });
  if (answer.outcome != store::Outcome::erased) return refuse(answer), end();
  ask(claim, [this](const store::Claim::Answer& claimed) {
    bookmark_ = claimed.bookmark;
    if (claimed.outcome != store::Outcome::done)
      refuse({claimed.outcome, claimed.latest});
    else
      is_transaction_ ? refuse({.outcome = store::Outcome::conflict}) : change();
    end();
  });
}

void Saves::on_rejected(const std::string& why) {
  rejection_ = std::make_unique<const std::string>("the database rejects its save: " + why);
  change();
  end();
}

void Saves::end() {
  under_way_ = false;
  on_end_();
}

void Saves::read(std::function<void(std::optional<Record>, std::uint64_t)> then) {
  if (is_entity())
    return ask(store::Activate{writer()}, [then = std::move(then)](const store::Activate::Answer& answer) {
      if (answer.outcome != store::Outcome::done) return then(std::nullopt, 0);
      then(answer.record ? decode_record(*answer.record)
                         : Record{.forgotten = answer.forgotten, .ended = true, .last_table = 0},
           answer.revision);
    });
  ask(store::Read{claim.id, 1}, [this, then = std::move(then)](const store::Read::Answer& answer) {
    const auto* row = answer.rows.empty() ? nullptr : &answer.rows.front();
    if (row == nullptr || row->uid != claim.uid || !row->record) return then(std::nullopt, 0);
    then(decode_record(*row->record), row->revision);
  });
}

void Saves::amend(store::Changes changes, bool is_transaction, std::function<void(bool)> then) {
  PH_CHECK(!under_way_ && (done_ == begun_ || rejection_));
  unreported_ = changes.record;
  const auto on_answer = [this, then = std::move(then)](store::Verdict answer) {
    const bool stored = answer.outcome == store::Outcome::done;
    if (stored && reports_records) report({claim.uid, done_ + 1, unreported_});
    then(stored);
  };
  const auto write = request(done_ + 1, std::move(changes), is_transaction);
  is_transaction ? ask(std::get<store::Commit>(write), on_answer)
                 : ask(std::get<store::Save>(write), on_answer);
}

}  // namespace processhub::runtime
