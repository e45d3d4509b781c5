#include "core/protocol/durable/metadata_writes.hpp"

#include <algorithm>

#include "core/protocol/children/stored_spec.hpp"

namespace processhub::protocol {

std::shared_ptr<const Bytes> current_spec(const Child& child) {
  if (!child.value->noted.metadata) return stored_spec(*child.spec);
  SpecRecord record = *child.spec;
  auto spec = record.spec.whole();
  spec.metadata = *child.value->noted.metadata;
  record.spec = SharedSpec(std::move(spec));
  return stored_spec(record);
}

const Child* find_owned(Registry& registry, const Uid& uid, NodeId node) {
  const auto* child = registry.find(uid);
  if (child == nullptr || !child->spec || child->owners().empty()) return nullptr;
  return child->owners()[0] == node ? child : nullptr;
}

void MetadataWrites::write(const Uid& uid, std::shared_ptr<const Bytes> spec, Time asked_at) {
  unanswered_.emplace(uid, asked_at);
  ctx_.emit(effect::AskStore{store::Edit{uid, std::move(spec)}});
}

void MetadataWrites::store_edit(const Child& child, Time asked_at) {
  if (!feed_.has_store() || !child.durable() || !child.value->noted.metadata) return;
  // Before its first worker has claimed it, the child has no row. A claim below all workers' creates that.
  if (std::ranges::none_of(child.entries(), &Entry::runs_as_active))
    ctx_.emit(effect::AskStore{
        store::Claim{child.uid, child.spec->spec.id, stored_spec(*child.spec), {0, 0, ctx_.self()}}});
  auto spec = store::with_spec_version(*current_spec(child), child.value->noted.version);
  write(child.uid, std::make_shared<const Bytes>(std::move(spec)), asked_at);
}

/// The store may have a concurrent change, or one from before a full stop. A change whose request is still
/// open then gets a higher version. Any other would undo changes that were confirmed after it.
void MetadataWrites::on(const store::Edit& edit, const store::Edit::Answer& answer) {
  const auto sent = unanswered_.extract(edit.uid);
  const auto* child = registry_.find(edit.uid);
  if (answer.outcome != store::Outcome::outdated || !sent || ctx_.now > sent.mapped() + kChangeTimeout ||
      child == nullptr || !child->spec || child->value->noted.version != store::spec_version(*edit.spec))
    return events_.on_edit_stored(edit.uid);
  auto value = *child->value;
  value.noted.version = answer.stored_version + 1;
  value.noted.writer = ctx_.self();
  registry_sync_.set_value(edit.uid, value);
  on_edited(*child);
  events_.on_edit_stored(edit.uid);
}

/// Such a writer may have ended before this node joined. An edit that was read from the store has no writer.
bool MetadataWrites::may_lack_store(NodeId writer) const {
  if (!writer || writer == ctx_.self()) return false;
  const auto found = membership_.members().find(writer);
  return found == membership_.members().end() || !found->second.record.types || feed_.lacks_store(writer);
}

/// The age of an edit that comes with a pull, or before this node owns the child, is unknown. So it yields to
/// a later version in the store.
void MetadataWrites::on_child_changed(const Child& child) {
  if (feed_.has_store() && child.spec && child.value->noted.metadata && child.durable() &&
      may_lack_store(child.value->noted.writer))
    to_check_.try_emplace(child.uid, Time::min());
}

void MetadataWrites::on_published(NodeId member, const SpecDelta& delta) {
  if (!feed_.has_store() || delta.values.empty() || !feed_.lacks_store(member)) return;
  for (const auto& [uid, value] : delta.values)
    if (value.noted.writer == member) to_check_[uid] = ctx_.now;
}

void MetadataWrites::store_edits_of_others() {
  for (const auto& [uid, made_at] : std::exchange(to_check_, {})) {
    const auto* child = find_owned(registry_, uid, ctx_.self());
    if (child == nullptr || !may_lack_store(child->value->noted.writer)) continue;
    const std::pair edit(child->value->noted.version, child->value->noted.writer);
    if (std::exchange(stored_for_others_[uid], edit) != edit) store_edit(*child, made_at);
  }
}

}  // namespace processhub::protocol
