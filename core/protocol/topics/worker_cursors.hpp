// WorkerCursors: how far each subscribed worker has had the reliable publications. That position is kept for
// its next activation on this node, or sent to the node where that will be. Loop thread.
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "core/protocol/children/supervisor.hpp"
#include "core/protocol/topics/topic_history.hpp"
#include "core/protocol/topics/topic_tree.hpp"

namespace processhub::protocol {

class WorkerCursors {
 public:
  WorkerCursors(Context& context, Links& links, TopicTree& tree, const TopicReceiver& receiver,
                TopicHistory& history)
      : ctx_(context), links_(links), tree_(tree), receiver_(receiver), history_(history) {}

  void on(const event::SubscribeTopic& subscribe, const LocalChild& child);
  void hand_to_worker(std::uint64_t serial, const std::shared_ptr<const NumberedTopic>& news);
  /// It takes messages from now on, for the first time or again.
  void on_worker_up(std::uint64_t serial);
  /// It has ended, or is frozen. Takes what it was handed in vain out of what it left.
  void on_worker_down(std::uint64_t serial, std::vector<PostedMessage>& leftovers);
  void on_worker_frozen(std::uint64_t serial, std::vector<PostedMessage>& leftovers);
  /// It was posted, and met no worker.
  void on_undelivered(const event::Undelivered& back);
  /// The child, whose worker is frozen, is about to run there.
  void hand_over(const LocalChild& child, NodeId to);
  /// The child, which ran here, runs there next; no node: nowhere.
  void on_gone(const Uid& uid, NodeId to);
  bool keeps_place_of(const Uid& uid) const { return !parted_.empty() && parted_.contains(uid); }
  std::vector<Uid> kept_places() const;
  /// The child now belongs on that node, which may be this one.
  void redirect(const Uid& uid, NodeId node);
  /// `local`: the child here, if there is one.
  void on(const TopicPlace& place, const LocalChild* local, const std::function<bool(NodeId)>& is_up);
  bool has_places_to_tell() const { return !leaving_.empty() || !have_left_.empty(); }
  /// A worker has ended here before it knew its place, and its next node has not been told one yet.
  bool awaits_places() const { return !parted_unplaced_.empty(); }
  void purge();
  void tick();
  Time next_deadline() const;

 private:
  /// By publisher: all reliable ones up to this order.
  using Had = std::map<NodeId, std::uint64_t>;
  /// A worker that subscribed.
  struct Listener {
    Uid uid{};
    bool up = false;
    bool placed = false;  ///< `had` is final: with that it begins once it is up
    bool begun = false;   ///< it is posted what comes; before, that stays in the logs
    Had had{};            ///< before it begins all that it had; then what has yet to come here
    Had back{};           ///< all before the first that came back
    Time since{};         ///< its child listens, in this life and earlier ones
    Time until = kNever;  ///< then it is not told any more what it had elsewhere
    NodeId to{};          ///< its child goes on there
    /// What a durable worker had handled, and perhaps not saved, when it ended. `had` is behind these, and
    /// behind one that has thrown; their numbers tell the next life which of them its record has.
    std::vector<PostedMessage> undone{};
  };
  /// Of a child without a worker here.
  struct Parted {
    Had had{};
    Time since{};
    Time until{};
    NodeId to{};
    bool placed = true;  ///< false: it moved on before it was told here what it had; that follows it
    std::vector<PostedMessage> undone{};
  };

  void post(std::uint64_t serial, const Uid& uid, const std::shared_ptr<const NumberedTopic>& news);
  Had had_by_now(Had more) const;
  static Had place_before(const std::vector<PostedMessage>& undone, Had had);
  static void take_back(Had& had, const NumberedTopic& news);
  void end(Listener& listener, std::vector<PostedMessage>& leftovers);
  void begin(std::uint64_t serial, Listener& listener);
  const TopicLog& log_of(NodeId publisher) const { return history_.log_of(publisher); }
  void send_backlog(const std::vector<TopicHad>& had, NodeId to);
  void tell_place(const Uid& uid, Had had, Time since, NodeId to);
  Had read_place(const TopicPlace& place, Time since, const std::function<bool(NodeId)>& is_up) const;

  Context& ctx_;
  Links& links_;
  TopicTree& tree_;
  const TopicReceiver& receiver_;
  TopicHistory& history_;
  std::map<std::uint64_t, Listener> listeners_{};        ///< by serial
  std::set<std::pair<Time, std::uint64_t>> unplaced_{};  ///< of these, by `until`
  std::set<std::pair<Time, Uid>> parted_unplaced_{};     ///< the same for workers that have ended meanwhile
  std::map<Uid, Parted> parted_{};
  std::vector<Uid> leaving_{};  ///< parted in this turn, and told in the next: something may still come back
  std::vector<Uid> have_left_{};  ///< told now
};

}  // namespace processhub::protocol
