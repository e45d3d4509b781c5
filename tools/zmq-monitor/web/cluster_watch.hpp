// ClusterWatch: follows a cluster for as long as somebody reads the feed, over one connection to each node
// that stays. While nobody reads, it asks nothing.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <random>
#include <string>
#include <thread>
#include <vector>

#include "tools/zmq-monitor/doctor/doctor.hpp"
#include "tools/zmq-monitor/view/node_lines.hpp"
#include "tools/zmq-monitor/web/web_feed.hpp"

namespace processhub::monitor {

// What the page shows of a cluster, made of two looks a while apart. Pure, as views.hpp.

/// {"time_us","hub","nodes":[row],"links":[{"from","to","state","queued"}],"moves":[{"id","from","to",
/// "phase"}],"findings":[finding]}. A row is that of top_view, with "up_ms", "call_p50_ms",
/// "call_p99_ms" (null without calls), "calls_per_s", "frozen", "drained", "partitioned", "joined" added.
/// Rates are null for a node that the look before did not show.
Json live_view(const Examination& of);

class ClusterWatch {
 public:
  /// Both outlive it; it ends once the feed is closed.
  ClusterWatch(const hubctl::LookOptions& options, WebFeed& feed);
  ~ClusterWatch();
  ClusterWatch(const ClusterWatch&) = delete;
  ClusterWatch& operator=(const ClusterWatch&) = delete;

 private:
  /// What is known of the events of a node's life.
  struct Story {
    std::optional<std::uint64_t> last{};
    Json recent = Json::array();  ///< of the last minute
  };

  void run();
  std::optional<ClusterLook> look();
  void ask(NodeLook& node, Client& client, Story& story);
  static void read_events(const NodeLook& node, Story& story, std::vector<Json>& out);
  void publish(ClusterLook&& look);
  void end_profile();
  void forget();

  const hubctl::LookOptions& options_;
  WebFeed& feed_;
  NodeLines lines_;
  std::map<std::string, Story> stories_{};  ///< by life
  std::optional<ClusterLook> before_{};
  std::chrono::steady_clock::time_point looked_{};
  const std::uint32_t watcher_ = std::random_device()();  ///< names its profile on the nodes
  std::uint64_t looks_ = 0;                               ///< published since the first reader came
  Json hot_ = Json::array();                              ///< the rows of the last profile
  std::thread thread_{};
};

}  // namespace processhub::monitor
