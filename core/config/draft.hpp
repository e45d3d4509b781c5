// A node's configuration while it is put together from a file and flags: the values, and where each was
// written, so that every later complaint can name the place.
#pragma once

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/config/program_options.hpp"
#include "processhub/config.hpp"
#include "processhub/export.hpp"

namespace processhub::config {

struct HubDraft {
  HubConfig config{};
  std::map<std::string, std::vector<std::string>, std::less<>> where{};  ///< by option, one per value
  std::vector<std::string> child_where{};                                ///< beside config.static_children
  std::vector<std::string> hook_where{};                                 ///< beside config.hooks
  std::vector<std::string> entity_where{};                               ///< beside config.entities
  std::vector<std::string> subscription_where{};                         ///< beside config.subscriptions
};

struct NodeDraft {
  std::string path{};  ///< empty: no file
  std::string name{};
  std::string name_where{};
  std::vector<std::string> plugins{};
  std::vector<std::string> plugin_where{};  ///< beside plugins
  std::vector<Setting> plugin_options{};    ///< keys are "plugin.…"; a later one overrides an earlier one
  std::string metrics{};
  std::string metrics_where{};
  bool log_json = false;
  std::string log_file{};
  std::vector<HubDraft> hubs{};
};

/// Keys of the node itself.
inline constexpr std::string_view kName = "name";
inline constexpr std::string_view kPlugin = "plugin";
inline constexpr std::string_view kMetrics = "metrics";
inline constexpr std::string_view kLogJson = "log_json";
inline constexpr std::string_view kLogFile = "log_file";
/// The same key is not an option of a hub.
bool is_node_key(std::string_view key);

Result<NodeDraft> draft_from_file(const std::string& path);
/// `name` stands for the file's name in errors.
Result<NodeDraft> draft_from_text(const std::string& name, std::string_view text);
/// The file of --config, if there is one, with the options of the environment on top, and the flags on top of
/// these. `environment`: as main gets it; null: none counts.
PROCESSHUB_API Result<NodeDraft> draft_from_flags(int argc, const char* const* argv,
                                                  const char* const* environment = nullptr);
/// Sets hub options; a repeatable one loses the values it had before.
Result<void> apply_settings(HubDraft& hub, const std::vector<Setting>& settings);
/// The node's own keys; a list loses the values it had before.
Result<void> apply_node_settings(NodeDraft& node, const std::vector<Setting>& settings);
/// Checks the whole and gives every hub the node's name.
PROCESSHUB_API Result<NodeConfig> finish(NodeDraft node);

/// What is wrong with a hub's options.
struct Problem {
  std::string option{};   ///< or the kind of a section: "child", "hook", "subscription"
  std::size_t index = 0;  ///< of the value in a list, or of the section
  std::string text{};     ///< what was expected
};
std::optional<Problem> find_problem(const HubConfig& config);
/// What is wrong with a node's or hub's name as text; empty if nothing is.
std::string name_problem(std::string_view name);

// Where options, hooks and children are written down, for errors that only the whole program can find: when
// files are read, plugins are loaded and factories have seen their options.

class PROCESSHUB_API Places {
 public:
  explicit Places(const NodeDraft& node);
  /// "node.ini:6: ", or "--migration.fallback: ", to stand before an error that begins with an option, a hook
  /// or a child of this hub. Of a strategy's options it is the one that the text names first or quotes.
  /// Empty: it is written nowhere.
  std::string of(const std::string& hub_id, const std::string& error) const;
  /// The same for what is the node's own: a plugin, metrics.
  std::string of_node(const std::string& error) const { return of({}, error); }

 private:
  using OfHub = std::map<std::string,
                         std::string>;   ///< "distribution", "distribution.OPTION", "hook 'ID'", "child 'ID'"
  std::map<std::string, OfHub> hubs_{};  ///< by id; under "" what is the node's own
};

}  // namespace processhub::config
