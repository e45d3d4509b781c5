// Publish and subscribe, for the systems that have it. One process is the server or node. Another one has the
// publisher and the subscribers, each on connections of its own.
#pragma once

#include <atomic>
#include <cstdint>
#include <nlohmann/json_fwd.hpp>
#include <string>

namespace processhub::peers {

/// Each subscriber wants all topics.
struct Audience {
  std::uint64_t subscribers = 1;
  std::uint64_t topics = 1;
  /// They share one connection, as workers of another node. Otherwise each is a client.
  bool are_workers = false;
};

inline std::string topic_name(std::uint64_t number) { return "t." + std::to_string(number); }
/// Subscribers count each publication here.
inline std::atomic<std::uint64_t> g_delivered{0};

class Bus {
 public:
  virtual ~Bus() = default;
  /// Returns when the server knows all subscriptions, and the publisher is connected.
  virtual void subscribe(const std::string& address, const Audience& audience) = 0;
  virtual void publish(const std::string& topic, const std::string& text) = 0;
  /// After a burst.
  virtual void flush() {}
};

/// The command `publish`: publishes in bursts for a time, and returns when all has been delivered.
nlohmann::json publish_for_a_while(Bus& bus, const Audience& audience, const nlohmann::json& command);

}  // namespace processhub::peers
