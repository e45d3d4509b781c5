// Redis: the counter is a key. The client formats each command; with the argument "lean" it sends one that is
// formatted already.
#include <hiredis/hiredis.h>
#include <poll.h>

#include <memory>
#include <stdexcept>
#include <string_view>
#include <thread>
#include <vector>

#include "tools/peers/peer.hpp"

namespace processhub::peers {
namespace {

struct Free {
  void operator()(redisContext* context) const { redisFree(context); }
  void operator()(redisReply* reply) const { freeReplyObject(reply); }
};

using Connection = std::unique_ptr<redisContext, Free>;

Connection open(const std::string& address) {
  Connection redis(redisConnect("127.0.0.1", std::stoi(address)));
  if (!redis || redis->err != 0) throw std::runtime_error("no connection");
  return redis;
}

void write_all(redisContext& redis) {
  for (int done = 0; done == 0;)
    if (redisBufferWrite(&redis, &done) != REDIS_OK) throw std::runtime_error("the connection ended");
}

std::unique_ptr<redisReply, Free> reply_of(redisContext& redis) {
  void* reply = nullptr;
  if (redisGetReply(&redis, &reply) != REDIS_OK) throw std::runtime_error("no answer");
  return std::unique_ptr<redisReply, Free>(static_cast<redisReply*>(reply));
}

class RedisPeer final : public Peer {
 public:
  explicit RedisPeer(bool lean) : lean_(lean) {}

  std::string serve() override {
    const int port = free_port();
    auto number = std::to_string(port);
    // Its tools and its server are one program; the package of the server would start a service.
    run_server("/usr/bin/redis-check-rdb",
               {"redis-server", "--bind", "127.0.0.1", "--port", number, "--save", "", "--appendonly", "no"},
               port);
    return number;
  }
  void connect(const std::string& address) override { redis_ = open(address); }
  std::int64_t call(std::int64_t by) override {
    append(by);
    return receive();
  }
  void calls(std::uint64_t count) override {
    for (std::uint64_t i = 0; i < count + kInFlight; ++i) {
      if (i >= kInFlight) receive();
      if (i < count) append(1);
    }
  }
  void casts(std::uint64_t count) override {
    redisAppendCommand(redis_.get(), "CLIENT REPLY OFF");
    for (std::uint64_t i = 0; i < count; ++i) {
      append(1);
      if (i % kInFlight == 0) write_all(*redis_);
    }
    redisAppendCommand(redis_.get(), "CLIENT REPLY ON");
    reply_of(*redis_);
  }

 private:
  void append(std::int64_t by) {
    static const std::string key = "counter:" + kTag;
    static const std::string increment =
        "*2\r\n$4\r\nINCR\r\n$" + std::to_string(key.size()) + "\r\n" + key + "\r\n";
    if (lean_ && by == 1)
      redisAppendFormattedCommand(redis_.get(), increment.data(), increment.size());
    else
      redisAppendCommand(redis_.get(), "INCRBY %b %lld", key.data(), key.size(), static_cast<long long>(by));
  }
  std::int64_t receive() {
    const auto answer = reply_of(*redis_);
    if (answer->type != REDIS_REPLY_INTEGER) throw std::runtime_error("the answer is no number");
    return answer->integer;
  }

  const bool lean_;
  Connection redis_{};
};

/// A connection gets a publication once, so each subscriber has its own. One thread reads all of them.
class RedisBus final : public Bus {
 public:
  void subscribe(const std::string& address, const Audience& audience) override {
    for (std::uint64_t i = 0; i < audience.subscribers; ++i) {
      auto& redis = *subscribers_.emplace_back(open(address));
      for (std::uint64_t topic = 0; topic < audience.topics; ++topic) {
        redisAppendCommand(&redis, "SUBSCRIBE %s", topic_name(topic).c_str());
        reply_of(redis);
      }
    }
    std::thread([this] { read_for_ever(); }).detach();
    publisher_ = open(address);
    redisAppendCommand(publisher_.get(), "CLIENT REPLY OFF");
  }
  void publish(const std::string& topic, const std::string& text) override {
    redisAppendCommand(publisher_.get(), "PUBLISH %s %b", topic.c_str(), text.data(), text.size());
  }
  void flush() override { write_all(*publisher_); }

 private:
  void read_for_ever() {
    std::vector<pollfd> sockets;
    for (const auto& redis : subscribers_) sockets.push_back({redis->fd, POLLIN, 0});
    while (::poll(sockets.data(), sockets.size(), -1) > 0) {
      for (std::size_t i = 0; i < sockets.size(); ++i) {
        if (sockets[i].revents == 0) continue;
        auto* redis = subscribers_[i].get();
        if (redisBufferRead(redis) != REDIS_OK) return;
        for (void* reply = nullptr; redisGetReplyFromReader(redis, &reply) == REDIS_OK && reply != nullptr;) {
          freeReplyObject(reply);
          g_delivered.fetch_add(1, std::memory_order_relaxed);
        }
      }
    }
  }

  std::vector<Connection> subscribers_{};
  Connection publisher_{};
};

}  // namespace
}  // namespace processhub::peers

int main(int argc, char** argv) {
  processhub::peers::RedisPeer peer(argc > 1 && std::string_view(argv[1]) == "lean");
  processhub::peers::RedisBus bus;
  processhub::peers::run_peer(peer, nullptr, &bus);
}
