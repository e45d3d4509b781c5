// Redis: the counter is a key. The client formats each command; with the argument "lean" it sends one that is
// formatted already.
#include <hiredis/hiredis.h>

#include <memory>
#include <stdexcept>
#include <string_view>

#include "tools/peers/peer.hpp"

namespace processhub::peers {
namespace {

struct Free {
  void operator()(redisContext* context) const { redisFree(context); }
  void operator()(redisReply* reply) const { freeReplyObject(reply); }
};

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
  void connect(const std::string& address) override {
    redis_.reset(redisConnect("127.0.0.1", std::stoi(address)));
    if (!redis_ || redis_->err != 0) throw std::runtime_error("no connection");
  }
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
      if (i % kInFlight == 0) flush();
    }
    redisAppendCommand(redis_.get(), "CLIENT REPLY ON");
    reply();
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
  void flush() {
    for (int done = 0; done == 0;)
      if (redisBufferWrite(redis_.get(), &done) != REDIS_OK) throw std::runtime_error("the connection ended");
  }
  std::unique_ptr<redisReply, Free> reply() {
    void* reply = nullptr;
    if (redisGetReply(redis_.get(), &reply) != REDIS_OK) throw std::runtime_error("no answer");
    return std::unique_ptr<redisReply, Free>(static_cast<redisReply*>(reply));
  }
  std::int64_t receive() {
    const auto answer = reply();
    if (answer->type != REDIS_REPLY_INTEGER) throw std::runtime_error("the answer is no number");
    return answer->integer;
  }

  const bool lean_;
  std::unique_ptr<redisContext, Free> redis_{};
};

}  // namespace
}  // namespace processhub::peers

int main(int argc, char** argv) {
  processhub::peers::RedisPeer peer(argc > 1 && std::string_view(argv[1]) == "lean");
  processhub::peers::run_peer(peer, nullptr);
}
