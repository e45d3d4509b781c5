// WorkflowPlayer: plays the steps from outside that concern workflows, and audits these at the end.
#pragma once

#include <functional>

#include "tools/hub-sim/programs/world.hpp"

namespace processhub::programs {

inline constexpr std::string_view kWorkflowVerbs = "begin signal cancel_workflow result deploy";

class WorkflowPlayer {
 public:
  WorkflowPlayer(Recorder& recorder, World& world) : recorder_(recorder), world_(world) {}

  /// Null: it sends no message.
  const Action* perform(const Step& step, const std::string& node);
  /// Starts those that have not been started, and waits for the end of all. Throws a Finding.
  void finish(const std::string& node);

 private:
  std::vector<std::string> output_of(int workflow, const std::string& node);
  void await_inputs(const std::string& node);
  void await_messages(const std::string& node);
  void await(const std::string& what, const std::function<bool()>& is_done);
  void note_retried_input(const std::string& id, const std::string& node);
  bool retry_lost_steps(const std::string& node);

  Recorder& recorder_;
  World& world_;
};

}  // namespace processhub::programs
