// Who listens on this node, for the admin verbs `topics` and `inspect-child`. Loop thread.
#pragma once

#include <string_view>

#include "core/protocol/report.hpp"
#include "core/protocol/topics/client_feeds.hpp"
#include "core/protocol/topics/worker_cursors.hpp"

namespace processhub::protocol {

struct Listeners {
  const TopicTree& tree;
  const WorkerCursors& workers;
  const ClientFeeds& clients;
  const Subscriptions& durable;

  /// `args`: of the verb. If they are wrong the report is empty, and the verb says why.
  TopicReport of_node(std::string_view args) const;
  TopicReport of_child(const Uid& uid, std::string_view id) const;
};

}  // namespace processhub::protocol
