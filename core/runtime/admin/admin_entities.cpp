// The verbs for what a store keeps from format 2 on: entities and sent messages. And those for the format
// itself.
#include <atomic>
#include <memory>
#include <utility>

#include "core/api/sending.hpp"
#include "core/base/text/strings.hpp"
#include "core/runtime/admin/admin_verbs.hpp"
#include "core/runtime/admin/export_lines.hpp"
#include "core/worker/durable/record.hpp"

namespace processhub::runtime {
namespace {

/// `then` runs on a thread of the store, unless the store has format 1.
void ask_store(store::Store& store, auto request, const AnswerAdmin& answer, auto then) {
  store.ask(std::move(request), [answer, then = std::move(then)](const auto& said) {
    if (said.outcome == store::Outcome::conflict)
      return answer(error_reply({ErrorCode::refused, store::kNeedsFormat2}));
    then(said, answer);
  });
}

void ask_store(const AdminAsked& r, auto request, auto then) {
  if (!lacks_store(r.hub.store(), r.answer))
    ask_store(*r.hub.store(), std::move(request), r.answer, std::move(then));
}

/// Bytes that are no JSON cannot be masked, so they are not shown while anything is masked.
void show_contents(Json& out, const Json& line, const std::string& name, const Masks& masked,
                   const std::function<void(Json&)>& mask_by_class) {
  auto contents = Json::object();
  for (const auto& key : {name, name + "_tagged"})
    if (line.contains(key)) mask_by_class(contents[name] = line[key]);
  mask(contents, masked);
  out.update(contents);
  if (line.contains(name + "_hex")) out[name + "_hex"] = masked.empty() ? line[name + "_hex"] : Json(kMasked);
  if (line.contains("damaged")) out["damaged"] = true;
}

struct MessagesShown {
  bool contents = false;
  bool delayed = false;  ///< only on request, because programs wait for the list to become empty
};

/// A page never names a receiver that is out of reach, not even as the position of the next page.
void list_messages(const AdminHub& hub, const store::ListMessages& list, const Rights& rights,
                   MessagesShown shown, const AnswerAdmin& to) {
  ask_store(*hub.store(), list, to, [=, &hub](const auto& read, const AnswerAdmin& answer) {
    Json out{{"messages", Json::array()}, {"now_us", read.now}};
    for (const auto& message : read.messages) {
      if (!rights.reaches(message.receiver)) continue;
      if (message.delay != 0 && !list.dead && !shown.delayed && hub.store()->format() >= 3) continue;
      auto& one = out["messages"].emplace_back(Json{{"tag", message.tag},
                                                    {"to", message.receiver},
                                                    {"number", message.number},
                                                    {"message", message.name},
                                                    {"sent_us", message.sent},
                                                    {"attempts", message.attempts},
                                                    {"error", message.error}});
      if (message.delay != 0) one["due_us"] = message.sent + message.delay;
      if (shown.contents)
        show_contents(one, line_of_message(hub, message, false), "body", hub.masked(), [&](Json& body) {
          if (const auto* type = hub.worker_class_of(message.receiver))
            mask_body(body, hub.masked(), *type, message.name);
          else if (const auto* types = hub.worker_types())
            mask_body_of_any_class(body, hub.masked(), *types, message.name);
          else
            mask_body_of_any_class(body, hub.masked(), WorkerTypes(), message.name);
        });
      if (read.more) out["next"] = {{"after", message.receiver}, {"after_number", message.number}};
    }
    if (!read.more || out.contains("next")) return answer({0, bytes_of(out)});
    const auto& last = read.messages.back();
    list_messages(hub, {list.dead, last.receiver, last.number, list.most}, rights, shown, answer);
  });
}

/// The receivers are a list of their own, because rights and the audit log go by the argument `ids`.
std::vector<store::Resolve> named_messages(AdminArgs& args, bool retry) {
  constexpr std::size_t kMost = 1'000;
  const auto ids = args.take("ids").value_or(Json());
  const auto tags = args.take("tags").value_or(Json());
  const auto numbers = args.take("numbers").value_or(Json());
  args.done();
  for (const auto* list : {&ids, &tags, &numbers})
    if (!list->is_array() || list->size() != ids.size() || ids.empty() || ids.size() > kMost)
      args.refuse("ids", "must be a list of 1 to 1,000 receivers, with as many tags and numbers");
  const auto text_at = [&](const char* key, const Json& list, std::size_t i) {
    auto text = list[i].is_string() ? list[i].get<std::string>() : std::string();
    if (text.empty() || storable_text(text) != text)
      args.refuse(key, "must be as the verb messages lists them");
    return text;
  };
  std::vector<store::Resolve> all;
  for (std::size_t i = 0; i < ids.size(); ++i) {
    const auto number = numbers[i].is_number_unsigned() ? numbers[i].get<std::uint64_t>() : 0;
    if (number == 0 || !std::in_range<std::int64_t>(number))
      args.refuse("numbers", "must be as the verb messages lists them");
    all.push_back({text_at("tags", tags, i), retry, text_at("ids", ids, i), number});
  }
  return all;
}

/// The store keeps the order of the requests for one receiver. A dormant receiver is left to the poll, which
/// wakes only those that have messages, and few at a time.
void resolve_messages(AdminAsked& r, bool retry) {
  struct Counts {
    std::atomic<std::size_t> answered{0};
    std::atomic<std::size_t> found{0};
  };
  const auto all = named_messages(r.args, retry);
  if (lacks_store(r.hub.store(), r.answer)) return;
  const auto counts = std::make_shared<Counts>();
  for (std::size_t i = 0; i < all.size(); ++i) {
    const auto& id = all[i].receiver;
    const bool rings = (i + 1 == all.size() || all[i + 1].receiver != id) && r.hub.lookup(id);
    r.hub.store()->ask(all[i], [&hub = r.hub, answer = r.answer, total = all.size(), counts, id,
                                rings](const store::Resolve::Answer& said) {
      if (rings) static_cast<void>(hub.cast_raw(id, kDoorbell, Bytes(kInboxEdited), nullptr));
      if (said.outcome == store::Outcome::done) ++counts->found;
      if (++counts->answered < total) return;
      if (said.outcome == store::Outcome::conflict)
        return answer(error_reply({ErrorCode::refused, store::kNeedsFormat2}));
      answer({0, bytes_of(Json{{"messages", counts->found.load()}})});
    });
  }
}

std::string names_of(const std::vector<NodeId>& nodes) {
  return listed(nodes, [](NodeId node) { return std::string(node.name()); });
}

/// Clears an entity without running its class, as an activation would: under a lease, and with one save.
class EntityReset : public std::enable_shared_from_this<EntityReset> {
 public:
  EntityReset(store::Store& store, std::string id, std::vector<NodeId> members, AnswerAdmin answer)
      : store_(store),
        by_{{new_import_origin(), 1}, std::move(id)},
        members_(std::move(members)),
        answer_(std::move(answer)) {}

