// CrashLab: three real nodes that run the worker type "faulty", and what must hold after one of them has
// crashed.
#pragma once

#include <string>
#include <utility>
#include <vector>

#include "tests/live/support/process_cluster.hpp"
#include "tests/live/support/wires.hpp"

namespace live {

std::size_t occurrences(const std::string& text, const std::string& part);
inline bool has(const std::string& text, const std::string& part) { return occurrences(text, part) != 0; }

class CrashLab {
 public:
  struct Death {
    std::string node{};
    int exit = 0;
    std::string log{};
  };

  CrashLab() = default;
  explicit CrashLab(std::string hub_id) : cluster(std::move(hub_id)) {}

  /// `flags` are added to those of every node.
  void start(Names flags = {}, Names hubctl_flags = {}, const Names& nodes = {"a", "b", "c"});
  /// Writes an executable shell script into the cluster's directory, and returns its path.
  std::string write_script(const std::string& name, const std::string& commands) const;
  /// Later nodes load the library from the cluster's directory, and so look for their reporter there.
  void use_copy_of_library();
  /// For durable children.
  Names with_store() const { return {"--store", "sqlite:" + (cluster.directory().path() / "db").string()}; }

  /// Asks a living node.
  Answer ask(Names arguments) const { return cluster.ask(cluster.names().front(), std::move(arguments)); }
  Answer monitor(Names arguments) const;
  /// Runs hubctl in the background, because the node that it asks may be the one that dies.
  void send(Names arguments);
  /// The words of hubctl that start a child with this bug in this place.
  static Names starting(const std::string& id, const std::string& bug, const std::string& place,
                        const Names& flags = {});
  std::string failure(const std::string& node, const std::string& id) const;
  std::string node_of(const std::string& id) const;
  bool answers(const std::string& id) const { return ask({"call", id, "get"}).exit == done; }

  /// Waits until a node has ended, and takes it out of the cluster.
  Death await_death();
  /// One node dies, and all others hold the child in quarantine and say `how` it crashed. The node is started
  /// again.
  Death check_contained(const std::string& id, const std::string& how);
  void restart_all();

  ProcessCluster cluster{};

 private:
  void check_quarantined(const std::string& id, const std::string& text);

  Names hubctl_flags_{};
  std::vector<Process> requests_{};
};

}  // namespace live
