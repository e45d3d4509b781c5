// hubctl apply: static children run as the nodes' files say.
#include <algorithm>
#include <thread>

#include "tools/hubctl/line/command_line.hpp"
#include "tools/hubctl/verbs/operations.hpp"

namespace processhub::hubctl {

namespace {

using Clock = std::chrono::steady_clock;

/// "till, shelf-0 and 7 more".
std::string named(const ChangedChildren& children) {
  std::string out;
  for (const auto& id : children.some) out += (out.empty() ? "" : ", ") + id;
  const auto more = children.count - children.some.size();
  return more > 0 ? out + " and " + std::to_string(more) + " more" : out;
}

/// Each is told of by one node, while they agree on who is there.
void add(ChangedChildren& all, const Json& told, const std::string& kind) {
  constexpr std::size_t kMostNamed = 10;
  const auto ids = told.find(kind);
  if (ids == told.end()) return;
  all.count += told.value(kind + "_count", ids->size());
  for (auto id = ids->begin(); id != ids->end() && all.some.size() < kMostNamed; ++id)
    all.some.push_back(*id);
}

Result<bool> may(const Command& command, const FileChanges& changes) {
  if (command.has("yes")) return true;
  std::string text;
  if (changes.changed.count > 0)
    text += "These children have a changed spec and will restart: " + named(changes.changed) + ". ";
  if (changes.removed.count > 0)
    text += "These children are no longer in any config file and will stop: " + named(changes.removed) + ". ";
  return confirm(text + kApplyQuestion, "apply");
}

/// Until then a node tells what it found the time before.
Result<ClusterLook> look_when_through(const LookOptions& options, Clock::time_point deadline,
                                      const Progress& progress) {
  for (;; std::this_thread::sleep_for(kLookAgain)) {
    auto look = look_at(options, {{"inspect"}});
    if (!look) return look;
    const auto busy = std::ranges::find_if(look->nodes, [](const NodeLook& node) {
      return node.answered() && node.answer(0).value("loading", false);
    });
    if (busy == look->nodes.end()) return look;
    const auto why = busy->name + " is still loading children from its config file and its store";
    if (Clock::now() >= deadline) return Error{ErrorCode::timeout, "nothing was done: " + why};
    progress(0, why);
  }
}

}  // namespace

FileChanges file_changes(const ClusterLook& look, std::size_t inspect) {
  FileChanges out;
  for (const auto& node : look.nodes) {
    if (!node.answered()) continue;
    const auto told = node.answer(inspect).value("file_changes", Json::object());
    add(out.changed, told, "changed");
    add(out.removed, told, "removed");
    add(out.spared, told, "spared");
  }
  return out;
}

Result<Json> run_apply(const Command& command, const LookOptions& options, const Progress& progress) {
  const auto deadline = Clock::now() + command.timeout;
  const auto look = look_when_through(options, deadline, progress);
  if (!look) return look.error();
  const auto changes = file_changes(*look, 0);
  Result<Json> out = Json{{"changed", changes.changed.count}, {"removed", changes.removed.count}};
  if (changes.spared.count > 0)
    out = Error{ErrorCode::refused,
                "apply has done all else, but the config files would discard the stored state of " +
                    named(changes.spared) + ": restore the section, or delete that state with hubctl erase"};
  if (changes.empty()) return out;
  const auto yes = may(command, changes);
  if (!yes.ok()) return yes.error();
  if (!*yes) return Error{ErrorCode::invalid, "apply: nothing was done"};
  for (const auto& node : look->nodes) {
    if (!node.answered()) continue;
    const Question apply{"apply-files", Json::object(), true};
    if (auto done = ask_one({node.endpoint}, apply, options.patience, options.security); !done)
      return done.error();
  }
  for (;;) {
    const auto now = look_at(options, stable_questions());
    const auto why = now ? unstable_because(*now) : now.error().message;
    if (why.empty() && file_changes(*now, 1).empty()) return out;
    if (Clock::now() >= deadline)
      return Error{ErrorCode::timeout, why.empty() ? "not all children have restarted yet" : why};
    progress(0, why.empty() ? "the children are restarting" : why);
    std::this_thread::sleep_for(kLookAgain);
  }
}

}  // namespace processhub::hubctl
