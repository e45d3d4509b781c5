#include "core/protocol/cluster_options.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <utility>

#include "core/api/strategy_names.hpp"

namespace processhub::protocol {

namespace {

constexpr std::size_t kMostDifferences = 8;
constexpr std::size_t kMostChars = 100;

constexpr std::pair<std::string_view, StrategyChoice HubConfig::*> kKinds[] = {
    {"distribution", &HubConfig::distribution},
    {"redundancy", &HubConfig::redundancy},
    {"migration", &HubConfig::migration},
    {"synchronization", &HubConfig::synchronization},
    {"partition_tolerance", &HubConfig::partition_tolerance},
};

using Options = std::map<std::string_view, std::string_view>;

Options read(std::string_view text) {
  Options out;
  while (!text.empty()) {
    const auto line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(text.size(), line.size() + 1));
    const auto is = line.find('=');
    if (is != std::string_view::npos) out[line.substr(0, is)] = line.substr(is + 1);
  }
  return out;
}

/// Printable, and no longer than a line.
std::string shown(std::string_view text) {
  std::string out(text.substr(0, kMostChars));
  for (auto& c : out) c = static_cast<unsigned char>(c) < 0x20 || c == 0x7F ? '?' : c;
  return text.size() > kMostChars ? out + "..." : out;
}

std::string said(const Options& options, std::string_view key) {
  const auto at = options.find(key);
  return at == options.end() ? "not given" : "'" + shown(at->second) + "'";
}

/// `say` tells the two values of a key.
template <class Say>
std::string differences(std::string_view of_a, std::string_view of_b, Say say) {
  const auto ours = read(of_a);
  const auto theirs = read(of_b);
  std::set<std::string_view> keys;
  for (const auto& [key, value] : ours) keys.insert(key);
  for (const auto& [key, value] : theirs) keys.insert(key);
  const auto differs = [&](std::string_view key) {
    const auto one = ours.find(key);
    const auto other = theirs.find(key);
    return one == ours.end() || other == theirs.end() || one->second != other->second;
  };
  std::string text;
  std::size_t count = 0;
  for (const auto key : keys) {
    // Options of two strategies have nothing in common.
    const auto dot = key.find('.');
    if (!differs(key) || (dot != std::string_view::npos && differs(key.substr(0, dot)))) continue;
    if (++count > kMostDifferences) continue;
    text += (text.empty() ? "" : "; ") + shown(key) + say(ours, theirs, key);
  }
  if (count > kMostDifferences) text += "; and " + std::to_string(count - kMostDifferences) + " more";
  return text;
}

}  // namespace

std::string cluster_wide_options(const HubConfig& config) {
  std::string out;
  for (const auto& [kind, member] : kKinds) {
    auto choice = in_own_words(config.*member);
    if (choice.name == "cold_swap") choice.options.erase("handover");  // each node offers it, or not
    out.append(kind).append("=").append(choice.name).append("\n");
    for (const auto& [key, value] : choice.options)
      out.append(kind).append(".").append(key).append("=").append(value).append("\n");
  }
  return out;
}

void set_cluster_options(HubConfig& config, std::string_view options) {
  const auto given = read(options);
  for (const auto& [kind, member] : kKinds) {
    auto& choice = config.*member;
    choice = {};
    for (const auto& [key, value] : given) {
      if (key == kind) choice.name = value;
      if (key.starts_with(kind) && key.substr(kind.size()).starts_with('.'))
        choice.options.emplace(key.substr(kind.size() + 1), value);
    }
  }
}

std::string options_difference(NodeId a, std::string_view of_a, NodeId b, std::string_view of_b) {
  const auto text =
      differences(of_a, of_b, [&](const Options& ours, const Options& theirs, std::string_view key) {
        return " is " + said(ours, key) + " on " + a.str() + ", " + said(theirs, key) + " on " + b.str();
      });
  return "cluster-wide options differ" + (text.empty() ? ", but this node cannot tell which" : ": " + text);
}

std::string options_change(std::string_view from, std::string_view to) {
  return differences(from, to, [](const Options& before, const Options& after, std::string_view key) {
    return " from " + said(before, key) + " to " + said(after, key);
  });
}

bool gives_way(const OptionHold& own, const OptionHold& other) {
  const auto theirs = other.rank == 0 ? kHolds : other.rank;
  if (own.settled) return theirs > own.rank;  // they were changed while it was out of reach
  if (own.rank != kWishes) return false;      // its configuration is wrong, or that of the others
  return theirs != kWishes || other.node < own.node;
}

}  // namespace processhub::protocol
