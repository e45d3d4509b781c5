#include "transport/assembly/client_engine.hpp"

#include <algorithm>
#include <nlohmann/json.hpp>
#include <utility>

#include "core/base/clock.hpp"
#include "core/base/mutex.hpp"
#include "core/base/thread_name.hpp"
#include "core/runtime/admin/admin_json.hpp"
#include "core/runtime/identity.hpp"

namespace processhub::assembly {

namespace {

constexpr Duration kLongestWait = std::chrono::hours(1);
constexpr Duration kForOtherNodes = std::chrono::seconds(1);  // that answer waits behind the node's callbacks

}  // namespace

ClientEngine::ClientEngine(const ClientConfig& config, std::unique_ptr<ClientPoller> poller)
    : ClientDriver(runtime::fresh_client("client"), config),
      poller_(std::move(poller)),
      callbacks_(1, [](const std::string&) {}),
      failure_(core().failure()) {
  thread_ = std::thread([this] { run(); });
}

ClientEngine::~ClientEngine() { close(); }

void ClientEngine::close() {
  if (home().left()) return;
  begin_close();
  std::call_once(joined_, [this] { thread_.join(); });
  if (!on_own_thread()) std::call_once(stopped_, [this] { callbacks_.stop(); });
}

Result<void> ClientEngine::wait_connected(std::chrono::milliseconds timeout) {
  UniqueLock lock(mutex_);
  const auto until = std::chrono::steady_clock::now() + in_range(timeout);
  connected_.wait_until(lock, until, [&]() PH_REQUIRES(mutex_) {
    return shown_gateway_ || failure_.code == ErrorCode::refused;
  });
  if (!shown_gateway_) return {failure_.code, "no node answered: " + failure_.message};
  // Until it knows the others, it would be lost with its first node.
  connected_.wait_until(lock, std::min(until, std::chrono::steady_clock::now() + kForOtherNodes),
                        [&]() PH_REQUIRES(mutex_) { return knows_nodes_; });
  return {};
}

NodeId ClientEngine::node() const {
  if (home().left()) return {};
  const LockGuard lock(mutex_);
  return shown_gateway_;
}

void ClientEngine::run() {
  name_this_thread("ph-client");
  std::vector<ClientPoller::Event> events;
  for (turn(); !has_ended(); turn()) {
    events.clear();
    poller_->wait(std::clamp(next_deadline() - now(), Duration::zero(), kLongestWait), events);
    for (auto& event : events) on_event(event);
  }
}

void ClientEngine::on_event(ClientPoller::Event& event) {
  switch (event.what) {
    case ClientPoller::What::up:
      return;
    case ClientPoller::What::down:
      return core().on_down(boot_now(), event.link, event.text, event.code);
    case ClientPoller::What::frame:
      return core().on_frame(boot_now(), event.link, event.text);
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

void ClientEngine::on_connection(NodeId gateway) {
  {
    const LockGuard lock(mutex_);
    shown_gateway_ = gateway;
    knows_nodes_ = core().knows_nodes();
    failure_ = core().failure();
  }
  connected_.notify_all();
}

}  // namespace processhub::assembly
