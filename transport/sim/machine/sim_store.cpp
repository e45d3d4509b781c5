#include "transport/sim/machine/sim_store.hpp"

#include <algorithm>
#include <utility>

#include "core/base/mutation.hpp"

namespace processhub::sim {

namespace {
constexpr Duration kAgain = std::chrono::milliseconds(100);  // between two attempts
}  // namespace

void SimStore::ask(store::Request request, Then then) {
  waiting_.push_back({std::move(request), std::move(then)});
  if (!std::exchange(under_way_, true)) tasks_.after(Duration(0), [this] { send(); });
}

void SimStore::send() {
  under_way_ = !waiting_.empty();
  if (under_way_) send(std::make_shared<std::vector<Asked>>(std::exchange(waiting_, {})));
}

/// Each attempt is a copy with a number of its own.
void SimStore::send(const Batch& asked) {
  const auto batch = std::make_shared<std::vector<Asked>>(*asked);
  ++attempts_;
  for (auto& one : *batch) store::stamp(one.request, attempts_);
  tasks_.after(delay(), [this, batch] { arrive(batch); });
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
  answer.server = shared_->server;
  return answer;
}

std::vector<store::Answer> SimStore::judge(const std::vector<Asked>& batch) {
  std::vector<store::Answer> answers;
  answers.reserve(batch.size());
  for (const auto& asked : batch) answers.push_back(judge(asked.request));
  return answers;
}

/// Whoever does not hear what became of it says the same again.
void SimStore::arrive(const Batch& batch) {
  if (!shared_->reached_by(self_.name())) return tasks_.after(kAgain, [this, batch] { send(batch); });
  auto answers = std::make_shared<std::vector<store::Answer>>(judge(*batch));
  if (rng_.chance(faults_.store.repeat)) {
    // It lay about somewhere; its node may be gone by then.
    scheduler_.after(rng_.between(Duration(0), Duration(2'000'000)),
                     [shared = shared_, batch, &scheduler = scheduler_] {
                       for (const auto& asked : *batch) shared->referee.judge(asked.request, scheduler.now());
                     });
  }
  if (rng_.chance(faults_.store.loss)) return tasks_.after(kAgain, [this, batch] { send(batch); });
  tasks_.after(delay(), [this, batch, answers] {
    for (std::size_t i = 0; i < batch->size(); ++i) (*batch)[i].then(std::move((*answers)[i]));
    send();
  });
}

}  // namespace processhub::sim
