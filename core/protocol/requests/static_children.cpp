#include "core/protocol/requests/static_children.hpp"

#include <algorithm>
#include <functional>
#include <tuple>
#include <utility>

#include "core/base/hash.hpp"
#include "core/protocol/published.hpp"

namespace processhub::protocol {

namespace {

/// A node that booted alone has started the child from an edited section, but the stop of the earlier section
/// has won the merge. Only its spec shows that a durable child comes from a file.
bool is_outdated_stop(const SpecRecord& child, const StaticValue& value, std::uint64_t section_hash) {
  if (!value.stopped) return false;
  const auto hash = spec_hash(child.spec);
  return value.spec_hash != hash && (child.is_static || (child.spec.kind->durable && hash == section_hash));
}

std::uint64_t value_hash(const StaticValue& v) {
  return (hash64(v.id) ^ v.spec_hash) * 0x9E3779B97F4A7C15ULL + (v.version << 1 | (v.stopped ? 1 : 0)) +
         v.writer.hash();
}

}  // namespace

StaticChildren::StaticChildren(Context& context, Registry& registry, Membership& membership,
                               RegistrySync& registry_sync, Requests& requests, Durables& durables)
    : ctx_(context),
      registry_(registry),
      membership_(membership),
      registry_sync_(registry_sync),
      requests_(requests),
      durables_(durables) {}

void StaticChildren::merge(const StaticValue& value) {
  auto& mine = values_[value.id];
  // Nodes with different files can derive different hashes from the tombstones of one writer. A stop that is
  // derived from a tombstone has the version of the start that it follows.
  if (std::tie(value.version, value.writer, value.spec_hash, value.stopped) <=
      std::tie(mine.version, mine.writer, mine.spec_hash, mine.stopped)) {
    if (registry_sync_.is_restoring() && value.writer != mine.writer) overruled_[value.id] = value;
    return;
  }
  if (mine.version > 0) digest_ -= value_hash(mine);
  mine = value;
  from_file_.erase(value.id);
  registry_sync_.saver().on_static(value);
  erased_elsewhere_.erase(value.id);
  digest_ += value_hash(mine);
  changed_ = true;
}

void StaticChildren::restore(const RegistryUpdate& file) {
  std::set<std::string_view> temporary;  // release 0.3 has saved their values
  for (const auto& spec : ctx_.config.static_children)
    if (spec.restart == Restart::temporary) temporary.insert(spec.id);
  std::set<std::string_view> writers;
  for (const auto& value : file.changes.statics) {
    if (temporary.contains(value.id)) continue;
    merge(value);
    from_file_.insert(value.id);
    if (!value.stopped) writers.insert(value.writer.name());
  }
  for (const auto& name : file.names)
    if (writers.contains(name) && name != ctx_.self().name()) former_names_.push_back(name);
}

void StaticChildren::on_restored() {
  const auto overruled = std::exchange(overruled_, {});
  for (const auto& [id, value] : values_) {
    const auto* child = registry_.winner(id);
    if (child == nullptr || registry_.restored_seen().contains(child->uid)) continue;
    if (const auto theirs = overruled.find(id); theirs != overruled.end() && !theirs->second.stopped)
      set(id, theirs->second.spec_hash, false);
    else if (!value.stopped && !child->durable() && !somebody_declares(id) &&
             !membership_.members().contains(value.writer))
      set(id, kApplied, true);  // it was started by hand
  }
}

std::vector<StaticValue> StaticChildren::values_after(const std::string& id, std::size_t most) const {
  std::vector<StaticValue> out;
  for (auto it = values_.upper_bound(id); it != values_.end() && out.size() < most; ++it)
    out.push_back(it->second);
  return out;
}

void StaticChildren::set(const std::string& id, std::uint64_t hash, bool stopped, NodeId awaits) {
  StaticValue v{id, hash, stopped, stopped ? 2U : 1U,
                ctx_.self()};  // a stop beats the first start on any node
  const auto known = values_.find(id);
  if (known != values_.end()) v.version = known->second.version + 1;
  const auto* child = registry_.winner(id);
  v.is_temporary = child != nullptr ? child->spec->spec.kind->restart == Restart::temporary
                                    : known != values_.end() && known->second.is_temporary;
  v.awaits = awaits;
  merge(v);
  registry_sync_.set_static(v);
}

const StaticValue* StaticChildren::value_of(std::string_view id) const {
  const auto found = values_.find(id);
  return found != values_.end() ? &found->second : nullptr;
}

void StaticChildren::on_stopped(std::string_view id) {
  if (const auto* value = value_of(id)) {
    if (!value->stopped) set(value->id, value->spec_hash, true);
  } else if (const auto* spec = sections_.find(id)) {
    set(spec->id, spec_hash(*spec), true);
  }
}

void StaticChildren::on_removed(const SpecRecord& child) {
  const auto& id = child.spec.id;
  const auto* value = value_of(id);
  // An operator has erased the child that was in the way of an edited section.
  if (const auto* section = sections_.find(id); section != nullptr && loses_state(child, *section))
    return set(id, kApplied, false);
  if (child.is_static &&
      (value == nullptr || value->spec_hash != kApplied)) {  // an apply can remove several rivals
    if (value == nullptr || !is_revived(child, *value)) set(id, spec_hash(child.spec), true);
    return;
  }
  // A durable child that has outlived all nodes can be stopped before the files have been compared.
  if (const auto* spec = value == nullptr ? sections_.find(id) : nullptr;
      value != nullptr || (spec != nullptr && spec->durable))
    on_stopped(id);
}

bool StaticChildren::is_wanted(std::string_view id) const {
  const auto it = values_.find(id);
  return it != values_.end() && !it->second.stopped;
}

std::uint64_t StaticChildren::stopped_section(std::string_view id) const {
  const auto it = values_.find(id);
  return it != values_.end() && it->second.stopped ? it->second.spec_hash : 0;
}

/// Nobody has to hear of it from here: all read the same in the store.
bool StaticChildren::on_stopped_before(const ChildSpec& spec, std::uint64_t section, NodeId by) {
  if (!declares(spec.id)) return false;
  auto& last = stopped_before_[spec.id];
  // A tombstone that names no section may be of a child that was started by hand: it shows no edit of the
  // file.
  if (section != 0 || !sections_.has_durable(last.spec_hash))
    last = {spec.id, section != 0 ? section : spec_hash(spec), true, 1, by};
  return true;
}

void StaticChildren::on_erased_elsewhere(const std::string& id) {
  if (declares(id) && is_wanted(id)) erased_elsewhere_.insert(id);
}

bool StaticChildren::ours_to_start(const std::string& id) const {
  auto hash = hash64(id);
  for (const auto& [node, member] : membership_.members()) {
    if (membership_.is_up(node) && node.name() < ctx_.self().name() && member.may_declare(hash)) return false;
  }
  return true;
}

/// Tells once of a parent that is nowhere, which may be a slip of the pen.
bool StaticChildren::awaits_parent(const ChildSpec& spec) {
  if (spec.parent.empty() || registry_.winner(spec.parent) != nullptr) return false;
  if (!declares(spec.parent) && unable_.insert(spec.id).second)
    ctx_.log(LogPart::children, LogLevel::warn,
             "the static child '" + spec.id + "' waits for its parent '" + spec.parent +
                 "', which does not exist");
  return true;
}

bool StaticChildren::somebody_declares(const std::string& id) const {
  const auto hash = hash64(id);
  const auto& members = membership_.members();
  return declares(id) || std::any_of(members.begin(), members.end(), [&](const auto& m) {
           return membership_.is_up(m.first) && m.second.may_declare(hash);
         });
}

/// One node tells, and mends, what concerns no file.
bool StaticChildren::is_first_node() const {
  const auto peers = membership_.up_peers();
  return std::all_of(peers.begin(), peers.end(),
                     [&](NodeId peer) { return ctx_.self().name() < peer.name(); });
}

bool StaticChildren::runs_otherwise(std::size_t index) const {
  const auto& spec = sections_[index];
  const auto* child = registry_.winner(spec.id);
  return child != nullptr && differs(*child->spec, spec, sections_.hash_at(index), value_of(spec.id));
}

/// A section counts as removed only when a node whose file had it is back without it, and none is absent.
StaticChildren::Section StaticChildren::section_behind(const StaticValue& value,
                                                       const FormerDeclarers& former) {
  const auto* child = registry_.winner(value.id);
  if (child == nullptr || is_started_by_hand(*child->spec, &value) || somebody_declares(value.id))
    return Section::irrelevant;
  if (from_file_.contains(value.id) && !registry_.restored_seen().contains(child->uid))
    return Section::irrelevant;
  const auto hash = hash64(value.id);
  if (former.longest_absent(hash)) return Section::absent;
  if (value.spec_hash == kSectionRemoved && !value.stopped) return Section::removed;
  if (value.awaits && !former.is_back(value.awaits)) return Section::absent;
  if (value.awaits || former.is_replaced(hash))
    return value.stopped || value.spec_hash != kApplied ? Section::replaced : Section::removed;
  if (value.stopped) return Section::absent;  // its writer has only stopped an earlier child
  const auto name = value.writer.name();
  const auto may_return = [&](const auto& member) {
    return member.first.name() == name && !membership_.absences().is_gone(member.first);
  };
  const bool is_former_self =
      std::ranges::count(former_names_, name) != 0 && std::ranges::none_of(membership_.members(), may_return);
  if (!is_former_self && !former.is_back(value.writer)) return Section::absent;
  // This node has not seen the writer go. A node that has may know of an absent one, and needs time to write
  // that.
  const auto judged_at = view_.since + 2 * Duration(ctx_.config.sync_interval);
  if (from_file_.contains(value.id) || ctx_.now >= judged_at) return Section::removed;
  view_.check_again = judged_at;
  return Section::irrelevant;
}

template <class InFile, class WithoutFile>
bool StaticChildren::go_through(SectionPass& pass, std::size_t count, InFile in_file,
                                WithoutFile without_file) {
  if (!in_slices(pass.next, sections_.size(), count, in_file)) return false;
  const FormerDeclarers former(membership_);
  if (!is_first_node() && former_names_.empty() && former.empty()) return true;
  auto it = values_.upper_bound(pass.last_value);
  for (; count > 0 && it != values_.end(); --count, ++it) {
    without_file(it->second, former);
    pass.last_value = it->first;
  }
  return it == values_.end();
}

void StaticChildren::list(std::vector<Concern>& out) const {
  const auto named = [](const SomeIds& ids) {
    return children_text(ids.count) + " ('" + ids.first.front() + "'" + (ids.count > 1 ? ", ...)" : ")");
  };
  std::string text;
  if (told_.changed.count > 0)
    text = "the spec of " + named(told_.changed) + " differs from this node's config file";
  if (told_.removed.count > 0)
    text += std::string(text.empty() ? "" : ", and ") + "no node's config file has " + named(told_.removed) +
            " any more";
  if (!text.empty())
    out.push_back({"files_changed", false, std::move(text),
                   "run hubctl apply to make the cluster match the config files"});
  if (told_.spared.count > 0)
    out.push_back({"files_changed", false,
                   "the config files would discard the stored state of " + named(told_.spared) +
                       ", whose section was removed, has another type, or is not durable any more",
                   "restore the section, or delete that state with hubctl erase"});
  if (told_.absent.count > 0 && ctx_.now - absent_since_ >= std::chrono::minutes(1))
    out.push_back({"section_absent", false,
                   "only the config file of an absent node has " + named(told_.absent),
                   "start that node again; if the section was removed, use hubctl stop, or hubctl erase for "
                   "a durable child"});
}

void StaticChildren::tell_changes(FileChanges found) {
  if (told_.absent.count == 0) absent_since_ = ctx_.now;
  const auto before = std::exchange(told_, std::move(found));
  if (ctx_.config.follow_files && told_.count() > 0) apply();
  const bool has_more_to_apply = !ctx_.config.follow_files && told_.count() != before.count();
  if (!has_more_to_apply && told_.spared.count == before.spared.count) return;
  std::vector<Concern> concerns;
  list(concerns);
  for (const auto& one : concerns) ctx_.log(LogPart::children, LogLevel::warn, one.text + ": " + one.advice);
}

/// A durable child goes on from its state, with the spec that the file has now. False: it is none, or of
/// another type, which could not read that.
bool StaticChildren::renew(std::size_t index) {
  const auto& spec = sections_[index];
  const auto* child = registry_.winner(spec.id);
  if (child == nullptr || !child->durable() || !durables_.feed().has_store() ||
      loses_state(*child->spec, spec))
    return false;
  auto now = child->spec->spec.whole();
  auto wanted = spec;
  if (wanted.metadata.empty()) wanted.metadata = now.metadata;  // what was set since is kept
  now.metadata = wanted.metadata;
  if (spec_hash(now) != spec_hash(wanted)) {
    ctx_.note(LogPart::children, LogLevel::info, "continues with the changed spec from its config file",
              spec.id);
    durables_.renew(*child, SpecRecord{requests_.new_uid(), SharedSpec(std::move(wanted)), {}, 1});
  }
  set(spec.id, sections_.hash_at(index), false);
  return true;
}

void StaticChildren::apply() {
  if (applying_) return;
  applying_ = Applying{};
  applying_->chosen.reserve(sections_.size() + values_.size());  // to move a million would stall
  go_on_applying(kSlice);
}

void StaticChildren::choose(const std::string& id) {
  const auto& child = *registry_.winner(id);
  if (!requests_.is_stopping(child) && !child.durable()) applying_->end(applying_->chosen.emplace_back(id));
}

bool StaticChildren::go_on_applying(std::size_t count) {
  if (!applying_) return false;
  auto& applying = *applying_;
  if (applying.stop != 0) {  // it goes by id, and would end a child that has started again
    if (!requests_.has_begun(applying.stop)) return false;
    return applying_.reset(), true;
  }
  const auto choose_if_changed = [&](std::size_t index) {
    const auto& id = sections_[index].id;
    if (runs_otherwise(index) && ours_to_start(id) && !renew(index)) choose(id);
  };
  const auto choose_if_removed = [&](const StaticValue& value, const FormerDeclarers& former) {
    if (section_behind(value, former) == Section::removed && lists_removed(value)) choose(value.id);
  };
  if (applying.pass && !go_through(*applying.pass, count, choose_if_changed, choose_if_removed)) return true;
  applying.pass.reset();
  if (!forget_values(applying, count)) return true;
  if (applying.chosen.empty()) return applying_.reset(), false;
  ctx_.log(LogPart::children, LogLevel::info,
           children_text(applying.chosen.size()) + " are restarted or stopped to match the config files");
  applying.stop = requests_.end_all(std::move(applying.chosen));
  return true;
}

/// With a child ends what belongs to it, and comes back with it: as if the files had never been read. True:
/// it is so for all.
bool StaticChildren::forget_values(Applying& applying, std::size_t count) {
  while (count > 0 && applying.next < applying.ending.size()) {
    const auto& id = applying.ending[applying.next];
    const auto slots = registry_.children_of(id, applying.next_child, count);
    for (const auto slot : slots)
      if (const auto* child = registry_.at(slot); !child->durable()) applying.end(child->spec->spec.id);
    count -= std::max<std::size_t>(slots.size(), 1);
    applying.next_child = slots.empty() ? 0 : slots.back() + 1;
    if (!slots.empty()) continue;
    // Without a value, on_removed() would take the end of a declared child for a stop by hand.
    if (values_.contains(id) ? is_wanted(id) : declares(id)) set(id, kApplied, false);
    ++applying.next;
  }
  return applying.next == applying.ending.size();
}

void StaticChildren::look_again(const std::vector<std::string>& ids) {
  // One that could not start may have waited for any of them, its parent.
  changed_ = changed_ || !unable_.empty() || std::any_of(ids.begin(), ids.end(), [&](const std::string& id) {
               return declares(id) || values_.contains(id);
             });
}

void StaticChildren::merge_tombstones() {
  for (const auto& [id, value] : std::exchange(stopped_before_, {})) {
    if (registry_.winner(id) != nullptr) continue;
    const auto known = values_.find(id);
    if (known == values_.end())
      merge(value);
    else if (known->second.spec_hash == value.spec_hash)
      on_erased_elsewhere(id);  // its peers have not learned of the stop either
  }
}

void StaticChildren::begin() {
  if (durables_.feed().knows_all()) merge_tombstones();  // until then, a later row of the same id may follow
  changed_ = false;
  look_ = Look{};
  const auto digest = membership_.view_digest() + membership_.absences().changes();
  view_.is_new = std::exchange(view_.digest, digest) != digest;
  if (view_.is_new) view_.since = ctx_.now;
  view_.check_again = kNever;
}

bool StaticChildren::work(std::size_t count) {
  if (applying_ || (!look_ && !changed_ && ctx_.now < view_.check_again)) return false;
  if (!look_) begin();
  std::vector<std::string> revived;
  const auto check = [&](const StaticValue& value, const FormerDeclarers& former) {
    check_value(value, former, revived);
  };
  const bool is_complete =
      go_through(look_->pass, count, std::bind_front(&StaticChildren::check_section, this), check);
  if (!revived.empty()) requests_.end_all(std::move(revived));
  if (!is_complete) return true;
  tell_changes(std::move(std::exchange(look_, std::nullopt)->found));
  return changed_ || applying_;
}

void StaticChildren::check_section(std::size_t index) {
  const auto& id = sections_[index].id;
  const bool is_ours = ours_to_start(id);
  if (is_ours) start_if_missing(index);
  if (!runs_otherwise(index)) {
    if (!unapplied_.empty() && registry_.winner(id) != nullptr) unapplied_.erase(hash64(id));
    return;
  }
  // After an erase, such a section starts its own child.
  const bool is_spared = loses_state(*registry_.winner(id)->spec, sections_[index]);
  if (!is_spared) unapplied_.insert(hash64(id));
  auto& found = look_->found;
  if (is_ours) (is_spared ? found.spared : found.changed).add(id);
  if (found.sections.size() == FileChanges::kMostSections) return;
  const auto others = std::ranges::count_if(membership_.members(), [&](const auto& one) {
    return is_up(one.second) && one.second.may_declare(hash64(id));
  });
  found.sections.push_back({id, sections_.hash_at(index), static_cast<std::uint32_t>(others) + 1});
}

void StaticChildren::check_value(const StaticValue& value, const FormerDeclarers& former,
                                 std::vector<std::string>& revived) {
  const auto* child = registry_.winner(value.id);
  if (child != nullptr && is_revived(*child->spec, value)) {
    if (!is_first_node() || requests_.is_stopping(*child)) return;
    ctx_.note(LogPart::children, LogLevel::info,
              "is stopped again: a node has started it without knowing of its stop", value.id);
    return revived.push_back(value.id);
  }
  // Nodes that join later do not know the former members, so the value keeps what this node knows of them.
  const auto section = section_behind(value, former);
  if (const auto awaits = section == Section::absent && view_.is_new ? former.to_await(value) : NodeId())
    set(value.id, value.spec_hash, value.stopped, awaits);
  if (section == Section::replaced) set(value.id, kSectionRemoved, false);
  if (section == Section::removed && lists_removed(value))
    (child->durable() ? look_->found.spared : look_->found.removed).add(value.id);
  if (section == Section::absent && is_first_node()) look_->found.absent.add(value.id);
}

void StaticChildren::start_if_missing(std::size_t index) {
  const auto& spec = sections_[index];
  if (const auto* child = registry_.winner(spec.id)) {
    const auto* value = value_of(spec.id);
    if (value == nullptr) {
      renew(index);  // it has outlived all nodes
    } else if (is_outdated_stop(*child->spec, *value, sections_.hash_at(index))) {
      set(spec.id, spec_hash(child->spec->spec), false);
    } else if (const bool was_removed = value->spec_hash == kSectionRemoved && !value->stopped;
               was_removed || value->awaits) {
      set(spec.id, was_removed ? sections_.hash_at(index) : value->spec_hash, value->stopped);
    }
    return;
  }
  if (awaits_parent(spec)) return;
  const auto hash = sections_.hash_at(index);
  const auto known = values_.find(spec.id);
  // The stop has the hash of the child's spec, but the section was edited before it.
  if (known != values_.end() && known->second.stopped && unapplied_.erase(hash64(spec.id)) != 0 &&
      known->second.spec_hash != kApplied)
    return set(spec.id, hash, true);
  const bool same = known != values_.end() && known->second.spec_hash == hash;
  const bool stopped = same && (known->second.stopped || erased_elsewhere_.contains(spec.id));
  if (stopped || (spec.durable && durables_.feed().look_for(spec.id))) return;
  if (spec.durable && stopped_before_.contains(spec.id)) return look_again();  // read during this pass
  if (requests_.create(ChildSpec(spec), 0, false) == nullptr) {
    if (unable_.insert(spec.id).second)
      ctx_.log(LogPart::children, LogLevel::error,
               "no node can run the static child '" + spec.id + "': " + requests_.why_nobody(spec));
  } else if (!same) {
    set(spec.id, hash, false);
  }
}

}  // namespace processhub::protocol
