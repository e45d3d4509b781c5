#include "core/store/queue/request_queue.hpp"

#include <algorithm>
#include <utility>

#include "core/base/check.hpp"
#include "core/store/backend.hpp"

namespace processhub::store {

namespace {

constexpr std::size_t kBatchBytes = 16U << 20;  // a larger request goes alone
constexpr std::size_t kDeferredShare = 8;       // of each batch, so that saves cannot starve those lanes
constexpr std::array kGatedLanes{Lane::active, Lane::sends, Lane::activations, Lane::patient_activations};
constexpr Duration kOutage = std::chrono::seconds(2);
constexpr Duration kOverloadLasts = std::chrono::seconds(10);  // after the last refusal

std::size_t bytes_of(const Changes& changes) {
  auto bytes = changes.record->size();
  for (const auto& entry : changes.entries)
    bytes += entry.key.size() + (entry.value ? entry.value->size() : 0);
  for (const auto& message : changes.sent) bytes += message.receiver.size() + message.body.size();
  for (const auto& key : changes.keys) bytes += key.name.key.size() + key.answer.size();
  return bytes + (changes.view ? changes.view->json.size() : 0);
}

std::size_t bytes_of(const Request& request) {
  return std::visit(
      [](const auto& r) -> std::size_t {
        if constexpr (requires { r.record; }) return r.record ? r.record->size() : 0;
        if constexpr (requires { r.spec; }) return r.spec ? r.spec->size() : 0;
        if constexpr (requires { r.changes; }) return bytes_of(*r.changes);
        if constexpr (requires { r.message->body; }) return r.message->body.size();
        return 0;
      },
      request);
}

/// Only the ratios matter, because DrainRate measures the time for each unit.
Weight weight_of(const Request& request, std::size_t bytes) {
  constexpr std::size_t kOfFeedChange = 10;
  constexpr std::size_t kBytesOfUnit = 2'048;
  std::size_t rows = changes_feed(request) ? kOfFeedChange : 1;
  if (const auto* commit = std::get_if<Commit>(&request)) {
    const auto& changes = *commit->changes;
    rows += changes.entries.size() + changes.sent.size() + changes.taken.size() + changes.keys.size() +
            (changes.view ? 1 : 0);
  }
  return static_cast<Weight>(rows + bytes / kBytesOfUnit);
}

/// At most so many rows of one table, which a purge will have to delete.
std::size_t rows_of(const Request& request) {
  const auto* commit = std::get_if<Commit>(&request);
  return commit != nullptr
             ? std::max<std::size_t>(commit->changes->keys.size() + commit->changes->sent.size(), 1)
             : 1;
}

/// A slice holds up all other requests, so it is only as large as it must be to outrun the writers.
std::uint32_t rows_to_purge(std::uint64_t writers, std::uint64_t written) {
  return static_cast<std::uint32_t>(
      std::clamp<std::uint64_t>(2 * writers * written, kSmallestPurge, kLargestPurge));
}

/// It has values that a user chooses and SQL can see. If the database refuses a mere record, it refuses the
/// next one too, so that waits for an operator.
bool may_be_rejected(const Request& request) {
  const auto* commit = std::get_if<Commit>(&request);
  if (commit == nullptr) return is_one_of<Send>(request);
  const auto& changes = *commit->changes;
  if (changes.has_effects) return false;
  return changes.view || !changes.sent.empty() || !changes.keys.empty() || !changes.entries.empty();
}

bool goes_alone(const Asked& asked) { return asked.ticket.is_probe || is_bulk(asked.request); }

}  // namespace

/// The dropped requests come last, because a client's flush waits only for its latest send.
void Batch::reply() {
  for (std::size_t i = 0; i < answers.size(); ++i)
    if (!holds_alternative<Locked>(answers[i])) tickets[i].then(std::move(answers[i]));
  for (const auto& then : dropped) then(Status{Outcome::overloaded});
  requests.clear();
  tickets.clear();
  answers.clear();
  dropped.clear();
}

void RequestQueue::push(Request&& request, Store::Then&& then, Time now) {
  const auto bytes = bytes_of(request);  // while it is in the cache of the thread that wrote it
  const auto weight = weight_of(request, bytes);
  lanes_.push({std::move(request), {std::move(then), ++pushed_, now, bytes, weight}});
  publish();
}

Time RequestQueue::next_due() const {
  return retries_.empty() ? std::min(lanes_.oldest(), parked_.next_retry()) : retries_.front().ticket.asked;
}

// -- filling a batch

void RequestQueue::fill(Batch& batch, Time now) {
  PH_CHECK(batch.answers.empty() && (filling_.oldest == kNever) == batch.requests.empty());
  if (batch.requests.empty()) {
    filling_ = {.began = now};
    // Alone, so that nothing can delay it or make it fail.
    take(Lane::lease, batch, 1, now);
    filling_.is_closed = !batch.requests.empty();
    if (!filling_.is_closed) parked_.release_due(now, retries_);
  }
  auto limit = std::min(limit_.requests(), limit_after_refusal_);
  take_retries(batch, limit);
  if (filling_.is_closed || !retries_.empty()) return;
  take(Lane::control, batch, limit, now);
  // Reads of keys come on top of the limit, so a call with a key waits only in the backlog that the gate
  // sees.
  const bool is_halving = limit_after_refusal_ < BatchLimit::kLargest;
  take(Lane::keys, batch, is_halving ? limit : BatchLimit::kLargest, now);
  const auto spared = limit / kDeferredShare;
  if (!is_halving) limit += static_cast<std::size_t>(filling_.taken[Lane::keys]);
  take(Lane::active, batch, limit - spared, now);
  take(Lane::control, batch, limit, now);
  take_deferred(batch, limit, now);
  take(Lane::active, batch, limit, now);
  publish();
}

bool RequestQueue::has_room(const Batch& batch, const Asked& next, std::size_t limit) const {
  if (batch.requests.empty()) return true;
  return !filling_.is_closed && batch.requests.size() < limit && !goes_alone(next) &&
         filling_.bytes + next.ticket.bytes <= kBatchBytes;
}

void RequestQueue::add(Batch& batch, Asked&& asked) {
  if (parked_.hold_if_behind(asked.request, asked.ticket)) return;
  if (auto* purge = std::get_if<Purge>(&asked.request))
    purge->rows = rows_to_purge(purge->writers, std::exchange(rows_since_purge_, 0));
  rows_since_purge_ += rows_of(asked.request);
  filling_.bytes += asked.ticket.bytes;
  filling_.weight += asked.ticket.weight;
  filling_.oldest = std::min(filling_.oldest, asked.ticket.asked);
  filling_.is_closed = goes_alone(asked);
  batch.requests.push_back(std::move(asked.request));
  batch.tickets.push_back(std::move(asked.ticket));
}

void RequestQueue::take_retries(Batch& batch, std::size_t limit) {
  for (; !retries_.empty() && has_room(batch, retries_.front(), limit); retries_.pop_front())
    add(batch, std::move(retries_.front()));
}

void RequestQueue::take(Lane lane, Batch& batch, std::size_t limit, Time now) {
  const auto before = std::ssize(batch.requests);
  const auto weight_before = filling_.weight;
  rates_[lane].expire(now);
  const auto* next = lanes_.ready(lane, now);
  for (; next != nullptr && has_room(batch, *next, limit); next = lanes_.ready(lane, now)) {
    if (lane > Lane::active && drops(lane, *next, now))
      batch.dropped.push_back(lanes_.pop(lane).ticket.then);
    else
      add(batch, lanes_.pop(lane));
  }
  filling_.taken[lane] += std::ssize(batch.requests) - before;
  filling_.taken_weight[lane] += filling_.weight - weight_before;
  filling_.lacks_room[lane] = next != nullptr;
  if (lanes_.size(lane) == 0) dropped_activations_[lane].clear();
}

/// The lanes take turns, until none adds anything.
void RequestQueue::take_deferred(Batch& batch, std::size_t limit, Time now) {
  constexpr std::size_t kTurn = 2;  // an activation and the read of its inbox
  for (std::size_t fruitless = 0; fruitless < kDeferredLanes.size();) {
    const auto before = batch.requests.size();
    take(kDeferredLanes.at(deferred_turn_++ % kDeferredLanes.size()), batch, std::min(before + kTurn, limit),
         now);
    fruitless = batch.requests.size() == before ? fruitless + 1 : 0;
  }
}

/// In a backlog, work that would end just too late is dropped too: otherwise all that is done would be such
/// work. A send is dropped only in a backlog, because a sender need not wait for its result.
bool RequestQueue::drops(Lane lane, const Asked& asked, Time now) {
  auto& dropped = dropped_activations_[lane];
  const bool is_backlog = delay_of(lane) != Duration(0);
  const auto waited = now - asked.ticket.asked;
  bool is_late = false;
  if (const auto* send = std::get_if<Send>(&asked.request)) {
    is_late = is_backlog && asked.ticket.number > spared_ && waited + 2 * limit_.target() > send->patience;
  } else if (const auto* activate = std::get_if<Activate>(&asked.request)) {
    const auto needed = waited + (is_backlog ? time_after_deferral() : Duration(0));
    is_late = activate->patience && needed > *activate->patience;
    if (is_late) dropped.insert(activate->by.id);
    if (!is_late && !dropped.empty()) dropped.erase(activate->by.id);
  } else if (const auto* read = std::get_if<ReadInbox>(&asked.request)) {
    return !dropped.empty() && dropped.erase(read->id) != 0;
  }
  if (is_late && is_backlog) ++shed_;
  return is_late;
}

// -- its outcome

void RequestQueue::finish(Batch& batch, Result<std::vector<Answer>> answers, Duration took, Time now) {
  if (now - filling_.began >= std::max(kOutage, 4 * limit_.target())) spared_ = pushed_;
  dropped_ += batch.dropped.size();
  if (const auto shed = load(now).shed; std::exchange(shed_at_last_batch_, shed) != shed)
    overloaded_until_ = now + kOverloadLasts;
  is_overloaded_ = now < overloaded_until_;
  if (!answers) {
    on_refused(batch, answers.error(), took, now);
  } else if (!batch.requests.empty()) {
    batch.answers = std::move(*answers);
    on_done(batch, took, now);
  }
  filling_ = {};
  publish();
}

void RequestQueue::on_refused(Batch& batch, Error why, Duration took, Time now) {
  const auto size = batch.requests.size();
  const auto asked = [&](std::size_t i) {
    return Asked{std::move(batch.requests[i]), std::move(batch.tickets[i])};
  };
  if (!filling_.is_closed) limit_after_refusal_ = std::max<std::size_t>(size / 2, 1);
  const bool is_invalid = size == 1 && why.code == ErrorCode::invalid && may_be_rejected(batch.requests[0]);
  if (size == 1 && !is_invalid) return parked_.park_refused(asked(0), std::move(why.message), now, took);
  // Once is not enough: PostgreSQL reports some races as unique violations.
  if (is_invalid && std::exchange(batch.tickets[0].was_invalid, true))
    return reject(batch, std::move(why.message), now);
  for (auto i = size; i-- > 0;) retries_.push_front(asked(i));
}

void RequestQueue::reject(Batch& batch, std::string why, Time now) {
  const auto* commit = std::get_if<Commit>(&batch.requests.front());
  last_rejection_ =
      (commit != nullptr ? "a save of '" + commit->by.id
                         : "a message for '" + std::get<Send>(batch.requests[0]).message->receiver) +
      "': " + why;
  rejection_shown_until_ = now + std::chrono::minutes(1);
  limit_after_refusal_ = BatchLimit::kLargest;
  ++answered_;
  batch.answers.emplace_back(Rejected{std::move(why)});
}

void RequestQueue::on_done(Batch& batch, Duration took, Time now) {
  PH_CHECK(batch.answers.size() == batch.requests.size());
  slowest_ = std::max(slowest_, took);
  // Reads of keys are cheap, and would make the next batch of saves too long.
  const auto size = std::ssize(batch.requests) - filling_.taken[Lane::keys];
  if (size > 0) limit_.on_batch(size, took);
  if (const auto full = limit_.requests(); size > 0 && limit_after_refusal_ >= full) {
    for (const auto lane : kGatedLanes)
      if (filling_.lacks_room[lane] || std::cmp_greater_equal(filling_.taken[lane], full))
        rates_[lane].on_batch({filling_.taken_weight[lane], took, took / filling_.weight},
                              lanes_.weight(lane), is_overloaded_, now);
  }
  limit_after_refusal_ = std::min<std::size_t>(2 * limit_after_refusal_, BatchLimit::kLargest);
  if (batch.tickets.front().is_probe) parked_.release_refused(retries_);
  for (std::size_t i = 0; i < batch.requests.size(); ++i) {
    auto& answer = batch.answers[i];
    auto& request = batch.requests[i];
    // A read behind a locked write has seen the row without that write, so it is repeated.
    if (parked_.hold_if_behind(request, batch.tickets[i])) {
      answer = Locked();
    } else if (const auto* locked = get_if<Locked>(&answer)) {
      parked_.park_locked({std::move(request), std::move(batch.tickets[i])}, locked->why, now);
    } else {
      ++answered_;
      if (std::holds_alternative<Look>(request)) describe(answer_to<Look>(answer), now);
    }
  }
}

void RequestQueue::describe(Look::Answer& look, Time now) {
  look.slowest = std::max(std::exchange(slowest_, {}), now - std::min(lanes_.oldest(Lane::active), now));
  look.refused = parked_.lasting(now);
  if (now < rejection_shown_until_)
    look.findings.push_back({"store_rejects", "the database has rejected " + last_rejection_,
                             "check such values in the handler, or change the index or constraint"});
  if (!is_overloaded_) return;
  look.findings.push_back(
      {"store_overloaded",
       "the store gets more work than it can do: this node refuses the excess with `overloaded`",
       "reduce the load, or give the store a faster disk or server; more nodes do not help"});
}

// -- the expected delay

/// What fits into the next batch is no backlog.
Duration RequestQueue::delay_of(Lane lane) const {
  return lanes_.size(lane) <= limit_.requests() ? Duration(0) : rates_[lane].time_for(lanes_.weight(lane));
}

/// A few costly requests can raise the target far above what the next batches take.
Duration RequestQueue::time_of_batch() const {
  return is_overloaded_ ? limit_.target() : BatchLimit::kTarget;
}

/// The batch of an activation, the one that is under way while its handler runs, that of its save, and one to
/// spare.
Duration RequestQueue::time_after_deferral() const { return delay_of(Lane::active) + 4 * time_of_batch(); }

void RequestQueue::publish() {
  const auto active = delay_of(Lane::active);
  const auto of_save = 3 * time_of_batch();
  const auto of_deferred = time_after_deferral();
  for (const auto lane : kGatedLanes)
    gates_.lanes[lane].publish(std::max(active, delay_of(lane)),
                               lane == Lane::active ? of_save : of_deferred);
}

StoreLoad RequestQueue::load(Time now) const {
  const auto oldest = std::min(
      {now, filling_.oldest, lanes_.oldest(), retries_.empty() ? now : retries_.front().ticket.asked});
  auto shed = shed_;
  for (const auto& gate : gates_.lanes.all) shed += gate.refused();
  return {pushed_ - answered_ - dropped_, answered_, now - oldest, shed};
}

}  // namespace processhub::store
