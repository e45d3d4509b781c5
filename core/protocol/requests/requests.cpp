#include "core/protocol/requests/requests.hpp"

#include <algorithm>
#include <span>

#include "core/api/error_text.hpp"
#include "core/api/metadata.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::protocol {

Requests::Requests(Context& context, Registry& registry, Membership& membership, RegistrySync& registry_sync,
                   OwnerSelector& owners, Placement& placement, Durables& durables, Quarantine& quarantine,
                   StopRequests::StopEntity stop_entity)
    : ctx_(context),
      registry_(registry),
      membership_(membership),
      registry_sync_(registry_sync),
      owners_(owners),
      placement_(placement),
      durables_(durables),
      quarantine_(quarantine),
      stops_(context, registry, registry_sync, membership, placement, durables, quarantine, open_,
             std::move(stop_entity)) {}

// -- start

void Requests::on(event::StartChildren start) {
  auto id = open_.add(Kind::start, start.token, ctx_.now + start.options.timeout);
  auto& op = open_.all[id];
  op.start.specs = std::move(start.specs);
  op.start.valid = start.valid;
  if (start.brought) op.start.brought = std::move(*start.brought);
  op.items.reserve(op.start.specs.size());
  op.start.result.children = std::move(start.answers);
  op.start.result.children.resize(op.start.specs.size());
  op.start.options = std::move(start.options);
  if (op.start.specs.empty()) ctx_.log(LogPart::children, LogLevel::warn, "a start names no children");
  open_.touched.push_back(id);
}

/// Validates a slice. False: a spec is wrong, the request has ended and nothing was started.
bool Requests::check_specs(std::uint32_t id, Op& op, std::size_t& budget) {
  for (; budget > 0 && op.pass.checked < op.start.specs.size(); --budget, ++op.pass.checked) {
    auto& spec = op.start.specs[op.pass.checked];
    Result<void> good;
    if (!op.start.valid) {
      apply(op.start.options, spec);
      good = validate(spec);
    }
    const auto longest = std::min(ctx_.config.max_message_size, ctx_.config.link_ring_bytes) / 2;
    if (const auto size = spec.args.bytes().size(); good && size > longest) {
      good = Error{ErrorCode::invalid, "args of '" + spec.id + "' have " + std::to_string(size) +
                                           " bytes, more than half of max_message_size or link_ring_bytes"};
    }
    if (good && owners_.has_eligible()) good = owners_.check(spec);
    if (good && !op.start.valid && !op.seen.insert(spec.id)) {
      good = Error{ErrorCode::invalid, "id '" + spec.id + "' is given twice"};
    }
    if (!good) {
      ctx_.emit(effect::CompleteStart{op.token, good.error()});
      let_go(op);
      open_.all.erase(id);
      return false;
    }
  }
  return true;
}

Child* Requests::create(ChildSpec&& spec, std::uint32_t op, bool here) {
  const auto self = ctx_.self();
  const auto owners = here ? std::span(&self, 1) : owners_.find_new(spec);
  if (owners.empty()) return nullptr;
  const auto uid = new_uid();
  const auto* parent = spec.parent.empty() ? nullptr : registry_.winner(spec.parent);
  registry_sync_.add_spec(counted(SpecRecord{uid,
                                             SharedSpec(std::move(spec)),
                                             {owners.begin(), owners.end()},
                                             0,
                                             parent != nullptr ? parent->uid.hash() : 0}));
  auto* child = registry_.find(uid);
  if (child != nullptr) child->op = op;
  return child;
}

std::string Requests::why_nobody(const ChildSpec& spec) const {
  const auto good = owners_.check(spec);
  return good ? owners_.nobody_has(spec) : good.error().message;
}

bool Requests::is_stopping(const Child& child) const {
  const auto op = open_.all.find(child.op);
  return op != open_.all.end() && op->second.kind == Kind::stop;
}

/// Nothing: it has none, or one that lives.
std::optional<Error> Requests::parent_problem(const ChildSpec& spec) const {
  if (spec.parent.empty()) return {};
  const auto what = "child '" + spec.id + "': its parent '" + spec.parent + "' ";
  const auto* parent = registry_.winner(spec.parent);
  if (stops_.is_entity(spec.parent))
    return Error{ErrorCode::invalid, what + "is an entity, which has no children"};
  if (parent == nullptr)
    return Error{ErrorCode::no_such_child,
                 what + "does not exist; within one call, list a parent before its children"};
  if (is_stopping(*parent)) return Error{ErrorCode::stopped, what + "is being stopped"};
  return {};
}

