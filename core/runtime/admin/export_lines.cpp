#include "core/runtime/admin/export_lines.hpp"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "core/api/entity_declarations.hpp"
#include "core/api/sending.hpp"
#include "core/base/clock.hpp"
#include "core/base/hex.hpp"
#include "core/base/text/strings.hpp"
#include "core/protocol/children/stored_spec.hpp"
#include "core/runtime/admin/admin_messages.hpp"
#include "core/runtime/admin/export_views.hpp"
#include "core/worker/durable/record.hpp"
#include "processhub/message.hpp"
#include "processhub/table.hpp"

namespace processhub::runtime {

namespace {

constexpr const char* kAllInHex = "all_hex";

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

bool has_bytes(const Json& all, const std::string& name) {
  return all.contains(name) || all.contains(name + "_hex") || all.contains(name + "_tagged");
}

/// For bytes that are usually text, and no msgpack.
void put_text_or_hex(Json& out, const std::string& name, const Bytes& bytes) {
  if (is_utf8(bytes))
    out[name] = bytes;
  else
    append_hex((out[name + "_hex"] = "").get_ref<std::string&>(), bytes);
}

Bytes take_text_or_hex(AdminArgs& args, const std::string& name) {
  const auto hex = args.text_or(name + "_hex", {});
  return hex.empty() ? args.text_or(name, {}) : bytes_in_hex(hex);
}

/// 0 if there is none.
ErrorCode take_error_code(AdminArgs& args) {
  const auto name = args.text_or("code", {});
  if (name.empty()) return {};
  for (int code = 1; code <= UINT8_MAX; ++code)
    if (to_string(static_cast<ErrorCode>(code)) == name) return static_cast<ErrorCode>(code);
  args.refuse("code", "is not the name of an error code");
}

std::uint64_t take_time(AdminArgs& args, std::string_view name) {
  const auto value = args.take(name).value_or(Json(0U));
  if (!value.is_number_integer() || value.get<std::uint64_t>() >> 62U != 0)
    args.refuse(name, "must be a number of microseconds");
  return value.get<std::uint64_t>();
}

/// The bytes are all that is left of it, and somebody may make sense of them.
void note_damage(Json& out, const char* column, const Bytes* bytes) {
  std::string hex;
  if (bytes != nullptr) append_hex(hex, *bytes);
  out["damaged"][column] = std::move(hex);
}

/// Returns the child's class; null: this node does not have it.
const WorkerClass* put_spec(Json& out, const AdminHub& hub, const store::Row& row) {
  const auto stored = protocol::read_spec(row);
  if (!stored) return note_damage(out, "spec", row.spec.get()), nullptr;
  const auto spec = stored->spec.whole();
  out["spec"] = spec_json(spec);
  out["metadata"] = spec.metadata;
  const auto* type = hub.worker_class(spec.type);
  if (!spec.args.bytes().empty())
    put_bytes(out, "args", spec.args.bytes(), type != nullptr && type->check_args);
  return type;
}

void put_record(Json& out, const Record& record, const WorkerClass* type) {
  put_bytes(out, "state", record.state, type != nullptr && type->check_state);
  if (record.last_table.value_or(0) != 0) out["tables"] = *record.last_table;
  for (const auto& reminder : record.reminders) {
    Json one{{"name", reminder.name}, {"due_us", reminder.due}, {"message", reminder.message}};
    put_bytes(one, "body", reminder.body, type != nullptr && type->find(reminder.message) != nullptr);
    out["reminders"].push_back(std::move(one));
  }
}

/// JSON cannot hold a text that is not UTF-8, as metadata or the name of a reminder may be.
Json printable(Json line, const char* id) try {
  static_cast<void>(line.dump());
  return line;
} catch (const Json::type_error&) {
  std::string hex;
  append_hex(hex, bytes_of(line));
  Json out{{id, line.at(id)}, {kAllInHex, std::move(hex)}};
  if (line.contains("tables")) out["tables"] = line["tables"];
  return out;
}

Reminder reminder_of(const Json& json) {
  AdminArgs args("reminder", json);
  Reminder out;
  out.name = args.text("name");
  out.due = take_time(args, "due_us");
  out.message = args.text("message");
  out.body = take_bytes(args, json, "body");
  args.done();
  return out;
}

store::Contents::Owner take_child(AdminArgs& args, const Json& line, const Uid& uid, std::size_t index) {
  const auto id = args.text("id");
  auto spec = unpacked<ChildSpec>(
      {"specs[" + std::to_string(index) + "]", args.take("spec").value_or(Json::object())});
  spec.metadata = field_of<Metadata>(args, "metadata");
  if (const auto bytes = take_bytes(args, line, "args"); !bytes.empty()) spec.args = Payload::raw(bytes);
  spec.durable = true;
  if (spec.id != id) args.refuse("spec", "belongs to another child");
  auto checked = spec;
  checked.crashes_with_parent = false;  // release 0.5 has stored it for durable children
  if (const auto good = validate(checked); !good) args.refuse("spec", good.error().message);
  return {uid, id, protocol::stored_spec({uid, protocol::SharedSpec(std::move(spec)), {}, 1})};
}

store::Contents::Owner take_entity(AdminArgs& args, const Json& line) {
  const auto id = args.text("entity");
  if (const auto good = check_stored_name("the id of an entity", id); !good)
    throw BadRequest(good.error().message);
  if (entity_type_in(id).empty()) args.refuse("entity", "must have the form TYPE/KEY");
  if (!has_bytes(line, "state")) args.refuse("state", "is missing");
  return {{}, id};
}

Result<void> check_reminder(const WorkerClass& type, const Reminder& reminder, bool lenient) {
  if (reminder.message == kSendMessage) return {};  // a delayed message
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

/// Lets a class read the entries of an import.
class ImportedTables final : public processhub::detail::TableStorage {
 public:
  ImportedTables(const std::vector<store::TableEntry>& entries, std::uint32_t last)
      : entries_(entries), last_(last) {}

  bool meet(bool /*has_changed*/) override { return false; }
  bool keep(Place& /*place*/) override { return true; }
  void write(std::uint32_t /*table*/, Bytes /*key*/, std::optional<Bytes> /*value*/) override {}
  Place read(std::uint32_t table, const Each& each) override {
    if (table > last_) throw std::invalid_argument("its table has a higher number than \"tables\" says");
    for (const auto& entry : entries_)
      if (entry.table == table) each(entry.key, *entry.value);
    return {};
  }

 private:
  const std::vector<store::TableEntry>& entries_;
  const std::uint32_t last_;
};

}  // namespace

Json line_of_row(const AdminHub& hub, const store::Row& row) {
  const auto record = row.record ? decode_record(*row.record) : std::nullopt;
  if (record && record->ended) return {};
  const auto* id = row.uid ? "id" : "entity";
  Json out{{id, row.id}, {"revision", row.revision}, {"saved_us", row.saved}};
  const auto* type = row.uid ? put_spec(out, hub, row) : hub.worker_class(entity_type_in(row.id));
  if (row.record && !record) note_damage(out, "record", row.record.get());
  if (record) put_record(out, *record, type);
  out = printable(std::move(out), id);
  if (record && record->view_shape != 0) put_view_shape(out, row, record->state, record->view_shape);
  return out;
}

Json line_of_entry(const store::EntrySet& set, const store::TableEntry& entry) {
  Json out{{set.of_entity ? "entry_of_entity" : "entry_of_child", set.owner}, {"table", entry.table}};
  put_bytes(out, "key", entry.key, false);
  put_bytes(out, "value", entry.value.value_or(Bytes()), true);
  return out;
}

Json line_of_message(const AdminHub& hub, const store::Message& message, bool dead) {
  Json out{
      {"to", message.receiver}, {"message", message.name}, {"tag", message.tag}, {"sent_us", message.sent}};
  const auto* type = hub.worker_class_of(message.receiver);
  put_bytes(out, "body", message.body, type != nullptr && type->find(message.name) != nullptr);
  if (message.delay != 0) out["delay_us"] = message.delay;
  if (message.attempts != 0) out["attempts"] = message.attempts;
  if (!message.error.empty()) out["error"] = message.error;
  if (auto origin = Json::parse(message.origin, nullptr, false); origin.is_object())
    out["origin"] = std::move(origin);
  if (dead) out["dead"] = true;
  return out;
}

Json line_of_key(const store::KeyRow& row) {
  const auto& key = row.key;
  Json out{{"key_of", row.receiver}, {"request", hex16(key.request)}, {"expires_us", row.expires}};
  put_text_or_hex(out, "key", key.name.key);
  if (!key.name.caller.empty()) put_text_or_hex(out, "caller", key.name.caller);
  if (row.of_send) out["send"] = true;
  if (key.outcome != ErrorCode{}) {
    out["code"] = to_string(key.outcome);
    put_text_or_hex(out, "error", key.answer);
  } else if (!key.answer.empty()) {
    put_bytes(out, "answer", key.answer, false);
  }
  return out;
}

NodeId new_import_origin() { return NodeId::of(protocol::kImportOrigin, wall_clock_us()); }

store::Contents::Owner owner_of_line(const Json& line, const Uid& uid, std::size_t index) {
  if (line.contains(kAllInHex)) {
    auto whole = json_of(bytes_in_hex(line.at(kAllInHex)));
    whole.erase(kAllInHex);
    return owner_of_line(whole, uid, index);
  }
  AdminArgs args("children[" + std::to_string(index) + "]", line);
  auto out = line.contains("entity") ? take_entity(args, line) : take_child(args, line, uid, index);
  for (const auto* unused : {"revision", "view_shape", "state_hash"}) args.take(unused);
  out.saved = take_time(args, "saved_us");
  Record record{.state = take_bytes(args, line, "state"), .last_table = args.count("tables")};
  if (!out.uid) record.last_table = record.last_table.value_or(0);
  for (const auto& reminder : args.take("reminders").value_or(Json::array())) {
    const auto due = std::max<std::uint64_t>(record.reminders.emplace_back(reminder_of(reminder)).due, 1);
    out.next_reminder = out.next_reminder == 0 ? due : std::min(out.next_reminder, due);
  }
  args.done();
  if (has_bytes(line, "state")) out.record = std::make_shared<const Bytes>(encode_record(record));
  return out;
}

store::TableEntry entry_of_line(const Json& line) {
  AdminArgs args("entry", line);
  args.text(line.contains("entry_of_child") ? "entry_of_child" : "entry_of_entity");
  store::TableEntry out{args.count("table").value_or(0), take_bytes(args, line, "key"),
                        take_bytes(args, line, "value")};
  args.done();
  if (out.table == 0 || out.table >> 31U != 0) args.refuse("table", "must be a number of 1 or more");
  if (out.key.empty() || out.key.size() > kMaxTableKey)
    args.refuse("key", "is missing, or longer than 1 KiB");
  if (out.value->empty()) args.refuse("value", "is missing");
  return out;
}

store::Message message_of_line(const Json& line) {
  AdminArgs args("message", line);
  store::Message out{.receiver = args.text("to"), .tag = args.text("tag")};
  SendEnvelope envelope{args.text("message"), take_bytes(args, line, "body"), take_time(args, "delay_us")};
  out.sent = take_time(args, "sent_us");
  out.attempts = std::min<std::uint32_t>(args.count("attempts").value_or(0), 1'000'000);
  out.error = storable_text(args.text_or("error", {}));
  if (const auto origin = args.take("origin")) {
    if (!origin->is_object()) args.refuse("origin", "must be an object");
    out.origin = json_line(*origin);
    if (const auto read = SentOrigin::parse(out.origin); read.reply_to) {
      for (const auto& name : {read.reply_to->id, read.reply_to->label})
        if (const auto good = check_stored_name("a reply address", name); !good)
          throw BadRequest(good.error().message);
      out.origin = read.text();  // with the hash of an id that may have been edited
    }
  }
  args.flag_or("dead", false);
  args.done();
  for (const auto& good : {check_send(out.receiver, envelope), check_stored_name("the tag", out.tag)})
    if (!good) throw BadRequest(good.error().message);
  out.name = std::move(envelope.message);
  out.body = std::move(envelope.body);
  out.delay = envelope.after_us;
  return out;
}

store::KeyRow key_of_line(const Json& line) {
  AdminArgs args("idempotency key", line);
  store::KeyRow out{.receiver = args.text("key_of"),
                    .of_send = args.flag_or("send", false),
                    .expires = take_time(args, "expires_us")};
  auto& key = out.key;
  key.name.caller = take_text_or_hex(args, "caller");
  key.name.key = take_text_or_hex(args, "key");
  key.request = take_hash(args, "request");
  key.outcome = take_error_code(args);
  key.answer =
      key.outcome != ErrorCode{} ? take_text_or_hex(args, "error") : take_bytes(args, line, "answer");
  args.done();
  for (const auto& good :
       {check_stored_name("the receiver of a key", out.receiver), check_idempotency_key(key.name.key)})
    if (!good) throw BadRequest(good.error().message);
  if (storable_text(key.name.caller) != key.name.caller)
    args.refuse("caller", "must be up to 1,000 bytes of UTF-8 without a zero byte");
  if (out.expires == 0) args.refuse("expires_us", "is missing");
  if (key.answer.size() > kMaxKeptAnswer) args.refuse("answer", "is longer than 64 KiB");
  return out;
}

std::uint64_t take_hash(AdminArgs& args, std::string_view name) {
  const auto hex = args.text(name);
  if (hex.size() != 16 || !is_hex(hex) || hex[0] > '7')
    args.refuse(name, "must be 16 hex digits, as hubctl export writes them");
  return std::stoull(hex, nullptr, 16);
}

Result<void> check_record(const WorkerClass& type, const Record& record,
                          const std::vector<store::TableEntry>& entries,
                          processhub::detail::UnknownName unknown) {
  ImportedTables tables(entries, record.last_table.value_or(0));
  const processhub::detail::UsesTableStorage with_entries(&tables);
  return type.check_state(record.state, unknown);
}

Result<void> check_with_class(const AdminHub& hub, const store::Contents::Owner& owner, bool lenient) {
  using processhub::detail::UnknownName;
  const auto spec = owner.uid ? protocol::read_spec(*owner.spec)->spec.whole()
                              : ChildSpec{.type = std::string(entity_type_in(owner.id))};
  const auto* type = hub.worker_class(spec.type);
  if (type == nullptr) return {};
  const auto unknown = lenient ? UnknownName::is_skipped : UnknownName::may_be_misspelt;
  const processhub::detail::ReadsState reading(unknown);
  if (const auto good = owner.uid && type->check_args ? type->check_args(spec.args.bytes()) : Result<void>();
      !good)
    return {ErrorCode::invalid, "args: " + good.error().message};
  if (!owner.record || !type->check_state) return {};
  const auto record = decode_record(*owner.record);
  for (const auto& reminder : record->reminders)
    if (auto good = check_reminder(*type, reminder, lenient); !good) return good;
  const auto good = check_record(*type, *record, owner.entries, unknown);
  return good ? good : Error{ErrorCode::invalid, "state: " + good.error().message};
}

void load_exported(const WorkerClass& type, Worker& worker, const store::Contents::Owner& owner) {
  const auto record = decode_record(*owner.record).value();
  ImportedTables tables(owner.entries, record.last_table.value_or(0));
  const processhub::detail::UsesTableStorage with_entries(&tables);
  type.load(worker, record.state);
}

Json mistake_at(std::size_t index, const std::exception& error) {
  const std::string_view why = error.what();  // without "specs[49]: "
  const auto end = why.find("]: ");
  return {{"index", index}, {"error", end == std::string_view::npos ? why : why.substr(end + 3)}};
}

}  // namespace processhub::runtime
