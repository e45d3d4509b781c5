#include "core/runtime/executors/stuck_watch.hpp"

#include <utility>

namespace processhub::runtime {

/// Moves the slot's call from `before` if it is still the same. Null: the slot has no call.
StuckWatch::Seen* StuckWatch::follow(const WorkerThread::Slot& slot, Calls& before, Clock::time_point now) {
  const auto call = slot.get();
  if (call.serial == 0) return nullptr;
  const auto known = before.find(&slot);
  if (known == before.end() || known->second.call != call) return &(calls_[&slot] = Seen{call, now});
  return &calls_.insert(before.extract(known)).position->second;
}

StuckWatch::Findings StuckWatch::sample(std::span<const std::shared_ptr<const WorkerThread>> threads,
                                        Clock::time_point now) {
  Findings out;
  auto before = std::exchange(calls_, {});
  for (const auto& thread : threads) {
    auto* pooled = follow(thread->pooled, before, now);
    auto* inlined = follow(thread->inlined, before, now);
    if (pooled != nullptr && pooled->call.engine == engine_ && thread->replaced) ++out.replaced_threads;
    auto* culprit = inlined != nullptr && inlined->since < now ? inlined : pooled;
    if (culprit == nullptr || culprit->call.engine != engine_ || now - culprit->since < kStuckAfter) continue;
    culprit->is_inline = culprit == inlined;
    out.stuck.push_back({culprit->call.serial, now - culprit->since, culprit->is_inline});
    if (!std::exchange(culprit->stuck, true)) out.newly_stuck.push_back(out.stuck.back());
  }
  for (const auto& [slot, ended] : before)
    if (ended.stuck) out.returned.push_back({ended.call.serial, now - ended.since, ended.is_inline});
  return out;
}

}  // namespace processhub::runtime
