#include "core/protocol/requests/families.hpp"

#include <algorithm>

#include "core/base/mutation.hpp"
#include "core/protocol/children/stored_spec.hpp"
#include "core/protocol/published.hpp"

namespace processhub::protocol {

void Families::on_crashed(const std::string& parent) {
  if (mutated(Mutation::parent_crashes_alone)) return;
  for (const auto slot : registry_.children_of(parent)) {
    auto* child = registry_.at(slot);
    if (child == nullptr || !child->spec || !child->spec->spec.kind->crashes_with_parent) continue;
    if (!child->durable()) requests_.end_with_parent(*child, Ending::stop);
  }
}

/// A child whose start has crossed the stop of its parent does not belong to the next parent with that id.
void Families::end_if_parent_stopped(Slot slot) {
  auto* child = registry_.at(slot);
  if (child == nullptr || !child->spec || child->uid.origin.name() == kImportOrigin) return;
  if (requests_.recently(Ending::erase).contains_parent_of(*child->spec))
    requests_.end_with_parent(*child, Ending::erase);
  else if (!child->durable() && requests_.recently(Ending::stop).contains_parent_of(*child->spec))
    requests_.end_with_parent(*child, Ending::stop);
}

void Families::list(std::vector<Concern>& out) const {
  if (outliving_.empty()) return;
  out.push_back({"outlives_parent", false,
                 "crashes_with_parent has no effect on " + children_text(outliving_.size()) + ", such as '" +
                     *outliving_.begin() + "', because a crash erases nothing durable",
                 "if they must end with their parent, call erase_children_of in its on_start"});
}

void Families::note_lost(const std::string& parent, Time due) {
  lost_[parent] = due;
  look_due_ = std::min(look_due_, due);
}

void Families::await_missing_parents() {
  for (const auto& [parent, children] : registry_.parents())
    if (registry_.winner(parent) == nullptr) awaited_.insert(parent);
}

/// News of the two may come in any order, and be repaired late.
void Families::on_inserted(const std::vector<std::string>& ids) {
  for (const auto& id : ids) {
    for (const auto ending : {Ending::stop, Ending::erase}) requests_.recently(ending).remove(id);
    awaited_.erase(id);
  }
  if (registry_.parents().empty() || mutated(Mutation::orphans_live_on)) return;
  const auto patience = 2 * Duration(ctx_.config.sync_interval) + std::chrono::seconds(1);
  for (const auto& id : ids) {
    for (const auto slot : registry_.all_of(id)) end_if_parent_stopped(slot);
    const auto* child = registry_.winner(id);
    if (child == nullptr) continue;
    if (child->durable() && child->spec->spec.kind->crashes_with_parent) outliving_.insert(id);
    const auto& parent = child->spec->spec.kind->parent;
    if (parent.empty() || registry_.winner(parent) != nullptr) continue;
    if (!lost_.contains(parent) && !awaited_.contains(parent)) note_lost(parent, ctx_.now + patience);
  }
}

void Families::on_removed(const std::vector<std::string>& ids) {
  if (!outliving_.empty())
    for (const auto& id : ids) outliving_.erase(id);
  if (registry_.parents().empty() || mutated(Mutation::orphans_live_on)) return;
  for (const auto& id : ids) {
    for (const auto slot : registry_.children_of(id)) end_if_parent_stopped(slot);
    if (registry_.parents().contains(id) && registry_.winner(id) == nullptr) note_lost(id, ctx_.now);
  }
}

/// The first owner decides for all. Any node does if there is none, or if it cannot look for the parent in
/// the store.
bool Families::is_ours(const Child& child) const {
  return child.owners().empty() || child.owners()[0] == ctx_.self() ||
         (feed_.has_store() && feed_.lacks_store(child.owners()[0]));
}

/// False: all that are left live on.
bool Families::end_orphans(const std::string& parent) {
  // Only this node knows these two.
  const bool was_stopped = requests_.recently(Ending::stop).contains(parent);
  const bool was_erased = requests_.recently(Ending::erase).contains(parent);
  bool some = false;
  bool spared = false;
  for (const auto slot : registry_.children_of(parent)) {
    auto* child = registry_.at(slot);
    if (child == nullptr || !child->spec) continue;
    // An import is no start that has crossed the stop, and brings data that exists nowhere else here.
    if (child->durable() && (!was_erased || child->uid.origin.name() == kImportOrigin)) {
      spared = true;
      continue;
    }
    some = true;
    if (was_stopped || is_ours(*child))
      requests_.end_with_parent(*child, was_erased ? Ending::erase : Ending::stop);
  }
  if (!some && spared)
    ctx_.note(LogPart::children, LogLevel::info, "is missing, but its durable children keep running", parent);
  return some;
}

void Families::tick(bool knows_all) {
  if (ctx_.now < look_due_) return;
  constexpr Duration kAgain = std::chrono::seconds(1);
  look_due_ = kNever;
  for (auto it = lost_.begin(); it != lost_.end();) {
    auto& [parent, due] = *it;
    bool over = registry_.winner(parent) != nullptr || !registry_.parents().contains(parent);
    if (!over && ctx_.now >= due) {
      if (knows_all && !feed_.look_for(parent)) over = !end_orphans(parent);
      due = ctx_.now + kAgain;  // for those whose owner it was, who may be gone by now
    }
    if (!over) look_due_ = std::min(look_due_, due);
    it = over ? lost_.erase(it) : std::next(it);
  }
}

}  // namespace processhub::protocol
