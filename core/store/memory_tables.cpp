#include "core/store/memory_tables.hpp"

#include <algorithm>
#include <iterator>

#include "core/api/msgpack_json.hpp"
#include "core/base/check.hpp"

namespace processhub::store {

namespace {

MemoryTables::MessageKey key_of(const std::string& receiver, std::uint64_t number) {
  return {receiver.empty() ? 0 : partition_of(receiver), receiver, number};
}

}  // namespace

// -- entities

std::optional<EntityRow> MemoryTables::entity(const std::string& id, bool with_record) {
  const auto found = entities_.find(id);
  if (found == entities_.end()) return std::nullopt;
  auto row = found->second;
  if (!with_record) row.record = nullptr;
  return row;
}

void MemoryTables::put_entity(const EntityRow& row) {
  auto& stored = entities_[row.id];
  // A row passes to another lease only after its release, or after the end of the lease that held it.
  PH_CHECK_COSTLY(row.lease == stored.lease || row.lease == 0 || !leases_.contains(stored.lease));
  auto record = row.record ? row.record : stored.record;
  stored = row;
  stored.record = std::move(record);
}

std::vector<EntityRow> MemoryTables::entities(const std::string& from, const ListEntities& list,
                                              PageLimit& page) {
  std::vector<EntityRow> rows;
  for (auto at = entities_.lower_bound(from); at != entities_.end() && at->first.starts_with(list.prefix);
       ++at) {
    if (at->second.empty_since != 0) continue;
    if (!page.takes(list.with_records ? at->second.record->size() : 0)) break;
    rows.push_back(*entity(at->first, list.with_records));
  }
  return rows;
}

std::vector<EntityRow> MemoryTables::due_entities(const FindDue& find, std::uint64_t until) {
  std::vector<EntityRow> rows;
  for (const auto& [id, row] : entities_)
    if (row.due != 0 && row.due <= until && std::tie(row.due, id) > std::tie(find.after_due, find.after) &&
        find.partitions->at(partition_of(id)) == '1')
      rows.push_back(row);
  std::ranges::stable_sort(rows, {}, &EntityRow::due);
  rows.resize(std::min<std::size_t>(rows.size(), find.most));
  return rows;
}

std::vector<EntityRow> MemoryTables::empty_entities(std::uint64_t since, std::uint32_t most) {
  std::vector<EntityRow> rows;
  for (const auto& [id, row] : entities_)
    if (row.empty_since != 0 && row.empty_since <= since && !leases_.contains(row.lease) &&
        rows.size() < most)
      rows.push_back(row);
  return rows;
}

bool MemoryTables::has_entities() {
  return std::ranges::any_of(entities_, [this](const auto& one) {
    return one.second.empty_since == 0 || leases_.contains(one.second.lease);
  });
}

// -- messages

std::vector<Message> MemoryTables::messages(Box box, const std::string& receiver, std::uint64_t number,
                                            bool of_one_receiver, PageLimit& page) {
  std::vector<Message> found;
  const auto& all = table(box);
  for (auto at = all.upper_bound(key_of(receiver, number)); at != all.end(); ++at) {
    const auto& message = at->second;
    if ((of_one_receiver && message.receiver != receiver) || !page.takes(message.body.size())) break;
    found.push_back(message);
  }
  return found;
}

bool MemoryTables::has_message(const std::string& receiver, const TakenMessage& which) {
  const auto found = table(Box::waiting).find(key_of(receiver, which.number));
  return found != table(Box::waiting).end() && found->second.tag == which.tag;
}

std::optional<Message> MemoryTables::find_message(Box box, const std::string& tag) {
  for (const auto& [key, message] : table(box))
    if (message.tag == tag) return message;
  return std::nullopt;
}

void MemoryTables::put_message(Box box, const Message& message) {
  table(box)[key_of(message.receiver, message.number)] = message;
  if (box == Box::delayed) due_.insert({message.sent + message.delay, message.number, message.receiver});
}

void MemoryTables::erase_message(Box box, const std::string& receiver, std::uint64_t number) {
  const auto erased = table(box).extract(key_of(receiver, number));
  if (!erased) return;
  if (box == Box::waiting) {
    strays_.erase(receiver);
    delayed_as_.erase(erased.key());
  }
  if (box == Box::delayed) due_.erase({erased.mapped().sent + erased.mapped().delay, number, receiver});
}

std::optional<Tables::Place> MemoryTables::next_receiver(const Place& after, bool strays) {
  const auto& all = table(Box::waiting);
  for (auto at = all.upper_bound({after.first, after.second, kLastNumber}); at != all.end(); ++at)
    if (strays_.contains(at->second.receiver) == strays)
      return Place{std::get<0>(at->first), at->second.receiver};
  return std::nullopt;
}

bool MemoryTables::inbox_has(const std::string& receiver, std::uint64_t at_least, bool with_delayed) {
  const auto size = [&](Box box) {
    return static_cast<std::uint64_t>(std::distance(table(box).lower_bound(key_of(receiver, 0)),
                                                    table(box).upper_bound(key_of(receiver, kLastNumber))));
  };
  return size(Box::waiting) + (with_delayed ? size(Box::delayed) : 0) >= at_least;
}

std::pair<std::uint64_t, std::uint64_t> MemoryTables::count_messages(Box box) {
  std::pair<std::uint64_t, std::uint64_t> counted{0, kLastNumber};
  for (auto at = table(box).begin(); at != table(box).end() && counted.first < kMostCounted; ++at)
    counted = {counted.first + 1, std::min(counted.second, at->second.sent)};
  return counted;
}

std::vector<DueMessage> MemoryTables::due_messages(const std::string& partitions, std::uint64_t until,
                                                   std::uint32_t most) {
  std::vector<DueMessage> found;
  for (auto at = due_.begin(); at != due_.end() && at->due <= until && found.size() < most; ++at)
    if (partitions.at(partition_of(at->receiver)) == '1') found.push_back(*at);
  return found;
}

void MemoryTables::erase_delayed(const std::string& receiver, std::uint64_t below) {
  const auto& all = table(Box::delayed);
  const auto end = all.lower_bound(key_of(receiver, below));
  for (auto at = all.lower_bound(key_of(receiver, 0)); at != end;)
    erase_message(Box::delayed, receiver, (at++)->second.number);
}

void MemoryTables::put_delivered(const Message& message, std::uint64_t delayed_as) {
  put_message(Box::waiting, message);
  delayed_as_[key_of(message.receiver, message.number)] = delayed_as;
}

std::uint64_t MemoryTables::first_number(const std::string& receiver, std::uint64_t number) {
  const auto found = delayed_as_.find(key_of(receiver, number));
  return found != delayed_as_.end() ? found->second : number;
}

void MemoryTables::erase_delivered(const std::string& receiver, std::uint64_t behind, std::uint64_t below) {
  const auto end = delayed_as_.upper_bound(key_of(receiver, kLastNumber));
  for (auto at = delayed_as_.upper_bound(key_of(receiver, behind)); at != end;)
    if (const auto& [key, delayed_as] = *at++; delayed_as < below)
      erase_message(Box::waiting, receiver, std::get<2>(key));
}

bool MemoryTables::mark_stray(const std::string& receiver, bool stray) {
  return stray ? inbox_has(receiver, 1, false) && strays_.insert(receiver).second
               : strays_.erase(receiver) != 0;
}

// -- the numbers of sends

std::uint64_t MemoryTables::settled_of(std::uint64_t caller) {
  const auto after = sends_.upper_bound({caller, kLastNumber});
  return after != sends_.begin() && std::prev(after)->first.first == caller ? std::prev(after)->second.settled
                                                                            : 0;
}

void MemoryTables::add_send(const Send& send, std::uint64_t now) {
  sends_.erase(sends_.lower_bound({send.caller, 0}), sends_.lower_bound({send.caller, send.settled}));
  sends_[{send.caller, send.number}] = {send.settled, now};
}

std::vector<std::uint64_t> MemoryTables::purge_sends(std::uint64_t added_by, std::uint32_t most) {
  std::vector<std::uint64_t> numbers;
  std::erase_if(sends_, [&](const auto& send) {
    if (send.second.added > added_by || numbers.size() == most) return false;
    numbers.push_back(send.first.second);
    return true;
  });
  return numbers;
}

// -- entries

std::uint64_t MemoryTables::entry_set_of(const std::string& owner, bool of_entity) {
  for (const auto& [number, set] : sets_)
    if (set.owner == owner && set.of_entity == of_entity) return number;
  return 0;
}

std::optional<EntrySet> MemoryTables::next_entry_set(std::uint64_t from) {
  const auto next = sets_.lower_bound(from);
  return next != sets_.end() ? std::optional(next->second) : std::nullopt;
}

void MemoryTables::drop_entry_set(const std::string& owner, bool of_entity) {
  const auto set = entry_set_of(owner, of_entity);
  sets_.erase(set);
  entries_.erase(entries_.lower_bound({set, 0, {}}), entries_.lower_bound({set + 1, 0, {}}));
}

void MemoryTables::put_entry(std::uint64_t set, const TableEntry& entry) {
  if (entry.value)
    entries_[{set, entry.table, entry.key}] = *entry.value;
  else
    entries_.erase({set, entry.table, entry.key});
}

void MemoryTables::erase_table(std::uint64_t set, std::uint32_t table) {
  entries_.erase(entries_.lower_bound({set, table, {}}), entries_.lower_bound({set, table + 1, {}}));
}

std::vector<TableEntry> MemoryTables::entries(const ListEntries& after, PageLimit& page) {
  std::vector<TableEntry> found;
  for (auto at = entries_.upper_bound({after.set, after.table, after.key}); at != entries_.end(); ++at) {
    const auto& [set, table, key] = at->first;
    if (set != after.set || !page.takes(at->second.size())) break;
    found.push_back({table, key, at->second});
  }
  return found;
}

// -- keys

std::optional<KeyRow> MemoryTables::key(const std::string& receiver, bool of_send, const KeyName& name) {
  const auto found = keys_.find({key_of(receiver, of_send ? 1 : 0), name});
  return found != keys_.end() ? std::optional(found->second) : std::nullopt;
}

void MemoryTables::put_key(const std::string& receiver, bool of_send, const Key& key, std::uint64_t expires) {
  auto& row = keys_[{key_of(receiver, of_send ? 1 : 0), key.name}] = {receiver, of_send, key, expires};
  row.key.retention = 0;
}

std::vector<KeyRow> MemoryTables::keys(const KeyRow& after, PageLimit& page) {
  std::vector<KeyRow> found;
  for (auto at = keys_.upper_bound({key_of(after.receiver, after.of_send ? 1 : 0), after.key.name});
       at != keys_.end() && page.takes(at->second.key.answer.size()); ++at)
    found.push_back(at->second);
  return found;
}

std::vector<std::uint32_t> MemoryTables::key_hashes(const std::string& receiver, std::uint32_t most) {
  std::vector<std::uint32_t> hashes;
  const auto of_calls = key_of(receiver, 0);
  for (auto at = keys_.lower_bound({of_calls, {}});
       at != keys_.end() && at->first.first == of_calls && hashes.size() < most; ++at)
    hashes.push_back(hash_of_key(at->first.second.caller, at->first.second.key));
  return hashes;
}

std::uint64_t MemoryTables::purge_keys(std::uint64_t now, std::uint32_t most) {
  std::uint64_t count = 0;
  return std::erase_if(keys_, [&](const auto& one) { return one.second.expires <= now && count++ < most; });
}

// -- views

std::string MemoryTables::view_status(const std::string& id) {
  const auto status = views_.contains(id) ? Json::parse(views_.at(id).json).value("status", Json()) : Json();
  return status.is_string() ? status.get<std::string>() : std::string();
}

std::vector<View> MemoryTables::views(const ListViews& list, PageLimit& page) {
  std::map<MessageKey, const View*> sorted;
  for (const auto& [id, view] : views_) sorted[key_of(id, 0)] = &view;
  std::vector<View> found;
  for (auto at = sorted.upper_bound(key_of(list.after, 0));
       at != sorted.end() && page.takes(at->second->json.size()); ++at)
    found.push_back(*at->second);
  return found;
}

std::vector<View> MemoryTables::views(const FindViews& find, PageLimit& page) {
  std::vector<View> found;
  for (auto at = views_.lower_bound(find.first()); at != views_.end() && at->first.starts_with(find.prefix);
       ++at) {
    const auto& view = at->second;
    if (view.type != find.type) continue;
    auto fields = Json::parse(view.json);
    const auto holds = [&](const FindViews::Condition& one) { return fields[one.field].dump() == one.json; };
    if (!std::ranges::all_of(find.equal, holds)) continue;
    if (!page.takes(view.json.size())) break;
    found.push_back(view);
  }
  return found;
}

}  // namespace processhub::store
