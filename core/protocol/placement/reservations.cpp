#include "core/protocol/placement/reservations.hpp"

#include <algorithm>

#include "core/base/mutation.hpp"
#include "core/protocol/links/batches.hpp"
#include "core/protocol/placement/instances.hpp"

namespace processhub::protocol {

void Reservations::add(Child& child) {
  auto epoch = std::max<std::uint64_t>(1, child.highest_epoch()) + 1;
  if (mutated(Mutation::reuses_generation)) epoch = std::max<std::uint64_t>(2, child.highest_epoch());
  registry_.note_epoch(child, epoch);
  now_.emplace_back(child.uid, epoch);
  open_.insert(child.uid);
}

void Reservations::flush() {
  const auto ask_all = std::stable_partition(now_.begin(), now_.end(), [&](const auto& item) {
    const auto* child = registry_.find(item.first);
    return child == nullptr || !events_.must_ask_all(*child);
  });
  std::vector<std::pair<Uid, std::uint64_t>> everywhere(ask_all, now_.end());
  now_.erase(ask_all, now_.end());
  while (!now_.empty())  // one that needs nobody's word is used at once, which may ask for more
    for (auto& batch : in_batches(std::exchange(now_, {}))) reserve(std::move(batch), false);
  for (auto& batch : in_batches(std::move(everywhere))) reserve(std::move(batch), true);
}

void Reservations::reserve(std::vector<std::pair<Uid, std::uint64_t>> items, bool everywhere) {
  const auto id = ++last_batch_;
  auto& batch = batches_[id];
  batch.items = std::move(items);
  batch.everywhere = everywhere;
  Reserve reserve;
  reserve.batch = id;
  for (const auto& [uid, epoch] : batch.items) {
    reserve.items.push_back({uid, epoch});
    const auto* child = everywhere ? registry_.find(uid) : nullptr;
    if (child != nullptr) reserve.placed.push_back({uid, *child->value});
  }
  auto peers = membership_.up_peers();
  if (!everywhere) peers = few_of(std::move(peers), batch);
  for (const auto peer : peers)
    if (links_.send(peer, Lane::control, reserve)) batch.missing.push_back(peer);
  if (everywhere && batch.missing.size() < peers.size()) return give_back(id);
  confirm(id);
}

/// Those that come next by name; each node asks others.
std::vector<NodeId> Reservations::few_of(std::vector<NodeId> peers, const ReservedBatch& batch) const {
  const auto lacks_witness = [&](const auto& item) {
    const auto* child = registry_.find(item.first);
    return child != nullptr && Instances(*child, ctx_.self(), membership_).lacks_witness();
  };
  if (std::ranges::any_of(batch.items, lacks_witness)) return peers;
  const auto after = std::upper_bound(peers.begin(), peers.end(), ctx_.self());
  std::rotate(peers.begin(), after, peers.end());
  if (peers.size() > ctx_.config.spec_copies) peers.resize(ctx_.config.spec_copies);
  for (const auto& [uid, epoch] : batch.items) {
    const auto* child = registry_.find(uid);
    const auto node = child == nullptr ? NodeId() : events_.must_ask(*child);
    if (node && membership_.is_up(node) && std::find(peers.begin(), peers.end(), node) == peers.end())
      peers.push_back(node);
  }
  return peers;
}

/// Not all could be asked.
void Reservations::give_back(std::uint64_t id) {
  for (const auto& [uid, epoch] : batches_[id].items) {
    open_.erase(uid);
    if (auto* child = registry_.find(uid)) events_.on_not_reserved(*child);
  }
  batches_.erase(id);
}

void Reservations::on(NodeId from, const ReserveReply& r) {
  const auto it = batches_.find(r.batch);
  if (it == batches_.end()) return;
  HashSet<Uid> higher;
  for (const auto& h : r.higher) {
    if (auto* child = registry_.find(h.uid)) {
      registry_.note_epoch(*child, h.epoch);
      events_.on_not_reserved(*child);
    }
    higher.insert(h.uid);
    open_.erase(h.uid);
  }
  std::erase_if(it->second.items, [&](const auto& item) { return higher.contains(item.first); });
  std::erase(it->second.missing, from);
  confirm(r.batch);
}

void Reservations::on_session_end(NodeId peer) {
  std::vector<std::uint64_t> ready;
  for (auto& [id, batch] : batches_) {
    if (std::erase(batch.missing, peer) > 0) ready.push_back(id);
  }
  for (const auto id : ready) confirm(id);
}

void Reservations::confirm(std::uint64_t id) {
  const auto it = batches_.find(id);
  if (it == batches_.end() || !it->second.missing.empty()) return;
  confirmed_.push_back(id);
  use_some();
}

void Reservations::work(std::size_t budget) {
  budget_ = budget;
  use_some();
}

void Reservations::use_some() {
  while (budget_ > 0 && !confirmed_.empty()) {
    auto found = batches_.extract(confirmed_.front());
    confirmed_.pop_front();
    if (found.empty()) continue;  // confirmed twice
    auto& batch = found.mapped();
    budget_ -= std::min(budget_, batch.items.size());
    for (const auto& [uid, epoch] : batch.items) open_.erase(uid);
    events_.on_reserved(batch);
  }
}

}  // namespace processhub::protocol
