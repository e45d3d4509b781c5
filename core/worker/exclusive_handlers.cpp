#include "core/worker/exclusive_handlers.hpp"

#include <algorithm>
#include <atomic>
#include <memory>
#include <utility>

#include "core/api/trace_mark.hpp"
#include "core/worker/proxied_reply.hpp"
#include "core/worker/transitions.hpp"
#include "processhub/message.hpp"

namespace processhub::runtime {

namespace {

constexpr std::chrono::milliseconds kFirstProbe{100};  // after the handler began
constexpr std::chrono::milliseconds kSlowestProbes{1'000};
constexpr std::chrono::seconds kLongWait{5};  // the default timeout of the calls that wait behind it

/// The answer of an exclusive handler releases the mailbox.
class ExclusiveReply final : public ReplySink {
 public:
  ExclusiveReply(CellPtr cell, std::shared_ptr<ReplySink> caller)
      : cell_(std::move(cell)), caller_(std::move(caller)) {}

  void finish(Result<Bytes> answer) override {
    if (done_.exchange(true)) return;
    if (caller_) caller_->finish(std::move(answer));
    cell_->services().concerns().clear(WorkerConcerns::handler_blocks, cell_->serial());
    end_exclusive(cell_);
  }

 private:
  const CellPtr cell_;
  const std::shared_ptr<ReplySink> caller_;
  std::atomic<bool> done_{false};
};

}  // namespace

void ExclusiveHandlers::run(const HandlerEntry& handler, const protocol::PostedMessage& message,
                            Delivery& delivery) {
  handler_ = &handler;
  mark_ = message.trace ? mark_of(*message.trace) : std::string();
  began_ = cell_.services().executor().steady_now();
  first_round_ = round_ + 1;
  calls_.clear();
  passed_.clear();
  begin_exclusive(cell_);
  delivery.reply = std::make_shared<ExclusiveReply>(CellPtr(&cell_), std::move(delivery.reply));
  ProxiedReply::wrap(delivery, cell_, handler);
  handler.invoke(cell_.worker(), delivery);
  if (is_open() && !check_armed_) arm_check(began_ + kFirstProbe);
}

void ExclusiveHandlers::note_call(std::uint64_t continuation, std::string_view to, std::string_view message,
                                  const Trace& trace) {
  calls_[mark_of(trace)] = {std::string(to), std::string(message), continuation};
}

void ExclusiveHandlers::arm_check(SteadyTime due) {
  check_armed_ = true;
  cell_.services().executor().arm({due, cell_.serial(), kExclusiveCheck});
}

void ExclusiveHandlers::forget_answered_calls() {
  std::erase_if(calls_, [this](const auto& call) { return !cell_.has_open_call(call.second.continuation); });
}

/// The pauses grow with the wait, because most long waits are no cycles.
void ExclusiveHandlers::check() {
  check_armed_ = false;
  forget_answered_calls();
  if (!is_open()) return cell_.services().concerns().clear(WorkerConcerns::handler_blocks, cell_.serial());
  const auto now = cell_.services().executor().steady_now();
  const auto waited = now - began_;
  if (waited < kFirstProbe) return arm_check(began_ + kFirstProbe);
  const SteadyTime next = now + std::min<SteadyTime::duration>(waited, kSlowestProbes);
  arm_check(waited < kLongWait ? std::min<SteadyTime>(next, began_ + kLongWait) : next);
  if (waited >= kLongWait) report_long_wait(waited);
  if (calls_.empty()) return;
  refuse_calls_back();
  send_probes({{{cell_.id(), handler_->name}}, ++round_});
}

/// The handler of a sent message that has no mark may be waiting for another handler, which then runs after
/// all.
void ExclusiveHandlers::report_long_wait(SteadyTime::duration waited) {
  auto* const durable = cell_.durable();
  const auto* transaction = durable != nullptr ? durable->open_transaction() : nullptr;
  if (durable != nullptr) durable->end_isolation();
  const bool is_sent =
      transaction != nullptr && durable->find_run(transaction->run)->way == HandlerRun::Way::sent;
  raise_concern(
      cell_, WorkerConcerns::handler_blocks,
      {"handler_blocks", false,
       std::string(handler_->transactional ? "the transactional" : "the exclusive") + " handler '" +
           handler_->name + "' has not answered for " + std::to_string(waited / std::chrono::seconds(1)) +
           " s, and holds all other messages back",
       is_sent ? "a sent message always runs alone: if it waits for another message, call it instead, and "
                 "mark it ph::reentrant"
               : "if it waits for another message, mark it ph::reentrant (in Python: reentrant=True)"});
}

/// Handlers that are not exclusive pass the mark on, so a call that comes back through them needs no probe.
void ExclusiveHandlers::refuse_calls_back() {
  const auto is_own = [this](const Trace& trace) { return calls_.contains(mark_of(trace)); };
  while (const auto held = take_held_call(cell_, is_own)) {
    const auto& call = calls_.at(mark_of(*std::get<protocol::PostedMessage>(held->work).trace));
    std::vector<CycleHop> path{{cell_.id(), handler_->name}};
    if (call.to != cell_.id()) path.push_back({call.to, call.message});
    refuse(*held, describe_cycle(path));
  }
}

void ExclusiveHandlers::send_probes(CycleProbe probe) {
  for (const auto& [mark, call] : calls_) {
    if (call.to == cell_.id()) continue;
    probe.message = call.message;
    probe.mark = mark;
    if (cell_.durable() == nullptr || cell_.durable()->open_transaction() == nullptr)
      cell_.cast_raw(call.to, kCycleProbe, encode(probe));
    else  // its calls have not waited for a save either
      cast_at_once(cell_, call.to, kCycleProbe, encode(probe));
  }
}

void ExclusiveHandlers::on_probe(std::string_view body) {
  auto probe = decode<CycleProbe>(body);
  if (!probe || !is_open() || round_ < first_round_) return;  // the last: this handler has not waited long
  const CycleHop self{cell_.id(), handler_->name, probe->mark != mark_};
  // A reentrant handler may have begun the call before, and then it ends without the mailbox.
  const auto* called = cell_.worker_class()->find(probe->message);
  const bool may_have_begun = called != nullptr && called->answers_later && !cell_.is_exclusive(*called);
  forget_answered_calls();
  const auto step = calls_.empty() ? ProbeStep::drop : next_step(*probe, self);
  if (step == ProbeStep::refuse_call && probe->round >= first_round_) {
    if (const auto held =
            take_held_call(cell_, [&](const Trace& trace) { return mark_of(trace) == probe->mark; }))
      refuse(*held, describe_cycle(probe->path));
  } else if (step == ProbeStep::pass_on && !may_have_begun &&
             std::exchange(passed_[probe->path.front().child], probe->round) != probe->round) {
    probe->path.push_back(self);
    send_probes(std::move(*probe));
  }
}

void ExclusiveHandlers::refuse(MailItem& call, const std::string& cycle) {
  auto& message = std::get<protocol::PostedMessage>(call.work);
  const auto text = "call cycle with exclusive handlers: " + cycle;
  cell_.services().report(protocol::LogLevel::warn,
                          cell_.describe() + " refuses '" + message.message + "': " + text);
  cell_.services().discard(cell_.id(), message, {ErrorCode::would_block, text});
}

}  // namespace processhub::runtime