void Requests::begin_start(std::uint32_t id, Op& op, ChildSpec&& spec) {
  op.add_item(spec.id).announced = op.items.size() < op.pass.announced;
  const auto at = op.items.size() - 1;
  if (stops_.is_entity(spec.id))
    return op.item_done(at,
                        Error{ErrorCode::invalid, "'" + spec.id + "' is an entity: a message activates it"});
  auto* living =
      op.start.options.check_existing || op.start.options.ensure ? registry_.winner(spec.id) : nullptr;
  if (living != nullptr && !op.start.options.ensure)
    return op.item_done(
        at, Error{ErrorCode::already_started, "child '" + spec.id + "' already exists" +
                                                  (living->value->quarantined() ? ", in quarantine" : "")});
  if (living == nullptr) return create_item(id, op, at, std::move(spec));
  op.start.kept.emplace(at, std::move(spec));
  follow(id, op, at, *living);
}

void Requests::create_item(std::uint32_t id, Op& op, std::size_t at, ChildSpec&& spec) {
  const auto brought = op.start.brought.extract(spec.id);
  // What is brought has lived, perhaps without its parent.
  if (auto problem = parent_problem(spec); problem && brought.empty())
    return op.item_done(at, std::move(problem));
  if (!std::exchange(op.items[at].announced, true)) ctx_.hook(hook::PreChildrenStart{{spec.id}});
  auto* child = create(std::move(spec), id, !brought.empty());
  if (child != nullptr && !brought.empty()) placement_.bring(child->uid, brought.mapped());
  if (child == nullptr && owners_.has_eligible()) {
    // NOLINTNEXTLINE(bugprone-use-after-move): a spec that nobody can run stays
    return op.item_done(at, Error{ErrorCode::start_failed, owners_.nobody_has(spec)});
  }
  if (child == nullptr) {
    return op.item_done(
        at, Error{ErrorCode::stopped, "no node may own '" + op.id_of(at) + "': all are joining or leaving"});
  }
  op.items[at].uid = child->uid;
  op.items[at].followed = false;
  op.index.set(child->uid, static_cast<std::uint32_t>(at));
}

/// The item is done when this child runs, whoever started it. A failed child is tried again, unless that
/// would cost another node.
void Requests::follow(std::uint32_t id, Op& op, std::size_t at, Child& child) {
  op.items[at].uid = child.uid;
  op.items[at].followed = true;
  op.index.set(child.uid, static_cast<std::uint32_t>(at));
  open_.followers[child.uid].push_back(id);
  if (child.value->failed && !child.value->quarantined())
    registry_sync_.set_value(child.uid, child.value->without_failure(ctx_.self()));
  look_at(id, child);
}

/// Children that ended before they ran: another one of the id counts, or they are started again.
void Requests::ensure_again(std::uint32_t id, Op& op) {
  op.publication = 0;
  op.start.published.clear();
  for (const auto at : std::exchange(op.start.again, {})) {
    const auto before = op.items[at].uid;
    // One removal can be reported several times, and the item may have its next child by now.
    if (const auto* child = registry_.find(before); op.items[at].done || (child != nullptr && child->spec))
      continue;
    op.index.erase(before);
    detach(id, op.items[at]);
    auto kept = op.start.kept.extract(at);
    if (auto* living = registry_.winner(op.id_of(at))) {
      if (kept) op.start.kept.insert(std::move(kept));
      follow(id, op, at, *living);
    } else if (kept) {
      create_item(id, op, at, std::move(kept.mapped()));
    } else {
      op.item_done(at, Error{ErrorCode::stopped, "'" + op.id_of(at) +
                                                     "' was stopped before it ran, or a concurrent start of "
                                                     "it won and then failed"});
    }
  }
}

/// With a leader that says how busy the nodes are. A silent one is not waited for: its last report will do.
bool Requests::awaits_places(std::uint32_t id, Op& op) {
  constexpr Duration kPatience = std::chrono::milliseconds(200);
  if (!std::exchange(op.start.asked, true) && owners_.ask_for_places(id, op.start.specs.size()))
    op.start.answer_until = ctx_.now + kPatience;
  return op.start.answer_until != Op::kNoAnswer;
}

