#include "core/runtime/views/registry_view.hpp"

#include <algorithm>
#include <bit>
#include <cstring>
#include <iterator>
#include <new>
#include <span>
#include <utility>

#include "core/base/containers.hpp"
#include "core/base/pooled_memory.hpp"

namespace processhub::runtime {

/// An Instance without saying its node twice.
struct RegistryView::Row {
  WorkerRef ref{};
  std::uint64_t epoch = 0;
  std::uint32_t restarts = 0;
  Role role = Role::none;
  InstanceState state = InstanceState::starting;

  bool serves() const { return role == Role::active && state == InstanceState::running; }
  Instance instance() const { return {ref, role, state, {epoch, restarts, ref.node}}; }
};

/// One id, immutable, in one piece of memory: behind the object lie its instances, the highest generation
/// first, and then the bytes of the id.
struct RegistryView::Entry {
  protocol::SpecPtr spec{};
  CountedPtr<protocol::ChildChanges> changes{};
  std::uint32_t id_size = 0;
  std::uint32_t row_count : 31 = 0;
  std::uint32_t durable : 1 = 0;

  /// Always room for one: the entry that follows when the child runs then fits into what an earlier one
  /// leaves.
  static std::size_t size_with(std::size_t rows, std::size_t id_size) {
    return sizeof(Entry) + std::max<std::size_t>(rows, 1) * sizeof(Row) + id_size;
  }
  static EntryPtr make(std::string_view id, protocol::ChildRecord&& record, FreeEntry free) {
    const auto& instances = record.instances;
    void* memory = free.from->allocate(size_with(instances.size(), id.size()), alignof(Entry));
    auto* entry = new (memory)
        Entry{std::move(record.spec), std::move(record.changes), static_cast<std::uint32_t>(id.size())};
    entry->row_count = static_cast<std::uint32_t>(instances.size()) & 0x7fffffffU;
    entry->durable = entry->spec->spec.kind->durable ? 1 : 0;
    auto* row = reinterpret_cast<Row*>(entry + 1);
    for (const auto& i : instances)
      new (row++) Row{i.ref, i.generation.epoch, i.generation.restarts, i.role, i.state};
    std::memcpy(static_cast<void*>(row), id.data(), id.size());
    return {entry, free};
  }

  std::span<const Row> rows() const { return {reinterpret_cast<const Row*>(this + 1), row_count}; }
  std::string_view id() const { return {reinterpret_cast<const char*>(rows().data() + row_count), id_size}; }
  bool has(const Metadata& wanted) const {
    return wanted.empty() ||
           processhub::detail::includes(protocol::metadata_of(*spec, changes.get()), wanted);
  }
  WorkerRef active() const {
    for (const auto& row : rows())
      if (row.serves()) return row.ref;
    return {};
  }
  /// For use outside the ReadSection.
  protocol::ChildRecord record() const {
    protocol::ChildRecord out{spec, changes, {}};
    for (const auto& row : rows()) out.instances.push_back(row.instance());
    return out;
  }
};

void RegistryView::FreeEntry::operator()(const Entry* entry) const {
  const auto size = Entry::size_with(entry->row_count, entry->id_size);
  entry->~Entry();
  from->deallocate(const_cast<Entry*>(entry), size, alignof(Entry));
}

/// hash 0: never used, a search ends here. A hash without an entry: the id was removed. The entry is written
/// before the hash, so who sees a new hash sees its entry; an entry of another id is skipped by comparing
/// ids.
struct RegistryView::Slot {
  std::atomic<std::uint64_t> hash{0};
  std::atomic<const Entry*> entry{nullptr};
};

struct RegistryView::Table {
  explicit Table(std::size_t capacity) : mask(capacity - 1), slots(std::make_unique<Slot[]>(capacity)) {}
  std::size_t capacity() const { return mask + 1; }

