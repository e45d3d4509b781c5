// What Links does about nodes with other cluster-wide options.
#include <utility>

#include "core/base/hash.hpp"
#include "core/protocol/cluster_options.hpp"
#include "core/protocol/links/links.hpp"

namespace processhub::protocol {

void Links::set_options(std::string options) {
  options_digest_ = hash64(options);
  options_ = std::move(options);
  for (auto& [endpoint, seed] : seeds_) {
    seed.tries = 0;
    seed.hello_due = ctx_.now;
  }
  for (auto& [id, peer] : peers_) {
    if (peer.session) continue;
    peer.hello_due = ctx_.now;
    touched_.insert(id);
  }
}

/// Takes them or stays away.
void Links::offer_options(std::optional<RouteId> route, const Hello& h) {
  const OptionHold own{events_.options_rank(), true, ctx_.self()};
  const auto why = options_difference(ctx_.self(), options_, h.self.id, h.options);
  refuse(route, {ctx_.config.hub_id, h.self.id, ctx_.self(), why, 0, true, options_, own.rank});
  const bool takes_them = gives_way({h.options_rank, h.self.status != MemberStatus::joining, h.self.id}, own);
  if (!takes_them) ctx_.log(LogPart::links, LogLevel::error, "refused " + h.self.id.str() + ": " + why);
}

}  // namespace processhub::protocol