  NodeId node() const { return by_.uid.origin; }
  void on_lease(std::uint64_t lease) {
    by_.lease = lease;
    ask(store::Activate{by_}, &EntityReset::on_row);
  }

 private:
  void ask(auto request, auto then) {
    store_.ask(std::move(request),
               [self = shared_from_this(), then](const auto& said) { ((*self).*then)(said); });
  }

  void on_row(const store::Activate::Answer& row) {
    if (row.outcome != store::Outcome::done) return on_saved({row.outcome});
    // The memory of calls stays: a retry of an old call must not act on the next entity.
    auto record = row.record
                      ? decode_record(*row.record).value_or(Record{.forgotten = by_.uid.origin.incarnation()})
                      : Record{.forgotten = row.forgotten};
    record = {
        .callers = std::move(record.callers), .forgotten = record.forgotten, .ended = true, .last_table = 0};
    ask(store::Commit{by_, row.revision + 1,
                      std::make_shared<const store::Changes>(
                          store::Changes{.record = std::make_shared<const Bytes>(encode_record(record)),
                                         .empty = true,
                                         .newest_call = by_.uid.origin.incarnation(),
                                         .drops_entries = true,
                                         .drops_delayed_below = store::kLastNumber,
                                         .view = std::make_shared<const store::View>(store::View{by_.id})})},
        &EntityReset::on_saved);
  }

  void on_saved(const store::Verdict& said) {
    const auto outcome = said.outcome;
    store_.ask(store::Release{by_}, [](const auto&) {});
    store_.ask(store::KeepLease{{}, 0, {by_.lease}, members_}, [answer = answer_, id = by_.id,
                                                                outcome](const auto&) {
      if (outcome == store::Outcome::done) return answer({0, bytes_of(Json())});
      answer(error_reply(
          outcome == store::Outcome::taken
              ? Error{ErrorCode::already_started, "'" + id + "' is active"}
              : Error{ErrorCode::unknown, "the store has answered too late: reset '" + id + "' again"}));
    });
  }

