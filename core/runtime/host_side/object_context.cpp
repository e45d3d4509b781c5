#include "core/runtime/host_side/object_context.hpp"

#include <utility>

#include "core/runtime/host_side/object_hub.hpp"

namespace processhub::runtime {

Generation ObjectContext::generation() const {
  const auto now = facts();
  return {now.epoch, now.restarts, node()};
}

Role ObjectContext::role() const { return enum_named(facts().role, Role::passive); }

const Metadata& ObjectContext::metadata() const {
  if (!metadata_) metadata_ = facts().metadata;
  return *metadata_;
}

CallerInfo ObjectContext::caller() const {
  auto now = facts();
  return {now.caller_kind, std::move(now.caller), std::move(now.user)};
}

/// A pointer that was returned earlier in the same handler stays valid.
const TopicMessage* ObjectContext::topic() const {
  auto message = ask<std::optional<TopicMessage>>("topic");
  if (!message) return nullptr;
  if (!topic_) topic_ = std::make_unique<TopicMessage>();
  *topic_ = *message;
  return topic_.get();
}

HubAccess& ObjectContext::hub() {
  if (!hub_) hub_ = std::make_unique<ObjectHub>(*this);
  return *hub_;
}

const std::shared_ptr<ObjectLink>& ObjectContext::own_link() {
  if (!link_)
    link_ = std::make_shared<ObjectLink>(
        host_, object_, *this, [this](const std::function<void()>& then) { return await_save(then, true); });
  return link_;
}

void ObjectContext::unheard(const Error& error) {
  request("warn", "a request failed, and its result was never checked: " + error.message);
}

void ObjectContext::finish() {
  is_ending_ = true;
  request("finish");
}

void ObjectContext::stop_self() {
  is_ending_ = true;
  request("stop_self");
}

void ObjectContext::erase_self() {
  is_ending_ = true;
  request("stop_self", true);
}

// -- messages

void ObjectContext::cast_raw(std::string_view to, std::string_view message, Bytes body) {
  request("cast", to, message, host::Binary{body});
}

void ObjectContext::broadcast_raw(std::string_view tag, std::string_view message, Bytes body) {
  request("broadcast", tag, message, host::Binary{body});
}

void ObjectContext::call_raw(std::string_view to, std::string_view message, Bytes body,
                             const CallOptions& options, std::function<void(Result<Bytes>)> then) {
  const TraceScope scope(options.trace ? options.trace : Trace(present_trace()));
  request("call", expect_answer(std::move(then)), to, message, host::Binary{body}, options.timeout, false,
          options.retry, host::target_of(options.to), std::string_view(options.idempotency_key));
}

void ObjectContext::send_for_answer_raw(std::string_view to, std::string_view message, Bytes body,
                                        std::string_view label) {
  ask<void>("send_for_answer", to, message, host::Binary{body}, label);
}

void ObjectContext::send_raw(std::string_view to, std::string_view message, Bytes body, SendOptions options) {
  ask<void>("send", to, message, host::Binary{body}, in_range(options.after),
            std::string_view(options.idempotency_key));
}

void ObjectContext::publish_typed(std::string_view topic, std::string_view message, Bytes body,
                                  PublishOptions options, processhub::detail::LabelledBody labelled) {
  const auto stored = std::ranges::count(host_.stored_messages, message) != 0 ? labelled.encode() : Bytes();
  ask<void>("publish", topic, message, host::Binary{body}, options.reliable, host::Binary{stored});
}

void ObjectContext::remind_raw(std::string_view name, std::chrono::system_clock::time_point when,
                               std::string_view message, Bytes body) {
  ask<void>("remind", name, std::chrono::duration_cast<std::chrono::microseconds>(when.time_since_epoch()),
            message, host::Binary{body});
}

// -- callbacks

std::uint64_t ObjectContext::expect_answer(std::function<void(Result<Bytes>)> then) {
  continuations_.emplace(++last_callback_,
                         [then = std::move(then), handler = running_code.handler](Result<Bytes> answer) {
                           running_code.handler = handler;
                           then(std::move(answer));
                         });
  return last_callback_;
}

bool ObjectContext::await_save(const std::function<void()>& then, bool for_blocking) {
  if (!is_durable || !ask<bool>("saved", last_callback_ + 1, for_blocking)) return false;
  expect_answer([then](const Result<Bytes>&) { then(); });
  return true;
}

TimerId ObjectContext::after(std::chrono::milliseconds delay, std::function<void()> action) {
  timers_[++last_callback_] = {std::make_shared<std::function<void()>>(std::move(action))};
  request("after", last_callback_, delay);
  return last_callback_;
}

TimerId ObjectContext::every(std::chrono::milliseconds period, std::function<void()> action) {
  timers_[++last_callback_] = {std::make_shared<std::function<void()>>(std::move(action)), true};
  request("every", last_callback_, period);
  return last_callback_;
}

void ObjectContext::cancel(TimerId timer) {
  if (timers_.erase(timer) != 0) request("cancel", timer);
}

MonitorId ObjectContext::monitor(std::string_view id, std::function<void(const ChildNews&)> then) {
  monitors_[++last_callback_] = {std::move(then)};
  request("monitor", last_callback_, id);
  return last_callback_;
}

MonitorId ObjectContext::monitor_children(std::function<void(const ChildNews&)> then) {
  monitors_[++last_callback_] = {std::move(then)};
  request("monitor", last_callback_);
  return last_callback_;
}

void ObjectContext::unmonitor(MonitorId monitor) {
  if (monitors_.erase(monitor) != 0) request("cancel", monitor);
}

void ObjectContext::run_timer(std::uint64_t callback) {
  const auto timer = timers_.at(callback);  // it may cancel itself
  if (!timer.repeats) timers_.erase(callback);
  running_code.handler = timer.handler;
  (*timer.action)();
}

void ObjectContext::run_continuation(std::uint64_t callback, Result<Bytes> answer) {
  if (const auto then = continuations_.extract(callback)) then.mapped()(std::move(answer));
}

void ObjectContext::run_monitor(std::uint64_t callback, const host::News& news) {
  const auto [then, handler] = monitors_.at(callback);  // it may end its own monitor
  running_code.handler = handler;
  then({news.id, enum_named(news.state, ChildState::gone), news.node, news.generation, news.why});
}

void ObjectContext::drop_callbacks() {
  std::exchange(timers_, {});
  std::exchange(continuations_, {});
  std::exchange(monitors_, {});
}

}  // namespace processhub::runtime
