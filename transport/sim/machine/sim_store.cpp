#include "transport/sim/machine/sim_store.hpp"

#include <algorithm>
#include <utility>

#include "core/base/mutation.hpp"

namespace processhub::sim {

namespace {
constexpr Duration kAgain = std::chrono::milliseconds(100);  // between two attempts

/// Null: it changes no row of an entity.
const std::string* entity_written_by(const store::Request& request) {
  if (const auto* commit = std::get_if<store::Commit>(&request))
    return commit->by.is_entity() ? &commit->by.id : nullptr;
  if (const auto* activate = std::get_if<store::Activate>(&request)) return &activate->by.id;
  if (const auto* release = std::get_if<store::Release>(&request)) return &release->by.id;
  if (const auto* postpone = std::get_if<store::Postpone>(&request)) return &postpone->id;
  return nullptr;
}

class RefereeReader final : public store::Snapshot {
 public:
  RefereeReader(store::Referee& referee, Time now) : referee_(referee), now_(now) {}
  store::Answer read(const store::Request& request) override { return referee_.judge(request, now_); }

 private:
  store::Referee& referee_;
  const Time now_;
};

bool is_costly(const store::Request& request) {
  return entity_written_by(request) != nullptr || std::holds_alternative<store::Save>(request) ||
         std::holds_alternative<store::Commit>(request) || std::holds_alternative<store::Send>(request);
}
}  // namespace

void SimStore::run(store::Query query, Then then) {
  tasks_.after(delay(), [this, query = std::move(query), then = std::move(then)] {
    if (!shared_->reached_by(self_.name()))
      return then(store::Query::Answer{
          .page = Error{ErrorCode::system, "the query failed: the store is unavailable"}});
    if (format() < 3)
      return then(store::Query::Answer{.page = Error{ErrorCode::refused, store::kNeedsFormat3}});
    RefereeReader reader(shared_->referee, scheduler_.now());
    then(store::Query::Answer{.page = query.run(reader)});
  });
}

void SimStore::ask_any(store::Request request, Then then) {
  if (auto* query = std::get_if<store::Query>(&request)) return run(std::move(*query), std::move(then));
  auto& connection =
      faults_.store.lease_connection && std::holds_alternative<store::KeepLease>(request) ? leases_ : main_;
  connection.queue.push(std::move(request), std::move(then), scheduler_.now());
  wake(connection);
}

void SimStore::wake(Connection& connection) {
  if (!std::exchange(connection.is_busy, true))
    tasks_.after(Duration(0), [this, &connection] { begin(connection); });
}

void SimStore::begin(Connection& connection) {
  const auto now = scheduler_.now();
  connection.queue.fill(connection.batch, now);
  if (!connection.batch.requests.empty()) return send(connection);
  if (!connection.batch.dropped.empty()) return finish(connection, std::vector<store::Answer>());
  connection.is_busy = false;
  const auto due = connection.queue.next_due();
  if (std::exchange(connection.wake_at, due) != due && due != kNever)
    tasks_.after(due - now, [this, &connection] { wake(connection); });
}

void SimStore::send(Connection& connection) {
  auto& requests = connection.batch.requests;
  connection.began = scheduler_.now();
  ++attempts_;
  for (auto& request : requests) store::stamp(request, attempts_);
  const auto cost = faults_.store.write_cost * std::ranges::count_if(requests, is_costly);
  tasks_.after(delay() + cost, [this, &connection] { arrive(connection); });
}

bool SimStore::is_locked(const store::Request& request) {
  const auto* id = entity_written_by(request);
  if (id == nullptr) return false;
  auto& locks = shared_->locked_until;
  if (const auto lock = locks.find(*id); lock != locks.end() && scheduler_.now() < lock->second) return true;
  if (faults_.store.lock == 0 || !rng_.chance(faults_.store.lock)) return false;
  locks[*id] = scheduler_.now() + rng_.between(Duration(1), Duration(300'000));
  return true;
}

store::Answer SimStore::judge(store::Request request) {
  if (std::holds_alternative<store::Erase>(request) && mutated(Mutation::forgets_to_erase)) return {};
  auto* save = std::get_if<store::Save>(&request);
  const auto& rows = shared_->referee.rows();
  if (const auto row =
          save != nullptr && mutated(Mutation::late_saves_count) ? rows.find(save->uid) : rows.end();
      row != rows.end()) {
    save->generation = std::max(save->generation, row->second.generation);
    save->revision = std::max(save->revision, row->second.revision);
  }
  auto answer = shared_->referee.judge(request, scheduler_.now());
  if (auto* poll = get_if<store::Look::Answer>(&answer)) poll->server = shared_->server;
  return answer;
}

/// A batch without an answer is sent again.
void SimStore::arrive(Connection& connection) {
  const auto retry = [this, &connection] { send(connection); };
  if (!shared_->reached_by(self_.name())) return tasks_.after(kAgain, retry);
  ++shared_->batches;
  if (faults_.store.refusal != 0 && rng_.chance(faults_.store.refusal))
    return tasks_.after(delay(), [this, &connection] {
      finish(connection, Error{ErrorCode::refused, "a deadlock"});
    });
  const auto& requests = connection.batch.requests;
  if (shared_->rejects && std::ranges::any_of(requests, shared_->rejects))
    return tasks_.after(delay(), [this, &connection] {
      finish(connection, Error{ErrorCode::invalid, "a constraint"});
    });
  auto answers = std::make_shared<std::vector<store::Answer>>();
  for (const auto& request : requests)
    answers->push_back(is_locked(request) ? store::Locked() : judge(request));
  if (rng_.chance(faults_.store.repeat)) {
    // A late copy; its node may be gone by then.
    scheduler_.after(rng_.between(Duration(0), Duration(2'000'000)),
                     [shared = shared_, copy = requests, &scheduler = scheduler_] {
                       for (const auto& request : copy) shared->referee.judge(request, scheduler.now());
                     });
  }
  if (rng_.chance(faults_.store.loss)) return tasks_.after(kAgain, retry);
  tasks_.after(delay(), [this, &connection, answers] { finish(connection, std::move(*answers)); });
}

void SimStore::finish(Connection& connection, Result<std::vector<store::Answer>> answers) {
  const auto now = scheduler_.now();
  connection.queue.finish(connection.batch, std::move(answers), now - connection.began, now);
  connection.batch.reply();
  begin(connection);
}

}  // namespace processhub::sim