  store::Store& store_;
  store::Writer by_;
  const std::vector<NodeId> members_;  ///< whose leases it must not end
  const AnswerAdmin answer_;
};

}  // namespace

void stored::entities(AdminAsked& r) {
  store::ListEntities list{r.args.text("prefix"), r.args.text_or("after", {}), r.args.page_size(),
                           r.args.flag_or("contents", false)};
  r.args.done();
  if (storable_text(list.prefix) != list.prefix) r.args.refuse("prefix", "must be UTF-8 of up to 255 bytes");
  if (storable_text(list.after) != list.after) r.args.refuse("after", "must be an id");
  const std::string type(entity_type_in(list.prefix + "x"));
  const bool may_be_misspelt = list.after.empty() && !r.is_entity(type + "/x");
  ask_store(r, list, [=, &hub = r.hub](const store::ListEntities::Answer& read, const AnswerAdmin& answer) {
    if (may_be_misspelt && read.rows.empty())
      return answer(
          error_reply({ErrorCode::no_such_child, "no node declares the entity type '" + type + "'"}));
    Json out{{"entities", Json::array()}, {"now_us", read.now}};
    for (const auto& row : read.rows) {
      auto& one = out["entities"].emplace_back(
          Json{{"id", row.id}, {"revision", row.revision}, {"saved_us", row.saved}});
      if (row.generation.node) one["node"] = row.generation.node.name();
      if (row.record)
        show_contents(one, line_of_row(hub, row), "state", hub.masked(), [&](Json& state) {
          mask_state(state, hub.masked(), hub.worker_class(entity_type_in(row.id)));
        });
    }
    if (read.more) out["next"] = {{"after", read.rows.back().id}};
    answer({0, bytes_of(out)});
  });
}

void stored::messages(AdminAsked& r) {
  const store::ListMessages list{r.args.flag_or("dead", false), r.args.text_or("after", {}),
                                 r.args.number_or("after_number", 0) & ~(1ULL << 63U), r.args.page_size()};
  const MessagesShown shown{r.args.flag_or("contents", false), r.args.flag_or("delayed", false)};
  r.args.done();
  if (storable_text(list.after_receiver) != list.after_receiver) r.args.refuse("after", "must be an id");
  if (!lacks_store(r.hub.store(), r.answer)) list_messages(r.hub, list, r.who.rights, shown, r.answer);
}

void stored::resolve_message(AdminAsked& r) {
  const store::Resolve resolve{r.args.text("tag"), r.args.flag_or("retry", false), r.args.text_or("id", {})};
  r.args.done();
  for (const auto& text : {resolve.tag, resolve.receiver})
    if (storable_text(text) != text) r.args.refuse("tag", "must be as hubctl messages shows it");
  ask_store(r, resolve, [&hub = r.hub, resolve](const auto& said, const AnswerAdmin& answer) {
    if (said.outcome != store::Outcome::done)
      return answer(error_reply(
          {ErrorCode::no_such_child,
           "no message has the tag '" + resolve.tag + "'" +
               (resolve.receiver.empty() ? "" : " and the receiver '" + resolve.receiver + "'")}));
    static_cast<void>(hub.cast_raw(said.receiver, kDoorbell, Bytes(kInboxEdited), nullptr));
    answer({0, bytes_of(Json{{"tag", resolve.tag}, {"to", said.receiver}})});
  });
}

void stored::retry_messages(AdminAsked& r) { resolve_messages(r, true); }
void stored::drop_messages(AdminAsked& r) { resolve_messages(r, false); }

void stored::reset_entity(AdminAsked& r) {
  const auto id = r.args.text("id");
  const bool cannot_stop = r.args.flag_or("cannot_stop", false);
  r.args.done();
  if (!r.is_entity(id) || !check_stored_name("id", id)) return r.fail(no_such_child(id));
  if (r.entity_types.is_workflow(id) && !cannot_stop)
    return r.fail(
        {ErrorCode::already_started, "stop this workflow instead, so that its callers get an answer"});
  if (lacks_store(r.hub.store(), r.answer)) return;
  std::vector<NodeId> members;
  for (const auto& node : r.hub.nodes(true, false)) members.push_back(node.id);
  const auto reset = std::make_shared<EntityReset>(*r.hub.store(), id, members, r.answer);
  ask_store(r, store::KeepLease{reset->node(), 0, {}, members},
            [reset](const auto& lease, const AnswerAdmin&) { reset->on_lease(lease.lease); });
}

void stored::upgrade(AdminAsked& r) {
  r.args.done();
  const auto refusal = [format = std::to_string(r.report.entities.store_format)](const std::string& nodes,
                                                                                 const char* why) {
    return error_reply({ErrorCode::refused, "the store keeps format " + format + ": " + nodes + why});
  };
  if (const auto& old = r.report.entities.lack_latest_format; !old.empty())
    return r.answer(refusal(names_of(old), " cannot read format 3; upgrade ProcessHub there first"));
  ask_store(r, store::Upgrade{r.report.entities.know_latest_format},
            [refusal](const store::Upgrade::Answer& said, const AnswerAdmin& answer) {
              if (said.outcome == store::Outcome::done)
                return answer({0, bytes_of(Json{{"format", store::kLatestFormat}})});
              if (said.outcome == store::Outcome::unknown) return answer(refusal(said.failure, ""));
              answer(refusal(names_of(said.not_ready),
                             " used it in the last 5 seconds, and is not a member of this cluster"));
            });
}

void stored::purge(AdminAsked& r) {
  const std::uint64_t age = r.args.count("older_than_ms").value_or(store::kRetention / 1'000);
  r.args.done();
  ask_store(r, store::Purge{age * 1'000}, [](const store::Purge::Answer& said, const AnswerAdmin& answer) {
    answer({0, bytes_of(Json{{"tombstones", said.tombstones}, {"more", said.more}})});
  });
}

}  // namespace processhub::runtime
