#include "core/protocol/hub/last_words.hpp"

#include <algorithm>
#include <iterator>

#include "core/base/mutation.hpp"

namespace processhub::protocol {

namespace {

/// A leaving node stays this long for what others still want to hear.
constexpr Duration kLastRows = std::chrono::milliseconds(500);

constexpr std::uint64_t kUnknownVersion = ~std::uint64_t{0};

}  // namespace

bool LastWords::has_rows(NodeId node, std::uint64_t version) const {
  const auto table = registry_.tables().find(node);
  return version == 0 || (table != registry_.tables().end() && table->second.version >= version);
}

void LastWords::on(NodeId from, const Leaving& m) {
  if (m.node != from || has_rows(from, m.table_version) || mutated(Mutation::forgets_last_words))
    return membership_.on(from, m);
  awaited_[from] = {m.table_version, ctx_.now + kLastRows};
}

/// A leave is news before what the leaving node said of its children, and of who is counted, is here.
void LastWords::on(NodeId from, const MemberNews& m) {
  const bool early = m.verdict == Verdict::left && membership_.is_up(m.node);
  if (!early || mutated(Mutation::forgets_last_words)) return membership_.on(from, m);
  awaited_.try_emplace(m.node, Awaited{kUnknownVersion, ctx_.now + kLastRows});
}

/// It went before its last rows came: it has left all the same.
void LastWords::on_member_gone(NodeId node) {
  if (auto it = awaited_.find(node); it != awaited_.end()) it->second.until = ctx_.now;
}

void LastWords::tick() {
  for (auto it = awaited_.begin(); it != awaited_.end();) {
    const auto [node, words] = *it;
    const bool over = ctx_.now >= words.until || has_rows(node, words.table_version);
    it = over ? awaited_.erase(it) : std::next(it);
    if (over && !membership_.has_left(node)) membership_.on(node, Leaving{node, words.table_version});
  }
}

Time LastWords::next_deadline() const {
  Time due = kNever;
  for (const auto& [node, words] : awaited_) due = std::min(due, words.until);
  return due;
}

}  // namespace processhub::protocol
