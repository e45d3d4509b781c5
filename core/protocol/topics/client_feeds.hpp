// ClientFeeds: the subscriptions of clients at this node. A publication goes straight into a session that has
// room, and otherwise into the client's Outbox. They end with the client's session. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "core/protocol/topics/catch_up.hpp"
#include "core/protocol/topics/news_encoder.hpp"
#include "core/protocol/topics/outbox.hpp"
#include "core/protocol/topics/topic_history.hpp"

namespace processhub::protocol {

class ClientFeeds {
 public:
  ClientFeeds(Context& context, ClientLinks& links, TopicTree& tree, const TopicReceiver& receiver,
              const TopicHistory& history, LossMeter& meter)
      : ctx_(context), links_(links), tree_(tree), receiver_(receiver), history_(history), meter_(meter) {}

  // -- the verbs `subscribe` and `missed`
  Result<void> subscribe(std::uint64_t client, const AdminRequest& request);
  Result<void> count_missed(std::uint64_t client, const AdminRequest& request);

  void offer(std::uint64_t client, const TopicLog::Item& publication);
  void offer(std::uint64_t client, TopicGap gap);
  void on_gone(std::uint64_t client);
  /// In each turn, before the links are flushed.
  void flush() {
    if (!feeds_.empty()) flush_touched();
  }
  /// In the outbox of one client, or of all.
  std::uint64_t waiting_bytes(std::uint64_t client) const;
  std::uint64_t waiting_bytes() const;

  // -- for a node that leaves
  bool subscribes(std::uint64_t client) const { return tree_.knows({SubscriberKind::client, client}); }
  /// It makes progress on a backlog that the history of its next node may lack.
  bool is_reading_backlog(std::uint64_t client) const;
  /// Notes that the clients are owed all publications so far. False: none subscribes.
  bool owe_all_so_far();
  /// The latest progress of the clients that have yet to confirm what they are owed; none: all have.
  std::optional<Time> last_progress();
  /// Turns the unsent publications into exact gaps. Returns how many, of all clients together.
  std::uint64_t drop_unsent();
  std::uint64_t count_unsent() const;
  /// Ends the sessions that have unconfirmed publications, and counts those.
  std::uint64_t take_unconfirmed();

  void tick();
  Time next_deadline() const { return catch_ups_.empty() ? kNever : Time::zero(); }

 private:
  struct Feed {
    Outbox outbox;
    Losses repeats{};  ///< for `missed`; the outbox makes the reports
  };

  /// Of a client that comes from another node: its subscription may be older than what this node knows.
  void note_earlier_time(std::uint64_t client, const SubscribeArgs& args);
  /// With room for one more entry.
  Outbox& outbox_of(std::uint64_t client);
  void push(std::uint64_t client, const TopicLog::Item& publication);
  void push(std::uint64_t client, TopicGap gap) { outbox_of(client).push(std::move(gap)); }
  void send(LinkSession& session, const TopicLog::Item& publication, Feed* feed);
  void flush_touched();
  void fill_session(std::uint64_t client, Feed& feed);

  Context& ctx_;
  ClientLinks& links_;
  TopicTree& tree_;
  const TopicReceiver& receiver_;
  const TopicHistory& history_;
  LossMeter& meter_;
  // By client.
  std::map<std::uint64_t, Feed> feeds_{};  ///< only with a backlog, or with losses to repeat
  std::map<std::uint64_t, CatchUp> catch_ups_{};
  std::set<std::uint64_t> older_than_node_{};  ///< they had subscribed elsewhere before this node started
  NewsEncoder encoder_{};
  Time owed_until_{};
  /// The position in the session behind what a client is owed; none: some of that is not in the session yet.
  std::map<std::uint64_t, std::optional<std::uint64_t>> owed_{};
};

}  // namespace processhub::protocol
