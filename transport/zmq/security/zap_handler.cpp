#include "transport/zmq/security/zap_handler.hpp"

#include <zmq.h>

#include <array>
#include <iterator>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/thread_name.hpp"
#include "transport/zmq/security/socket_options.hpp"
#include "transport/zmq/sockets/signals_blocked.hpp"

namespace processhub::zmq_detail {
namespace {

using Parts = std::vector<zmq::message_t>;

// The frames of a request, by position.
constexpr std::size_t kVersion = 0;
constexpr std::size_t kRequestId = 1;
constexpr std::size_t kDomain = 2;
constexpr std::size_t kAddress = 3;
constexpr std::size_t kMechanism = 5;
constexpr std::size_t kCredentials = 6;
constexpr std::size_t kCurveKeySize = 32;

constexpr int kLookAgainMs = 1'000;  // at the folder, while nobody connects

enum class Received : std::uint8_t { request, nothing, end };

Received receive_all(zmq::socket_t& socket, Parts& parts) {
  parts.clear();
  do {
    parts.emplace_back();
    while (zmq_msg_recv(parts.back().handle(), socket.handle(), 0) < 0) {
      if (zmq_errno() == EAGAIN) return Received::nothing;
      if (zmq_errno() != EINTR) return Received::end;
    }
  } while (parts.back().more());
  return Received::request;
}

std::string_view text_of(const zmq::message_t& part) {
  return {static_cast<const char*>(part.data()), part.size()};
}

/// The client's key in Z85, empty if the request is none we know.
std::string public_key_of(const Parts& request) {
  if (request.size() <= kCredentials || text_of(request[kVersion]) != "1.0") return {};
  if (text_of(request[kMechanism]) != "CURVE" || request[kCredentials].size() != kCurveKeySize) return {};
  std::array<char, 41> key{};
  const auto* binary = static_cast<const std::uint8_t*>(request[kCredentials].data());
  return zmq_z85_encode(key.data(), binary, kCurveKeySize) == nullptr ? std::string()
                                                                      : std::string(key.data());
}

void answer(zmq::socket_t& socket, const Parts& request, const std::string& user_id, bool allowed) {
  const std::string_view id = request.size() > kRequestId ? text_of(request[kRequestId]) : std::string_view();
  const std::array<std::string_view, 6> parts{"1.0",
                                              id,
                                              allowed ? "200" : "400",
                                              allowed ? "OK" : "not allowed",
                                              allowed ? std::string_view(user_id) : std::string_view(),
                                              ""};
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const int more = i + 1 < parts.size() ? ZMQ_SNDMORE : 0;
    while (zmq_send(socket.handle(), parts[i].data(), parts[i].size(), more) < 0) {
      if (zmq_errno() != EINTR) return;
    }
  }
}

}  // namespace

ZapHandler::ZapHandler(zmq::context_t& context, AllowList allowed, std::function<void()> on_news)
    : socket_(context, zmq::socket_type::rep), allowed_(std::move(allowed)), on_news_(std::move(on_news)) {
  socket_.set(zmq::sockopt::linger, 0);
  socket_.set(zmq::sockopt::rcvtimeo, kLookAgainMs);
  socket_.bind("inproc://zeromq.zap.01");
  const AllSignalsBlocked blocked;
  thread_ = std::thread([this] { run(); });
}

ZapHandler::~ZapHandler() { thread_.join(); }

std::string ZapHandler::last_denied() const {
  const LockGuard lock(mutex_);
  return last_denied_;
}

AllowList::News ZapHandler::take_news() {
  const LockGuard lock(mutex_);
  has_news_.store(false, std::memory_order_relaxed);
  return std::exchange(news_, {});
}

void ZapHandler::run() {
  name_this_thread("ph-zap");
  Parts request;
  std::uint64_t handshakes = 0;
  pass_on_news();
  for (auto got = Received::nothing; got != Received::end; got = receive_all(socket_, request)) {
    if (got == Received::nothing) {
      allowed_.look();
    } else {
      const std::string key = public_key_of(request);
      const bool known = !key.empty() && allowed_.allows(key);
      auto owner = known ? allowed_.owner_of(key) : Principal();
      const bool allowed =
          known && (text_of(request[kDomain]) != kNodesDomain || owner.rights.has(Right::node));
      const auto from = request.size() > kAddress ? std::string(text_of(request[kAddress])) : "nowhere";
      if (!allowed)
        note_denied("key " + (key.empty() ? "unknown" : key) + " from " + from,
                    known ? "it lacks the right 'node', which is needed to subscribe to cluster events"
                          : "it is not in allow_dir");
      else
        note_let_in(key, std::move(owner));
      answer(socket_, request, key + ' ' + std::to_string(++handshakes), allowed);
    }
    pass_on_news();
  }
  socket_.close();
}

std::optional<Principal> ZapHandler::owner_of(const std::string& key) const {
  const LockGuard lock(mutex_);
  const auto owner = let_in_.find(key);
  return owner == let_in_.end() ? std::nullopt : std::optional(owner->second);
}

void ZapHandler::note_let_in(const std::string& key, Principal owner) {
  const LockGuard lock(mutex_);
  let_in_[key] = std::move(owner);
}

void ZapHandler::note_denied(const std::string& who, const std::string& why) {
  denied_.fetch_add(1, std::memory_order_relaxed);
  refusals_.add(who, "refused " + who + ": " + why);
  const LockGuard lock(mutex_);
  last_denied_ = who;
}

void ZapHandler::pass_on_news() {
  auto fresh = allowed_.take_news();
  for (auto& line : refusals_.take()) fresh.notes.push_back(std::move(line));
  if (fresh.empty()) return;
  {
    const LockGuard lock(mutex_);
    std::move(fresh.notes.begin(), fresh.notes.end(), std::back_inserter(news_.notes));
    for (const auto& key : fresh.added) news_.removed.erase(key);
    news_.removed.merge(fresh.removed);
    news_.added.merge(fresh.added);
    news_.changed.merge(fresh.changed);
    has_news_.store(true, std::memory_order_relaxed);
  }
  on_news_();
}

}  // namespace processhub::zmq_detail
