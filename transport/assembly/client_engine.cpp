#include "transport/assembly/client_engine.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/clock.hpp"
#include "core/base/mutex.hpp"
#include "core/protocol/wire/topic_messages.hpp"
#include "core/runtime/admin/admin_json.hpp"
#include "core/runtime/identity.hpp"
#include "processhub/message.hpp"

namespace processhub::assembly {

namespace {

constexpr Duration kLongestWait = std::chrono::hours(1);
constexpr Duration kForOtherNodes = std::chrono::seconds(1);  // that answer waits behind the node's callbacks

}  // namespace

ClientEngine::ClientEngine(ClientConfig config, std::unique_ptr<ClientPoller> poller)
    : config_(std::move(config)),
      poller_(std::move(poller)),
      callbacks_(1, [](const std::string&) {}),
      core_(runtime::fresh_client("client"), config_.nodes, *this, config_.one_node) {
  failure_ = core_.failure();
  thread_ = std::thread([this] { run(); });
}

ClientEngine::~ClientEngine() { close(); }

void ClientEngine::close() {
  if (home_.left()) return;
  {
    const LockGuard lock(mutex_);
    closing_ = true;
  }
  connected_.notify_all();
  poller_->wake();
  std::call_once(joined_, [this] { thread_.join(); });
  if (!on_own_thread()) std::call_once(stopped_, [this] { callbacks_.stop(); });
}

template <class Add>
Result<void> ClientEngine::admit(std::size_t size, Add add) {
  if (home_.left()) return runtime::HomeProcess::error();
  {
    const LockGuard lock(mutex_);
    if (closing_) return {ErrorCode::stopped, "the client is closed"};
    // Of a cast nobody would hear later.
    if (auto fits = protocol::check_size(size, last_gateway_); !fits) return fits;
    if (fresh_ + taken_ >= config_.max_waiting)
      return {ErrorCode::overloaded, "too many requests of this client wait for an answer"};
    add(submitted_);
    if (++fresh_ > 1) return {};
  }
  poller_->wake();
  return {};
}

Result<void> ClientEngine::submit(ClientRequest request) {
  if (const auto& present = present_trace()) request.trace = std::make_shared<const Trace>(present.next());
  return admit(request.size(), [&](auto& requests) { requests.push_back(std::move(request)); });
}

Result<void> ClientEngine::submit(const protocol::CallView& message, CallAnswer& answer) {
  return admit(message.id.size() + message.message.size() + message.body.size(),
               [&](auto& requests) { protocol::add_to_batch(requests, message, std::move(answer)); });
}

Result<void> ClientEngine::wait_connected(std::chrono::milliseconds timeout) {
  UniqueLock lock(mutex_);
  const auto until = std::chrono::steady_clock::now() + in_range(timeout);
  connected_.wait_until(lock, until, [&]() PH_REQUIRES(mutex_) {
    return closing_ || shown_gateway_ || failure_.code == ErrorCode::refused;
  });
  if (!shown_gateway_) return {failure_.code, "nobody answered: " + failure_.message};
  // Until it knows the others, it would be lost with its first node.
  connected_.wait_until(lock, std::min(until, std::chrono::steady_clock::now() + kForOtherNodes),
                        [&]() PH_REQUIRES(mutex_) { return closing_ || knows_nodes_; });
  return {};
}

NodeId ClientEngine::node() const {
  if (home_.left()) return {};
  const LockGuard lock(mutex_);
  return shown_gateway_;
}

void ClientEngine::run() {
  const auto closing = [this] {
    const LockGuard lock(mutex_);
    return closing_;
  };
  while (!closing()) {
    turn();
    wait(kNever);
  }
  // Whoever was told "ok" for a cast or a publication hears no more of it.
  const auto until = boot_now() + Client::kPatience;
  for (turn(); core_.has_unconfirmed() && boot_now() < until; turn()) wait(until);
  core_.close(boot_now());
}

void ClientEngine::wait(Time until) {
  const auto due = std::min(until, core_.next_deadline());
  events_.clear();
  poller_->wait(std::clamp(due - boot_now(), Duration::zero(), kLongestWait), events_);
  for (auto& event : events_) on_event(event);
}

void ClientEngine::turn() {
  std::deque<ClientRequest> fresh;
  {
    const LockGuard lock(mutex_);
    fresh.swap(submitted_);
    taken_ += std::exchange(fresh_, 0);
  }
  core_.turn(boot_now(), std::move(fresh));
  const LockGuard lock(mutex_);
  taken_ = core_.open_requests();
}

void ClientEngine::on_event(ClientPoller::Event& event) {
  switch (event.what) {
    case ClientPoller::What::up:
      return;
    case ClientPoller::What::down:
      return core_.on_down(boot_now(), event.link, event.text, event.code);
    case ClientPoller::What::frame:
      return core_.on_frame(boot_now(), event.link, event.text);
  }
}

// -- what the core needs

std::uint64_t ClientEngine::fresh_nonce() { return runtime::random_number() >> 1; }

std::optional<std::map<NodeId, protocol::ClientMember>> ClientEngine::read_members(const Bytes& answer) {
  std::map<NodeId, protocol::ClientMember> members;
  try {
    for (const auto& node : json_of(answer)) {
      const auto state = node.at("state").get<std::string>();
      members[NodeId::of(node.at("name").get<std::string>(), node.at("incarnation").get<std::uint64_t>())] = {
          node.at("endpoint").get<std::string>(), state != "leaving" && state != "left" && state != "down"};
    }
  } catch (const std::exception&) {
    return {};
  }
  return members;
}

void ClientEngine::finish(const CallAnswer& answer, Result<Bytes> result) {
  runtime::OpenAnswers::end_call(callbacks_, answer, std::move(result));
}

void ClientEngine::on_gateway(protocol::Gateway gateway) {
  {
    const LockGuard lock(mutex_);
    shown_gateway_ = gateway.node;
    knows_nodes_ = core_.knows_nodes();
    if (gateway.node) last_gateway_ = gateway;
    failure_ = core_.failure();
  }
  connected_.notify_all();
}

// The part of ClientEngine that knows what the client subscribed to, and hands out what is published.

namespace {
constexpr std::size_t kMostWaiting = 100'000;
constexpr std::size_t kMostWaitingBytes = 64 << 20;  // which the last ones may exceed
}  // namespace

SubscriptionId ClientEngine::add_subscription(std::string pattern, Client::TopicHandler handler) {
  if (home_.left()) return 0;
  const LockGuard lock(mutex_);
  const auto id = ++last_subscription_;
  if (++patterns_[pattern] == 1) changed_patterns_.insert(pattern);
  subscriptions_[id] = {std::move(pattern), std::make_shared<const Client::TopicHandler>(std::move(handler)),
                        0};
  return id;
}

void ClientEngine::remove_subscription(SubscriptionId id) {
  if (home_.left()) return;
  const LockGuard lock(mutex_);
  const auto known = subscriptions_.find(id);
  if (known == subscriptions_.end()) return;
  if (const auto pattern = patterns_.find(known->second.pattern); --pattern->second == 0) {
    changed_patterns_.insert(pattern->first);
    patterns_.erase(pattern);
  }
  subscriptions_.erase(known);
}

std::shared_ptr<const Client::TopicHandler> ClientEngine::handler_of(SubscriptionId id) const {
  const LockGuard lock(mutex_);
  const auto known = subscriptions_.find(id);
  return known != subscriptions_.end() ? known->second.handler : nullptr;
}

protocol::SubscribeArgs ClientEngine::subscriptions(bool changes) {
  protocol::SubscribeArgs args;
  args.change = changes;
  const LockGuard lock(mutex_);
  const auto changed = std::exchange(changed_patterns_, {});
  if (changes) {
    for (const auto& pattern : changed)
      (patterns_.contains(pattern) ? args.patterns : args.gone).push_back(pattern);
  } else {
    for (const auto& [pattern, uses] : patterns_) args.patterns.push_back(pattern);
  }
  return args;
}

void ClientEngine::on_news(protocol::TopicNews news) {
  auto message = std::make_shared<TopicMessage>();
  message->missed = news.missed;
  message->topic = std::move(news.topic);
  message->message = std::move(news.message);
  message->body = std::move(news.body);
  message->publisher = news.publisher;
  message->number = news.number;
  message->reliable = news.reliable;
  hand_out(std::move(message));
}

void ClientEngine::hand_out(std::shared_ptr<TopicMessage> message) {
  struct Wanted {
    SubscriptionId id = 0;
    std::uint64_t dropped = 0;
  };
  std::vector<Wanted> wanted;
  {
    const LockGuard lock(mutex_);
    for (auto& [id, subscription] : subscriptions_) {
      if (!topic_matches(subscription.pattern, message->topic)) continue;
      if (waiting_news_.load() + wanted.size() >= kMostWaiting ||
          waiting_bytes_.load() >= kMostWaitingBytes) {
        ++subscription.dropped;
      } else {
        wanted.push_back({id, std::exchange(subscription.dropped, 0)});
      }
    }
  }
  for (auto& to : wanted) {
    auto told = message;
    if (to.dropped > 0) {
      told = std::make_shared<TopicMessage>(*message);
      told->missed += to.dropped;
    }
    ++waiting_news_;
    waiting_bytes_ += told->body.size();
    callbacks_.post([this, id = to.id, told = std::move(told)] {
      --waiting_news_;
      waiting_bytes_ -= told->body.size();
      if (const auto handler = handler_of(id)) (*handler)(*told);
    });
  }
}

}  // namespace processhub::assembly
