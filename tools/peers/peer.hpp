// What hub-bench compares ProcessHub with: a counter, written for each system as its users write one. One
// program each, started twice: one process keeps the counter, the other adds to it.
#pragma once

#include <chrono>
#include <cstdint>
#include <functional>
#include <string>
#include <vector>

#include "tools/peers/bus.hpp"

namespace processhub::peers {

inline constexpr std::uint64_t kInFlight = 1'000;
/// Travels with each number.
inline const std::string kTag = "0123456789abcdef";

class Peer {
 public:
  virtual ~Peer() = default;
  /// Keeps the counter from now on. Where others find it.
  virtual std::string serve() = 0;
  virtual void connect(const std::string& address) = 0;
  /// Adds to the counter and waits for its total, which has all that was sent before.
  virtual std::int64_t call(std::int64_t by) = 0;
  /// `count` calls that add 1, kInFlight of them on their way.
  virtual void calls(std::uint64_t count) = 0;
  /// `count` messages that add 1 and have no answer.
  virtual void casts(std::uint64_t count) = 0;
};

/// Workers inside one process, where a system has them.
class Workers {
 public:
  virtual ~Workers() = default;
  /// As of Peer, to a counter in this process.
  virtual void calls(std::uint64_t count) = 0;
  /// One worker sends `count` messages to another. Returns when they have been handled.
  virtual void messages(std::uint64_t count) = 0;
  /// Starts so many more workers that do nothing. Returns when all run.
  virtual void start(std::uint64_t count) = 0;
};

/// What main() does: obeys the commands of hub-bench until stdin ends, and with it the process, whatever
/// threads it has. `workers` and `bus` may be null.
[[noreturn]] void run_peer(Peer& peer, Workers* workers, Bus* bus = nullptr);

/// Looks again and again until it is so. Throws when that takes longer.
void wait_for(const std::function<bool()>& done, std::chrono::seconds limit = std::chrono::minutes(1),
              std::chrono::microseconds pause = std::chrono::microseconds(50));

/// Runs a server of the system that listens at `port`, until this process ends. Returns when it can be
/// reached. `arguments` begin with the name it is called by.
void run_server(const std::string& program, std::vector<std::string> arguments, int port);
/// Of this process and its server together.
double cpu_seconds();
/// One of 127.0.0.1 that nobody uses.
int free_port();

}  // namespace processhub::peers
