// MovingSenders: keeps a worker's messages in order when the worker moves. The step that lets it run on its
// next node waits until the peers have confirmed its publications, and all messages that this node has sent.
// That step is the end of the worker, or in a hot move the target's HandoverReady. Loop thread.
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

  void on_published(std::uint64_t serial) { last_published_[serial] = hub_.context.now; }
  /// That worker has ended.
  void forget(std::uint64_t serial) { last_published_.erase(serial); }
  /// After the supervisor.
  void on_frozen(std::uint64_t serial, bool has_sent);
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
    Time last_published{};
    std::uint64_t round = 0;  ///< that has to end; 0: the worker has sent no message
    Step step{};
  };

  bool has_time() const;
  /// Time::min(): it has not published.
  Time last_published(std::uint64_t serial) const;
  bool has_unconfirmed(std::uint64_t serial, bool has_sent) const;
  Waiting& begin(const LocalChild& child, bool has_sent);
  void begin_round();
  /// True: the round has ended.
  bool poll_round();

  const Parts hub_;
  HashMap<std::uint64_t, Time> last_published_{};  ///< by serial
  std::map<Uid, Waiting> waiting_{};
  // In a round, each session confirms what it had at the beginning.
  std::uint64_t rounds_begun_ = 0;
  std::uint64_t rounds_ended_ = 0;
  std::map<NodeId, std::uint64_t> marked_{};  ///< the sessions that have yet to confirm, by peer
  Time polled_{};
};

}  // namespace processhub::protocol
