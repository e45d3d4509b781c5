#include "core/protocol/membership/join_requests.hpp"

#include <algorithm>
#include <utility>

namespace processhub::protocol {

void JoinRequests::join(const event::JoinCluster& request, const MemberRecord& self) {
  const auto refuse = [&](const std::string& why) {
    ctx_.emit(effect::CompleteVoid{request.token, Error{ErrorCode::invalid, "join: " + why}});
  };
  if (self.router.empty()) return refuse("this hub has no network; promote() gives it one");
  const auto* seed = seeds_.find(request.endpoint);
  if (request.endpoint == self.router || (seed != nullptr && seed->is_own()))
    return refuse(request.endpoint + " is this node's own address");
  if (self.status == MemberStatus::leaving) return refuse("this node is leaving");
  const bool fresh = seeds_.add(request.endpoint);
  open_.push_back({request.token, request.endpoint, ctx_.now + request.timeout, fresh, {}});
  if (const auto known = members_.up_at(request.endpoint)) {
    open_.back().met = known;
    return check();
  }
  ctx_.log(LogPart::membership, LogLevel::info, "joining the cluster at " + request.endpoint);
  links_.try_endpoint(request.endpoint);
}

void JoinRequests::on_seed_answered(const std::string& seed, NodeId node) {
  for (auto& join : open_)
    if (join.endpoint == seed) join.met = node;
}

bool JoinRequests::on_refused(const Refusal& r, const std::string& seed) {
  const auto by_hand =
      std::find_if(open_.begin(), open_.end(), [&](const Join& join) { return join.endpoint == seed; });
  if (by_hand == open_.end()) return false;
  const auto join = *by_hand;
  open_.erase(by_hand);
  end(join, Error{ErrorCode::refused, "refused by " + r.from.str() + ": " + r.why});
  return true;
}

/// The address turned out to be this node's own.
void JoinRequests::on_own_endpoint(const std::string& endpoint) {
  for (const auto& join : std::exchange(open_, {})) {
    if (join.endpoint == endpoint)
      end(join, Error{ErrorCode::invalid, "join: " + endpoint + " is this node's own address"});
    else
      open_.push_back(join);
  }
}

void JoinRequests::end(const Join& join, const Result<void>& how) {
  if (!how) {
    if (join.fresh) {
      seeds_.remove(join.endpoint);
      links_.forget_endpoint(join.endpoint);
    }
    ctx_.log(LogPart::membership, LogLevel::warn,
             "did not join the cluster at " + join.endpoint + ": " + how.error().message);
  }
  ctx_.emit(effect::CompleteVoid{join.token, how});
}

/// Both are one when all members of the common view announce it, and have told what they know.
void JoinRequests::check() {
  for (std::size_t i = 0; i < open_.size();) {
    const auto join = open_[i];
    const auto peers = members_.up_peers();
    const bool done = join.met && members_.is_up(join.met) && view_.agreed() &&
                      (ctx_.gossips() || std::all_of(peers.begin(), peers.end(),
                                                     [&](NodeId peer) { return events_.synced_with(peer); }));
    if (!done && ctx_.now < join.until) {
      ++i;
      continue;
    }
    open_.erase(open_.begin() + static_cast<std::ptrdiff_t>(i));
    const auto why = join.met ? join.met.str() + " answered, but the nodes do not agree on the membership yet"
                              : "no node answered at " + join.endpoint;
    end(join, done ? Result<void>() : Result<void>(ErrorCode::timeout, why));
  }
}

Time JoinRequests::next_deadline() const {
  Time due = kNever;
  for (const auto& join : open_) due = std::min(due, join.until);
  return due;
}

}  // namespace processhub::protocol
