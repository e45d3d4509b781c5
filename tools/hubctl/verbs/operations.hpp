// Verbs that take more than one question: they look at several nodes, or wait for something.
#pragma once

#include <chrono>
#include <functional>
#include <string>

#include "tools/hubctl/ask/cluster_look.hpp"
#include "tools/hubctl/line/command_line.hpp"

namespace processhub::hubctl {

/// The keys that a command names.
SecurityConfig security_files(const Command& command);

/// What is told while the user waits: how much of the work is done, from 0 to 1, and a text.
using Progress = std::function<void(double done, const std::string& text)>;
/// Between two looks at the cluster, while one of these waits for it.
inline constexpr std::chrono::milliseconds kLookAgain{200};

/// Asks again and again. `late`: the text of the timeout.
Result<void> await(const std::function<Result<bool>()>& holds, std::chrono::milliseconds timeout,
                   const std::string& late);

/// NODE gives its children away; done when it has none. Its answer: {"node","children"} (0).
Result<Json> run_drain(const Command& command, const LookOptions& options, const Progress& progress);
Result<Json> run_undrain(const Command& command, const LookOptions& options, const Progress& progress);
/// Failed children run again, others start again in place: each is told to the nodes that run it. As the
/// admin verb `restart` answers, with "nodes".
Result<Json> run_restart(const Command& command, const LookOptions& options, const Progress& progress);
/// Ends a lock of the asked node. If it has no such lock the answer says who holds which.
Result<Json> run_unlock(const Command& command, const LookOptions& options, const Progress& progress);
/// The locks that users hold, by the first answer of each node, which is to `inspect`: "7 on a (backup)".
std::string held_locks(const ClusterLook& look);
/// How far the moves to each node are: {"nodes":[{"node","done","under_way","waiting","took_ms","rest_ms"} or
/// {"node","error"}],"total":{"done","under_way","waiting"},"moves": those under way}.
Result<Json> run_moves(const Command& command, const LookOptions& options, const Progress& progress);
/// Of the answers to the admin verb `moves`, the first of each node.
Json sum_of_moves(const ClusterLook& look);
/// Makes one cluster of two. Says first what will meet, and asks unless there is --yes. Its answer:
/// {"nodes","children","doubles"}, as they were counted before.
inline constexpr const char* kJoinQuestion = "Both become one cluster. Continue?";
Result<Json> run_join(const Command& command, const LookOptions& options, const Progress& progress);
/// Static children run as the nodes' files say. Says first what will happen, and asks unless there is --yes.
/// Its answer: {"changed","removed"}, how many were.
inline constexpr const char* kApplyQuestion = "Those that are not durable lose their state. Continue?";
Result<Json> run_apply(const Command& command, const LookOptions& options, const Progress& progress);
struct ChangedChildren {
  std::size_t count = 0;
  std::vector<std::string> some{};
};
struct FileChanges {
  ChangedChildren changed{};
  ChangedChildren removed{};
  ChangedChildren spared{};  ///< durable, and the files would discard their state

  bool empty() const { return changed.count + removed.count == 0; }
};
/// What the nodes told of `file_changes`, by the answers to `inspect` at this place.
FileChanges file_changes(const ClusterLook& look, std::size_t inspect);
/// Prints all that the store has, page by page.
Result<Json> run_export(const Command& command, const LookOptions& options, const Progress& progress);
/// Puts such records into the store of the asked node: {"children":[{"id","code"?,"error"?}]}. A file
/// with more than children adds "entities", "entries" and "messages": how many; also "keys", "views" and
/// "outdated_views" unless they are 0.
Result<Json> run_import(const Command& command, const LookOptions& options, const Progress& progress);
/// Durable children begin anew from their args. As the admin verb `start`.
Result<Json> run_reset(const Command& command, const LookOptions& options, const Progress& progress);
/// Until nothing moves and all nodes agree on everything. Error timeout: what was missing last.
Result<Json> run_wait(const Command& command, const LookOptions& options, const Progress& progress);

/// Why the cluster is not stable; empty: it is. The look has the answers to kStableQuestions.
std::string unstable_because(const ClusterLook& look);
const std::vector<Question>& stable_questions();

}  // namespace processhub::hubctl
