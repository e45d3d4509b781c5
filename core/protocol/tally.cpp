#include "core/protocol/tally.hpp"

#include <algorithm>
#include <set>
#include <string_view>
#include <utility>

#include "core/base/containers.hpp"
#include "core/protocol/context.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kGather = std::chrono::milliseconds(300);
constexpr std::size_t kNamed = 5;     // in the text
constexpr std::size_t kListed = 200;  // beside it
constexpr std::size_t kEarly = 10;    // lines in the time of gathering
}  // namespace

void Tally::note(Time now, LogPart part, LogLevel level, std::string what, const std::string& id) {
  auto& group = groups_[std::move(what)];
  group.part = part;
  group.level = level;
  if (group.count == 0) group.since = now;
  if (group.count++ < kListed)
    group.some.push_back(id);
  else
    group.others.push_back(local_hash(id));
  if (due_ == kNever) due_ = now + kGather;
}

/// "7 children (x1 x2 x3 x4 x5 …)", or "1 child (x1), 3 times".
std::string Tally::whom(const Group& group) {
  std::set<std::string_view> seen;
  std::string names;
  for (const auto& id : group.some)
    if (seen.insert(id).second && seen.size() <= kNamed) names += (names.empty() ? "" : " ") + id;
  const auto children = group.count - group.some.size() + seen.size();
  auto out = children_text(children) + " (" + names;
  out += children > kNamed ? " …)" : ")";
  return children == group.count ? out : out + ", " + std::to_string(group.count) + " times";
}

effect::Log Tally::line_of(const std::string& what, Group&& group, Time now) {
  return {group.part,
          group.level,
          what + ": " + whom(group),
          std::move(group.some),
          std::move(group.others),
          now - group.since};
}

std::optional<effect::Log> Tally::take_early(Time now, const std::string& what) {
  if (now - early_since_ >= kGather) {
    early_since_ = now;
    early_ = 0;
  }
  if (early_ == kEarly) return std::nullopt;
  auto group = groups_.extract(what);
  if (!group) return std::nullopt;
  ++early_;
  return line_of(what, std::move(group.mapped()), now);
}

std::vector<effect::Log> Tally::take_due(Time now) {
  return now < due_ ? std::vector<effect::Log>() : take_all(now);
}

std::vector<effect::Log> Tally::take_all(Time now) {
  std::vector<effect::Log> lines;
  for (auto& [what, group] : groups_) lines.push_back(line_of(what, std::move(group), now));
  std::stable_sort(lines.begin(), lines.end(),
                   [](const effect::Log& a, const effect::Log& b) { return b.ago < a.ago; });
  groups_.clear();
  due_ = kNever;
  return lines;
}

}  // namespace processhub::protocol