void Requests::on_load_told(std::uint32_t id) {
  const auto op = open_.all.find(id);
  if (op == open_.all.end() || op->second.start.answer_until == Op::kNoAnswer) return;
  op->second.start.answer_until = Op::kNoAnswer;
  open_.touched.push_back(id);
}

/// Names as many as begin in this slice. Of those that are ensured nobody knows yet whether they start.
void Requests::announce_starts(Op& op, std::size_t& budget) {
  if (op.start.options.ensure) return;
  const auto until = op.pass.next + std::min(budget, op.start.specs.size() - op.pass.next);
  hook::PreChildrenStart pre;
  pre.ids.reserve(until - op.pass.next);
  for (; op.pass.announced < until; ++op.pass.announced)
    pre.ids.push_back(op.start.specs[op.pass.announced].id);
  if (!pre.ids.empty()) ctx_.hook(std::move(pre));
}

/// An ensure must not take a child that is about to go. A restarted parent finds the ids of its family free.
bool Requests::meets_stop(const Op& op) const {
  if (open_.all.size() == 1) return false;
  const auto is_in_the_way = [this](const std::string& id, bool in_any_stop) {
    const auto* child = id.empty() ? nullptr : registry_.winner(id);
    return child != nullptr && is_stopping(*child) &&
           (in_any_stop || open_.all.at(child->op).stop.with_parent);
  };
  const auto& spec = op.start.specs[op.pass.next];
  return is_in_the_way(spec.id, op.start.options.ensure) || is_in_the_way(spec.parent, false);
}

void Requests::begin_starts(std::uint32_t id, Op& op, std::size_t& budget) {
  op.seen = {};  // it refers to ids that are moved from now on
  announce_starts(op, budget);
  for (; budget > 0 && op.pass.next < op.start.specs.size(); --budget) {
    op.start.awaits_stop = meets_stop(op);
    if (op.start.awaits_stop) break;
    begin_start(id, op, std::move(op.start.specs[op.pass.next++]));
  }
  PH_CHECK(op.items.size() == op.pass.next);
  op.start.published.emplace_back(op.items.size(), registry_sync_.flush_specs());
  op.begun = op.pass.next == op.start.specs.size();
}

bool Requests::on_start_failed(const Uid& uid, const std::string& why) {
  auto* child = registry_.find(uid);
  if (child == nullptr || child->op == 0) return false;
  auto it = open_.all.find(child->op);
  if (it == open_.all.end() || it->second.kind != Kind::start) return false;
  const auto item = it->second.index.find(uid);
  if (item == kNoNumber) return false;
  auto id = it->first;
  // Its rows came first, and say that it runs by now: a copy was tried again.
  if (it->second.items[item].done) return false;
  if (child->durable()) {
    it->second.start.failures.emplace(item, why);
    durables_.erasures().withdraw(*child);
    return true;
  }
  detach(id, it->second.items[item]);
  registry_sync_.remove_spec(uid, Removal::start_abandoned);
  it->second.item_done(item, start_failure(why));
  open_.touched.push_back(id);
  return true;
}

// -- stop

void Requests::on(event::StopChildren stop) {
  auto id = open_.add(Kind::stop, stop.token, ctx_.now + stop.options.timeout);
  auto& op = open_.all[id];
  op.stop.began = ctx_.now;
  op.stop.select = stop.select;
  op.stop.ids = std::move(stop.values);
  if (op.stop.select != event::Select::ids) op.stop.ids.resize(1);  // the prefix or the tag
  op.items.reserve(op.stop.ids.size());
  op.stop.result.children.reserve(op.stop.ids.size());
  open_.touched.push_back(id);
}

void Requests::end_family(const std::string& id) {
  on(event::submitted(0, request::Stop{event::Select::ids, {id}, {}}));
  open_.all.at(open_.last_id).stop.cause = Removal::finished;
}

void Requests::end_with_parent(Child& child, bool spares_durable) {
  if (is_stopping(child)) return;
  if (!has_family(child.spec->spec.id)) return stops_.remove_with_parent(child, spares_durable);
  on(event::submitted(0, request::Stop{}));
  auto& op = open_.all.at(open_.last_id);
  op.stop.with_parent = true;
  op.stop.spares_durable = spares_durable;
  stops_.begin_with(open_.last_id, op, child);
}

