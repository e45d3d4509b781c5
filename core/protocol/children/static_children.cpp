#include "core/protocol/children/static_children.hpp"

#include <algorithm>
#include <set>
#include <utility>

#include "core/hash.hpp"

namespace processhub::protocol {

namespace {

std::uint64_t spec_hash(const ChildSpec& spec) {
  Bytes bytes;
  Writer w(bytes);
  put(w, SharedSpec(spec));
  return hash64(bytes);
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
      durables_(durables) {
  for (const auto& spec : ctx_.config.static_children) {
    declared_.push_back(hash64(spec.id));
    spec_hashes_.push_back(spec_hash(spec));
  }
  std::sort(declared_.begin(), declared_.end());
}

void StaticChildren::merge(const StaticValue& value) {
  auto& mine = values_[value.id];
  if (std::pair(value.version, value.writer) <= std::pair(mine.version, mine.writer)) return;
  if (mine.version > 0) digest_ -= value_hash(mine);
  mine = value;
  digest_ += value_hash(mine);
  changed_ = true;
}

std::vector<StaticValue> StaticChildren::values() const {
  std::vector<StaticValue> out;
  for (const auto& [id, value] : values_) out.push_back(value);
  return out;
}

void StaticChildren::set(const std::string& id, std::uint64_t hash, bool stopped) {
  StaticValue v{id, hash, stopped, 1, ctx_.self()};
  if (auto it = values_.find(id); it != values_.end()) v.version = it->second.version + 1;
  merge(v);
  registry_sync_.set_static(v);
}

void StaticChildren::on_removed(std::string_view id) {
  auto it = values_.find(id);
  if (it != values_.end() && !it->second.stopped) set(it->first, it->second.spec_hash, true);
}

/// Nobody has to hear of it from here: all read the same in the store.
void StaticChildren::on_stopped_before(const ChildSpec& spec, NodeId by) {
  if (std::binary_search(declared_.begin(), declared_.end(), hash64(spec.id)))
    stopped_before_[spec.id] = {spec.id, spec_hash(spec), true, 1, by};
}

bool StaticChildren::ours_to_start(const std::string& id) const {
  auto hash = hash64(id);
  for (const auto& [node, member] : membership_.members()) {
    const auto& d = member.declared();
    if (membership_.is_up(node) && node.name() < ctx_.self().name() &&
        std::binary_search(d.begin(), d.end(), hash))
      return false;
  }
  return true;
}

/// Tells once of a parent that is nowhere, which may be a slip of the pen.
bool StaticChildren::awaits_parent(const ChildSpec& spec) {
  if (spec.parent.empty() || registry_.winner(spec.parent) != nullptr) return false;
  const bool comes = std::binary_search(declared_.begin(), declared_.end(), hash64(spec.parent));
  if (!comes && unable_.insert(spec.id).second)
    ctx_.log(LogPart::children, LogLevel::warn,
             "the static child '" + spec.id + "' waits for its parent '" + spec.parent +
                 "', which does not exist");
  return true;
}

bool StaticChildren::somebody_declares(const std::string& id) const {
  const auto hash = hash64(id);
  const auto in = [hash](const auto& all) { return std::binary_search(all.begin(), all.end(), hash); };
  const auto& members = membership_.members();
  return in(declared_) || std::any_of(members.begin(), members.end(), [&](const auto& m) {
           return membership_.is_up(m.first) && in(m.second.declared());
         });
}

/// One node tells, and mends, what concerns no file.
bool StaticChildren::is_first_node() const {
  const auto peers = membership_.up_peers();
  return std::all_of(peers.begin(), peers.end(),
                     [&](NodeId peer) { return ctx_.self().name() < peer.name(); });
}

bool StaticChildren::runs_otherwise(std::size_t index) const {
  const auto& spec = ctx_.config.static_children[index];
  const auto* child = registry_.winner(spec.id);
  if (child == nullptr) return false;
  const auto known = values_.find(spec.id);
  const bool same =
      known == values_.end() || known->second.stopped || known->second.spec_hash == spec_hashes_[index];
  // One that has outlived all nodes has no value that would tell.
  const bool of_another_kind =
      child->durable() && (!spec.durable || child->spec->spec.kind->type != spec.type);
  return (!same || of_another_kind) && ours_to_start(spec.id);
}

/// Only once the node whose file had it is back without it: one that is away may still have it.
bool StaticChildren::runs_without_file(const StaticValue& value) const {
  if (value.stopped || registry_.winner(value.id) == nullptr || somebody_declares(value.id)) return false;
  const auto name = value.writer.name();
  const auto& members = membership_.members();
  return name == ctx_.self().name() || std::any_of(members.begin(), members.end(), [&](const auto& m) {
           return m.first.name() == name && membership_.is_up(m.first);
         });
}

FileChanges StaticChildren::changes() const {
  if (!changed_ && !looking_) return found_;
  FileChanges out;
  for (std::size_t i = 0; i < spec_hashes_.size(); ++i)
    if (runs_otherwise(i)) out.changed.push_back(ctx_.config.static_children[i].id);
  if (!is_first_node()) return out;
  for (const auto& [id, value] : values_)
    if (runs_without_file(value)) out.removed.push_back(id);
  return out;
}

void StaticChildren::list(const FileChanges& found, std::vector<Concern>& out) {
  if (found.changed.empty() && found.removed.empty()) return;
  const auto named = [](const std::vector<std::string>& ids) {
    return children_text(ids.size()) +
           (ids.empty() ? "" : " ('" + ids.front() + "'" + (ids.size() > 1 ? ", ...)" : ")"));
  };
  std::string text;
  if (!found.changed.empty()) text = named(found.changed) + " of its file run otherwise than it says now";
  if (!found.removed.empty())
    text += (text.empty() ? "" : ", ") + named(found.removed) + " run that no node's file has any more";
  out.push_back(
      {"files_changed", false, std::move(text), "hubctl apply brings the cluster to what the files say"});
}

void StaticChildren::tell_changes() {
  const auto before = std::exchange(differing_, found_.changed.size() + found_.removed.size());
  if (differing_ == 0) return;
  if (ctx_.config.follow_files) return apply();
  if (differing_ == before) return;
  std::vector<Concern> told;
  list(found_, told);
  for (const auto& one : told) ctx_.log(LogPart::children, LogLevel::warn, one.text + ": " + one.advice);
}

/// A durable child goes on from its state, with the spec that the file has now. False: it is none, or of
/// another type, which could not read that.
bool StaticChildren::renew(std::size_t index) {
  const auto& spec = ctx_.config.static_children[index];
  const auto* child = registry_.winner(spec.id);
  if (child == nullptr || !spec.durable || !durables_.on()) return false;
  auto now = child->spec->spec.whole();
  if (!now.durable || now.type != spec.type) return false;
  auto wanted = spec;
  if (wanted.metadata.empty()) wanted.metadata = now.metadata;  // what was set since is kept
  now.metadata = wanted.metadata;
  if (spec_hash(now) != spec_hash(wanted)) {
    ctx_.note(LogPart::children, LogLevel::info, "goes on with what its file says now", spec.id);
    durables_.renew(*child, SpecRecord{requests_.new_uid(), SharedSpec(std::move(wanted)), {}, 1});
  }
  set(spec.id, spec_hashes_[index], false);
  return true;
}

void StaticChildren::apply() {
  auto ids = changes().removed;
  for (std::size_t i = 0; i < spec_hashes_.size(); ++i)
    if (runs_otherwise(i) && !renew(i)) ids.push_back(ctx_.config.static_children[i].id);
  if (ids.empty()) return;
  ctx_.log(LogPart::children, LogLevel::info,
           children_text(ids.size()) + " start anew as the files say, or stop");
  // With a child ends what belongs to it, and comes back with it: as if the files had never been read.
  std::vector<std::string> all = ids;
  std::set<std::string> met(all.begin(), all.end());
  for (std::size_t i = 0; i < all.size(); ++i) {
    for (const auto slot : registry_.children_of(all[i])) {
      std::string id(registry_.at(slot)->spec->spec.id);
      if (met.insert(id).second) all.push_back(std::move(id));
    }
  }
  for (const auto& id : all)
    if (const auto known = values_.find(id); known != values_.end() && !known->second.stopped)
      set(id, 0, false);
  requests_.on(event::StopChildren{0, event::Select::ids, std::move(ids), {}});
}

void StaticChildren::look_again(const std::vector<std::string>& ids) {
  // One that could not start may have waited for any of them, its parent.
  changed_ =
      changed_ || !unable_.empty() || std::any_of(ids.begin(), ids.end(), [&](const std::string& id) {
        return std::binary_search(declared_.begin(), declared_.end(), hash64(id)) || values_.contains(id);
      });
}

void StaticChildren::begin() {
  for (const auto& [id, value] : std::exchange(stopped_before_, {}))
    if (registry_.winner(id) == nullptr && !values_.contains(id)) merge(value);
  changed_ = false;
  looking_ = true;
  next_ = 0;
  last_value_.clear();
  found_ = {};
}

bool StaticChildren::work(std::size_t count) {
  if (!looking_ && !changed_) return false;
  if (!looking_) begin();
  for (; count > 0 && next_ < spec_hashes_.size(); --count, ++next_) {
    start_if_missing(next_);
    if (runs_otherwise(next_)) found_.changed.push_back(ctx_.config.static_children[next_].id);
  }
  if (next_ < spec_hashes_.size()) return true;
  if (is_first_node()) {
    auto it = last_value_.empty() ? values_.begin() : values_.upper_bound(last_value_);
    for (; count > 0 && it != values_.end(); --count, ++it) {
      if (runs_without_file(it->second)) found_.removed.push_back(it->first);
      last_value_ = it->first;
    }
    if (it != values_.end()) return true;
  }
  looking_ = false;
  tell_changes();
  return changed_;
}

void StaticChildren::start_if_missing(std::size_t index) {
  const auto& spec = ctx_.config.static_children[index];
  if (!ours_to_start(spec.id)) return;
  if (registry_.winner(spec.id) != nullptr) {
    if (!values_.contains(spec.id)) renew(index);  // it has outlived all nodes
    return;
  }
  if (awaits_parent(spec) || (spec.durable && !durables_.knows_all())) return;
  const auto hash = spec_hashes_[index];
  const auto known = values_.find(spec.id);
  const bool same = known != values_.end() && known->second.spec_hash == hash;
  if (same && known->second.stopped) return;
  if (requests_.create(ChildSpec(spec), 0) == nullptr) {
    if (unable_.insert(spec.id).second)
      ctx_.log(LogPart::children, LogLevel::error,
               "no node can run the static child '" + spec.id + "': " + requests_.why_nobody(spec));
  } else if (!same) {
    set(spec.id, hash, false);
  }
}

}  // namespace processhub::protocol
