#include "core/protocol/entities/lease_keeper.hpp"

#include <algorithm>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/mutation.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kRenewEvery = std::chrono::seconds(1);
constexpr Duration kEndIsRemembered = std::chrono::minutes(10);
}  // namespace

void LeaseKeeper::start() {
  if (!std::exchange(started_, true)) due_ = ctx_.now;
}

void LeaseKeeper::drop() {
  if (lease_ == 0) return;
  to_end_.insert(std::exchange(lease_, 0));
  hurries_ = true;
  if (due_ != kNever) due_ = ctx_.now;
}

void LeaseKeeper::tick() {
  if (ctx_.now < due_) return;
  PH_CHECK(started_);
  const auto without_store = membership_.offers().without_store();
  // Only the connection for leases may still work. The other nodes must get the entities then.
  if (std::ranges::count(without_store, ctx_.self()) != 0)
    return static_cast<void>(due_ = ctx_.now + kRenewEvery / 10);
  due_ = kNever;
  hurries_ = false;
  store::KeepLease keep{ctx_.self(), lease_, {to_end_.begin(), to_end_.end()}};
  for (const auto peer : membership_.up_peers())
    if (std::ranges::count(without_store, peer) == 0) keep.vouched.push_back(peer);
  ctx_.emit(effect::AskStore{std::move(keep)});
}

bool LeaseKeeper::on(const store::KeepLease& asked, const store::KeepLease::Answer& answer) {
  // Exactly one renewal is in flight. Meanwhile the lease can be dropped, but not replaced.
  PH_CHECK(started_ && due_ == kNever);
  PH_CHECK(lease_ == asked.lease || lease_ == 0);
  known_ = answer.leases;
  std::erase_if(to_end_, [this](std::uint64_t lease) {
    return std::ranges::find(known_, lease, &store::Lease::number) == known_.end();
  });
  for (const auto& lease : known_)
    if (const auto ended = ended_.find(lease.node); ended != ended_.end()) ended->second = ctx_.now;
  std::erase_if(ended_, [this](const auto& node) { return ctx_.now - node.second > kEndIsRemembered; });
  due_ = hurries_ ? ctx_.now : ctx_.now + kRenewEvery;
  end_leases_of_lost_nodes();
  if (asked.lease != lease_) return false;  // dropped meanwhile
  to_end_.erase(answer.lease);              // a store that went back gives a number out again
  return std::exchange(lease_, answer.lease) != answer.lease;
}

/// It was a member, or a member is a later incarnation of it.
bool LeaseKeeper::is_lost(NodeId node) const {
  if (membership_.is_up(node)) return false;
  const auto succeeds = [&](NodeId other) { return other.name() == node.name() && other > node; };
  const auto member = membership_.members().find(node);
  return (member != membership_.members().end() && member->second.liveness != Liveness::known) ||
         succeeds(ctx_.self()) || std::ranges::any_of(membership_.up_peers(), succeeds);
}

void LeaseKeeper::end_leases_of_lost_nodes() {
  std::set<NodeId> lost;
  for (const auto& lease : known_) {
    if ((ended_.contains(lease.node) && !mutated(Mutation::ends_leases_again)) || !is_lost(lease.node))
      continue;
    PH_CHECK(lease.node != ctx_.self());
    lost.insert(lease.node);
    to_end_.insert(lease.number);
  }
  for (const auto node : lost) ended_[node] = ctx_.now;
  if (lost.empty()) return;
  hurries_ = true;
  if (due_ != kNever) due_ = ctx_.now;
}

}  // namespace processhub::protocol
