#include "core/runtime/calls/open_calls.hpp"

#include <algorithm>
#include <utility>

namespace processhub::runtime {

namespace {

/// Threads spread over the shards, so that two callers rarely meet in one mutex.
std::uint32_t shard_of_this_thread(std::atomic<std::uint32_t>& next) {
  thread_local const std::uint32_t mine = next.fetch_add(1);
  return mine;
}

std::string text_of(Duration time) {
  return std::to_string(std::chrono::duration_cast<std::chrono::milliseconds>(time).count()) + " ms";
}

}  // namespace

void OpenCall::time_out() {
  finish({ErrorCode::timeout, "child '" + child_ + "' did not answer within " + text_of(timeout_)});
}

void OpenCalls::watch(std::shared_ptr<OpenCall> call) {
  const auto deadline = call->deadline();
  auto& shard = shards_[shard_of_this_thread(next_shard_) % shards_.size()];
  {
    const LockGuard lock(shard.mutex);
    put(shard, call);  // then what was there, which is destroyed outside the lock
  }
  lower_earliest(deadline);
}

/// In place of one that has ended, if there is one among the next few: so there are never many more places
/// than open calls.
void OpenCalls::put(Shard& shard, std::shared_ptr<OpenCall>& call) {
  constexpr int kLooks = 4;
  for (int look = 0; look < kLooks && !shard.calls.empty(); ++look) {
    shard.next = shard.next + 1 < shard.calls.size() ? shard.next + 1 : 0;
    if (shard.calls[shard.next]->ended()) return shard.calls[shard.next].swap(call);
  }
  shard.calls.push_back(std::move(call));
}

void OpenCalls::lower_earliest(Time deadline) {
  auto seen = earliest_.load();
  while (deadline.count() < seen && !earliest_.compare_exchange_weak(seen, deadline.count())) {
  }
}

template <class Pick>
OpenCalls::Calls OpenCalls::pick(Pick pick) const {
  Calls out;
  for (const auto& shard : shards_) {
    const LockGuard lock(shard.mutex);
    for (const auto& call : shard.calls) {
      if (!call->ended() && pick(*call)) out.push_back(call);
    }
  }
  return out;
}

void OpenCalls::drop_ended() {
  for (auto& shard : shards_) {
    Calls ended;  // destroyed outside the lock
    const LockGuard lock(shard.mutex);
    const auto first = std::partition(shard.calls.begin(), shard.calls.end(),
                                      [](const auto& call) { return !call->ended(); });
    ended.assign(std::make_move_iterator(first), std::make_move_iterator(shard.calls.end()));
    shard.calls.erase(first, shard.calls.end());
    shard.next = 0;
  }
}

void OpenCalls::expire(Time now) {
  if (now < earliest()) return;
  // Reset before looking: a call opened meanwhile is either seen below or lowers the new value itself.
  earliest_.store(kNever.count());
  drop_ended();
  Time next = kNever;
  const auto overdue = pick([&](const OpenCall& call) {
    if (call.deadline() <= now) return true;
    next = std::min(next, call.deadline());
    return false;
  });
  lower_earliest(next);
  for (const auto& call : overdue) call->time_out();
}

void OpenCalls::end_all(const Error& error) {
  for (const auto& call : pick([](const OpenCall&) { return true; })) call->finish(error);
}

std::size_t OpenCalls::size() const {
  return pick([](const OpenCall&) { return true; }).size();
}

}  // namespace processhub::runtime
