#include "core/protocol/registry/seen_set.hpp"

#include <algorithm>
#include <utility>

namespace processhub::protocol {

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
