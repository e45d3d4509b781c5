#include "core/runtime/admin/admin_verbs.hpp"

#include <algorithm>
#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/api/msgpack_json.hpp"
#include "core/base/clock.hpp"
#include "core/base/hex.hpp"
#include "core/protocol/children/stored_spec.hpp"
#include "core/worker/durable/record.hpp"
#include "processhub/message.hpp"

namespace processhub::runtime {

namespace {

using protocol::SpecRecord;

constexpr const char* kAllInHex = "all_hex";

bool lacks_store(const store::Store* store, const AnswerAdmin& answer) {
  const auto trouble = store != nullptr ? store->trouble() : std::string();
  if (store != nullptr && trouble.empty()) return false;
  answer(error_reply(store == nullptr ? Error{ErrorCode::invalid, "this node has no store (option store)"}
                                      : Error{ErrorCode::system,
                                              "nothing was done, the store does not answer: " + trouble}));
  return true;
}

/// `typed`: a class reads the bytes, and ignores the order of names and the width of numbers. Other bytes are
/// shown as JSON only if an import restores them exactly.
void put_bytes(Json& out, const std::string& name, const Bytes& bytes, bool typed) {
  auto value = tagged_json_of(bytes);
  if (value && (typed || (!value->has_tags && bytes_of(Json::parse(value->json.dump())) == bytes))) {
    out[value->has_tags ? name + "_tagged" : name] = std::move(value->json);
    return;
  }
  std::string hex;
  append_hex(hex, bytes);
  out[name + "_hex"] = std::move(hex);
}

/// `args` are those of `all`. Here a null is a value: that of an empty optional, for instance.
Bytes take_bytes(AdminArgs& args, const Json& all, const std::string& name) {
  if (const auto hex = args.text_or(name + "_hex", {}); !hex.empty()) return bytes_in_hex(hex);
  if (const auto tagged = args.take(name + "_tagged")) return bytes_of_tagged(*tagged);
  args.take(name);
  return all.contains(name) ? bytes_of(all.at(name)) : Bytes();
}

/// The bytes are all that is left of it, and somebody may make sense of them.
void note_damage(Json& out, const char* column, const Bytes* bytes) {
  std::string hex;
  if (bytes != nullptr) append_hex(hex, *bytes);
  out["damaged"][column] = std::move(hex);
}

Json to_json(const AdminHub& hub, const store::Row& row, const std::optional<Record>& record) {
  const WorkerClass* type = nullptr;
  Json out{{"id", row.id}, {"revision", row.revision}, {"saved_us", row.saved}};
  if (const auto stored = protocol::read_spec(row)) {
    const auto spec = stored->spec.whole();
    out["spec"] = spec_json(spec);
    out["metadata"] = spec.metadata;
    type = hub.worker_class(spec.type);
    if (!spec.args.bytes().empty())
      put_bytes(out, "args", spec.args.bytes(), type != nullptr && type->check_args);
  } else {
    note_damage(out, "spec", row.spec.get());
  }
  if (row.record && !record) note_damage(out, "record", row.record.get());
  if (!record) return out;
  put_bytes(out, "state", record->state, type != nullptr && type->check_state);
  for (const auto& reminder : record->reminders) {
    Json one{{"name", reminder.name}, {"due_us", reminder.due}, {"message", reminder.message}};
    put_bytes(one, "body", reminder.body, type != nullptr && type->find(reminder.message) != nullptr);
    out["reminders"].push_back(std::move(one));
  }
  return out;
}

/// JSON cannot hold a text that is not UTF-8, as metadata or the name of a reminder may be.
Json printable(Json child) try {
  static_cast<void>(child.dump());
  return child;
} catch (const Json::type_error&) {
  std::string hex;
  append_hex(hex, bytes_of(child));
  return {{"id", child.at("id")}, {kAllInHex, std::move(hex)}};
}

struct Import {
  store::Claim claim{};
  std::shared_ptr<const Bytes> record{};  ///< null: nothing was saved
};

Reminder reminder_of(const Json& json) {
  AdminArgs args("reminder", json);
  Reminder out;
  out.name = args.text("name");
  out.due = args.take("due_us").value_or(0).get<std::uint64_t>();
  out.message = args.text("message");
  out.body = take_bytes(args, json, "body");
  args.done();
  return out;
}

Import import_of(const Json& json, const Uid& uid, std::size_t index) {
  if (json.contains(kAllInHex)) {
    auto whole = json_of(bytes_in_hex(json.at(kAllInHex)));
    whole.erase(kAllInHex);
    return import_of(whole, uid, index);
  }
  AdminArgs args("children[" + std::to_string(index) + "]", json);
  const auto id = args.text("id");
  auto spec = unpacked<ChildSpec>(
      {"specs[" + std::to_string(index) + "]", args.take("spec").value_or(Json::object())});
  spec.metadata = field_of<Metadata>(args, "metadata");
  if (const auto bytes = take_bytes(args, json, "args"); !bytes.empty()) spec.args = Payload::raw(bytes);
  spec.durable = true;
  if (spec.id != id) args.refuse("spec", "is that of another child");
  if (const auto good = validate(spec); !good) args.refuse("spec", good.error().message);
  args.take("revision");
  args.take("saved_us");
  Record record;
  const bool has_state =
      json.contains("state") || json.contains("state_hex") || json.contains("state_tagged");
  record.state = take_bytes(args, json, "state");
  for (const auto& reminder : args.take("reminders").value_or(Json::array()))
    record.reminders.push_back(reminder_of(reminder));
  args.done();
  SpecRecord stored{uid, protocol::SharedSpec(std::move(spec)), {}, 1};
  Import out{{uid, id, protocol::stored_spec(stored), {1, 0, uid.origin}}, nullptr};
  if (has_state) out.record = std::make_shared<const Bytes>(encode_record(record));
  return out;
}

Result<void> check_reminder(const WorkerClass& type, const Reminder& reminder, bool lenient) {
  const auto* handler = type.find(reminder.message);
  if (handler == nullptr && type.raw == nullptr && !lenient)
    return {ErrorCode::invalid, "reminders: the class has no handler for '" + reminder.message + "'"};
  if (handler == nullptr || handler->check == nullptr) return {};
  // A handler refuses every unknown name, so this check does too.
  const processhub::detail::ReadsState as_message(processhub::detail::UnknownName::is_refused);
  const auto good = handler->check(reminder.body);
  if (good) return {};
  return {ErrorCode::invalid, "reminder '" + reminder.name + "': " + good.error().message};
}

/// What the child's class would not read, or would read as a default.
Result<void> check_with_class(const AdminHub& hub, const Import& import, bool lenient) {
  using processhub::detail::UnknownName;
  const auto spec = protocol::read_spec(*import.claim.spec)->spec.whole();
  const auto* type = hub.worker_class(spec.type);
  if (type == nullptr) return {};
  const auto unknown = lenient ? UnknownName::is_skipped : UnknownName::may_be_misspelt;
  const processhub::detail::ReadsState reading(unknown);
  if (const auto good = type->check_args ? type->check_args(spec.args.bytes()) : Result<void>(); !good)
    return {ErrorCode::invalid, "args: " + good.error().message};
  if (!import.record || !type->check_state) return {};
  const auto record = decode_record(*import.record);
  for (const auto& reminder : record->reminders)
    if (auto good = check_reminder(*type, reminder, lenient); !good) return good;
  const auto good = type->check_state(record->state, unknown);
  return good ? good : Error{ErrorCode::invalid, "state: " + good.error().message};
}

AdminResult end_of_reset(const store::Reset& reset, const store::Answer& said) {
  const bool repeated = said.generation == Generation{reset.epoch + 1, 0, {}};
  if (said.outcome == store::Outcome::done || repeated) return {0, bytes_of(Json())};
  if (std::chrono::steady_clock::now() > reset.not_after)
    return error_reply({ErrorCode::timeout, "the store has not answered in time"});
  if (said.outcome == store::Outcome::unknown)
    return error_reply({ErrorCode::no_such_child, "there is no durable child '" + reset.id + "'"});
  return error_reply({ErrorCode::unknown, "'" + reset.id +
                                              "' has started anew meanwhile, by this reset or by a move: "
                                              "look at it before you reset it again"});
}

}  // namespace

void describe_record(store::Store* store, const std::string& id, const AnswerAdmin& answer) {
  if (lacks_store(store, answer)) return;
  store->ask(store::Read{id, 1}, [answer, id](const store::Answer& read) {
    if (read.rows.empty() || read.rows.front().id != id)
      return answer(error_reply({ErrorCode::no_such_child, "the store has no child '" + id + "'"}));
    const auto& row = read.rows.front();
    answer({0, bytes_of(Json{{"revision", row.revision},
                             {"saved_us", row.saved},
                             {"bytes", row.record ? row.record->size() : 0},
                             {"generation", row.generation.str()}})});
  });
}

Json first_mistake(const AdminHub& hub, const Json& records, bool lenient) {
  for (std::size_t at = 0; at < records.size(); ++at) {
    try {
      const auto good = check_with_class(
          hub, import_of(records[at], {NodeId::of(protocol::kImportOrigin, 1), 1}, at), lenient);
      if (!good) return {{"index", at}, {"error", good.error().message}, {"of_class", true}};
    } catch (const std::exception& e) {
      const std::string_view why = e.what();  // without "specs[49]: "
      const auto index = why.find("]: ");
      return {{"index", at}, {"error", index == std::string_view::npos ? why : why.substr(index + 3)}};
    }
  }
  return {};
}

void read_records(const AdminHub& hub, const std::string& after, std::uint32_t most,
                  const AnswerAdmin& answer) {
  auto* store = hub.store();
  if (lacks_store(store, answer)) return;
  // The next id there can be: none has a control character.
  const store::Read next{after.empty() ? after : after + '\x01', most};
  store->ask(next, [&hub, most, answer](const store::Answer& read) {
    Json out{{"children", Json::array()}, {"more", read.more}};
    for (const auto& row : read.rows) {
      const auto record = row.record ? decode_record(*row.record) : std::nullopt;
      // One that has ended only waits to be erased, and an import would bring it back.
      if (!record || !record->ended) out["children"].push_back(printable(to_json(hub, row, record)));
    }
    // Who asks goes on behind the last one that it got.
    if (read.more && out["children"].empty()) return read_records(hub, read.rows.back().id, most, answer);
    answer({0, bytes_of(out)});
  });
}

void import_records(store::Store* store, const Json& records, const AnswerAdmin& answer) {
  if (lacks_store(store, answer)) return;
  const auto now = std::chrono::duration_cast<std::chrono::microseconds>(
      std::chrono::system_clock::now().time_since_epoch());
  const auto origin = NodeId::of(protocol::kImportOrigin, static_cast<std::uint64_t>(now.count()));
  std::vector<Import> imports;
  for (const auto& record : records)
    imports.push_back(import_of(record, {origin, imports.size() + 1}, imports.size()));
  const auto all = std::make_shared<ChildOutcomes>(imports.size(), answer);
  for (std::size_t i = 0; i < imports.size(); ++i) {
    auto& [claim, record] = imports[i];
    const auto id = claim.id;
    store::Save save{claim.uid, claim.generation, 1, record};
    // Both at once: a node that sees the row without its record starts the child from its args.
    const auto claimed = std::make_shared<bool>(false);
    const auto end = [all, i, id, claimed](const store::Answer& last) {
      if (!*claimed)
        return all->done(i, {{"id", id}}, Error{ErrorCode::already_started, "'" + id + "' lives already"});
      if (last.outcome == store::Outcome::done) return all->done(i, {{"id", id}}, std::nullopt);
      all->done(i, {{"id", id}},
                Error{ErrorCode::start_failed,
                      "'" + id + "' started before its state was there: stop it, and import it again"});
    };
    store->ask(std::move(claim), [claimed, end, alone = !record](const store::Answer& first) {
      *claimed = first.outcome == store::Outcome::done;
      if (alone) end(first);
    });
    if (record) store->ask(std::move(save), end);
  }
}

void reset_record(store::Store* store, const std::string& id, const AnswerAdmin& answer) {
  if (lacks_store(store, answer)) return;
  store->ask(store::Read{id, 1}, [store, answer, id,
                                  deadline = RequestDeadline::current()](const store::Answer& read) {
    if (read.rows.empty() || read.rows.front().id != id)
      return answer(end_of_reset({id}, {.outcome = store::Outcome::unknown}));
    store::Reset reset{id, read.rows.front().uid, read.rows.front().generation.epoch};
    if (deadline != kNever) reset.not_after = std::chrono::steady_clock::now() + (deadline - boot_now());
    store->ask(reset, [answer, reset](const store::Answer& said) { answer(end_of_reset(reset, said)); });
  });
}

}  // namespace processhub::runtime
