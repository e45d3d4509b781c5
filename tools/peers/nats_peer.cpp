// NATS: two programs that meet at a nats-server. Single calls are sent at once, many in what their buffer
// holds.
#include <nats/nats.h>

#include <atomic>
#include <cstring>
#include <memory>
#include <stdexcept>
#include <vector>

#include "tools/peers/peer.hpp"

namespace processhub::peers {
namespace {

constexpr std::int64_t kPatience = 20'000;  // ms
constexpr const char* kSingle = "add.single";
constexpr const char* kMany = "add.many";

struct Add {
  std::int64_t by = 0;
  char tag[16]{};
};

void check(natsStatus status) {
  if (status != NATS_OK) throw std::runtime_error(natsStatus_GetText(status));
}

struct Free {
  void operator()(natsConnection* connection) const { natsConnection_Destroy(connection); }
  void operator()(natsSubscription* subscription) const { natsSubscription_Destroy(subscription); }
  void operator()(natsOptions* options) const { natsOptions_Destroy(options); }
  void operator()(natsMsg* message) const { natsMsg_Destroy(message); }
};
using Connection = std::unique_ptr<natsConnection, Free>;
using Subscription = std::unique_ptr<natsSubscription, Free>;
using Message = std::unique_ptr<natsMsg, Free>;

/// `shares_threads`: otherwise each subscription has its own.
Connection open(const std::string& address, bool at_once, bool shares_threads = false) {
  natsOptions* made = nullptr;
  check(natsOptions_Create(&made));
  const std::unique_ptr<natsOptions, Free> options(made);
  check(natsOptions_SetURL(made, address.c_str()));
  check(natsOptions_SetSendAsap(made, at_once));
  check(natsOptions_UseGlobalMessageDelivery(made, shares_threads));
  natsConnection* connection = nullptr;
  check(natsConnection_Connect(&connection, made));
  return Connection(connection);
}

class NatsPeer final : public Peer {
 public:
  std::string serve() override {
    const int port = free_port();
    const auto number = std::to_string(port);
    run_server(PH_NATS_SERVER, {"nats-server", "-a", "127.0.0.1", "-p", number}, port);
    auto address = "nats://127.0.0.1:" + number;
    open_both(address);
    subscribe(single_, kSingle);
    subscribe(many_, kMany);
    return address;
  }
  void connect(const std::string& address) override {
    open_both(address);
    natsInbox* inbox = nullptr;
    check(natsInbox_Create(&inbox));
    inbox_ = inbox;
    natsInbox_Destroy(inbox);
    natsSubscription* answers = nullptr;
    check(natsConnection_SubscribeSync(&answers, many_.get(), inbox_.c_str()));
    answers_.reset(answers);
  }
  std::int64_t call(std::int64_t by) override { return request(single_, kSingle, by); }
  void calls(std::uint64_t count) override {
    const Add one = add(1);
    for (std::uint64_t i = 0; i < count + kInFlight; ++i) {
      if (i >= kInFlight) {
        natsMsg* answer = nullptr;
        check(natsSubscription_NextMsg(&answer, answers_.get(), kPatience));
        natsMsg_Destroy(answer);
      }
      if (i < count)
        check(natsConnection_PublishRequest(many_.get(), kMany, inbox_.c_str(), &one, sizeof one));
    }
  }
  void casts(std::uint64_t count) override {
    const Add one = add(1);
    for (std::uint64_t i = 0; i < count; ++i)
      check(natsConnection_Publish(many_.get(), kMany, &one, sizeof one));
    request(many_, kMany, 0);  // comes after them
  }

 private:
  static Add add(std::int64_t by) {
    Add out{by, {}};
    std::memcpy(out.tag, kTag.data(), sizeof out.tag);
    return out;
  }
  void open_both(const std::string& address) {
    single_ = open(address, true);
    many_ = open(address, false);
  }
  void subscribe(const Connection& connection, const char* subject) {
    natsSubscription* made = nullptr;
    check(natsConnection_Subscribe(&made, connection.get(), subject, &NatsPeer::on_add, this));
    check(natsSubscription_SetPendingLimits(made, -1, -1));
    check(natsConnection_Flush(connection.get()));
  }
  static void on_add(natsConnection* connection, natsSubscription* /*from*/, natsMsg* received, void* self) {
    const Message message(received);
    Add add;
    std::memcpy(&add, natsMsg_GetData(received), sizeof add);
    const std::int64_t total = static_cast<NatsPeer*>(self)->total_ += add.by;
    if (const char* reply = natsMsg_GetReply(received); reply != nullptr)
      natsConnection_Publish(connection, reply, &total, sizeof total);
  }
  static std::int64_t request(const Connection& connection, const char* subject, std::int64_t by) {
    const Add one = add(by);
    natsMsg* received = nullptr;
    check(natsConnection_Request(&received, connection.get(), subject, &one, sizeof one, kPatience));
    const Message answer(received);
    std::int64_t total = 0;
    std::memcpy(&total, natsMsg_GetData(received), sizeof total);
    return total;
  }

  std::atomic<std::int64_t> total_{0};
  Connection single_{};
  Connection many_{};
  std::string inbox_{};
  Subscription answers_{};
};

class NatsBus final : public Bus {
 public:
  void subscribe(const std::string& address, const Audience& audience) override {
    for (std::uint64_t i = 0; i < audience.subscribers; ++i) {
      if (i == 0 || !audience.are_workers) subscribers_.push_back(open(address, false, true));
      for (std::uint64_t topic = 0; topic < audience.topics; ++topic) {
        natsSubscription* made = nullptr;
        check(natsConnection_Subscribe(&made, subscribers_.back().get(), topic_name(topic).c_str(),
                                       on_message, nullptr));
        check(natsSubscription_SetPendingLimits(made, -1, -1));
      }
      check(natsConnection_Flush(subscribers_.back().get()));
    }
    publisher_ = open(address, false);
  }
  void publish(const std::string& topic, const std::string& text) override {
    check(
        natsConnection_Publish(publisher_.get(), topic.c_str(), text.data(), static_cast<int>(text.size())));
  }

 private:
  static void on_message(natsConnection* /*connection*/, natsSubscription* /*from*/, natsMsg* message,
                         void* /*self*/) {
    natsMsg_Destroy(message);
    g_delivered.fetch_add(1, std::memory_order_relaxed);
  }

  std::vector<Connection> subscribers_{};
  Connection publisher_{};
};

}  // namespace
}  // namespace processhub::peers

int main() {
  processhub::peers::NatsPeer peer;
  processhub::peers::NatsBus bus;
  processhub::peers::run_peer(peer, nullptr, &bus);
}
