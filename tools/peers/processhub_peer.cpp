// ProcessHub: the counter is a worker on one node, and the other node calls it. Its handlers run inline; with
// the argument "pool" on the pool of threads. "production" also spreads the messages over 1,000 counters, and
// encrypts them.
#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <sstream>
#include <stdexcept>
#include <string_view>
#include <thread>
#include <type_traits>
#include <utility>
#include <vector>

#include "processhub/processhub.hpp"
#include "tools/peers/counter_calls.hpp"
#include "tools/peers/peer.hpp"
#include "tools/peers/processhub_bus.hpp"
#include "transport/zmq/security/curve_keys.hpp"

namespace processhub::peers {
namespace {

using namespace std::chrono_literals;

struct Put {
  std::int64_t by = 0;
  std::string tag{};
  PROCESSHUB_FIELDS(by, tag)
};

template <bool kInline>
class Counter final : public Worker {
 public:
  static void handlers(Handlers<Counter>& h) {
    if constexpr (kInline) {
      h.template on<&Counter::add>(run_inline).template on<&Counter::put>(run_inline);
    } else {
      h.template on<&Counter::add>().template on<&Counter::put>();
    }
  }

 private:
  Total add(const Add& add) { return {total_ += add.by}; }
  void put(const Put& put) { total_ += put.by; }
  std::int64_t total_ = 0;
};

std::atomic<std::uint64_t> g_received{0};

/// Send `count` messages to the receiver.
struct Flood {
  std::uint64_t count = 0;
  PROCESSHUB_FIELDS(count)
};

class Receiver final : public Worker {
 public:
  static void handlers(Handlers<Receiver>& h) { h.on<&Receiver::put>(); }

 private:
  void put(const Put& /*put*/) { g_received.fetch_add(1, std::memory_order_relaxed); }
};

class Sender final : public Worker {
 public:
  static void handlers(Handlers<Sender>& h) { h.on<&Sender::flood>(); }

 private:
  /// In parts, as much as the receiver has room for.
  void flood(const Flood& flood) {
    const auto waiting = sent_ - g_received.load(std::memory_order_relaxed);
    const auto part = std::min({kInFlight, flood.count, kWindow - std::min(waiting, kWindow)});
    const Put one{1, kTag};
    for (std::uint64_t i = 0; i < part; ++i) ctx().cast("receiver", one);
    sent_ += part;
    if (part < flood.count) ctx().cast("sender", Flood{flood.count - part});
  }
  std::uint64_t sent_ = 0;
};

class Idle final : public Worker {
 public:
  static void handlers(Handlers<Idle>& /*none*/) {}
};

template <class T>
T must(Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  if constexpr (!std::is_void_v<T>) return std::move(*result);
}

class ProcessHubPeer final : public Peer, public Workers {
 public:
  explicit ProcessHubPeer(std::string_view mode)
      : pool_(!mode.empty()), encrypts_(mode == "production"), totals_(mode == "production" ? 1'000 : 1) {
    for (std::size_t i = 0; i < totals_.size(); ++i)
      ids_.push_back(i == 0 ? "counter" : "counter-" + std::to_string(i));
  }

  // -- between two nodes
  std::string serve() override {
    if (encrypts_) keys_ = must(generate_key_pair());
    start_hub("server", "tcp://127.0.0.1:0", {}, 1);
    for (const auto& id : ids_) start(id, "counter");
    return hub_->endpoint() + " " + keys_.public_key + " " + keys_.secret_key;
  }
  void connect(const std::string& address) override {
    std::string endpoint;
    std::istringstream(address) >> endpoint >> keys_.public_key >> keys_.secret_key;
    start_hub("client", "tcp://127.0.0.1:0", {endpoint}, 0);
    for (const auto& id : ids_) wait_for([&] { return hub_->active_of(id).has_value(); });
  }
  /// Adding 0 reads all counters.
  std::int64_t call(std::int64_t by) override {
    if (by != 0) {
      const auto answer = must(ask(by).get());
      return note(answer, last_);
    }
    std::vector<Future<Total>> all;
    for (const auto& id : ids_) all.push_back(hub_->call<Total>(id, Add{0, kTag}));
    for (std::size_t i = 0; i < all.size(); ++i) note(must(all[i].get()), i);
    return sum_;
  }
  void calls(std::uint64_t count) override {
    keep_in_flight(count, [this] { return ask(1); });
  }
  void casts(std::uint64_t count) override {
    const Put one{1, kTag};
    std::array<Future<Total>, 3> marks{ask(0), ask(0), ask(0)};
    for (std::uint64_t i = 0; i < count; ++i) {
      if (i % kWindow == 0) {
        auto& oldest = marks.at(i / kWindow % marks.size());
        must(oldest.get());
        oldest = ask(0);
      }
      for (const auto& id = next_id();;) {
        const auto sent = hub_->cast(id, one);
        if (sent) break;
        if (sent.error().code != ErrorCode::overloaded) throw std::runtime_error(sent.error().message);
        std::this_thread::yield();
      }
    }
  }

