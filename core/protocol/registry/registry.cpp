#include "core/protocol/registry/registry.hpp"

#include <algorithm>
#include <tuple>

#include "core/base/check.hpp"
#include "core/base/mutation.hpp"

namespace processhub::protocol {

namespace {

std::uint64_t row_hash(const Child& child, const Entry& e) {
  std::uint64_t x = child.uid.hash() ^ (e.epoch * 0x9E3779B97F4A7C15ULL) ^ (e.node.hash() + e.restarts);
  x = (x ^ (x >> 31)) * 0xBF58476D1CE4E5B9ULL;
  x ^= child.worker(e).serial * 0x94D049BB133111EBULL +
       (static_cast<std::uint64_t>(e.role) << 8 | static_cast<std::uint64_t>(e.state));
  return (x ^ (x >> 27)) * 0xD6E8FEB86659FD93ULL;
}

void uncount(Table& table, const Child& child, const Entry& e) {
  PH_CHECK(!e.listed() || table.listed > 0);
  table.digest -= row_hash(child, e);
  table.listed -= e.listed() ? 1 : 0;
}

/// The share of a child with a spec in the spec digest.
std::uint64_t spec_hash(const Child& child) {
  auto x = child.uid.hash() * 0x94D049BB133111EBULL;
  if (child.value->version > 0)
    x ^= (child.value->version ^ child.value->writer.hash()) * 0x9E3779B97F4A7C15ULL;
  if (const auto& noted = child.value->noted; noted.version > 0)
    x += (noted.version ^ noted.writer.hash()) * 0xA0761D6478BD642FULL;
  if (const auto& placed = child.value->placed; placed.version > 0)
    x += (placed.version ^ placed.writer.hash()) * 0xD6E8FEB86659FD93ULL;
  return x ^ (x >> 29);
}

Entry* entry_in(Standing& standing, NodeId node) {
  for (auto& e : standing.entries)
    if (e.node == node) return &e;
  return nullptr;
}

bool is_row_of(const Child& child, const Entry& e, const TableRow& row) {
  return e.epoch == row.epoch && e.restarts == row.restarts && e.role == row.role && e.state == row.state &&
         child.worker(e).serial == row.serial;
}

void erase_from(Standing& standing, NodeId node) {
  if (const auto* entry = entry_in(standing, node))
    standing.entries.erase(standing.entries.begin() + (entry - standing.entries.data()));
}

/// The child two nodes agree on when an id was started twice. A durable loser would be erased.
bool wins_over(const Child& a, const Child& b) {
  const auto rank = [](const Child& one) {
    return std::tuple(!one.durable(), one.uid.origin.incarnation(), one.uid);
  };
  return rank(a) < rank(b);
}

}  // namespace

const Entry* Child::entry_of(NodeId node) const {
  for (const auto& e : entries())
    if (e.node == node) return &e;
  return nullptr;
}

std::span<const NodeId> Child::placed() const {
  if (!value->placed.nodes.empty()) return value->placed.nodes;
  return spec ? std::span<const NodeId>(spec->first.begin(), spec->first.end()) : std::span<const NodeId>();
}

std::uint64_t Child::highest_epoch() const {
  auto highest = standing->epoch_floor;
  for (const auto& e : entries()) highest = std::max(highest, e.epoch);
  return highest;
}

SpecPtr Child::spec_with_highest_epoch() const {
  const auto highest = highest_epoch();
  if (highest <= spec->epoch_floor) return spec;
  SpecRecord raised = *spec;
  raised.epoch_floor = highest;
  return processhub::counted(std::move(raised));
}

bool Child::ran_last(const Entry& entry) const {
  return std::none_of(entries().begin(), entries().end(),
                      [&](const Entry& other) { return other.epoch > entry.epoch; });
}

Child* Registry::find(const Uid& uid) {
  const auto slot = by_uid_.find(uid);
  return slot == kNoSlot ? nullptr : &slots_[slot];
}

Child* Registry::winner(std::string_view id) {
  if (recent_winner_ != kNoSlot) {
    auto& recent = slots_[recent_winner_];
    if (recent.spec && !recent.loses && recent.spec->spec.id == id) return &recent;
  }
  recent_winner_ = by_id_.find(id);
  return recent_winner_ == kNoSlot ? nullptr : &slots_[recent_winner_];
}

SmallVector<Slot, 2> Registry::all_of(std::string_view id) const {
  SmallVector<Slot, 2> out;
  for (auto slot = by_id_.find(id); slot != kNoSlot; slot = slots_[slot].loser) out.push_back(slot);
  return out;
}

Child& Registry::slot_for(const Uid& uid) {
  if (auto* known = find(uid)) return *known;
  const auto slot = slots_.take();
  auto& child = slots_[slot];
  child.slot = slot;
  child.uid = uid;
  by_uid_.set(uid, slot);
  return child;
}

template <class Edit>
void Registry::change(Child& child, const Edit& edit) {
  auto next = *child.standing;
  if (next.entries.size() == 1) next.entries[0].serial = child.serial;
  edit(next);
  child.serial = next.entries.size() == 1 ? std::exchange(next.entries[0].serial, 0) : 0;
  child.standing = standings_->share(std::move(next));
}

void Registry::set_owners(Child& child, const std::vector<NodeId>& owners) {
  change(child, [&](Standing& standing) { standing.owners.assign(owners.begin(), owners.end()); });
}

void Registry::note_epoch(Child& child, std::uint64_t epoch) {
  if (epoch <= child.standing->epoch_floor) return;
  change(child, [&](Standing& standing) { standing.epoch_floor = epoch; });
}

void Registry::release_if_empty(Child& child) {
  if (child.spec || !child.entries().empty() || child.op != 0) return;
  by_uid_.erase(child.uid);
  PH_CHECK(!child.loses && child.loser == kNoSlot);
  slots_.give_back(child.slot);
}

/// The live children of one id form a list, the winner first; only the winner is in the index.
void Registry::index_id(Child& child) {
  PH_CHECK(!child.loses && child.loser == kNoSlot);
  auto next = by_id_.find(child.spec->spec.id);
  Slot before = kNoSlot;
  while (next != kNoSlot && !wins_over(child, slots_[next])) before = std::exchange(next, slots_[next].loser);
  child.loser = next;
  child.loses = before != kNoSlot;
  if (child.loses) {
    slots_[before].loser = child.slot;
    return;
  }
  if (next != kNoSlot) {
    slots_[next].loses = true;
    by_id_.erase(next);
  }
  by_id_.insert(child.slot);
}

void Registry::unindex_id(Child& child) {
  const auto next = std::exchange(child.loser, kNoSlot);
  if (!child.loses) {
    by_id_.erase(child.slot);
    if (next == kNoSlot) return;
    slots_[next].loses = false;
    by_id_.insert(next);
    return;
  }
  child.loses = false;
  auto before = by_id_.find(child.spec->spec.id);
  while (slots_[before].loser != child.slot) before = slots_[before].loser;
  slots_[before].loser = next;
}

void Registry::unindex(SlotsByName& index, const std::string& name, Slot slot) {
  const auto group = index.find(name);
  if (group == index.end()) return;
  group->second.erase(slot);
  if (group->second.empty()) index.erase(group);
}

std::vector<Slot> Registry::tagged(std::string_view tag) const {
  if (const auto group = by_tag_.find(tag); group != by_tag_.end())
    return {group->second.begin(), group->second.end()};
  if (!tag.empty()) return {};
  std::vector<Slot> untagged;
  for (Slot slot = 0; slot < slots_.end(); ++slot)
    if (const auto& spec = slots_[slot].spec; spec && spec->spec.kind->tag.empty()) untagged.push_back(slot);
  return untagged;
}

std::vector<Slot> Registry::children_of(std::string_view parent, Slot from, std::size_t most) const {
  std::vector<Slot> out;
  const auto found = by_parent_.find(parent);
  if (found == by_parent_.end()) return out;
  const auto& slots = found->second;
  for (auto it = slots.lower_bound(from); it != slots.end() && out.size() < most; ++it) out.push_back(*it);
  return out;
}

bool Registry::add_spec(SpecPtr spec) {
  const bool forgotten = mutated(Mutation::forgets_removed_starts) && find(spec->uid) == nullptr;
  if (!seen_.add(spec->uid) && !forgotten) {
    if (auto* known = find(spec->uid)) note_epoch(*known, spec->epoch_floor);
    return false;
  }
  auto& child = slot_for(spec->uid);
  note_epoch(child, spec->epoch_floor);
  PH_CHECK(!child.spec);
  child.spec = std::move(spec);
  live_dots_[child.uid.origin].insert(child.uid.counter);
  ++live_;
  spec_sum_ += spec_hash(child);
  index_id(child);
  const auto& kind = *child.spec->spec.kind;
  if (!kind.parent.empty()) by_parent_[kind.parent].insert(child.slot);
  if (!kind.tag.empty()) by_tag_[kind.tag].insert(child.slot);
  inserted_.push_back(child.spec->spec.id);
  touch(child);
  if (child.has_rival()) {
    for (auto slot : all_of(child.spec->spec.id))
      if (slot != child.slot) listener_->on_child_changed(slots_[slot]);
  }
  return true;
}

void Registry::remove_spec(const Uid& uid) {
  seen_.add(uid);
  auto* child = find(uid);
  if (child == nullptr) return;
  if (child->spec) {
    touch(*child);
    listener_->on_child_going(*child);
    gone_ids_.push_back(child->spec->spec.id);
    removed_.push_back(child->spec->spec.id);
    unindex_id(*child);
    unindex(by_parent_, child->spec->spec.kind->parent, child->slot);
    unindex(by_tag_, child->spec->spec.kind->tag, child->slot);
    spec_sum_ -= spec_hash(*child);
    if (child->value->is_set()) with_value_.erase(child->slot);
    child->spec.reset();
    const auto dots = live_dots_.find(uid.origin);
    PH_CHECK(dots != live_dots_.end() && live_ > 0);
    dots->second.erase(uid.counter);
    if (dots->second.empty()) live_dots_.erase(dots);
    --live_;
  }
  listener_->on_child_changed(*child);
  release_if_empty(*child);
}

bool Registry::merge_value(const Uid& uid, const SpecValue& value) {
  auto* child = find(uid);
  if (child == nullptr || !child->spec) return false;
  const auto newer = [](const auto& a, const auto& b) {
    return std::pair(a.version, a.writer) > std::pair(b.version, b.writer);
  };
  const auto& known = *child->value;
  const bool changed = newer(value, known);
  const bool noted = newer(value.noted, known.noted);
  const bool placed = newer(value.placed, known.placed);
  if (!changed && !noted && !placed) return false;
  auto merged = changed ? value : known;
  merged.noted = noted ? value.noted : known.noted;
  merged.placed = placed ? value.placed : known.placed;
  spec_sum_ -= spec_hash(*child);
  // The distribution may go by the metadata, too.
  child->placed_anew = child->placed_anew || placed || noted || merged.placement != known.placement;
  child->value = std::move(merged);
  if (child->value->is_set()) with_value_.insert(child->slot);
  spec_sum_ += spec_hash(*child);
  touch(*child);
  return true;
}

const Child* Registry::next_with_value(Slot from) const {
  const auto next = with_value_.lower_bound(from);
  return next == with_value_.end() ? nullptr : &slots_[*next];
}

std::vector<LiveDots> Registry::live_dots() const {
  std::vector<LiveDots> out;
  out.reserve(live_dots_.size());
  for (const auto& [origin, counters] : live_dots_) out.push_back({origin, counters.pairs()});
  return out;
}

Table& Registry::table(NodeId node) {
  if (recent_table_.second == nullptr || recent_table_.first != node) recent_table_ = {node, &tables_[node]};
  return *recent_table_.second;
}

/// Everybody asks a living node for what its own table got since they last heard. Others are only asked for
/// what the last words of a dead one were, and give its whole table to those who lack more.
std::size_t Registry::log_length(const Table& table, bool own) {
  return own ? 2 * table.listed + 1024 : table.listed / 8 + 8;
}

void Registry::put_row(NodeId node, const TableRow& row, std::uint64_t version) {
  auto& table = this->table(node);
  bool erase = row.state == InstanceState::released && row.epoch == 0;
  auto* child = erase ? find(row.uid) : &slot_for(row.uid);
  table.log.add(version, row.uid);
  table.log.keep(log_length(table, node == self_));
  if (child == nullptr) return;
  if (!table.unconfirmed.empty()) table.unconfirmed.erase(child->slot);
  const auto* before = child->entry_of(node);
  if (before != nullptr && node != self_ && is_row_of(*child, *before, row)) return;
  if (erase) {
    if (before != nullptr) drop_row(*child, node);
  } else {
    if (before != nullptr)
      uncount(table, *child, *before);
    else
      table.rows.insert(table.rows.end(), child->slot);  // where it mostly belongs
    change(*child, [&](Standing& standing) {
      auto* entry = entry_in(standing, node);
      if (entry == nullptr) entry = &standing.entries.emplace_back();
      *entry = {node, row.epoch, row.serial, row.restarts, row.role, row.state, row.reason};
      standing.epoch_floor = std::max(standing.epoch_floor, row.epoch);  // outlives the row
    });
    const auto& now = *child->entry_of(node);
    table.digest += row_hash(*child, now);
    table.listed += now.listed() ? 1 : 0;
    PH_CHECK(table.listed <= table.rows.size());
  }
  touch(*child);
  release_if_empty(*child);
}

void Registry::put_rows(NodeId node, const std::vector<TableRow>& rows, std::uint64_t version) {
  for (const auto& row : rows) put_row(node, row, version);
}

void Registry::begin_copy(NodeId node, std::uint64_t version) {
  auto& table = this->table(node);
  table.version = 0;
  table.log.restart(version);
  table.unconfirmed = table.rows;
}

bool Registry::end_copy(NodeId node, std::uint64_t version, std::size_t most) {
  for (; most > 0 && !table(node).unconfirmed.empty(); --most) {
    TableRow gone;
    gone.uid = slots_[*table(node).unconfirmed.begin()].uid;
    gone.state = InstanceState::released;
    put_row(node, gone, version);
  }
  return table(node).unconfirmed.empty();
}

void Registry::drop_row(Child& child, NodeId node) {
  auto& table = this->table(node);
  PH_CHECK_COSTLY(table.rows.contains(child.slot) && child.entry_of(node) != nullptr);
  uncount(table, child, *child.entry_of(node));
  table.rows.erase(child.slot);
  table.unconfirmed.erase(child.slot);
  change(child, [&](Standing& standing) { erase_from(standing, node); });
}

TableRow Registry::row(NodeId node, const Uid& uid) {
  TableRow out;
  out.uid = uid;
  out.state = InstanceState::released;
  if (auto* child = find(uid)) {
    if (const auto* e = child->entry_of(node))
      return {uid, e->epoch, e->restarts, e->role, e->state, child->worker(*e).serial, e->reason};
  }
  return out;
}

std::vector<Uid> Registry::rows_of(NodeId node, Slot& from, std::size_t most) const {
  std::vector<Uid> uids;
  const auto it = tables_.find(node);
  if (it == tables_.end()) return uids;
  const auto& rows = it->second.rows;
  for (auto next = rows.lower_bound(from); next != rows.end() && uids.size() < most; ++next) {
    uids.push_back(slots_[*next].uid);
    from = *next + 1;
  }
  return uids;
}

void Registry::touch_rows(NodeId node) {
  if (!tables_.contains(node)) return;
  retold_[node] = 0;
  retell();
}

/// Hundreds of thousands at once would hold up the loop.
bool Registry::retell() {
  for (auto budget = 2 * kSlice; budget > 0 && !retold_.empty();) {
    auto& [node, from] = *retold_.begin();
    const auto rows = rows_of(node, from, budget);
    if (rows.size() < budget) retold_.erase(retold_.begin());
    budget -= rows.size();
    for (const auto& uid : rows)
      if (auto* child = find(uid)) touch(*child);
  }
  return !retold_.empty();
}

bool Registry::drop_table(NodeId node, std::size_t most) {
  const auto it = tables_.find(node);
  if (it == tables_.end()) return true;
  Slot from = 0;
  const auto rows = rows_of(node, from, most);
  for (const auto& uid : rows) drop_row(*find(uid), node);
  const bool gone = it->second.rows.empty();
  if (gone) {
    tables_.erase(it);
    recent_table_ = {};
  }
  const bool shown = retold_.contains(node);  // else readers did not see these rows any more
  for (const auto& uid : rows) {
    auto* child = find(uid);
    if (child == nullptr) continue;
    shown ? touch(*child) : listener_->on_child_changed(*child);
    release_if_empty(*child);
  }
  return gone;
}

void Registry::touch(Child& child) {
  if (child.spec && !child.changed) {
    child.changed = true;
    changed_.push_back(child.slot);
  }
  listener_->on_child_changed(child);
}

ChildRecord Registry::record_of(const Child& child, const std::function<bool(NodeId)>& is_up) const {
  ChildRecord record;
  record.spec = child.spec;
  const auto& value = *child.value;
  const auto& metadata = value.noted.metadata;
  if (metadata || value.failed || value.placement || tells_places_) {
    const auto placed = tells_places_ ? child.placed() : std::span<const NodeId>();
    record.changes = counted(ChildChanges{metadata, value.failed ? value.why : std::string(), value.placement,
                                          std::vector<NodeId>(placed.begin(), placed.end())});
  }
  Generation latest;
  for (const auto& e : child.entries()) {
    if (!e.listed() || !is_up(e.node)) continue;
    if (e.role == Role::active && latest < e.generation()) {
      latest = e.generation();
      record.reason = e.reason;
    }
    record.instances.push_back({child.worker(e), e.role, e.state, e.generation()});
  }
  std::sort(record.instances.begin(), record.instances.end(),
            [](const Instance& a, const Instance& b) { return b.generation < a.generation; });
  return record;
}

std::vector<RegistryChange> Registry::take_changes(const std::function<bool(NodeId)>& is_up) {
  std::vector<RegistryChange> out;
  out.reserve(changed_.size() + gone_ids_.size());
  const auto tell = [&](Child& winner) {
    for (auto slot = winner.slot; slot != kNoSlot; slot = slots_[slot].loser) slots_[slot].changed = false;
    out.push_back({winner.spec->spec.id, record_of(winner, is_up)});
  };
  for (auto slot : std::exchange(changed_, {})) {
    auto& child = slots_[slot];
    if (child.changed && child.spec) tell(child.loses ? *winner(child.spec->spec.id) : child);
  }
  for (auto& id : std::exchange(gone_ids_, {})) {
    if (auto* next = winner(id)) {
      tell(*next);
    } else {
      out.push_back({std::move(id), std::nullopt});
    }
  }
  return out;
}

}  // namespace processhub::protocol
