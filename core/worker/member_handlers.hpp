// MemberHandlers: which messages the other members can handle. During an upgrade it tells a message of
// another version from one that is simply wrong. Any thread.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/protocol/effect.hpp"

namespace processhub::runtime {

class MemberHandlers {
 public:
  /// A member that is gone counts for a while, because it may only be restarting.
  void note(const protocol::effect::MemberOffers& news, Time now) {
    const LockGuard lock(mutex_);
    auto& member = members_[std::string(news.node.name())];
    if (news.offers) member = {news.node, *news.offers, kNever};
    if (!news.offers && member.node == news.node) member.counts_until = now + std::chrono::hours(1);
    std::erase_if(members_, [now](const auto& one) { return one.second.counts_until <= now; });
  }
  /// Some member has a handler for the message, and this node has none, or one with another schema.
  bool has_other_version(const WorkerClass& type, std::string_view message, Time now) const {
    const auto own = protocol::handler_offer(type, message);
    const LockGuard lock(mutex_);
    return std::ranges::any_of(members_, [&](const auto& one) {
      const auto& offers = one.second.offers;
      const auto found = std::ranges::lower_bound(offers, own & ~protocol::kSchemaBits);
      return now < one.second.counts_until && found != offers.end() && *found != own &&
             *found <= (own | protocol::kSchemaBits);
    });
  }
  /// As far as the other members say.
  bool is_workflow(const std::string& type) const {
    const auto offer = protocol::trait_offer(hash64(type), protocol::TypeTrait::workflow);
    const LockGuard lock(mutex_);
    return std::ranges::any_of(members_,
                               [&](const auto& one) { return protocol::offers(one.second.offers, offer); });
  }
  /// Among the members that are up, and this node.
  std::uint32_t lowest_workflow_version(const WorkerClass& type) const {
    const auto first = protocol::workflow_offer(type.type, 0);
    auto lowest = first + type.workflow_version;
    const LockGuard lock(mutex_);
    for (const auto& [name, member] : members_) {
      const auto found = std::ranges::upper_bound(member.offers, first);
      if (member.counts_until == kNever && found != member.offers.end()) lowest = std::min(lowest, *found);
    }
    return static_cast<std::uint32_t>(lowest - first);
  }

 private:
  struct Member {
    NodeId node{};
    std::vector<std::uint64_t> offers{};
    Time counts_until{};
  };
  mutable Mutex mutex_{};
  std::map<std::string, Member> members_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::runtime
