#include "core/protocol/messaging/entity_expiry.hpp"

#include <algorithm>

namespace processhub::protocol {

EntityExpiry::EntityExpiry(Context& context, const Membership& membership, const PartitionOwners& partitions,
                           const ChangeFeed& feed)
    : ctx_(context), membership_(membership), partitions_(partitions), feed_(feed) {
  for (const auto& [type, options] : ctx_.identity.entities)
    if (options.expire_after) passes_[type].age = *options.expire_after;
}

/// One node with a wrong file must not erase what the others keep, also while they are down or restart.
NodeId EntityExpiry::member_that_differs(const std::string& type, const Pass& pass) const {
  for (const auto& [node, member] : membership_.members()) {
    const auto& types = member.record.types;
    if (!membership_.absences().is_gone(node) &&
        offers(types, trait_offer(hash64(type), TypeTrait::durable_entity)) &&
        !offers(types, expiry_offer(type, pass.age)))
      return node;
  }
  return {};
}

/// A node that has just started may not have met the members, whose values it must compare first.
bool EntityExpiry::knows_all_users_of_store() const {
  return std::ranges::all_of(feed_.alive(), [this](NodeId node) {
    return !node || node == ctx_.self() || membership_.has_left(node) || membership_.members().contains(node);
  });
}

bool EntityExpiry::is_own(const std::string& type, const Pass& pass) const {
  return membership_.joined() && membership_.agreed() && !membership_.is_lost() &&
         partitions_.member_with(expiry_offer(type, pass.age)) == ctx_.self();
}

void EntityExpiry::on_polled(std::uint32_t format) {
  lacks_format_ = format < 3;
  for (auto& [type, pass] : passes_) {
    if (lacks_format_ || ctx_.now < pass.due || !is_own(type, pass) || member_that_differs(type, pass) ||
        !knows_all_users_of_store())
      continue;
    pass.erased = 0;
    pass.began = ctx_.now;
    pass.due = kNever;
    const Duration age = in_range(pass.age);
    ctx_.emit(effect::AskStore{store::Expire{{type}, static_cast<std::uint64_t>(age.count())}});
  }
}

/// Passes take at most a tenth of the time, unless that would delay one by more than an hour.
void EntityExpiry::on(const store::Expire& expire, const store::Expire::Answer& answer) {
  const auto& type = expire.range.type;
  auto& pass = passes_.at(type);
  ctx_.meters.entities_expired += answer.cleared;
  pass.erased += answer.cleared;
  if (!answer.next.empty() && !member_that_differs(type, pass))
    return ctx_.emit(effect::AskStore{store::Expire{{type, answer.next}, expire.age}});
  if (pass.erased != 0)
    ctx_.log(LogPart::children, LogLevel::info,
             "erased from the store, because they were not saved for " + seconds_text(in_range(pass.age)) +
                 " (expire_after): " + std::to_string(pass.erased) + " entities of the type '" + type + "'");
  const auto pause = std::max<Duration>(in_range(pass.age) / 10, 9 * (ctx_.now - pass.began));
  pass.due = ctx_.now + std::min<Duration>(pause, std::chrono::hours(1));
}

void EntityExpiry::list(std::vector<Concern>& out) const {
  for (const auto& [type, pass] : passes_) {
    if (!is_own(type, pass)) continue;
    const auto text = "entities of the type '" + type + "' do not expire: ";
    if (lacks_format_)
      out.push_back({"expiry_paused", false, text + "the store needs format 3", "run hubctl store upgrade"});
    else if (const auto other = member_that_differs(type, pass))
      out.push_back({"expiry_paused", false,
                     text + "the node " + std::string(other.name()) + " has another expire_after",
                     "give all nodes the same value; if that node is permanently gone, run hubctl forget"});
  }
}

}  // namespace processhub::protocol