  // -- inside this process
  void messages(std::uint64_t count) override {
    if (!hub_->active_of("sender")) {
      start("receiver", "receiver");
      start("sender", "sender");
    }
    const auto end = g_received + count;
    must(hub_->cast("sender", Flood{count}));
    wait_for([&] { return g_received >= end; });
  }
  void start(std::uint64_t count) override {
    if (!hub_) {
      start_hub("local", "", {}, 1);
      start("counter", "counter");
    }
    std::vector<ChildSpec> idle(count);
    for (auto& child : idle) {
      child.id = "idle-" + std::to_string(++idle_);
      child.type = "idle";
    }
    const auto started = must(hub_->start_children(std::move(idle)).get());
    if (!started) throw std::runtime_error("not all workers run");
  }

 private:
  void start_hub(const std::string& name, const std::string& listen, std::vector<std::string> seeds,
                 double weight) {
    HubConfig config;
    config.hub_id = "peers";
    config.name = name;
    config.listen = listen;
    config.seeds = std::move(seeds);
    config.weight = weight;
    config.log_level = "error";
    WorkerTypes types;
    types.add<Receiver>("receiver").add<Sender>("sender").add<Idle>("idle");
    pool_ ? types.add<Counter<false>>("counter") : types.add<Counter<true>>("counter");
    std::string folder;
    if (encrypts_) {
      folder = (std::filesystem::temp_directory_path() / "peer-XXXXXX").string();
      if (::mkdtemp(folder.data()) == nullptr) throw std::runtime_error("there is no folder for the keys");
      must(write_key_pair(folder + "/nodes", keys_));
      config.security.secret_key_file = folder + "/nodes.key";
    }
    auto started = Hub::start(config, types);
    if (encrypts_) std::filesystem::remove_all(folder);
    hub_.emplace(must(std::move(started)));
    if (!hub_->wait_joined(10s)) throw std::runtime_error("the node does not join");
  }
  void start(const std::string& id, const std::string& type) {
    if (!must(hub_->start_child({.id = id, .type = type}).get()))
      throw std::runtime_error(id + " does not start");
  }
  std::int64_t note(const Total& answer, std::size_t counter) {
    return sum_ += answer.total - std::exchange(totals_[counter], answer.total);
  }
  const std::string& next_id() {
    if (++last_ == ids_.size()) last_ = 0;
    return ids_[last_];
  }
  Future<Total> ask(std::int64_t by) { return hub_->call<Total>(next_id(), Add{by, kTag}); }

  const bool pool_;
  const bool encrypts_;
  KeyPair keys_{};
  std::vector<std::string> ids_{};
  std::vector<std::int64_t> totals_;  ///< of each counter, as last read
  std::int64_t sum_ = 0;
  std::size_t last_ = 0;
  std::optional<Hub> hub_{};
  std::uint64_t idle_ = 0;
};

}  // namespace
}  // namespace processhub::peers

int main(int argc, char** argv) {
  processhub::peers::ProcessHubPeer peer(argc > 1 ? argv[1] : "");
  processhub::peers::run_peer(peer, &peer, processhub::peers::make_processhub_bus().get());
}
