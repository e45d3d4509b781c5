// MovingSenders: keeps a worker's messages in order when the worker moves. The step that lets it run on its
// next node waits until the peers have confirmed what this node had accepted before. That step is the end of
// the worker, or in a hot move the target's HandoverReady. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <vector>

#include "core/protocol/handover/handover.hpp"
#include "core/protocol/topics/topics.hpp"

namespace processhub::protocol {

class MovingSenders {
 public:
  struct Parts {
    Context& context;
    Registry& registry;
    Links& links;
    const Membership& membership;
    const Supervisor& supervisor;
    const Handover& handover;
    CallRouter& calls;
    const Topics& topics;
  };
  /// What has waited, and is to be handled now.
  struct Step {
    std::optional<event::WorkerDown> down{};
    std::optional<HandoverReady> ready{};
    NodeId target{};
  };

  explicit MovingSenders(const Parts& parts) : hub_(parts) {}

  /// After the supervisor.
  void on_frozen(std::uint64_t serial, event::WorkerOutput output);
  bool must_wait(const event::WorkerDown& down);
  /// Only if must_wait().
  void keep(event::WorkerDown&& down);
  /// False: it may be handled now.
  bool keeps(NodeId from, const HandoverReady& ready);
  std::vector<Step> take_released();
  /// No event says that a session has sent its last marked frame, or that a peer has fallen silent.
  Time next_deadline() const { return waiting_.empty() ? kNever : polled_ + std::chrono::milliseconds(2); }

 private:
  struct Waiting {
    Time since{};
    std::uint64_t round = 0;  ///< the first that begins after it
    bool has_publications = false;
    Step step{};
  };

  bool has_time() const;
  Waiting& begin(const LocalChild& child, event::WorkerOutput output);
  void begin_round();
  /// True: the round has ended.
  bool poll_round();

  const Parts hub_;
  std::map<Uid, Waiting> waiting_{};
  // In a round, each session confirms what it had at the beginning.
  std::uint64_t rounds_begun_ = 0;
  std::uint64_t rounds_ended_ = 0;
  std::map<NodeId, std::uint64_t> marked_{};  ///< the sessions that have yet to confirm, by peer
  Time polled_{};
};

}  // namespace processhub::protocol
