#include "core/runtime/admin/staged_import.hpp"

#include <algorithm>
#include <chrono>
#include <tuple>

#include "core/base/clock.hpp"
#include "core/runtime/admin/admin_verbs.hpp"
#include "core/runtime/admin/export_lines.hpp"
#include "core/worker/durable/record.hpp"

namespace processhub::runtime {

/// The error is that of the class; other mistakes throw.
Result<void> StagedImport::Draft::add(const AdminHub& hub, const Json& line, bool lenient) {
  constexpr std::size_t kOverhead = 256;  // of a line in memory, roughly
  bytes += kOverhead;
  if (views.add(line, bytes)) return {};
  if (line.contains("key_of")) {
    const auto& row = contents.keys.emplace_back(key_of_line(line));
    bytes += row.key.answer.size() + 2 * (row.key.name.key.size() + row.key.name.caller.size());
    if (!keys.emplace(row.receiver, row.of_send, row.key.name).second)
      throw BadRequest("an earlier line has this idempotency key of '" + row.receiver + "', too");
    return {};
  }
  if (line.contains("to")) {
    auto& to = line.value("dead", Json()) == true ? contents.dead_letters : contents.messages;
    bytes += to.emplace_back(message_of_line(line)).body.size();
    if (!tags.insert(to.back().tag).second)
      throw BadRequest("an earlier message has the tag '" + to.back().tag + "', too");
    return {};
  }
  if (const bool of_entity = line.contains("entry_of_entity"); of_entity || line.contains("entry_of_child")) {
    auto entry = entry_of_line(line);
    const std::string id = line[of_entity ? "entry_of_entity" : "entry_of_child"];
    const auto owner = owners.find({of_entity, id});
    if (owner == owners.end()) throw BadRequest("no line before this entry has its owner '" + id + "'");
    bytes += entry.key.size() + entry.value->size();
    contents.owners[owner->second].entries.push_back(std::move(entry));
    return {};
  }
  const auto& owner = contents.owners.emplace_back(owner_of_line(line, {origin, lines + 1}, 0));
  if (!owners.try_emplace({!owner.uid, owner.id}, contents.owners.size() - 1).second)
    throw BadRequest("an earlier line has '" + owner.id + "', too");
  views.add_owner(line, contents.owners.size() - 1);
  bytes += owner.record ? owner.record->size() : 0;
  return check_with_class(hub, owner, lenient);
}

std::unique_ptr<StagedImport::Draft> StagedImport::take_draft(std::uint64_t name, std::uint64_t lines) {
  const LockGuard lock(mutex_);
  if (draft_ && draft_->contents.name == name && draft_->lines == lines) return std::move(draft_);
  throw BadRequest(
      "this import has ended: it paused for a minute, or another one began; nothing was imported");
}

Json StagedImport::add(const AdminHub& hub, std::uint64_t name, std::uint64_t first, const Json& lines,
                       bool lenient) {
  auto draft =
      first == 0 ? std::make_unique<Draft>(Draft{{name}, new_import_origin()}) : take_draft(name, first);
  for (std::size_t at = 0; at < lines.size(); ++at, ++draft->lines) {
    try {
      if (const auto good = draft->add(hub, lines[at], lenient); !good)
        return {{"index", at}, {"error", good.error().message}, {"of_class", true}};
      if (draft->bytes > kMostBytes) throw BadRequest("an import is limited to 8 GiB");
    } catch (const std::exception& e) {
      return mistake_at(at, e);
    }
  }
  draft->used = boot_now();
  const LockGuard lock(mutex_);
  draft_ = std::move(draft);
  return {};
}

StagedImport::Whole StagedImport::take(std::uint64_t name, std::uint64_t lines) {
  const auto draft = take_draft(name, lines);
  const auto outdated = draft->views.move_into(draft->contents);
  return {std::make_shared<store::Contents>(std::move(draft->contents)), outdated};
}

void StagedImport::expire(Time now) {
  const LockGuard lock(mutex_);
  if (draft_ && now - draft_->used > std::chrono::minutes(1)) draft_.reset();
}

// -- the verbs

namespace {

void check_entries(const AdminHub& hub, store::Contents::Owner& owner, bool lenient) {
  const auto place = [](const store::TableEntry& entry) { return std::tie(entry.table, entry.key); };
  std::ranges::sort(owner.entries, {}, place);
  if (std::ranges::adjacent_find(owner.entries, {}, place) != owner.entries.end())
    throw BadRequest("two entries of '" + owner.id + "' have the same table and key");
  const auto record = owner.record ? decode_record(*owner.record) : std::nullopt;
  if (const auto table = owner.entries.back().table; !record || table > record->last_table.value_or(0))
    throw BadRequest("an entry of '" + owner.id + "' is for table " + std::to_string(table) +
                     ", which it does not have");
  if (const auto good = check_with_class(hub, owner, lenient); !good)
    throw BadRequest("an entry of '" + owner.id + "' does not fit its class: " + good.error().message);
}

AdminResult end_of_import(store::Answer any, const StagedImport::Whole& whole) {
  if (const auto* rejected = get_if<store::Rejected>(&any))
    return error_reply({ErrorCode::refused, "nothing was imported: " + rejected->why});
  const auto& answer = store::answer_to<store::Import>(any);
  if (answer.outcome == store::Outcome::done)
    return {0, bytes_of(whole.outdated_views == 0 ? Json() : Json{{"outdated_views", whole.outdated_views}})};
  if (answer.outcome == store::Outcome::conflict &&
      !(whole.contents->keys.empty() && whole.contents->views.empty()))
    return error_reply({ErrorCode::refused,
                        std::string("nothing was imported: the file has idempotency keys or views, so ") +
                            store::kNeedsFormat3});
  if (answer.outcome == store::Outcome::conflict)
    return error_reply({ErrorCode::refused, store::kNeedsFormat2});
  return error_reply(
      {ErrorCode::already_started, (answer.living_child.empty() ? "the store has entities or messages"
                                                                : "'" + answer.living_child + "' exists") +
                                       ", so nothing was imported: such a file needs a store without them"});
}

}  // namespace

void stored::import_part(AdminAsked& r) {
  const auto name = r.args.number_or("name", 0);
  const auto first = r.args.number_or("first", 0);
  const bool lenient = r.args.flag_or("unknown_fields", false);
  const auto lines = r.args.take("lines").value_or(Json());
  r.args.done();
  if (name == 0 || name >> 63U != 0) r.args.refuse("name", "must be a random number");
  if (!lines.is_array()) r.args.refuse("lines", "must be a list");
  if (!lacks_store(r.hub.store(), r.answer))
    r.ok(r.hub.staged_import().add(r.hub, name, first, lines, lenient));
}

void stored::import_all(AdminAsked& r) {
  const auto name = r.args.number_or("name", 0);
  const auto lines = r.args.number_or("lines", 0);
  const bool lenient = r.args.flag_or("unknown_fields", false);
  r.args.done();
  const auto whole = r.hub.staged_import().take(name, lines);
  for (auto& owner : whole.contents->owners)
    if (!owner.entries.empty()) check_entries(r.hub, owner, lenient);
  if (lacks_store(r.hub.store(), r.answer)) return;
  r.hub.store()->ask_any(store::Import{whole.contents}, [answer = r.answer, whole](store::Answer said) {
    answer(end_of_import(std::move(said), whole));
  });
}

}  // namespace processhub::runtime