bool Requests::stops_dependents_of(const std::string& parent) const {
  if (open_.all.empty()) return false;
  return std::ranges::any_of(registry_.children_of(parent), [this](Slot slot) {
    const auto op = open_.all.find(registry_.at(slot)->op);
    return op != open_.all.end() && op->second.stop.with_parent;
  });
}

std::uint32_t Requests::end_all(std::vector<std::string> ids) {
  StopOptions options;
  options.timeout += std::chrono::milliseconds(ids.size());
  on(event::submitted(0, request::Stop{event::Select::ids, std::move(ids), options}));
  open_.all.at(open_.last_id).stop.spares_durable = true;
  open_.all.at(open_.last_id).stop.cause = Removal::config_files;
  return open_.last_id;
}

// -- values

void Requests::change_value(Token token, const std::string& child_id,
                            const std::function<SpecValue(const SpecValue&)>& edit) {
  auto* child = registry_.winner(child_id);
  if (child == nullptr) {
    return ctx_.emit(effect::CompleteVoid{
        token, Error{ErrorCode::no_such_child, "no child '" + shortened(child_id) + "'"}});
  }
  registry_sync_.set_value(child->uid, edit(*child->value));
  durables_.edits().on_edited(*child);
  auto id = open_.add(Kind::change, token, ctx_.now + kChangeTimeout);
  open_.all[id].begun = true;
  open_.all[id].changed = child->uid;
  open_.touched.push_back(id);
}

void Requests::on(event::UpdateMetadata update) {
  if (stops_.is_entity(update.id))
    return ctx_.emit(effect::CompleteVoid{
        update.token,
        Error{ErrorCode::invalid, "'" + shortened(update.id) + "' is an entity, which has no metadata"}});
  if (auto good = check_metadata(update.metadata); !good)
    return ctx_.emit(effect::CompleteVoid{update.token, good});
  change_value(update.token, update.id,
               [&](const SpecValue& v) { return v.noted_as(std::move(update.metadata), ctx_.self()); });
}

/// Where it shall go, or why it cannot.
Result<NodeId> Requests::move_target(const event::MigrateChild& migrate, const Child* child) const {
  if (stops_.is_entity(migrate.id))
    return {ErrorCode::invalid,
            "'" + shortened(migrate.id) + "' is an entity, which runs where its key belongs"};
  if (child == nullptr) return {ErrorCode::no_such_child, "no child '" + shortened(migrate.id) + "'"};
  if (child->value->failed) return {ErrorCode::invalid, "'" + migrate.id + "' is failed: restart it first"};
  if (child->op != 0) return {ErrorCode::invalid, "'" + migrate.id + "' is being started, stopped or moved"};
  return owners_.target(migrate.node, *child);
}

/// A wish that travels with the spec: the reconciler does the rest, on whichever node that is.
void Requests::on(event::MigrateChild migrate) {
  auto* child = registry_.winner(migrate.id);
  const auto target = move_target(migrate, child);
  if (!target) return ctx_.emit(effect::CompleteVoid{migrate.token, target.error()});
  auto value = child->value->next(ctx_.self());
  value.placement = *target;
  registry_sync_.set_value(child->uid, value);
  if (migrate.by_itself) return ctx_.emit(effect::CompleteVoid{migrate.token, {}});
  auto id = open_.add(Kind::move, migrate.token, ctx_.now + migrate.timeout);
  auto& op = open_.all[id];
  op.target = *target;
  op.begun = true;
  op.pass.rechecked = 0;
  op.add_item(std::move(migrate.id)).uid = child->uid;
  op.index.set(child->uid, 0);
  child->op = id;
  open_.touched.push_back(id);
}

/// Of one that does not run here.
void Requests::on(event::RestartChild restart) {
  const auto* child = registry_.winner(restart.id);
  if (child != nullptr && !child->value->failed) {
    const auto at = std::find_if(child->entries().begin(), child->entries().end(),
                                 [&](const Entry& e) { return e.listed() && membership_.is_up(e.node); });
    const auto where = at == child->entries().end() ? " is neither running nor failed"
                       : at->node == ctx_.self()    ? " is starting or stopping on this node"
                                                    : " runs on " + std::string(at->node.name());
    return ctx_.emit(
        effect::CompleteVoid{restart.token, Error{ErrorCode::moved, "'" + restart.id + "'" + where}});
  }
  quarantine_.release(restart.id);
  change_value(restart.token, restart.id, [&](const SpecValue& v) { return v.without_failure(ctx_.self()); });
}

}  // namespace processhub::protocol
