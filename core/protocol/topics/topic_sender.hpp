// TopicSender: numbers what is published on this node, and keeps an Outbox for each other node. Loop thread.
#pragma once

#include <array>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/protocol/membership/membership.hpp"
#include "core/protocol/topics/news_encoder.hpp"
#include "core/protocol/topics/outbox.hpp"
#include "core/protocol/topics/publish_gate.hpp"

namespace processhub::protocol {

class TopicSender {
 public:
  /// A peer gets the reliable publications since its own start, but none that are older than this.
  static constexpr Duration kOwedToNewcomers = std::chrono::seconds(30);

  TopicSender(Context& context, Links& links, const Membership& membership, const TopicLog& own)
      : ctx_(context), links_(links), membership_(membership), own_(own) {}

  TopicNews number(event::PublishTopic&& publication);
  void send(const TopicLog::Item& publication);
  /// For accepted publications that were lost before they got an order.
  void send(const TopicGap& gap);
  /// In each turn, before the links are flushed.
  void flush() {
    if (!busy_.empty()) flush_busy();
  }
  const PublishGate& gate() const { return gate_; }
  /// Of the fullest outbox, because the outboxes share their publications.
  std::uint64_t waiting_bytes() const;

  /// When the oldest publication came that a responsive peer has not confirmed; kNever: there is none.
  Time oldest_unconfirmed() const;

  void on(NodeId from, const TopicAsk& ask);
  void on(NodeId from, const TopicHold& hold);
  void on_session_up(NodeId peer);
  void on_left(NodeId peer);
  /// Frees the outboxes of nodes that cannot return.
  void purge();

  // -- for a node that leaves
  bool has_peers() const { return !feeds_.empty(); }
  void close_gate() { gate_.set(PublishGate::State::closed); }
  /// Tells the peer how many publications there are, so that it can report those that do not come.
  void tell_mark(NodeId peer);
  /// The latest progress of the peers that have yet to confirm publications; none: all are confirmed.
  std::optional<Time> last_progress() const;
  /// Turns the unsent publications into exact gaps. Returns how many, of all peers together.
  std::uint64_t drop_unsent();
  std::uint64_t count_unconfirmed() const;
  /// A node that this one has not met yet would be owed publications.
  bool owes_strangers() const;

 private:
  struct Feed {
    Outbox outbox;
    bool has_begun = false;  ///< in the present session
    bool is_down = false;
    bool has_dropped = false;  ///< since the outbox was empty
    Time last_progress{};
    Time held_until{};
    std::uint64_t marked_at = 0;  ///< `published_bytes_` at the last TopicMark
  };

  /// A feed whose session has room.
  struct Outlet {
    NodeId peer{};
    Feed* feed = nullptr;
    LinkSession* session = nullptr;
    std::uint64_t longest_message = 0;
  };

  bool has_published() const { return reliable_ + lossy_ > 0 || has_sent_gap_; }
  template <class Entry>
  void push_for_all(const Entry& entry);
  Feed& open(NodeId peer);
  void add_backlog(NodeId peer);
  void wake(NodeId peer, Feed& feed);
  void note_drop(NodeId peer, Feed& feed);
  bool is_responsive(NodeId peer, const Feed& feed) const;
  void flush_busy();
  Outlet open_outlet(NodeId peer, Feed& feed);
  /// False: it has nothing more, or no more room.
  bool send_next(const Outlet& outlet);
  void update_gate();

  Context& ctx_;
  Links& links_;
  const Membership& membership_;
  const TopicLog& own_;
  std::array<HashMap<std::string, std::uint64_t>, 2> numbers_{};  ///< by topic; lossy, then reliable
  std::uint64_t published_bytes_ = 0;
  std::uint64_t lossy_ = 0;
  std::uint64_t reliable_ = 0;
  bool has_sent_gap_ = false;
  std::map<NodeId, std::unique_ptr<Feed>> feeds_{};  ///< of all peers that were met; null until it publishes
  std::map<NodeId, Feed*> busy_{};                   ///< with something to send, or to be acknowledged
  PublishGate gate_{};
  NewsEncoder encoder_{};
  std::vector<Outlet> outlets_{};  ///< of one flush
};

}  // namespace processhub::protocol
