#include "core/runtime/admin/admin.hpp"

#include <algorithm>
#include <chrono>
#include <exception>
#include <memory>
#include <utility>

#include "core/api/schemas.hpp"
#include "core/api/system_messages.hpp"
#include "core/base/clock.hpp"
#include "core/base/text/strings.hpp"
#include "core/runtime/admin/admin_json.hpp"
#include "core/runtime/admin/admin_rights.hpp"
#include "core/runtime/admin/admin_verbs.hpp"
#include "core/runtime/executors/thread_executor.hpp"

namespace processhub::runtime {

namespace {

void nodes(AdminAsked& r) {
  const bool all = r.args.flag_or("all", false);
  r.args.done();
  r.answer({0, packed(r.hub.nodes(true, all))});
}

Error not_listed(const AdminAsked& r, const std::string& id) {
  if (!r.is_entity(id)) return no_such_child(id);
  return {ErrorCode::no_such_child,
          "the entity '" + shortened(id) + "' is not active; hubctl entities lists the stored entities"};
}

void lookup(AdminAsked& r) {
  const auto id = r.args.text("id");
  r.args.done();
  const auto child = r.hub.lookup(id);
  if (!child) return r.fail(not_listed(r, id));
  r.ok(r.with_spec(*child));
}

void status(AdminAsked& r) {
  r.args.done();
  const auto status = r.hub.status();
  auto out = to_json(status);
  out["version"] = PROCESSHUB_VERSION;
  const auto now = wall_clock_us();
  // An incarnation is the time at which its node started, in microseconds.
  out["uptime_ms"] = (now - std::min(now, status.node.incarnation())) / 1'000;
  out["time_us"] = now;
  out["members"] = r.hub.nodes(true, false).size();
  r.ok(out);
}

void digest(AdminAsked& r) {
  r.args.done();
  r.ok({{"digest", hex16(r.hub.status().digest)}});
}

void admits(AdminAsked& r) {
  const auto name = r.args.text_or("name", {});
  r.args.done();
  auto out = Json::object();
  if (const auto no = node_refusal(r.who, name)) out["refusal"] = no->message;
  for (const auto& node : r.hub.nodes(true, false))
    if (node.id.name() == name) out["namesake"] = node.endpoint;
  r.ok(out);
}

void moves(AdminAsked& r) {
  r.args.done();
  auto out = to_json(r.report.move_totals);
  out["moves"] = to_json(r.report.moves);
  r.ok(out);
}

void inspect(AdminAsked& r) {
  r.args.done();
  auto report = r.report;
  if (const auto* workers = r.hub.workers())
    for (auto& concern : (*workers)->concerns().list()) report.concerns.push_back(std::move(concern));
  for (auto& concern : r.hub.concerns()) report.concerns.push_back(std::move(concern));
  auto out = to_json(report);
  const auto trouble = r.hub.store() != nullptr ? r.hub.store()->trouble() : std::string();
  for (auto& concern : out["concerns"])
    if (!trouble.empty() && concern["check"] == "store_silent")
      concern["text"] = concern["text"].get<std::string>() + " (" + trouble + ")";
  out["sockets"] = to_json(r.connections);
  out.update(insight::troubles_of_workers(r.hub));
  out["handlers"] = insight::handlers_by_type(r.hub);
  r.ok(out);
}

void metrics(AdminAsked& r) {
  r.args.done();
  auto out = to_json(r.hub.metrics());
  for (const auto& one :
       r.hub.history() != nullptr ? r.hub.history()->findings() : std::vector<FigureFinding>())
    out["findings"].push_back({{"check", one.check},
                               {"text", one.text},
                               {"advice", one.advice},
                               {"ago_ms", one.ago / std::chrono::milliseconds(1)},
                               {"routine", one.is_routine}});
  r.ok(out);
}

void explain(AdminAsked& r) {
  r.args.done();
  const std::string id(r.subject);
  const auto child = r.hub.lookup(id);
  if (!child || !r.report.child.known) return r.fail(not_listed(r, id));
  auto out = r.with_spec(*child);
  out.update(to_json(r.report.child));
  for (const auto& mark : r.report.crashes)
    if (mark.child == id) out["crash"] = to_json(mark);
  const auto trouble =
      child->spec.durable && r.hub.store() != nullptr ? r.hub.store()->trouble() : std::string();
  if (!trouble.empty()) out["waits"] = "the store does not answer: " + trouble;
  constexpr std::size_t kMostChildren = 100;
  const auto family = r.hub.children_of(id);
  auto& children = out["children"] = Json::array();
  for (const auto& one : family)
    if (children.size() < kMostChildren) children.push_back(one.spec.id);
  out["children_total"] = family.size();
  r.ok(out);
}

void events(AdminAsked& r) {
  const auto after = r.args.number_or("after", 0);
  const auto limit = r.args.count("limit").value_or(500);
  const auto child = r.args.text_or("child", {});
  r.args.done();
  r.ok(to_json(r.hub.journal().read(after, limit, child)));
}

/// If this node knows the type of the message.
void name_fields(Tap::Entry& entry, const AdminHub& hub) {
  const auto* type = entry.child.empty() ? nullptr : hub.worker_class_of(entry.child);
  const auto* handler = type != nullptr ? type->find(entry.message) : nullptr;
  auto shape = handler != nullptr ? handler->message_shape : nullptr;
  if (shape == nullptr && !entry.topic.empty() && hub.worker_types() != nullptr)
    shape = shape_of_publication(entry.message, *hub.worker_types());
  if (shape == nullptr) return;
  auto body = json_to_show(entry.body);
  if (!body) return;
  add_names(*body, shape);
  entry.body = bytes_of(*body);
}

void tap(AdminAsked& r) {
  const auto watcher = r.args.take("watcher").value_or(Json());
  const auto most = r.args.count("most").value_or(400);
  TapFilter filter;
  filter.child = r.args.text_or("child", {});
  filter.kind = r.args.text_or("kind", {});
  filter.topic = r.args.text_or("topic", {});
  filter.is_for_users = r.args.flag_or("users", false);
  r.args.done();
  if (!watcher.is_number_unsigned()) r.args.refuse("watcher", "must be a number");
  auto read = r.hub.tap().read(watcher.get<std::uint64_t>(), filter, most, boot_now());
  if (!read) return r.fail(read.error());
  if (filter.is_for_users)
    for (auto& entry : read->entries) name_fields(entry, r.hub);
  r.ok(to_json(*read));
}

struct AdminMessage {
  std::string id;
  std::string name;
  Bytes body;
};

AdminMessage message_of(AdminArgs& args) {
  AdminMessage message{args.text("id"), args.text("message"), bytes_of(args.take("body").value_or(Json()))};
  const auto kind = kind_of_message(message.name);
  if (kind == MessageKind::stop) args.refuse("message", "is reserved: use the verb stop");
  // These verbs call through the node's program, which would skip the client's rights, masks and scope of
  // keys.
  if (kind != MessageKind::user && kind != MessageKind::send)
    args.refuse("message", "is reserved: send it as an ordinary call");
  return message;
}

void call(AdminAsked& r) {
  auto message = message_of(r.args);
  const auto timeout = field_of(r.args, "timeout_ms", std::chrono::milliseconds(5'000));
  r.args.done();
  r.hub.call_raw(message.id, message.name, std::move(message.body), timeout, true, r.who.caller())
      .then([answer = r.answer](const Result<Bytes>& reply) {
        if (reply) return answer({0, *reply});
        answer(error_reply(reply.error()));
      });
}

/// Answers nil, or the error, when a request without a value is done.
std::function<void(const Result<void>&)> answer_nil(const AdminAsked& r) {
  return [answer = r.answer](const Result<void>& done) {
    if (done) return answer({0, bytes_of(Json())});
    answer(error_reply(done.error()));
  };
}

void cast(AdminAsked& r) {
  auto message = message_of(r.args);
  r.args.done();
  // Nobody would hear that the message found nobody; here somebody is still listening.
  if (!r.hub.lookup(message.id) && !r.is_entity(message.id) && r.hub.status().joined)
    return r.fail(no_such_child(message.id));
  answer_nil(r)(r.hub.cast_raw(message.id, message.name, std::move(message.body), r.who.caller()));
}

void metadata(AdminAsked& r) {
  const auto id = r.args.text("id");
  const auto set = field_of<std::optional<Metadata>>(r.args, "set");
  r.args.done();
  const auto child = r.hub.lookup(id);
  if (!child) return r.fail(no_such_child(id));
  if (!set) return r.ok(child->spec.metadata);
  r.hub.ask(request::UpdateMetadata{id, *set})
      .then([answer = r.answer, set = *set](const Result<void>& done) {
        if (done) return answer({0, bytes_of(set)});
        answer(error_reply(done.error()));
      });
}

/// A request whose admin verb needs no code of its own.
template <class R>
void plain_request(AdminAsked& r) {
  r.hub.ask(unpacked<R>(std::move(r.args))).then(answer_nil(r));
}

void lock(AdminAsked& r) {
  request::Lock lock{.reason = "an operator"};
  request::Lock::fields(lock, FieldReader(r.args));
  r.args.done();
  if (lock.level < 0 || lock.level > kMaxPriority) r.args.refuse("level", "is too high");
  r.hub.ask(std::move(lock)).then([answer = r.answer](const Result<std::uint64_t>& token) {
    answer(token ? AdminResult{0, bytes_of(Json{{"token", *token}})} : error_reply(token.error()));
  });
}

template <protocol::event::OperatorAction kWhat>
void operate(AdminAsked& r) {
  r.args.done();
  r.hub.ask(request::Operate{kWhat}).then(answer_nil(r));
}

void drain(AdminAsked& r) {
  for (auto& child : r.hub.list_some({.limit = Change::kMostChosen}, Scope::local))
    r.change.ids.push_back(std::move(child.spec.id));
  r.hub.note_change(std::move(r.change));
  operate<protocol::event::OperatorAction::drain>(r);
}

void apply_files(AdminAsked& r) {
  auto& ids = r.change.ids;
  for (const auto* some : {&r.report.file_changes.changed, &r.report.file_changes.removed})
    ids.insert(ids.end(), some->first.begin(), some->first.end());
  ids.resize(std::min(ids.size(), Change::kMostChosen));
  r.hub.note_change(std::move(r.change));
  operate<protocol::event::OperatorAction::apply_files>(r);
}

void restart(AdminAsked& r) {
  const auto ids = field_of<std::vector<std::string>>(r.args, "ids");
  r.args.done();
  if (ids.empty()) r.args.refuse("ids", "must be a list of at least one id");
  const auto all = std::make_shared<ChildOutcomes>(ids.size(), r.answer);
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const auto done = [all, i, id = ids[i]](const Result<void>& how) {
      all->done(i, {{"id", id}, {"restarted", how.ok()}}, how ? std::nullopt : std::optional(how.error()));
    };
    if (r.hub.lookup(ids[i]) || r.is_entity(ids[i]))
      r.hub.ask(request::Restart{ids[i]}).then(done);
    else
      done(no_such_child(ids[i]));
  }
}

void records(AdminAsked& r) {
  const auto after = r.args.text_or("after", {});
  const auto most = r.args.page_size();
  r.args.done();
  if (after.empty()) r.hub.note_change(change_of(r.who, {"export", Deed::look_inside, {}, Json()}));
  read_records(r.hub, after, most, r.answer);
}

Json records_of(AdminArgs& args) {
  auto children = args.take("children");
  args.done();
  if (!children || !children->is_array() || children->empty())
    args.refuse("children", "must be a list of at least one record");
  return std::move(*children);
}

void import(AdminAsked& r) { import_records(r.hub.store(), records_of(r.args), r.answer); }

void check_import(AdminAsked& r) {
  const bool lenient = r.args.flag_or("unknown_fields", false);
  r.ok(first_mistake(r.hub, records_of(r.args), lenient));
}

struct Verb {
  std::string_view name;
  void (*run)(AdminAsked&);
  Deed deed = Deed::change;
};

constexpr Verb kWrittenVerbs[] = {{"nodes", nodes, Deed::look_around},
                                  {"list", many::list, Deed::look_around},
                                  {"warnings", warn_about_request, Deed::look_around},
                                  {"tree", many::tree, Deed::look_around},
                                  {"tag", many::tag, Deed::look_around},
                                  {"lookup", lookup, Deed::look},
                                  {"dump", many::dump, Deed::look},
                                  {"status", status, Deed::look_around},
                                  {"digest", digest, Deed::look_around},
                                  {"admits", admits, Deed::look_around},
                                  {"start", many::start},
                                  {"stop", many::stop, Deed::change_chosen},
                                  {"erase", many::erase, Deed::change_chosen},
                                  {"call", call, Deed::send},
                                  {"cast", cast, Deed::send},
                                  {"metadata", metadata, Deed::look_inside},
                                  {"restart", restart},
                                  {"moves", moves, Deed::look},
                                  {"inspect", inspect, Deed::look},
                                  {"explain", explain, Deed::look},
                                  {"metrics", metrics, Deed::look},
                                  {"events", events, Deed::look},
                                  {"tap", tap, Deed::look_inside},
                                  {"types", insight::types, Deed::look_around},
                                  {"hot-begin", insight::hot_begin, Deed::look},
                                  {"hot", insight::hot, Deed::look},
                                  {"slow", insight::slow, Deed::look},
                                  {"flows", insight::flows, Deed::look},
                                  {"topics", insight::topics, Deed::look},
                                  {"inspect-child", insight::inspect_child, Deed::look_inside},
                                  {"inspect-state", insight::inspect_state, Deed::look_inside},
                                  {"lock", lock},
                                  {"records", records, Deed::look_inside},
                                  {"stored", stored::describe_record, Deed::look},
                                  {"import", import},
                                  {"check-import", check_import, Deed::look_inside},
                                  {"reset", stored::reset_record},
                                  {"entities", stored::entities, Deed::look},
                                  {"messages", stored::messages, Deed::look_around},
                                  {"resolve-message", stored::resolve_message},
                                  {"retry-messages", stored::retry_messages},
                                  {"drop-messages", stored::drop_messages},
                                  {"reset-entity", stored::reset_entity},
                                  {"store-upgrade", stored::upgrade},
                                  {"store-purge", stored::purge},
                                  {"snapshot", stored::snapshot, Deed::look_inside},
                                  {"import-part", stored::import_part, Deed::look_inside},
                                  {"import-all", stored::import_all},
                                  {"freeze", operate<protocol::event::OperatorAction::freeze>},
                                  {"unfreeze", operate<protocol::event::OperatorAction::unfreeze>},
                                  {"drain", drain, Deed::change_chosen},
                                  {"undrain", operate<protocol::event::OperatorAction::undrain>},
                                  {"apply-files", apply_files, Deed::change_chosen}};

template <class... Requests>
struct PlainVerbs {
  template <class R>
  static void add(std::vector<Verb>& verbs) {
    if constexpr (R::kTraits.plain_admin_verb) verbs.push_back({R::kTraits.verb, plain_request<R>});
  }
  static void add_all(std::vector<Verb>& verbs) { (add<Requests>(verbs), ...); }
};

const std::vector<Verb>& all_verbs() {
  static const auto& all = *[] {  // never destroyed: a hub may answer while the program exits
    auto verbs = std::make_unique<std::vector<Verb>>(std::begin(kWrittenVerbs), std::end(kWrittenVerbs));
    request::All<PlainVerbs>::add_all(*verbs);
    return verbs.release();
  }();
  return all;
}

Deed deed_of(const Verb& verb, const Json& args) {
  if (args.contains("set")) return Deed::change;
  const bool only_looks = verb.deed == Deed::look || verb.deed == Deed::look_around;
  return only_looks && args.contains("contents") ? Deed::look_inside : verb.deed;
}

const Verb& verb_of(std::string_view name) {
  std::string known;
  for (const auto& verb : all_verbs()) {
    if (verb.name == name) return verb;
    known += (known.empty() ? "" : ", ") + std::string(verb.name);
  }
  throw BadRequest("there is no verb '" + shortened(name) + "'; there are " + known);
}

}  // namespace

Error no_such_child(const std::string& id) {
  return {ErrorCode::no_such_child, "there is no child '" + shortened(id) + "'"};
}

AdminResult too_long_answer(std::string_view verb) {
  const bool acts = std::any_of(all_verbs().begin(), all_verbs().end(), [&](const Verb& known) {
    return known.name == verb && (is_change(known.deed) || known.deed == Deed::send);
  });
  // `overloaded` would say that nothing was done.
  const auto error =
      acts ? Error{ErrorCode::no_reply, "it was carried out, but the answer is too long for max_message_size"}
           : Error{ErrorCode::overloaded,
                   "the answer is too long for max_message_size: ask for less, or for one node's own"};
  return error_reply(error);
}

void handle_admin(AdminHub& hub, const protocol::effect::AdminQuery& query,
                  std::function<void(AdminResult)> answer) {
  if (!query.who) return answer(error_reply({ErrorCode::refused, "the sender is not identified"}));
  try {
    static const protocol::Report kNone{};
    const std::string_view verb = query.verb;
    const auto slash = std::min(verb.find('/'), verb.size());
    const auto& known = verb_of(verb.substr(0, slash));
    const auto subject = verb.substr(std::min(slash + 1, verb.size()));
    auto args = query.args.empty() ? Json() : json_of(query.args);
    const AskedDeed asked{known.name, deed_of(known, args), subject, args};
    hub.staged_import().expire(boot_now());
    if (const auto no = refusal(*query.who, asked)) {
      hub.note_refused(*query.who, *no);
      return answer(error_reply(*no));
    }
    if (const Error late{ErrorCode::timeout, "the request arrived after its deadline; nothing was done"};
        is_change(asked.deed) && boot_now() > query.deadline)
      return answer(error_reply(late));
    const RequestDeadline deadline(query.deadline);
    auto change = is_change(asked.deed) ? change_of(*query.who, asked) : Change();
    if (asked.deed == Deed::change) hub.note_change(std::exchange(change, {}));
    AdminAsked request{hub,
                       AdminArgs(shortened(query.verb), std::move(args)),
                       query.report ? *query.report : kNone,
                       query.connections,
                       *query.who,
                       subject,
                       answer,
                       std::move(change),
                       query.entity_types};
    known.run(request);
  } catch (const std::exception& e) {  // BadRequest, or strings in the registry that are no JSON
    answer(error_reply({ErrorCode::invalid, e.what()}));
  }
}

}  // namespace processhub::runtime
