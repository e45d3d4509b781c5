#include "transport/sim/workers/test_workers.hpp"

#include <charconv>
#include <stdexcept>
#include <string>
#include <utility>

#include "core/worker/worker_cell.hpp"
#include "transport/sim/hosts/sim_host_process.hpp"

namespace processhub::sim {

namespace {

class Counter final : public Worker {
 public:
  using LogOf = std::function<Activation&(std::uint64_t serial)>;

  Counter(const LogOf& log_of, std::int64_t total) : log_of_(log_of), total_(total) {}

  void on_start(StartReason reason) override {
    if (reason == StartReason::activation) log().lost_asleep += log().total - total_;
    log().total = total_;
    if (type() == "finisher") ctx().after(std::chrono::milliseconds(500), [this] { ctx().finish(); });
  }

  void handle(Delivery& delivery) {
    if (delivery.message == "crash") throw std::runtime_error("the handler threw");
    if (delivery.message == "mute") return;
    auto answer = answer_to(delivery.message, delivery.body);
    if (delivery.reply) std::exchange(delivery.reply, nullptr)->finish(std::move(answer));
  }

  Bytes save() {
    if (type() == "unsaved") throw std::runtime_error("this type cannot be saved");
    return std::to_string(total_).append(type() == "heavy" ? 100'000 : 0, ' ');
  }
  void load(std::string_view state) { total_ = leading_number(state); }
  /// A counter that gets the state of its other instance holds the sum of both.
  void merge(std::string_view state) { log().total = total_ += leading_number(state); }

 private:
  Result<Bytes> answer_to(std::string_view message, std::string_view body) {
    if (message == "finish" || message == "stop_self" || message == "erase_self") {
      message == "finish" ? ctx().finish() : message == "stop_self" ? ctx().stop_self() : ctx().erase_self();
      return Bytes("bye");
    }
    if (message != "add" && message != "set" && message != "get")
      return {ErrorCode::no_such_message, "no handler for " + std::string(message)};
    const auto amount = message == "get" ? 0 : leading_number(body) - (message == "set" ? total_ : 0);
    log().total = total_ += amount;
    log().added += amount;
    return std::to_string(total_);
  }

  const runtime::CellContext& cell() const { return static_cast<const runtime::CellContext&>(ctx()); }
  std::string_view type() const {
    if (host_ != nullptr) return "counter";
    return cell().spec_record().spec.kind->type;
  }
  /// In a host that has died, the counter must not change the log.
  Activation& log() {
    if (host_ == nullptr) return log_of_(cell().serial());
    if (!host_->has_ended()) return log_of_(host_->serial());
    static thread_local Activation ignored;
    return ignored;
  }

  const LogOf& log_of_;                                           ///< the class's
  const SimHostProcess* const host_ = SimHostProcess::current();  ///< null: it runs in its node
  std::int64_t total_;
};

Counter& as_counter(Worker& worker) { return static_cast<Counter&>(worker); }

}  // namespace

std::int64_t leading_number(std::string_view text) {
  std::int64_t value = 0;
  std::from_chars(text.data(), text.data() + text.size(), value);
  return value;
}

WorkerClass counter_class(std::function<Activation&(std::uint64_t serial)> log_of) {
  WorkerClass out;
  out.type = "counter";
  out.make = [log_of = std::move(log_of)](const Bytes& args) {
    return std::make_unique<Counter>(log_of, leading_number(args));
  };
  out.raw = [](Worker& worker, Delivery& delivery) { as_counter(worker).handle(delivery); };
  out.save = [](Worker& worker) { return as_counter(worker).save(); };
  out.load = [](Worker& worker, std::string_view state) { as_counter(worker).load(state); };
  out.merge = [](Worker& worker, std::string_view state) { as_counter(worker).merge(state); };
  return out;
}

std::uint64_t Ledger::revision() const {
  const auto* durable = static_cast<runtime::CellContext&>(ctx()).durable();
  return durable == nullptr ? 0 : durable->stored_revision();
}

Result<Bytes> Ledger::handle(std::string_view message, std::string_view body) {
  if (message != "book" && message != "fail" && message != "try")
    return {ErrorCode::no_such_message, "no handler for " + std::string(message)};
  std::uint64_t number = 0;
  std::from_chars(body.data() + 1, body.data() + body.size(), number);
  entries_.numbers.push_back(number);
  if (message == "fail" || (message == "try" && entries_.numbers.size() % 2 == 0))
    throw std::runtime_error("asked to fail");
  return std::to_string(entries_.numbers.size());
}

}  // namespace processhub::sim
