#include "core/protocol/registry/seen_set.hpp"

#include <algorithm>
#include <iterator>

namespace processhub::protocol {

void NumberRanges::insert(std::uint64_t number) {
  const auto after = last_by_first_.upper_bound(number);
  const bool joins_next = after != last_by_first_.end() && after->first == number + 1;
  auto last = joins_next ? after->second : number;
  if (after != last_by_first_.begin()) {
    const auto before = std::prev(after);
    if (before->second + 1 == number) {
      before->second = last;
      if (joins_next) last_by_first_.erase(after);
      return;
    }
  }
  if (joins_next) last_by_first_.erase(after);
  last_by_first_.emplace(number, last);
}

void NumberRanges::erase(std::uint64_t number) {
  const auto range = std::prev(last_by_first_.upper_bound(number));
  const auto last = range->second;
  if (range->first == number)
    last_by_first_.erase(range);
  else
    range->second = number - 1;
  if (last != number) last_by_first_.emplace(number + 1, last);
}

NumberRanges::Pairs NumberRanges::pairs() const {
  Pairs out;
  out.reserve(2 * last_by_first_.size());
  for (const auto& [first, last] : last_by_first_) out.insert(out.end(), {first, last});
  return out;
}

namespace {
// Shares of the digest. It is kept up as dots come: every heartbeat asks for it.
std::uint64_t share_upto(NodeId origin, std::uint64_t upto) {
  return upto > 0 ? Uid{origin, upto}.hash() * 3 : 0;
}
std::uint64_t share_of_extra(const Uid& uid) { return uid.hash() * 5; }
}  // namespace

bool SeenSet::contains(const Uid& uid) const {
  auto it = origins_.find(uid.origin);
  if (it == origins_.end()) return false;
  return uid.counter <= it->second.upto || it->second.extra.contains(uid.counter);
}

/// Costs what it closes, however many dots lie beyond the next gap.
void SeenSet::raise(NodeId origin, Dots& dots, std::uint64_t upto) {
  auto next = dots.extra.begin();
  for (; next != dots.extra.end() && *next - 1 <= upto; ++next) {
    upto = std::max(upto, *next);
    digest_ -= share_of_extra({origin, *next});
  }
  dots.extra.erase(dots.extra.begin(), next);
  digest_ += share_upto(origin, upto) - share_upto(origin, dots.upto);
  dots.upto = upto;
}

bool SeenSet::add(const Uid& uid) {
  auto& dots = origins_[uid.origin];
  if (uid.counter <= dots.upto) return false;
  if (uid.counter == dots.upto + 1) {
    raise(uid.origin, dots, uid.counter);
    return true;
  }
  if (!dots.extra.insert(uid.counter).second) return false;
  digest_ += share_of_extra(uid);
  return true;
}

void SeenSet::merge(const std::vector<SeenDots>& other) {
  for (const auto& o : other) {
    if (!o.origin || (o.upto == 0 && o.extra.empty())) continue;
    if (auto& dots = origins_[o.origin]; o.upto > dots.upto) raise(o.origin, dots, o.upto);
    for (const auto counter : o.extra) add({o.origin, counter});
  }
}

std::vector<SeenDots> SeenSet::snapshot() const {
  std::vector<SeenDots> out;
  out.reserve(origins_.size());
  for (const auto& [origin, dots] : origins_) {
    out.push_back({origin, dots.upto, {dots.extra.begin(), dots.extra.end()}});
  }
  return out;
}

}  // namespace processhub::protocol
