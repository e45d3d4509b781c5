#include "core/protocol/durable/followers.hpp"

#include <utility>

#include "core/base/mutation.hpp"
#include "core/protocol/links/batches.hpp"

namespace processhub::protocol {

namespace {
bool runs_as(const Entry& e, Role role) { return e.role == role && e.state == InstanceState::running; }
}  // namespace

void Followers::on_saved(const event::Saved& save) {
  const auto* child = registry_.find(save.uid);
  if (child == nullptr) return;
  const RecordSaved saved{save.uid, save.revision, save.record};
  for (const auto& e : child->entries()) {
    if (!runs_as(e, Role::passive)) continue;
    const bool fits = save.record->size() <= kLongestSent && !links_.half_full(e.node);
    if (!fits || !links_.send(e.node, Lane::data, saved, Sending::in_flow(save.uid.hash())))
      missed_[e.node].insert(save.uid);
  }
}

void Followers::on_child_changed(const Child& child) {
  if (!child.durable() || mutated(Mutation::followers_stay_behind)) return;
  const auto* own = child.entry_of(ctx_.self());
  if (own == nullptr || !runs_as(*own, Role::active)) return;
  for (const auto& e : child.entries())
    if (runs_as(e, Role::passive)) missed_[e.node].insert(child.uid);
}

void Followers::on_session_up(NodeId peer) {
  if (followed_by_.contains(peer)) registry_.touch_rows(peer);
}

void Followers::flush() {
  for (const auto& [node, uids] : missed_) {
    followed_by_.insert(node);
    for (auto& batch : in_batches<Uid>({uids.begin(), uids.end()}))
      links_.send(node, Lane::control, RecordsMissed{std::move(batch)});
  }
  missed_.clear();
}

const LocalChild* Followers::follower(const Uid& uid) {
  const auto* local = supervisor_.find(uid);
  return local != nullptr && local->follows() && local->state == LocalState::running ? local : nullptr;
}

void Followers::on(const RecordSaved& saved) {
  if (const auto* local = follower(saved.uid); local != nullptr && saved.record)
    ctx_.emit(effect::MergeState{local->serial, {}, saved.record, saved.revision});
}

void Followers::on(const RecordsMissed& missed) {
  for (const auto& uid : missed.uids)
    if (const auto* local = follower(uid)) ask_store(local->spec->spec.id);
}

void Followers::ask_store(const std::string& id) {
  const auto [at, fresh] = reading_.try_emplace(id);
  at->second = !fresh;
  if (fresh) ctx_.emit(effect::AskStore{store::Read{id, 1}});
}

void Followers::on_read(const store::Read& read, const store::Read::Answer& answer) {
  for (const auto& row : answer.rows) on(RecordSaved{row.uid, row.revision, row.record});
  if (const auto was = reading_.extract(read.from); was && was.mapped()) ask_store(read.from);
}

}  // namespace processhub::protocol