  /// The entry of `id` and where it is, or nulls. The entry returned is the one whose id was compared.
  std::pair<Slot*, const Entry*> find(std::string_view id, std::uint64_t hash) const {
    for (std::size_t i = hash & mask;; i = (i + 1) & mask) {
      auto& slot = slots[i];
      const auto seen = slot.hash.load();
      if (seen == 0) return {};
      if (seen != hash) continue;
      if (const auto* entry = slot.entry.load(); entry != nullptr && entry->id() == id) return {&slot, entry};
    }
  }
  /// Writer only; the entry is not in the table yet.
  void insert(EntryPtr entry, std::uint64_t hash) {
    std::size_t i = hash & mask;
    while (slots[i].hash.load() != 0 && !(slots[i].hash.load() == hash && slots[i].entry.load() == nullptr)) {
      i = (i + 1) & mask;
    }
    if (slots[i].hash.load() == 0) ++used;
    ++live;
    slots[i].entry.store(entry.release());
    slots[i].hash.store(hash);
  }
  /// Writer only: takes every entry out, with its hash, for the next table or the end.
  template <class F>
  void for_each_owned(FreeEntry free, F take) {
    for (std::size_t i = 0; i < capacity(); ++i) {
      const auto* entry = slots[i].entry.load(std::memory_order_relaxed);
      if (entry != nullptr) take(EntryPtr(entry, free), slots[i].hash.load(std::memory_order_relaxed));
    }
  }

