#include "core/worker/worker_services.hpp"

#include "core/protocol/messaging/call_numbers.hpp"

namespace processhub::runtime {

WorkerServices::WorkerServices(const HubConfig& config, Options options, WorkerEvents& events,
                               std::unique_ptr<WorkerExecutor> executor)
    : options_(std::move(options)),
      hub_id_(config.hub_id),
      limits_{config.max_message_size, std::max(1U, config.turn_batch),
              config.inline_limit,     config.shutdown_timeout,
              config.mailbox_limit,    config.blocking_threads,
              config.blocking_queue},
      subscriptions_(options_.subscriptions ? options_.subscriptions
                                            : std::make_shared<CurrentSubscriptions>(config.subscriptions)),
      executor_(std::move(executor)),
      port_(events),
      durable_limits_{config.max_state,
                      options_.call_memory,
                      {config.send_attempts, in_range(config.send_backoff),
                       std::bind_front(&WorkerServices::report_failed_send, this)},
                      [] { return run_of(running_code.handler); },
                      in_range(config.key_retention),
                      executor_.get()} {}

void WorkerServices::discard(const std::string& receiver, protocol::PostedMessage& message, Error why) {
  if (is_doorbell(message)) return;
  if (why.code == ErrorCode::overloaded) counters_.mailbox_full(!wants_answer(message));
  if (wants_answer(message))
    return answer_now(port_, message, protocol::error_after_retry(message.number, std::move(why)));
  dead_letter(receiver, message.message, why.message);
}

void WorkerServices::report_failed_send(const store::Postpone& failed, const std::string& message) {
  const std::string kind = failed.message.tag.starts_with(kReminderTag) ? "the reminder's" : "the sent";
  const auto what = kind + " message '" + message + "' (tag " + failed.message.tag + ")";
  const auto attempts = std::to_string(failed.attempts);
  report(failed.dead ? protocol::LogLevel::error : protocol::LogLevel::warn,
         "child '" + failed.id + "': " + what +
             (failed.dead ? " is a dead letter after attempt " : " is retried after attempt ") + attempts +
             ": " + failed.error);
  if (failed.dead) dead_letter(failed.id, message, failed.error);
}

void WorkerServices::report(protocol::LogLevel level, std::string text) {
  port_.call([&](WorkerEvents& node) { node.on_report(level, std::move(text)); });
}

void WorkerServices::warn(std::string text) {
  constexpr std::uint64_t kMostPerSecond = 10;
  {
    const LockGuard lock(warnings_mutex_);
    if (const auto now = executor_->now(); now - warnings_since_ >= std::chrono::seconds(1)) {
      warnings_since_ = now;
      warnings_ = 0;
    }
    if (++warnings_ > kMostPerSecond) return;
    if (warnings_ == kMostPerSecond) text += " (further such warnings in this second are not logged)";
  }
  report(protocol::LogLevel::warn, std::move(text));
}

}  // namespace processhub::runtime
