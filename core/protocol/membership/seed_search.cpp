#include "core/protocol/membership/seed_search.hpp"

#include <algorithm>
#include <utility>

#include "core/protocol/report.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kOwnAgain = std::chrono::milliseconds(50);
}  // namespace

void SeedSearch::start() {
  started_ = ctx_.now;
  due_ = ctx_.now + ctx_.config.discover_interval;
  own_again_ = kOwnAgain;
}

/// It stays a seed: a name leads to others, too, and so may the address of a load balancer.
bool SeedSearch::on_own_endpoint(const std::string& endpoint) {
  const bool shared = !is_loopback_of(endpoint, ctx_.identity.router_endpoint);
  if (auto* seed = seeds_.find(endpoint)) {
    seed->itself = true;
    seed->shared = shared;
  }
  if (!shared) return false;
  due_ = std::min(due_, ctx_.now + own_again_);
  own_again_ = std::min<Duration>(own_again_ * 2, ctx_.config.discover_interval);
  return has_name(endpoint);
}

void SeedSearch::on_seed_down(const std::string& endpoint, bool barred, bool joined) {
  auto* seed = seeds_.find(endpoint);
  if (seed == nullptr) return;
  seed->refuses = !barred;
  if (std::exchange(seed->barred, barred) == barred || !barred) return;
  ctx_.log(LogPart::membership, LogLevel::error,
           endpoint + " does not accept this node's key" +
               (joined ? "" : ": no children start here until the key is accepted") +
               "; add this node's .pub file to allow_dir on that node");
}

bool SeedSearch::take_turn() {
  if (ctx_.now < due_) return false;
  due_ = ctx_.now + ctx_.config.discover_interval;
  return true;
}

void SeedSearch::try_seeds() {
  for (const auto& seed : seeds_.all()) {
    const bool met = static_cast<bool>(members_.up_at(seed.endpoint));
    // Behind a name or a load balancer there may be one that no member has met.
    const bool many = has_name(seed.endpoint) || seed.shared;
    if (!met && (many || !members_.is_up(seed.led_to))) links_.try_endpoint(seed.endpoint);
  }
}

/// Whoever answered there, or has this address.
NodeId SeedSearch::behind(const Seed& seed) const {
  if (members_.is_up(seed.led_to) && seed.led_to) return seed.led_to;
  return members_.up_at(seed.endpoint);
}

/// The nodes that were met had joined before: a cluster that boots is not there yet, and one that is there
/// knows its members.
bool SeedSearch::met_a_cluster() const {
  return std::any_of(members_.all().begin(), members_.all().end(), [](const auto& m) {
    return is_up(m.second) && m.second.record.status == MemberStatus::synced;
  });
}

/// Some have not told what they know; one that does not answer is not waited for longer than join_timeout,
/// and not at all if nobody listens there and there is a cluster. One that does not let this node in is:
/// beside a cluster that does not know it, it would run the same children.
bool SeedSearch::awaits_seeds() {
  const bool waited = ctx_.now - started_ >= ctx_.config.join_timeout;
  for (const auto& seed : seeds_.all()) {
    const auto node = behind(seed);
    if (node && !events_.synced_with(node)) {
      awaited_ = node;
      return true;
    }
    if (node || (seed.is_own() && !seed.shared)) continue;
    if (seed.refuses && met_a_cluster()) continue;
    if (!waited || (seed.barred && view_.size() == 1)) return true;
  }
  return false;
}

bool SeedSearch::awaits_anybody() {
  // Asked with every heartbeat that comes in: mostly the answer is that the one we waited for still lacks.
  const auto awaits = [&](NodeId node) { return members_.is_up(node) && !events_.synced_with(node); };
  if (awaits(awaited_)) return true;
  if (awaits_seeds()) return true;
  if (awaits_former_members_ && !met_ &&
      ctx_.now - started_ < ctx_.config.discover_interval + ctx_.config.join_timeout)
    return true;
  for (const auto& [id, m] : members_.all())
    if (awaits(awaited_ = id)) return true;
  return false;
}

void SeedSearch::warn_if_alone() {
  if (const auto others = seeds_.others(); view_.size() == 1 && !others.empty() && !warned_alone_) {
    warned_alone_ = true;
    ctx_.log(LogPart::membership, LogLevel::warn,
             "no seed led to another node (" + others + "): running alone, still looking");
  }
}

void SeedSearch::list(std::vector<Concern>& out, bool joined) const {
  const auto others = seeds_.others();
  if (joined && is_lost())
    out.push_back({"alone", true,
                   "runs alone: none of its seeds (" + others + ") has ever led to another node",
                   "start the other nodes, or correct the seeds; a host name must resolve to all nodes"});
  for (const auto& seed : seeds_.all())
    if (seed.barred)
      out.push_back(
          {"key_refused", true, "its key is not accepted at " + seed.endpoint,
           "add this node's .pub file to allow_dir on that node, or give this node the cluster's key"});
}

Time SeedSearch::next_deadline(bool joined) const {
  // Past join_timeout the heartbeat's tick looks again.
  const auto waited = started_ + Duration(ctx_.config.join_timeout);
  return !joined && waited > ctx_.now ? std::min(due_, waited) : due_;
}

}  // namespace processhub::protocol
