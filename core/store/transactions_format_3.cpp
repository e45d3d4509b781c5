// The rules of Transactions for idempotency keys, views and the expiry of entities.
#include "core/store/transactions.hpp"

namespace processhub::store {

/// A key counts until it is purged, also after its expiry.
ReadKeys::Answer Transactions::on(const ReadKeys& read) {
  if (!has_format_3()) return {};
  ReadKeys::Answer answer;
  for (const auto& name : read.names)
    if (auto row = tables_.key(read.id, false, name)) answer.keys.push_back(std::move(*row));
  if (read.lists_below == 0) return answer;
  if (auto all = tables_.key_hashes(read.id, read.lists_below); all.size() < read.lists_below)
    answer.hashes = std::move(all);
  return answer;
}

ListKeys::Answer Transactions::on(const ListKeys& list) {
  if (!has_format_3()) return {};
  PageLimit page(list.most);
  return {.keys = tables_.keys(list.after, page), .more = page.more()};
}

KeyUse Transactions::check_key(const Message& message) {
  const auto known =
      message.key && has_format_3() ? tables_.key(message.receiver, true, message.key->name) : std::nullopt;
  if (!known) return KeyUse::first;
  return known->key.request == message.key->request ? KeyUse::repeated : KeyUse::reused;
}

void Transactions::send_with_commit(Message message) {
  message.sent = now_;
  const auto key = check_key(message);
  if (key == KeyUse::first) return enqueue(std::move(message));
  if (key == KeyUse::repeated) return;
  message.key = nullptr;
  message.delay = 0;
  message.error = kSentWithReusedKey;
  append(Box::dead, std::move(message));
}

void Transactions::write_keys_and_view(const Commit& commit) {
  for (const auto& key : commit.changes->keys)
    tables_.put_key(commit.by.id, false, key, now_ + key.retention);
  if (const auto& view = commit.changes->view)
    view->json.empty() ? tables_.erase_view(view->id) : tables_.put_view(*view, commit.revision);
}

std::vector<EntityRow> Transactions::examine(const EntityRange& range, std::string& next) {
  if (!has_format_3()) return {};
  PageLimit page(range.most);
  auto rows = tables_.entities(id_after(range.low()), {.prefix = range.type + '/'}, page);
  if (!rows.empty() && rows.size() == range.most) next = rows.back().id;
  return rows;
}

FindOutdated::Answer Transactions::on(const FindOutdated& find) {
  FindOutdated::Answer answer;
  for (auto& row : examine(find.range, answer.next)) {
    ++answer.examined;
    const auto shape = tables_.view_shape(row.id);
    const bool is_current =
        shape != 0 ? shape == find.shape
                   : tables_.entity(row.id, true)->record->find(find.shape_bytes()) != Bytes::npos;
    if (!is_current) answer.views.push_back({.id = std::move(row.id), .shape = shape});
  }
  return answer;
}

bool Transactions::is_awaited(const EntityRow& row) {
  if (tables_.leases().contains(row.lease) || row.due != 0 || tables_.inbox_has(row.id, 1, true)) return true;
  PageLimit one(1);
  return !tables_.messages(Box::dead, row.id, 0, true, one).empty();
}

/// The row stays until it is purged, so that a late retry of a call does not begin a new entity. Release 0.2
/// did not write the number of the newest call, which is about the time of that call.
void Transactions::clear(EntityRow& row) {
  row.empty_since = now_;
  row.due = 0;
  if (row.newest_call == 0) row.newest_call = node_now_ - std::min(node_now_, now_ - row.saved);
  tables_.clear_entity(row);
  tables_.drop_entry_set(row.id, true);
  tables_.erase_view(row.id);
  --tables_.counter(Counter::entities);
}

Expire::Answer Transactions::on(const Expire& expire) {
  Expire::Answer answer;
  for (auto& row : examine(expire.range, answer.next)) {
    if (row.saved > ago(expire.age) || is_awaited(row)) continue;
    clear(row);
    ++answer.cleared;
  }
  return answer;
}

EraseEnded::Answer Transactions::on(const EraseEnded& erase) {
  if (!has_format_3()) return {};
  EraseEnded::Answer answer;
  for (const auto& id : erase.ids) {
    const auto status = tables_.view_status(id);
    const bool has_ended = status == "completed" || status == "failed" || status == "cancelled";
    auto row = has_ended ? tables_.entity(id, false) : std::nullopt;
    if (!row || row->lease != 0 || row->empty_since != 0 || tables_.inbox_has(id, 1, false) ||
        row->saved + erase.keep > now_ + EraseEnded::kSoon) {
      answer.others.push_back(id);
    } else if (row->saved + erase.keep <= now_) {
      clear(*row);
      answer.erased.push_back(id);
    }
  }
  return answer;
}

}  // namespace processhub::store
