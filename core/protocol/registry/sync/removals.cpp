#include "core/protocol/registry/sync/removals.hpp"

#include "core/base/mutation.hpp"

namespace processhub::protocol {

Removals::Removals(Registry& registry, const PullChunk& last) : registry_(registry) {
  if (last.seen.empty()) return;
  registry_.merge_seen(last.seen);
  if (mutated(Mutation::keeps_what_others_removed)) return;
  theirs_.merge(last.seen);
  missing_ = MissingDots(registry_.live_dots(), last.live);
}

bool Removals::work(std::size_t budget) {
  for (; budget > 0 && !missing_.empty(); --budget)
    if (const auto uid = missing_.take(); theirs_.contains(uid)) registry_.remove_spec(uid);
  return missing_.empty();
}

}  // namespace processhub::protocol
