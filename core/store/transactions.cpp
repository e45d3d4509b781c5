#include "core/store/transactions.hpp"

#include <algorithm>
#include <iterator>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "core/api/sending.hpp"
#include "core/base/check.hpp"
#include "core/base/mutation.hpp"

namespace processhub::store {

Totals Transactions::totals() {
  const auto [messages, oldest] = tables_.count_messages(Box::waiting);
  static const auto all = std::make_shared<const std::string>(kPartitions, '1');
  return {.entities = tables_.counter(Counter::entities),
          .messages = messages,
          .oldest_age = messages != 0 ? ago(oldest) : 0,
          .dead_letters = tables_.count_messages(Box::dead).first,
          .reminders_due = !tables_.due_entities({all, 0, {}, 1}, node_now_ + kWakeAhead).empty(),
          .delayed = has_format_3() ? tables_.count_messages(Box::delayed).first : 0,
          .delayed_due = has_format_3() && !tables_.due_messages(*all, now_ + kWakeAhead, 1).empty()};
}

// -- leases and entities

bool Transactions::passes_fence(const Writer& by) {
  const auto lease = tables_.leases().find(by.lease);
  if (lease == tables_.leases().end() || lease->second.node != by.uid.origin) return false;
  if (by.batch < lease->second.batch && !mutated(Mutation::late_batches_count)) return false;
  lease->second.batch = by.batch;
  return true;
}

std::optional<EntityRow> Transactions::held_row(const Writer& by) {
  auto row = tables_.leases().contains(by.lease) ? tables_.entity(by.id, false) : std::nullopt;
  return row && row->lease == by.lease && row->activation == by.uid.counter ? row : std::nullopt;
}

void Transactions::expire_leases(const std::vector<NodeId>& vouched) {
  auto& leases = tables_.leases();
  // A lease from the future was renewed before the clock was set back.
  const auto is_older = [this](const Lease& lease, std::uint64_t age) {
    return lease.renewed < ago(age) || lease.renewed > now_ + age;
  };
  std::map<NodeId, std::uint64_t> latest;
  for (const auto& [number, lease] : leases) latest[lease.node] = std::max(latest[lease.node], lease.renewed);
  for (auto& [number, lease] : leases)
    if (is_older(lease, kVouchedAge) && lease.renewed == latest[lease.node] &&
        std::ranges::count(vouched, lease.node) != 0)
      lease.renewed = ago(kVouchedAge);
  std::erase_if(leases, [&](const auto& one) { return is_older(one.second, kLeaseTime); });
}

KeepLease::Answer Transactions::on(const KeepLease& keep) {
  auto& leases = tables_.leases();
  for (const auto number : keep.end) leases.erase(number);
  KeepLease::Answer answer;
  if (keep.node) {
    const auto own = leases.find(keep.lease);
    answer.lease = own != leases.end() && own->second.node == keep.node ? keep.lease : draw();
    leases.try_emplace(answer.lease, Lease{answer.lease, keep.node}).first->second.renewed = now_;
  }
  expire_leases(keep.vouched);
  for (const auto& [number, lease] : leases) answer.leases.push_back(lease);
  return answer;
}

Activate::Answer Transactions::on(const Activate& activate) {
  const auto& by = activate.by;
  if (!passes_fence(by)) return {.outcome = Outcome::outdated};
  auto row = tables_.entity(by.id, true).value_or(EntityRow{.id = by.id, .empty_since = now_});
  const bool is_own = row.lease == by.lease;
  if (is_own && row.activation > by.uid.counter) return {.outcome = Outcome::outdated};
  const auto holder = tables_.leases().find(row.lease);
  if (!is_own && holder != tables_.leases().end() && !mutated(Mutation::ignores_leases))
    return {.outcome = Outcome::taken, .holder = {row.activation, 0, holder->second.node}};
  row.lost = is_own ? row.lost && row.activation == by.uid.counter : row.lease != 0;
  row.lease = by.lease;
  row.activation = by.uid.counter;
  Activate::Answer answer{
      .revision = row.revision, .record = std::exchange(row.record, nullptr), .was_holder_lost = row.lost};
  answer.forgotten = std::max(forgotten_calls(), answer.record ? 0 : row.newest_call);
  tables_.put_entity(row);
  return answer;
}

Release::Answer Transactions::on(const Release& release) {
  if (auto row = passes_fence(release.by) ? held_row(release.by) : std::nullopt) {
    row->lease = 0;
    row->revision == 0 ? tables_.erase_entity(row->id) : tables_.put_entity(*row);
  }
  return {.has_messages = tables_.inbox_has(release.by.id, 1, false)};
}

ReadRevision::Answer Transactions::on(const ReadRevision& read) {
  const auto row = tables_.entity(read.id, false);
  return {.revision = row ? row->revision : 0};
}

// -- saves

Commit::Answer Transactions::on(const Commit& commit) {
  const auto answer = save(commit);
  if (commit.changes->releases) on(Release{commit.by});
  return answer;
}

Commit::Answer Transactions::save(const Commit& commit) {
  const auto& [by, revision, changes] = commit;
  auto entity = by.is_entity() && passes_fence(by) ? held_row(by) : std::nullopt;
  const auto child = by.is_entity() ? std::nullopt : tables_.child_head(by.uid);
  if (by.is_entity() && !entity) return {Outcome::outdated};
  if (!entity && (!child || child->generation < by.generation)) return {Outcome::erased};
  if (child && by.generation < child->generation) return {Outcome::outdated, child->generation};
  const auto stored = entity ? entity->revision : child->revision;
  if (stored == revision) return {};
  const auto is_there = [&, &id = by.id](const TakenMessage& taken) {
    return tables_.has_message(id, taken);
  };
  if (stored + 1 != revision || !std::ranges::all_of(changes->taken, is_there))
    return {.outcome = Outcome::conflict};

  entity ? save_entity(std::move(*entity), revision, *changes)
         : tables_.save_child(by.uid, revision, changes->record);
  if (changes->drops_entries) tables_.drop_entry_set(by.id, by.is_entity());
  for (const auto table : changes->dropped_tables)
    tables_.erase_table(tables_.entry_set_of(by.id, by.is_entity()), table);
  write_entries(by.id, by.is_entity(), changes->entries);
  const auto stop = has_format_3() ? changes->drops_delayed_below : 0;
  if (stop != 0) tables_.erase_delayed(by.id, stop);
  if (stop != 0 && stop != kLastNumber)
    tables_.erase_delivered(by.id, stop, tables_.first_number(by.id, stop));
  for (const auto& taken : changes->taken)
    if (!mutated(Mutation::keeps_taken_messages)) tables_.erase_message(Box::waiting, by.id, taken.number);
  for (const auto& message : changes->sent) send_with_commit(message);
  if (has_format_3()) write_keys_and_view(commit);
  return {};
}

void Transactions::save_entity(EntityRow row, std::uint64_t revision, const Changes& changes,
                               std::uint64_t saved) {
  PH_CHECK(revision == row.revision + 1);
  if (const bool was_empty = row.empty_since != 0; was_empty != changes.empty)
    was_empty ? ++tables_.counter(Counter::entities) : --tables_.counter(Counter::entities);
  row.revision = revision;
  row.record = changes.record;
  row.saved = saved != 0 ? std::min(saved, now_) : now_;
  row.due = changes.next_reminder;
  row.empty_since = changes.empty ? now_ : 0;
  row.newest_call = changes.newest_call;
  tables_.put_entity(row);
}

// -- entries

void Transactions::write_entries(const std::string& owner, bool of_entity,
                                 const std::vector<TableEntry>& entries) {
  if (entries.empty()) return;
  auto set = tables_.entry_set_of(owner, of_entity);
  if (set == 0) tables_.add_entry_set({set = draw(), owner, of_entity});
  for (const auto& entry : entries) tables_.put_entry(set, entry);
}

ReadEntries::Answer Transactions::on(const ReadEntries& read) {
  const auto& by = read.by;
  const auto child = by.is_entity() ? std::nullopt : tables_.child_head(by.uid);
  if (by.is_entity() ? !held_row(by) : !child || child->generation != by.generation)
    return {.outcome = Outcome::outdated};
  PageLimit page(kEntriesPage);
  const auto set = tables_.entry_set_of(by.id, by.is_entity());
  return {.entries = tables_.entries({set, read.table, read.key}, page), .more = page.more()};
}

ListEntries::Answer Transactions::on(const ListEntries& list) {
  PageLimit page(list.most);
  ListEntries::Answer answer;
  for (auto set = tables_.next_entry_set(list.set); set && !page.more();
       set = tables_.next_entry_set(set->number + 1)) {
    auto entries = tables_.entries(set->number == list.set ? list : ListEntries{set->number}, page);
    if (entries.empty()) continue;
    answer.entry_sets.emplace_back(*set).entries = static_cast<std::uint32_t>(entries.size());
    std::ranges::move(entries, std::back_inserter(answer.entries));
  }
  answer.more = page.more();
  return answer;
}

// -- messages

void Transactions::append(Box box, Message message) {
  if (!has_format_3()) message.origin.clear();
  message.number = draw();
  tables_.put_message(box, message);
}

/// In format 2, the receiver takes a delayed message from its inbox into its record.
void Transactions::enqueue(Message message) {
  if (const auto key = std::exchange(message.key, nullptr); key && has_format_3())
    tables_.put_key(message.receiver, true, *key, now_ + key->retention);
  if (message.delay == 0 || !has_format_3()) return append(Box::waiting, std::move(message));
  message.attempts = 0;
  message.error.clear();
  append(Box::delayed, std::move(message));
}

DeliverDue::Answer Transactions::on(const DeliverDue& deliver) {
  if (!has_format_3()) return {};
  DeliverDue::Answer answer;
  std::set<std::string> receivers;
  PageLimit page(deliver.most);
  for (const auto& [due, number, receiver] :
       tables_.due_messages(*deliver.partitions, now_, deliver.most + 1)) {
    PageLimit one(1);
    auto message = std::move(tables_.messages(Box::delayed, receiver, number - 1, true, one).at(0));
    if (!page.takes(message.body.size())) break;
    tables_.erase_message(Box::delayed, receiver, number);
    message.delay = 0;
    message.sent = now_;
    message.number = draw();
    tables_.put_delivered(message, number);
    receivers.insert(receiver);
  }
  answer.ids.assign(receivers.begin(), receivers.end());
  if ((answer.more = page.more())) return answer;
  for (const auto& next : tables_.due_messages(*deliver.partitions, now_ + kWakeAhead, 1))
    answer.next_in = next.due - now_;
  return answer;
}

ReadInbox::Answer Transactions::on(const ReadInbox& read) {
  PageLimit page(kInboxPage);
  return {
      .messages = tables_.messages(Box::waiting, read.id, 0, true, page), .more = page.more(), .now = now_};
}

Send::Answer Transactions::on(const Send& send) {
  if (send.message->key && !has_format_3()) return {.outcome = Outcome::conflict};
  if (tables_.has_send(send) && !mutated(Mutation::sends_twice)) return {};
  if (const auto key = check_key(*send.message); key != KeyUse::first)
    return key == KeyUse::reused ? Send::Answer{.outcome = Outcome::taken} : Send::Answer{.is_repeat = true};
  if (send.number < tables_.settled_of(send.caller) || send.number <= forgotten_calls())
    return {.outcome = Outcome::unknown};
  if (tables_.inbox_has(send.message->receiver, send.inbox_limit, send.message->delay != 0))
    return {.outcome = Outcome::full};
  tables_.add_send(send, now_);
  auto message = *send.message;
  message.sent = now_;
  enqueue(std::move(message));
  return {};
}

std::optional<Message> Transactions::message_at(Box box, const std::string& receiver,
                                                const TakenMessage& which) {
  PageLimit one(1);
  auto found = tables_.messages(box, receiver, which.number - 1, true, one);
  if (found.empty() || found[0].number != which.number || found[0].tag != which.tag) return std::nullopt;
  return std::move(found[0]);
}

Postpone::Answer Transactions::on(const Postpone& postpone) {
  auto found = message_at(Box::waiting, postpone.id, postpone.message);
  if (!found || found->attempts > postpone.attempts) return {};
  auto& message = *found;
  message.attempts = postpone.attempts;
  message.retry_at = postpone.retry_at;
  message.error = postpone.error;
  if (postpone.dead) tables_.erase_message(Box::waiting, message.receiver, message.number);
  tables_.put_message(postpone.dead ? Box::dead : Box::waiting, message);
  return {};
}

Resolve::Answer Transactions::on(const Resolve& resolve) {
  for (const auto box : {Box::dead, Box::waiting, Box::delayed}) {
    if (box == Box::delayed && !has_format_3()) break;
    auto message = resolve.number != 0 ? message_at(box, resolve.receiver, {resolve.number, resolve.tag})
                                       : tables_.find_message(box, resolve.tag);
    if (!message || (!resolve.receiver.empty() && resolve.receiver != message->receiver)) continue;
    Resolve::Answer answer{.receiver = message->receiver};
    if (!resolve.retry || box == Box::dead) tables_.erase_message(box, message->receiver, message->number);
    if (const auto to = resolve.retry ? std::nullopt : SentOrigin::parse(message->origin).reply_to)
      append(Box::waiting, {to->id, 0, std::string(kDroppedTag) + message->tag, std::string(kAnswerMessage),
                            dropped_body(to->label), 0, now_});
    message->retry_at = 0;
    if (resolve.retry && box == Box::waiting) tables_.put_message(box, *message);
    if (resolve.retry && box == Box::dead) {
      message->attempts = 0;
      append(Box::waiting, std::move(*message));
    }
    return answer;
  }
  return {.outcome = Outcome::unknown};
}

/// The merged page is full no later than the page of either table, so it skips no message.
ListMessages::Answer Transactions::on(const ListMessages& list) {
  ListMessages::Answer answer{.now = now_};
  std::vector<Message> found;
  const auto read = [&](Box box) {
    PageLimit page(list.most);
    std::ranges::move(tables_.messages(box, list.after_receiver, list.after_number, false, page),
                      std::back_inserter(found));
    answer.more = answer.more || page.more();
  };
  read(list.dead ? Box::dead : Box::waiting);
  if (!list.dead && has_format_3()) read(Box::delayed);
  std::ranges::sort(found, {}, [](const Message& message) {
    return std::tuple(partition_of(message.receiver), std::string_view(message.receiver), message.number);
  });
  PageLimit page(list.most);
  for (auto& message : found)
    if (page.takes(message.body.size())) answer.messages.push_back(std::move(message));
  answer.more = answer.more || page.more();
  return answer;
}

// -- polls

/// One probe for each receiver, and one for each run of partitions that is skipped.
FindReceivers::Answer Transactions::on(const FindReceivers& find) {
  if (find.strays && !has_format_3()) return {};
  FindReceivers::Answer answer;
  Tables::Place after{find.after.empty() ? 0 : partition_of(find.after), find.after};
  while (auto next = tables_.next_receiver(after, find.strays)) {
    const auto selected = find.partitions->find('1', next->first);
    if (selected == std::string::npos) break;
    if (selected != next->first) {
      after = {static_cast<std::uint32_t>(selected), {}};
      continue;
    }
    if ((answer.more = answer.ids.size() == find.most)) break;
    answer.ids.push_back(next->second);
    after = std::move(*next);
  }
  return answer;
}

MarkStrays::Answer Transactions::on(const MarkStrays& mark) {
  if (!has_format_3()) return {};
  MarkStrays::Answer answer;
  for (const auto& id : mark.ids)
    if (!(mark.stray && tables_.has_living_child(id)) && tables_.mark_stray(id, mark.stray))
      answer.ids.push_back(id);
  return answer;
}

FindDue::Answer Transactions::on(const FindDue& find) {
  FindDue::Answer answer;
  for (auto& row : tables_.due_entities(find, node_now_ + kWakeAhead)) {
    answer.last_due = row.due;
    answer.ids.push_back(std::move(row.id));
  }
  answer.more = answer.ids.size() == find.most;
  return answer;
}

// -- housekeeping

/// Only calls older than kRetention are purged, so that is the highest number after the clock was set back.
std::uint64_t& Transactions::forgotten_calls() {
  auto& forgotten = tables_.counter(Counter::forgotten);
  if (forgotten > node_now_ + kClockSlack) forgotten = node_now_ - std::min(node_now_, kRetention);
  return forgotten;
}

/// A caller whose clock is far ahead must not lock out all others.
void Transactions::forget_calls(std::uint64_t up_to) {
  auto& forgotten = forgotten_calls();
  forgotten = std::max(forgotten, std::min(up_to, node_now_));
}

Purge::Answer Transactions::on(const Purge& purge) {
  Purge::Answer answer;
  answer.tombstones = tables_.purge_tombstones(ago(purge.tombstone_age), purge.rows);
  const auto entities = tables_.empty_entities(ago(purge.age), purge.rows);
  for (const auto& row : entities) {
    forget_calls(row.newest_call);
    tables_.erase_entity(row.id);
  }
  const auto sends = tables_.purge_sends(ago(purge.age), purge.rows);
  for (const auto number : sends) forget_calls(number);
  answer.more = tables_.purge_entries() || answer.tombstones == purge.rows || entities.size() == purge.rows ||
                sends.size() == purge.rows;
  if (has_format_3() && tables_.purge_keys(now_, purge.rows) == purge.rows) answer.more = true;
  return answer;
}

KeepTombstone::Answer Transactions::on(const KeepTombstone& keep) {
  tables_.keep_tombstone(keep.uid);
  return {};
}

// -- tools

ListEntities::Answer Transactions::on(const ListEntities& list) {
  PageLimit page(list.most);
  ListEntities::Answer answer{.now = now_};
  const auto from = std::max(list.prefix, id_after(list.after));
  for (auto& row : tables_.entities(from, list, page)) {
    const auto holder = tables_.leases().find(row.lease);
    const auto node = holder != tables_.leases().end() ? holder->second.node : NodeId();
    answer.rows.push_back(
        {{}, std::move(row.id), nullptr, {0, 0, node}, false, row.revision, row.saved, row.record});
  }
  answer.more = page.more();
  return answer;
}

Import::Answer Transactions::on(const Import& import) {
  const auto& contents = *import.contents;
  if (contents.needs_format_3() && !has_format_3()) return {.outcome = Outcome::conflict};
  if (tables_.counter(Counter::import) == contents.name) return {};
  if (const auto has = totals(); tables_.has_entities() || has.messages + has.dead_letters + has.delayed != 0)
    return {.outcome = Outcome::taken};
  for (const auto& owner : contents.owners)
    if (owner.uid && tables_.has_living_child(owner.id)) return {Outcome::taken, owner.id};
  tables_.counter(Counter::import) = contents.name;
  for (const auto& owner : contents.owners) {
    if (owner.uid)
      tables_.put_child({owner.uid, owner.id, owner.spec, {1, 0, owner.uid.origin}}, tables_.next_change());
    if (owner.uid && owner.record) tables_.save_child(owner.uid, 1, owner.record);
    if (!owner.uid)
      save_entity({.id = owner.id, .empty_since = now_}, 1, {owner.record, owner.next_reminder}, owner.saved);
    write_entries(owner.id, !owner.uid, owner.entries);
  }
  for (const auto& message : contents.messages) enqueue(message);
  for (const auto& message : contents.dead_letters) append(Box::dead, message);
  for (const auto& row : contents.keys) tables_.put_key(row.receiver, row.of_send, row.key, row.expires);
  for (const auto& view : contents.views) tables_.put_view(view, 1);
  return {};
}

}  // namespace processhub::store
