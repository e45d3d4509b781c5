#include "core/protocol/registry/sync/removals.hpp"

#include <map>

#include "core/base/mutation.hpp"
#include "core/protocol/registry/seen_set.hpp"

namespace processhub::protocol {

namespace {
std::vector<LiveDots> seen_as_ranges(const std::vector<SeenDots>& seen) {
  std::vector<LiveDots> out;
  out.reserve(seen.size());
  for (const auto& dots : seen) {
    auto& ranges = out.emplace_back(LiveDots{dots.origin, {0, dots.upto}}).ranges;
    for (const auto counter : dots.extra) ranges.insert(ranges.end(), {counter, counter});
  }
  return out;
}
}  // namespace

MissingDots::MissingDots(const std::vector<LiveDots>& these, const std::vector<LiveDots>& there) {
  std::map<NodeId, const NumberRanges::Pairs*> of_origin;
  for (const auto& dots : there) of_origin[dots.origin] = &dots.ranges;
  const NumberRanges::Pairs none;
  for (const auto& dots : these) {
    const auto known = of_origin.find(dots.origin);
    for_each_missing(dots.ranges, known == of_origin.end() ? none : *known->second,
                     [&](std::uint64_t first, std::uint64_t last) {
                       ranges_.push_back({{dots.origin, first}, last});
                     });
  }
}

MissingDots::MissingDots(const std::vector<LiveDots>& these, const std::vector<SeenDots>& there)
    : MissingDots(these, seen_as_ranges(there)) {}

Uid MissingDots::take() {
  auto& range = ranges_.front();
  const auto uid = range.next;
  if (range.next.counter++ == range.last) ranges_.pop_front();
  return uid;
}

Removals::Removals(Registry& registry, const PullChunk& last) : registry_(registry) {
  if (last.seen.empty() && last.restored_seen.empty()) return;
  registry_.merge_seen(last.seen);
  registry_.merge_restored_seen(last.restored_seen);
  if (mutated(Mutation::keeps_what_others_removed)) return;
  theirs_.merge(last.seen);
  their_restored_.merge(last.restored_seen);
  missing_ = MissingDots(registry_.live_dots(), last.live);
}

bool Removals::is_removed(const Uid& uid) const {
  if (theirs_.contains(uid)) return true;
  const auto* child = their_restored_.contains(uid) ? registry_.find(uid) : nullptr;
  return child != nullptr && child->spec && is_ordinary(*child->spec);
}

bool Removals::work(std::size_t budget) {
  for (; budget > 0 && !missing_.empty(); --budget)
    if (const auto uid = missing_.take(); is_removed(uid)) registry_.remove_spec(uid);
  return missing_.empty();
}

}  // namespace processhub::protocol
