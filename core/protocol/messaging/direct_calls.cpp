#include "core/protocol/messaging/direct_calls.hpp"

#include <memory>
#include <utility>

#include "core/protocol/wire/call_views.hpp"

namespace processhub::protocol {

void DirectCalls::open(const Call& call, PostedMessage& message, CallAnswer&& answer) {
  message.until = deadline_after(call.now, call.timeout);
  std::unique_ptr<OpenCall::Again> again;
  if (call.durable) {
    number(call, message);
    again = std::make_unique<OpenCall::Again>();
    again->request = {message, self_, 0, std::string(call.id), call.timeout};
    again->request.number = message.number;
    again->surely = true;
  }
  const auto kind = call.durable ? CallToken::Kind::direct_durable : CallToken::Kind::direct;
  const auto token = table_.add_shared(kind, call.stripe, [&](CallToken own, OpenCall& open) {
    if (open.id != call.id) open.id = call.id;
    open.answer = std::move(answer);
    open.since = call.now;
    open.deadline = message.until;
    if (again) again->request.token = own.value();
    open.again = std::move(again);
  });
  message.reply = {self_, token.value()};
}

void DirectCalls::number(const Call& call, PostedMessage& message) {
  const LockGuard lock(mutex_);
  ++open_;
  message.number = boxed(numbers_.next(self_, call.now - began_));
}

void DirectCalls::count(Duration took, const Result<Bytes>& answer) {
  const LockGuard lock(mutex_);
  time_.note(took);
  ended_.note(answer ? ErrorCode{} : answer.error().code);
}

void DirectCalls::note_sample(Duration took) {
  const LockGuard lock(mutex_);
  time_.note(took, kTimedOneIn);
}

void DirectCalls::end_durable(const CallNumber& number) {
  const LockGuard lock(mutex_);
  --open_;
  numbers_.settle(number);
}

void DirectCalls::on_adopted() {
  const LockGuard lock(mutex_);
  --open_;
}

void DirectCalls::settle(const CallNumber& number) {
  const LockGuard lock(mutex_);
  numbers_.settle(number);
}

void DirectCalls::add_to(Meters& meters) const {
  const LockGuard lock(mutex_);
  meters.call_time += time_;
  meters.calls_ended += ended_;
  for (const auto& one : successes_)
    meters.calls_ended.counts[0] += one.count.load(std::memory_order_relaxed);
  meters.now.calls_open += open_;
}

}  // namespace processhub::protocol
