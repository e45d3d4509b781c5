// What can go wrong on the simulated network and inside simulated nodes, each as a named option.
// Probabilities are per frame (or per start), durations are virtual µs.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "processhub/result.hpp"
#include "processhub/time.hpp"

namespace processhub::sim {

/// Of the processes that run hosted workers.
struct HostFaults {
  bool enabled = false;        ///< false: hosted workers run in their node, like any other
  double pipe_break = 0;       ///< the host is killed at a frame; with the same chance, soon after a frame
  std::uint64_t break_at = 0;  ///< the host is killed at this frame, counted from 1 on each node; 0: never
  double crash = 0;            ///< a step or a blocking function segfaults
  double hang = 0;             ///< a step never returns
  double garbage = 0;          ///< a step sends a frame that breaks the protocol
  double start_failure = 0;    ///< a host exits before its hello
  double slow_start = 0;       ///< a host takes up to four seconds until its hello
  std::optional<std::string> failing_node{};  ///< no host starts on the node of this name
};

struct WorkerFaults {
  Duration start_max{500};   ///< from StartWorker to WorkerUp
  Duration stop_max{500};    ///< from StopWorker to WorkerDown
  Duration turn_max{200};    ///< one message
  double start_failure = 0;  ///< a worker's constructor throws
  double crash = 0;          ///< a handled message ends in an exception
  double hang = 0;           ///< a handled message takes up to hang_max
  Duration hang_max{3'000'000};
  Duration blocking_min{1'000};  ///< one function of ctx().blocking
  Duration blocking_max{10'000};
  Duration passivate_after{};  ///< of the simulator's own counters; zero: never
  HostFaults host{};
};

/// Of durable children.
struct StoreFaults {
  Duration delay_max{1'000};      ///< to the store, and back
  double loss = 0;                ///< something was done there, and the answer is lost
  double repeat = 0;              ///< it arrives again, up to two seconds later
  double late_copy = 0;           ///< a call to a durable child arrives again, up to ten seconds later
  std::uint64_t call_memory = 0;  ///< callers that a durable child remembers; 0: as in the product
  Duration write_cost{};          ///< of each request that changes a worker's row or an inbox
  double lock = 0;                ///< another session locks an entity's row for up to 300 ms
  double refusal = 0;             ///< a batch fails, and nothing of it is done
  bool lease_connection = false;  ///< as with PostgreSQL
};

struct Faults {
  // -- every frame
  Duration delay_min{50};
  Duration delay_max{400};
  double delay_tail = 0;  ///< chance of a frame that takes up to delay_tail_max
  Duration delay_tail_max{100'000};
  // -- links (DEALER to ROUTER and back)
  double loss = 0;                     ///< a frame vanishes though its connection lives
  double duplicate = 0;                ///< a frame arrives twice
  double reorder = 0;                  ///< a frame is overtaken by later ones of its connection
  double reset = 0;                    ///< the connection breaks with this frame: what is in flight is lost
  bool keep_unsent = true;             ///< frames for a link that is not connected wait for the connection
  std::uint64_t link_queue = 100'000;  ///< frames that wait on one link; more are refused (EAGAIN)
  std::uint64_t bandwidth = 0;         ///< bytes a second of each connection and direction; 0: no limit
  // -- publications
  double pub_loss = 0;               ///< a subscriber misses a publication
  std::uint64_t pub_queue = 10'000;  ///< publications that wait for one subscriber; more are dropped
  Duration subscribe_delay{2'000};   ///< until a connected subscription takes effect, at most
  // -- connections
  Duration reconnect_min{5'000};
  Duration reconnect_max{300'000};
  Duration reset_after_min{
      2'000'000};  ///< a cut connection is given up after this; until then its frames wait for the heal
  Duration reset_after_max{10'000'000};
  // -- inside a node
  Duration turn_delay_max{50};   ///< from traffic to the loop's turn
  std::uint64_t turn_share = 0;  ///< deliveries of one turn; 0: as in the product
  double clock_drift = 0;        ///< clocks run faster or slower by up to this share
  WorkerFaults worker{};
  StoreFaults store{};

  /// Sets one option from text: "loss", "0.02"; durations take us, ms, s.
  Result<void> set(std::string_view name, std::string_view value);
  /// As text; empty if there is no such option.
  std::string value(std::string_view name) const;
  /// What may come to an end does: slowness of connections and workers stays, and so do drifting clocks.
  void end();
  /// "loss=0.02 …": what differs from the defaults.
  std::string str() const;
  static std::vector<std::string> names();
};

/// "250us", "20ms", "1.5s"; a bare number is µs.
Result<Duration> parse_duration(std::string_view text);
/// The shortest exact text: "1.5s", "20ms", "250us".
std::string format_duration(Duration duration);

}  // namespace processhub::sim
