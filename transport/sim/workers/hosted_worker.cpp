#include "transport/sim/workers/hosted_worker.hpp"

#include <algorithm>
#include <exception>
#include <stdexcept>
#include <utility>

#include "transport/sim/workers/hosted_workers.hpp"

namespace processhub::sim {

void HostedReply::finish(Result<Bytes> answer) {
  if (std::exchange(done_, true)) return;
  // An exception on its way out of the handler destroys its Reply before anyone can say that this is a crash.
  if (!answer && answer.error().code == ErrorCode::no_reply && std::uncaught_exceptions() > 0) {
    answer = Error{ErrorCode::worker_crashed, "the handler threw"};
  }
  port_->answer(to_, std::move(answer));
}

HostedWorker::HostedWorker(HostedWorkers& host, const protocol::effect::StartWorker& start,
                           std::shared_ptr<const WorkerClass> worker_class)
    : WorkerObject(start),
      host_(host),
      generation_(start.generation),
      role_(start.role),
      class_(std::move(worker_class)),
      kept_(start.state) {}

HostedWorker::~HostedWorker() = default;

NodeId HostedWorker::node() const { return host_.self(); }
const std::string& HostedWorker::hub_id() const { return host_.hub_id(); }

// -- what WorkerObject needs of its surroundings

HostedWorker::SteadyTime HostedWorker::clock() const { return SteadyTime(host_.now()); }
Time HostedWorker::hub_time() const { return host_.now(); }
void HostedWorker::dead_letter(std::string_view /*message*/, const std::string& /*why*/) {
  host_.count_dead_letter();
}
void HostedWorker::arm(TimerId timer, SteadyTime due) {
  host_.timer_in(std::chrono::duration_cast<Duration>(due - clock()), serial(), timer);
}
void HostedWorker::watch(MonitorId monitor, std::string_view id) { host_.watch().add(serial(), monitor, id); }
void HostedWorker::watch_family(MonitorId monitor) { host_.watch().add_family(serial(), monitor, id()); }
void HostedWorker::unwatch(MonitorId monitor) { host_.watch().remove(serial(), monitor); }
void HostedWorker::tell_core(protocol::Event event) { host_.tell(std::move(event)); }
std::unique_ptr<HubAccess> HostedWorker::make_hub() { return std::make_unique<HostedHub>(host_, serial()); }

// -- the mailbox

std::size_t HostedWorker::waiting_messages() const {
  return static_cast<std::size_t>(std::count_if(mailbox.begin(), mailbox.end(), [](const Item& item) {
    return std::holds_alternative<protocol::PostedMessage>(item);
  }));
}

protocol::PostedMessage HostedWorker::drop_oldest() {
  const auto oldest = std::find_if(mailbox.begin(), mailbox.end(), [](const Item& item) {
    return std::holds_alternative<protocol::PostedMessage>(item);
  });
  auto message = std::get<protocol::PostedMessage>(std::move(*oldest));
  mailbox.erase(oldest);
  return message;
}

// -- what the user's code asks for

void HostedWorker::finish() {
  if (!ending && may_end()) ending = protocol::WorkerExit::finished;
}

void HostedWorker::send_cast(std::string_view to, std::string_view message, Bytes&& body) {
  host_.cast(to, message, std::move(body));
}

void HostedWorker::send_broadcast(std::string_view tag, std::string_view message, Bytes body) {
  host_.tell(protocol::event::Broadcast{std::string(tag), std::string(message), std::move(body)});
}

void HostedWorker::send_call(std::uint64_t call, std::string_view to, std::string_view message, Bytes body,
                             const CallOptions& options) {
  host_.call(serial(), call, to, message, std::move(body), options);
}

std::chrono::system_clock::time_point HostedWorker::now() const {
  return std::chrono::system_clock::time_point(host_.now());
}

bool HostedWorker::free_to_freeze() {
  std::erase_if(open_answers, [](const auto& open) { return open->done(); });
  const bool merges = std::any_of(mailbox.begin(), mailbox.end(), [](const Item& item) {
    return std::holds_alternative<protocol::effect::MergeState>(item);
  });
  const bool stops_next = durable() != nullptr && freeze && !freeze->save;  // and waits for the store then
  const bool owes = stops_next ? durable()->has_unanswered_calls() : !open_answers.empty();
  return !merges && !owes && open_requests == 0 && !expects_answers();
}

void HostedWorker::take_role(const protocol::effect::SetRole& change) {
  generation_ = change.generation;
  role_ = change.role;
  if (change.tell) worker().on_role(change.role);
}

}  // namespace processhub::sim
