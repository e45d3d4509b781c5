// ClientFeeds: the subscriptions of clients at this node, and what each client is still owed. Loop thread.
#pragma once

#include <cstdint>
#include <map>

#include "core/protocol/topics/catch_up.hpp"
#include "core/protocol/topics/topic_history.hpp"

namespace processhub::protocol {

class ClientFeeds {
 public:
  ClientFeeds(Context& context, Links& links, TopicTree& tree, const TopicHistory& history)
      : ctx_(context), links_(links), tree_(tree), history_(history) {}

  Result<void> subscribe(std::uint64_t client, AdminRequest& request);
  void offer(std::uint64_t client, const TopicLog::Item& publication);
  void tick();
  Time next_deadline() const { return catch_ups_.empty() ? kNever : Time::zero(); }

 private:
  void send(std::uint64_t client, const NumberedTopic& told);

  Context& ctx_;
  Links& links_;
  TopicTree& tree_;
  const TopicHistory& history_;
  std::map<std::uint64_t, CatchUp> catch_ups_{};  ///< by client
};

}  // namespace processhub::protocol
