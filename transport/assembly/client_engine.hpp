// ClientEngine: gives a ClientDriver a thread, real connections, the clock, and a thread for callbacks.
#pragma once

#include <condition_variable>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "core/base/clock.hpp"
#include "core/base/mutex.hpp"
#include "core/node/client_driver.hpp"
#include "core/runtime/calls/callback_pool.hpp"
#include "transport/zmq/client_poller.hpp"

namespace processhub::assembly {

class ClientEngine final : public runtime::ClientDriver {
 public:
  ClientEngine(const ClientConfig& config, std::unique_ptr<ClientPoller> poller);
  ~ClientEngine() override;  ///< close()
  ClientEngine(const ClientEngine&) = delete;
  ClientEngine& operator=(const ClientEngine&) = delete;

  /// Before any other thread has this object.
  Result<void> wait_connected(std::chrono::milliseconds timeout);
  NodeId node() const;
  /// Waits for the running callbacks. If a callback calls it, the destructor waits instead.
  void close();
  bool on_own_thread() const { return callbacks_.on_own_thread(); }

 private:
  Time now() const override { return boot_now(); }
  void wake() override { poller_->wake(); }
  runtime::CallbackRunner& callbacks() override { return callbacks_; }
  void on_connection(NodeId gateway) override;
  Result<void> connect(LinkId link, const std::string& endpoint) override {
    return poller_->connect(link, endpoint);
  }
  void disconnect(LinkId link) override { poller_->disconnect(link); }
  void send(LinkId link, const Bytes& frame) override { static_cast<void>(poller_->send(link, frame)); }
  std::uint64_t fresh_nonce() override;
  std::optional<std::map<NodeId, protocol::ClientMember>> read_members(const Bytes& answer) override;

  void run();
  void on_event(ClientPoller::Event& event);

  const std::unique_ptr<ClientPoller> poller_;
  runtime::CallbackPool callbacks_;
  std::once_flag joined_{};   ///< its thread
  std::once_flag stopped_{};  ///< the thread of the callbacks

  mutable Mutex mutex_{};
  std::condition_variable connected_{};
  NodeId shown_gateway_ PH_GUARDED_BY(mutex_){};
  bool knows_nodes_ PH_GUARDED_BY(mutex_) = false;
  Error failure_ PH_GUARDED_BY(mutex_);  ///< why there is no gateway

  std::thread thread_{};
};

}  // namespace processhub::assembly
