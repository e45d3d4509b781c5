// replay_workflows(): tries out the journals of an export with other code.
#include <istream>

#include "core/api/entity_declarations.hpp"
#include "core/runtime/admin/export_lines.hpp"
#include "core/workflow/workflow_worker.hpp"
#include "processhub/testing.hpp"

namespace processhub::testing {

namespace {

using ExportedWorkflows = std::map<std::string, store::Contents::Owner>;

void add_export_line(const Json& line, const WorkerTypes& types, ExportedWorkflows& workflows) {
  const auto id = line.value("entity", line.value("entry_of_entity", ""));
  const auto type = types.find(entity_type_in(id));
  if (!type || type->workflow_version == 0) return;
  if (line.contains("entity"))
    workflows[id].record = runtime::owner_of_line(line, {}, 0).record;
  else
    workflows[id].entries.push_back(runtime::entry_of_line(line));
}

}  // namespace

Result<ReplayReport> replay_workflows(const WorkerTypes& types, std::istream& exported) {
  if (!types.error().empty()) return {ErrorCode::invalid, types.error()};
  if (!exported) return {ErrorCode::invalid, "the export cannot be read"};
  ExportedWorkflows workflows;
  std::size_t number = 0;
  for (std::string line; std::getline(exported, line);) try {
      if (++number == 1 && line.starts_with("\xef\xbb\xbf")) line.erase(0, 3);
      if (line.find_first_not_of(" \t\r") != std::string::npos)
        add_export_line(Json::parse(line), types, workflows);
    } catch (const std::exception& e) {
      return {ErrorCode::invalid, "line " + std::to_string(number) + " of the export: " + e.what()};
    }
  ReplayReport report;
  for (const auto& [id, owner] : workflows) try {
      if (!owner.record)
        return {ErrorCode::invalid, "the export has steps of '" + id + "', but not its state"};
      const auto type = types.find(entity_type_in(id));
      const auto worker = type->make({});
      runtime::load_exported(*type, *worker, owner);
      auto& flow = static_cast<workflow::WorkflowWorker&>(*worker);
      if (flow.state().has_ended() || flow.state().status == WorkflowStatus::pending) continue;
      ++report.replayed;
      if (const auto obstacle = flow.try_out(id)) report.blocked[id] = obstacle->why;
    } catch (const std::exception& e) {
      report.blocked[id] = std::string("its journal cannot be read: ") + e.what();
    }
  return report;
}

}  // namespace processhub::testing
