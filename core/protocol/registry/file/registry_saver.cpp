#include "core/protocol/registry/file/registry_saver.hpp"

#include <chrono>
#include <limits>

namespace processhub::protocol {

namespace {
/// Changes gather for this long, so a busy node commits four times a second.
constexpr Duration kRegistrySaveDelay = std::chrono::milliseconds(250);
}  // namespace

void RegistrySaver::start(std::vector<std::string> former_names) {
  names_ = std::move(former_names);
  names_.emplace_back(ctx_.self().name());
  is_on_ = !ctx_.config.registry_file.empty();
  saved_seen_digest_ = seen_digest();
}

void RegistrySaver::note_changed(Child& child) {
  if (child.durable() && ctx_.identity.store.empty()) lacks_store_ = true;
  if (child.unsaved || !child.spec || !is_ordinary(*child.spec)) return;
  child.unsaved = true;
  changed_.push_back(child.uid);
}

void RegistrySaver::on_child_going(const Child& child) {
  if (is_on_ && is_ordinary(*child.spec)) others_.removed.push_back(child.uid);
}

void RegistrySaver::on_static(const StaticValue& value) {
  if (is_on_) others_.statics.push_back(value);
}

std::uint64_t RegistrySaver::seen_digest() const {
  return registry_.seen().digest() + registry_.restored_seen().digest();
}

bool RegistrySaver::has_changes() const {
  return !changed_.empty() || !others_.removed.empty() || !others_.statics.empty() ||
         seen_digest() != saved_seen_digest_;
}

/// An update that was not taken yet is extended: its rows are written in the order in which they were added.
void RegistrySaver::begin_round() {
  auto& round = round_.emplace(Round{take_update().value_or(RegistryUpdate{}), std::exchange(changed_, {})});
  auto& changes = round.update.changes;
  const auto others = std::exchange(others_, {});
  changes.added.reserve(changes.added.size() + round.changed.size());
  changes.removed.insert(changes.removed.end(), others.removed.begin(), others.removed.end());
  changes.statics.insert(changes.statics.end(), others.statics.begin(), others.statics.end());
  auto seen = registry_.restored_seen();
  seen.merge(registry_.seen().snapshot());
  round.update.seen = seen.snapshot();
  round.update.lacks_store = lacks_store_;
  round.update.names = names_;
  saved_seen_digest_ = seen_digest();
  due_ = kNever;
}

void RegistrySaver::continue_round(std::size_t budget) {
  auto& [update, changed] = *round_;
  for (; budget > 0 && !changed.empty(); --budget, changed.pop_front()) {
    auto* child = registry_.find(changed.front());
    if (child == nullptr || !child->spec) continue;
    child->unsaved = false;
    update.changes.added.push_back(child->spec_with_highest_epoch());
    if (child->value->is_set()) update.changes.values.push_back({child->uid, *child->value});
  }
  if (!changed.empty()) return;
  complete_ = std::move(update);
  round_.reset();
}

bool RegistrySaver::work(std::size_t budget) {
  if (!is_on_) return false;
  if (!round_ && ctx_.now >= due_) begin_round();
  if (round_) continue_round(budget);
  if (due_ == kNever && has_changes()) due_ = ctx_.now + kRegistrySaveDelay;
  return round_.has_value();
}

std::optional<RegistryUpdate> RegistrySaver::take_last_update() {
  constexpr auto kAll = std::numeric_limits<std::size_t>::max();
  if (round_) continue_round(kAll);
  if (is_on_ && has_changes()) {
    begin_round();
    continue_round(kAll);
  }
  return take_update();
}

}  // namespace processhub::protocol
