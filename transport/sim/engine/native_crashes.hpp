// NativeCrashes: workers whose code ends their node, and the reporter of that node. A worker crashes on the
// message "segv", and one with the tag "fragile" by itself soon after its start. Its node then publishes
// the crash mark and stands still, its reporter notifies the members that it can reach and the store, and the
// node dies. The reporter may be later than the failure detector, or hang until the node's limit.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "transport/sim/engine/sim_cluster.hpp"

namespace processhub::sim {

struct NativeCrash {
  std::string child{};
  NodeId node{};
  Time at{};
  std::uint64_t spec = 0;  ///< its spec_fingerprint()
  /// Nodes that must know of it, and since when: the reporter reached them, or they started with its mark
  /// stored.
  std::map<NodeId, Time> informed{};
  const SharedStore* stored_in{};  ///< null: the reporter reached no store
};

class NativeCrashes final : public ClusterObserver {
 public:
  static constexpr std::string_view kMessage = "segv";
  static constexpr std::string_view kTag = "fragile";

  /// Chances for each crash.
  struct ReporterFaults {
    double late = 0.1;
    double hang = 0.05;
  };

  explicit NativeCrashes(SimCluster& cluster);
  void set_reporter_faults(ReporterFaults faults) { reporter_faults_ = faults; }
  /// No worker crashes any more, and the nodes that are dying die now.
  void end();
  const std::vector<NativeCrash>& all() const { return crashes_; }

  void on_event(const SimNode& node, const protocol::Event& event) override;
  void on_effect(const SimNode& node, const protocol::Effect& effect) override;
  void on_life(const SimNode& node) override;

 private:
  void crash_later(Duration delay, NodeId node, std::uint64_t serial, const char* place);
  void crash(NodeId node, std::uint64_t serial, const char* place);
  void publish(const SimNode& process, const protocol::CrashMark& mark);
  void start_reporter(NodeId node);
  void report_and_die(NodeId node);

  SimCluster& cluster_;
  Rng rng_;
  ReporterFaults reporter_faults_{};
  std::vector<NativeCrash> crashes_{};
  std::map<NodeId, protocol::CrashMark> dying_{};
  /// The workers that have not been told to stop, by node and serial.
  std::map<std::pair<NodeId, std::uint64_t>, protocol::SpecPtr> workers_{};
  std::set<NodeId> booted_{};
  bool ended_ = false;
};

}  // namespace processhub::sim