  const std::size_t mask;
  std::size_t used = 0;  // slots with a hash, removed ids included
  std::size_t live = 0;
  const std::unique_ptr<Slot[]> slots;
};

ChildInfo to_info(const protocol::ChildRecord& record) {
  ChildInfo info{
      record.spec->spec.whole(), record.spec->uid, {record.instances.begin(), record.instances.end()}, {}};
  if (!record.changes) return info;
  if (record.changes->metadata) info.spec.metadata = *record.changes->metadata;
  info.failure = record.changes->failure;
  return info;
}

namespace {

constexpr std::size_t kSmallest = 8;
constexpr std::size_t kAppliedAtOnce = 16;

template <class Records>
std::vector<ChildInfo> to_infos(const Records& records) {
  std::vector<ChildInfo> out;
  out.reserve(records.size());
  for (const auto& record : records) out.push_back(to_info(record));
  return out;
}

void append_line(std::string& out, const ChildSpec& spec, const Instance* instance) {
  out += spec.id + " type=" + spec.type;
  if (!spec.tag.empty()) out += " tag=" + spec.tag;
  if (instance == nullptr) {
    out += " not running\n";
    return;
  }
  out += " ref=" + instance->ref.str() + " role=";
  out += to_string(instance->role);
  out += " state=";
  out += to_string(instance->state);
  out += " generation=" + instance->generation.str() + "\n";
}

}  // namespace

std::string dump_lines(const ChildInfo& child) {
  std::string out;
  if (child.instances.empty()) append_line(out, child.spec, nullptr);
  for (const auto& instance : child.instances) append_line(out, child.spec, &instance);
  return out;
}

RegistryView::RegistryView(NodeId self) : self_(self), memory_(std::make_unique<PooledMemory>()) {
  for (auto& table : tables_) table.store(std::make_unique<Table>(kSmallest).release());
}

RegistryView::~RegistryView() {
  for (auto& table : tables_) {
    const std::unique_ptr<Table> last(table.load());
    last->for_each_owned(free_, [](EntryPtr, std::uint64_t) {});
  }
}

[[gnu::flatten]] std::uint64_t RegistryView::hash_of(std::string_view id) {
  const auto hash = local_hash(id);
  return hash != 0 ? hash : 1;
}

void RegistryView::apply(std::vector<protocol::RegistryChange> changes) {
  for (std::size_t at = 0; at < changes.size(); at += kAppliedAtOnce)
    apply_some(std::span(changes).subspan(at, std::min(kAppliedAtOnce, changes.size() - at)));
  retired_entries_.reclaim();
  retired_tables_.reclaim();
}

/// A slot and its entry are in no cache, and only the one names the other. So all wait for their slots
/// together, then for their entries.
void RegistryView::apply_some(std::span<protocol::RegistryChange> changes) {
  const auto home = [this](std::uint64_t hash) {
    const auto* table = tables_[part_of(hash)].load();
    return &table->slots[hash & table->mask];
  };
  std::array<std::uint64_t, kAppliedAtOnce> hashes{};
  for (std::size_t i = 0; i < changes.size(); ++i) {
    hashes[i] = hash_of(changes[i].id);
    __builtin_prefetch(home(hashes[i]));
  }
  for (std::size_t i = 0; i < changes.size(); ++i) {
    const auto* entry = home(hashes[i])->entry.load();
    if (entry == nullptr) continue;
    __builtin_prefetch(entry);
    __builtin_prefetch(entry + 1);
  }
  for (std::size_t i = 0; i < changes.size(); ++i) {
    if (auto& change = changes[i]; change.record)
      put(change.id, hashes[i], std::move(*change.record));
    else
      erase(change.id, hashes[i]);
  }
}

void RegistryView::put(const std::string& id, std::uint64_t hash, protocol::ChildRecord&& record) {
  const auto [known, before] = tables_[part_of(hash)].load()->find(id, hash);
  const auto& parent = record.spec->spec.kind->parent;
  static const std::string kNone;
  note_parent(id, before != nullptr ? before->spec->spec.kind->parent : kNone, parent);
  auto entry = Entry::make(id, std::move(record), free_);
  if (entry->active().node == self_) local_.add(hash);
  if (auto* slot = known) {
    if (before->active().node == self_) local_.remove(hash);
    retired_entries_.add(EntryPtr(slot->entry.exchange(entry.release()), free_));
    return;
  }
  with_room(hash).insert(std::move(entry), hash);
  size_.store(size() + 1, std::memory_order_relaxed);
}

void RegistryView::erase(const std::string& id, std::uint64_t hash) {
  auto& table = *tables_[part_of(hash)].load();
  const auto [slot, before] = table.find(id, hash);
  if (slot == nullptr) return;
  --table.live;
  if (before->active().node == self_) local_.remove(hash);
  note_parent(id, before->spec->spec.kind->parent, {});
  retired_entries_.add(EntryPtr(slot->entry.exchange(nullptr), free_));
  size_.store(size() - 1, std::memory_order_relaxed);
}

void RegistryView::note_parent(const std::string& id, const std::string& before, const std::string& now) {
  if (before == now) return;
  families_.change([id, before, now](Families& families) {
    if (const auto family = families.find(before); family != families.end()) {
      family->second.erase(id);
      if (family->second.empty()) families.erase(family);
    }
    if (!now.empty()) families[now].insert(id);
  });
}

std::vector<ChildInfo> RegistryView::children_of(std::string_view parent) const {
  std::vector<ChildInfo> out;
  for (const auto& id : family({.parent = std::string(parent)}))
    if (auto child = lookup(id)) out.push_back(std::move(*child));
  return out;
}

std::vector<std::string> RegistryView::family(const ListFilter& filter) const {
  return families_.read([&](const Families& families) {
    std::vector<std::string> ids;
    const auto family = families.find(filter.parent);
    if (family == families.end()) return ids;
    for (auto id = family->second.upper_bound(filter.after); id != family->second.end(); ++id) {
      if (filter.limit > 0 && ids.size() == filter.limit) break;
      if (filter.wants(*id)) ids.push_back(*id);
    }
    return ids;
  });
}

/// Where the id goes. At most 5/8 of the slots carry a hash; a new table starts with a third at most and
/// forgets the removed ids.
RegistryView::Table& RegistryView::with_room(std::uint64_t hash) {
  auto& current = tables_[part_of(hash)];
  auto* table = current.load();
  if ((table->used + 1) * 8 <= table->capacity() * 5) return *table;
  auto next = std::make_unique<Table>(std::max(kSmallest, std::bit_ceil((table->live + 1) * 3)));
  table->for_each_owned(free_, [&](EntryPtr entry, std::uint64_t h) { next->insert(std::move(entry), h); });
  retired_tables_.add(std::unique_ptr<Table>(current.exchange(next.release())));
  return *current.load();
}

const RegistryView::Entry* RegistryView::find(std::string_view id, std::uint64_t hash) const {
  return tables_[part_of(hash)].load()->find(id, hash).second;
}

std::optional<WorkerRef> RegistryView::active_of(std::string_view id, std::uint64_t hash) const {
  const ReadSection reading;
  const auto* entry = find(id, hash);
  const auto active = entry != nullptr ? entry->active() : WorkerRef{};
  return active ? std::optional(active) : std::nullopt;
}

RegistryView::Active RegistryView::direct_to(std::string_view id, std::uint64_t hash) const {
  const ReadSection reading;
  const auto* entry = find(id, hash);
  return entry != nullptr ? Active{entry->active(), entry->durable != 0} : Active{};
}

std::optional<ChildInfo> RegistryView::lookup(std::string_view id) const {
  const auto hash = hash_of(id);
  std::optional<protocol::ChildRecord> record;
  {
    const ReadSection reading;
    if (const auto* entry = find(id, hash)) record = entry->record();
  }
  return record ? std::optional(to_info(*record)) : std::nullopt;
}

std::vector<Instance> RegistryView::instances(std::string_view id) const {
  const auto hash = hash_of(id);
  const ReadSection reading;
  const auto* entry = find(id, hash);
  std::vector<Instance> out;
  if (entry == nullptr) return out;
  for (const auto& row : entry->rows()) out.push_back(row.instance());
  return out;
}

/// Those that fit, or with a limit the first so many by id; in no order.
template <class Keep>
std::vector<const RegistryView::Entry*> RegistryView::pick(Keep keep, std::size_t limit) const {
  const auto before = [](const Entry* a, const Entry* b) { return a->id() < b->id(); };
  std::vector<const Entry*> out;
  const Entry* last = nullptr;  // of the first so many that were seen
  const auto cut = [&] {
    std::nth_element(out.begin(), out.begin() + static_cast<std::ptrdiff_t>(limit) - 1, out.end(), before);
    out.resize(limit);
    last = out.back();
  };
  for (const auto& current : tables_) {
    const auto* table = current.load();
    for (std::size_t i = 0; i < table->capacity(); ++i) {
      constexpr std::size_t kAhead = 24;
      if (const auto* soon = table->slots[(i + kAhead) & table->mask].entry.load())
        __builtin_prefetch(soon + 1);
      const auto* entry = table->slots[i].entry.load();
      if (entry == nullptr || !keep(*entry) || (last != nullptr && !before(entry, last))) continue;
      out.push_back(entry);
      if (limit > 0 && out.size() == 2 * limit) cut();
    }
  }
  if (limit > 0 && out.size() > limit) cut();
  return out;
}

/// Only records are copied while the writer is held up from freeing; sorting comes after.
template <class Keep>
std::vector<protocol::ChildRecord> RegistryView::collect(Keep keep) const {
  std::vector<protocol::ChildRecord> out;
  {
    const ReadSection reading;
    const auto kept = pick(keep, 0);
    out.reserve(kept.size());
    for (const auto* entry : kept) out.push_back(entry->record());
  }
  std::sort(out.begin(), out.end(),
            [](const auto& a, const auto& b) { return a.spec->spec.id < b.spec->spec.id; });
  return out;
}

std::vector<ChildInfo> RegistryView::list(NodeId only_on) const {
  return to_infos(collect([&](const Entry& entry) { return runs_on(entry.rows(), only_on); }));
}

std::vector<std::string> RegistryView::ids(const ListFilter& filter) const {
  if (!filter.parent.empty()) return family(filter);
  const auto is_on_top = [&](const std::string& parent) {
    return parent.empty() || !filter.reach.reaches(parent) || find(parent, hash_of(parent)) == nullptr;
  };
  const auto fits = [&](const Entry& entry) {
    const auto id = entry.id();
    return id > filter.after && (!filter.on_top || is_on_top(entry.spec->spec.kind->parent)) &&
           filter.wants(id) && runs_on(entry.rows(), filter.only_on) && entry.has(filter.metadata) &&
           (filter.tag.empty() || entry.spec->spec.kind->tag == filter.tag);
  };
  std::vector<std::string> out;
  {
    const ReadSection reading;
    for (const auto* entry : pick(fits, filter.limit)) out.emplace_back(entry->id());
  }
  std::sort(out.begin(), out.end());
  return out;
}

std::vector<ChildInfo> RegistryView::by_tag(std::string_view tag) const {
  return to_infos(collect([&](const Entry& entry) { return entry.spec->spec.kind->tag == tag; }));
}

std::vector<ChildInfo> RegistryView::by_metadata(const Metadata& wanted) const {
  return to_infos(collect([&](const Entry& entry) { return entry.has(wanted); }));
}

std::string RegistryView::dump() const {
  std::string out;
  for (const auto& record : collect([](const Entry&) { return true; })) out += dump_lines(to_info(record));
  return out;
}

}  // namespace processhub::runtime
