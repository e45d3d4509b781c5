#include "core/protocol/registry/repair/removals.hpp"

#include <map>

#include "core/protocol/mutation.hpp"

namespace processhub::protocol {

Removals::Removals(Registry& registry, const PullChunk& last) : registry_(registry) {
  if (last.seen.empty()) return;
  registry_.merge_seen(last.seen);
  if (mutated(Mutation::keeps_what_others_removed)) return;
  theirs_.merge(last.seen);
  std::map<NodeId, const LiveDots*> live;
  for (const auto& dots : last.live) live[dots.origin] = &dots;
  const NumberRanges::Pairs none;
  for (const auto& mine : registry_.live_dots()) {
    const auto known = live.find(mine.origin);
    for_each_missing(mine.ranges, known == live.end() ? none : known->second->ranges,
                     [&](std::uint64_t counter) {
                       if (!missing_.empty() && missing_.back().next.origin == mine.origin &&
                           missing_.back().last + 1 == counter)
                         missing_.back().last = counter;
                       else
                         missing_.push_back({{mine.origin, counter}, counter});
                     });
  }
}

bool Removals::work(std::size_t budget) {
  for (; budget > 0 && !missing_.empty(); --budget) {
    auto& range = missing_.front();
    const auto uid = range.next;
    if (range.next.counter++ == range.last) missing_.pop_front();
    if (theirs_.contains(uid)) registry_.remove_spec(uid);
  }
  return missing_.empty();
}

}  // namespace processhub::protocol
