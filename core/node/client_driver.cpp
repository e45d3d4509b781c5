#include "core/node/client_driver.hpp"

#include <utility>

#include "core/node/open_answers.hpp"

namespace processhub::runtime {

using protocol::ClientPublications;
using protocol::ClientRequest;

namespace {

/// On the calling thread, because the callback pool of a closed client runs nothing.
void complete_if_refused(const CallAnswer& answer, const Result<void>& admitted) {
  if (admitted) return;
  Result<Bytes> refusal = admitted.error();
  answer->finish(refusal, true);
}

}  // namespace

template <class Add>
Result<void> ClientDriver::admit(std::size_t size, std::size_t publication_bytes, Add add) {
  if (home_.left()) return HomeProcess::error();
  {
    const LockGuard lock(mutex_);
    if (is_closing_) return {ErrorCode::stopped, "the client is closed"};
    // Checked here, because the sender of a cast would not learn of a later refusal.
    if (auto fits = protocol::check_size(size, last_gateway_); !fits) return fits;
    if (queued_ + open_ >= max_waiting_)
      return {ErrorCode::overloaded, "too many requests of this client wait for an answer"};
    if (publication_bytes != 0) {
      if (is_over_) return {ErrorCode::node_down, "the client's one node is gone; nothing was sent"};
      if (queued_publication_bytes_ + open_publication_bytes_ >= ClientPublications::kMostBytes)
        return {ErrorCode::overloaded, "256 MiB of this client's publications wait for a node"};
      queued_publication_bytes_ += publication_bytes;
    }
    add(queue_);
    if (++queued_ > 1) return {};
  }
  wake();
  return {};
}

Result<void> ClientDriver::tell(ClientRequest request) {
  request.content.trace = next_trace();
  const auto bytes =
      ClientPublications::takes(request) ? ClientPublications::size_of(request.content.body) : 0;
  return admit(request.size(), bytes, [&](auto& requests) { requests.push_back(std::move(request)); });
}

void ClientDriver::ask(ClientRequest request) {
  const auto answer = request.answer;
  complete_if_refused(answer, tell(std::move(request)));
}

/// `answer`: null for a cast. It is untouched if this fails.
Result<void> ClientDriver::submit(OutgoingMessage& message, CallAnswer& answer) {
  const PathFacts facts{.is_call = answer != nullptr, .is_traced = static_cast<bool>(present_trace())};
  if (choose_path(message, facts) == MessagePath::batch)
    return admit(message.id.size() + message.message.size() + message.body.size(), 0, [&](auto& requests) {
      protocol::add_to_batch(requests, message.view(), std::move(answer));
    });
  ClientRequest request{.kind = answer ? ClientRequest::Kind::call : ClientRequest::Kind::cast,
                        .child = std::string(message.id),
                        .content = message.take({}),
                        .deadline = now() + message.timeout,
                        .answer = answer,
                        .to = std::move(message.to)};
  if (message.retry) request.retry.emplace();
  return tell(std::move(request));
}

void ClientDriver::call(OutgoingMessage&& message, CallAnswer answer) {
  complete_if_refused(answer, submit(message, answer));
}

Result<void> ClientDriver::cast(OutgoingMessage&& message) {
  CallAnswer none;
  return submit(message, none);
}

void ClientDriver::begin_close() {
  {
    const LockGuard lock(mutex_);
    is_closing_ = true;
  }
  wake();
}

bool ClientDriver::has_queued_requests() const {
  const LockGuard lock(mutex_);
  return queued_ > 0;
}

void ClientDriver::turn() {
  PH_CHECK(!has_ended_);
  topics_.post_if_idle(callbacks());
  std::deque<ClientRequest> requests;
  UniqueLock lock(mutex_);
  requests.swap(queue_);
  open_ += std::exchange(queued_, 0);
  open_publication_bytes_ += std::exchange(queued_publication_bytes_, 0);
  const bool is_closing = is_closing_;
  lock.unlock();
  if (is_closing) core_.publications().lift_window();
  const auto time = now();
  core_.turn(time, std::move(requests));
  lock.lock();
  open_ = core_.open_requests();
  open_publication_bytes_ = core_.publications().bytes();
  is_over_ = core_.is_over();
  lock.unlock();
  if (time >= drops_due_) send_drops(time);
  if (!is_closing) return;
  // The sender of a cast or a publication would never learn of its loss, so the client waits for those.
  // A node with many subscribers takes publications slowly, so each answer renews the patience.
  const auto unanswered = core_.publications().bytes();
  if (unanswered < std::exchange(unanswered_at_close_, unanswered)) closes_at_ = time + Client::kPatience;
  has_ended_ = !core_.has_unconfirmed() || time >= closes_at_;
  if (!has_ended_) return;
  send_drops(time);
  core_.close(time);
  topics_.finish(callbacks());
}

void ClientDriver::send_drops(Time time) {
  if (drops_ == 0) return;
  drops_due_ = time + std::chrono::seconds(1);
  if (core_.send_drops(drops_)) drops_ = 0;
}

/// The callback thread decodes a large answer, unless a topic handler may hold it beyond the deadline.
void ClientDriver::finish(const CallAnswer& answer, Result<Bytes> result) {
  if (!topics_.is_busy()) return OpenAnswers::end_call(callbacks(), answer, std::move(result));
  if (!answer->finish(result, false)) OpenAnswers::end_on_pool(callbacks(), answer, std::move(result));
}

void ClientDriver::on_gateway(protocol::Gateway gateway) {
  if (gateway.node) {
    const LockGuard lock(mutex_);
    last_gateway_ = gateway;
  }
  on_connection(gateway.node);
}

}  // namespace processhub::runtime
