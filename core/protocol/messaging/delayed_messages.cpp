#include "core/protocol/messaging/delayed_messages.hpp"

#include <algorithm>
#include <memory>
#include <string>

namespace processhub::protocol {

/// The store looks only kWakeAhead into the future. Usually the next count comes sooner.
void DelayedMessages::wait_beyond_horizon() {
  next_ = store_has_any_ ? ctx_.now + Duration(store::kWakeAhead) : kNever;
}

void DelayedMessages::on_counted(const store::Totals& totals) {
  store_has_any_ = totals.delayed != 0;
  if (!totals.delayed_due) return wait_beyond_horizon();
  next_ = ctx_.now;
}

void DelayedMessages::on_stored(const store::Message& message) {
  if (!store::has_short_delay(message)) return;
  const auto due = std::chrono::ceil<std::chrono::milliseconds>(ctx_.now + Duration(message.delay));
  short_delays_.emplace(due, store::partition_of(message.receiver));
}

Time DelayedMessages::next_deadline() const {
  if (asking_) return kNever;
  return short_delays_.empty() ? next_ : std::min(next_, short_delays_.begin()->first);
}

void DelayedMessages::tick() {
  constexpr std::uint32_t kMostMoved = 1'000;
  if (ctx_.now < next_deadline()) return;
  auto partitions = std::make_shared<std::string>(*placement_.facts().partitions().polled());
  for (auto at = short_delays_.begin(); at != short_delays_.end() && at->first <= ctx_.now;
       at = short_delays_.erase(at))
    partitions->at(at->second) = '1';
  asking_ = true;
  ctx_.emit(effect::AskStore{store::DeliverDue{std::move(partitions), kMostMoved}});
}

void DelayedMessages::on(const store::DeliverDue& asked, const store::DeliverDue::Answer& answer) {
  if (answer.more) return ctx_.emit(effect::AskStore{asked});
  asking_ = false;
  if (answer.next_in == 0) return wait_beyond_horizon();
  next_ = ctx_.now + Duration(answer.next_in);
}

}  // namespace processhub::protocol
