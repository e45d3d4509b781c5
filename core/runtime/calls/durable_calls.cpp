#include "core/runtime/calls/durable_calls.hpp"

#include <utility>

#include "core/base/clock.hpp"

namespace processhub::runtime {

DurableCalls::DurableCalls(NodeId self, CallbackPool& callbacks)
    : self_(self), callbacks_(callbacks), calls_(self, boot_now()) {}

protocol::PostedMessage DurableCalls::open(protocol::event::CallChild&& call, CallAnswer answer) {
  const auto now = boot_now();
  const LockGuard lock(mutex_);
  auto message = calls_.open(std::move(call), std::move(answer), now);
  if (calls_.earliest() != earliest()) earliest_.store(calls_.earliest());
  return message;
}

CallAnswer DurableCalls::take_back(protocol::Token token) {
  const LockGuard lock(mutex_);
  return calls_.end(token).value_or(nullptr);
}

bool DurableCalls::answer(const protocol::ReplyRef& to, Result<Bytes>& answer) {
  if ((to.token & kMark) == 0 || to.origin != self_) return false;
  const auto now = boot_now();
  UniqueLock lock(mutex_);
  const auto caller = calls_.answered(to.token, answer, now);
  lock.unlock();
  if (caller) OpenAnswers::end_call(callbacks_, *caller, std::move(answer));
  return caller.has_value();
}

void DurableCalls::end(protocol::Token token, Result<Bytes>&& result) {
  if (const auto caller = take_back(token)) OpenAnswers::end_call(callbacks_, caller, std::move(result));
}

void DurableCalls::end_all(const Error& error) {
  UniqueLock lock(mutex_);
  const auto tokens = calls_.tokens();
  lock.unlock();
  for (const auto token : tokens) end(token, error);
}

DurableCalls::Adopted DurableCalls::needed_for(const protocol::Event& event) {
  const LockGuard lock(mutex_);
  return calls_.needed_for(event);
}

DurableCalls::Adopted DurableCalls::overdue(Time now) {
  if (now < earliest()) return {};
  const LockGuard lock(mutex_);
  auto late = calls_.overdue(now);
  earliest_.store(calls_.earliest());
  return late;
}

void DurableCalls::add_to(protocol::Meters& meters) const {
  const LockGuard lock(mutex_);
  calls_.add_to(meters);
}

}  // namespace processhub::runtime
