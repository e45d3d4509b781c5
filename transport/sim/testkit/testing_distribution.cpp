// testing::check_distribution: what every distribution must do, whoever wrote it.
#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "core/base/hash.hpp"
#include "core/protocol/placement/placement.hpp"
#include "processhub/testing.hpp"
#include "transport/sim/testkit/testing_life.hpp"

namespace processhub::testing {
namespace {

using Owners = std::vector<NodeId>;
using Names = std::vector<std::string>;

bool has(const Owners& owners, NodeId node) {
  return std::find(owners.begin(), owners.end(), node) != owners.end();
}

std::string text(const Owners& owners) {
  Names names;
  for (const auto node : owners) names.emplace_back(node ? node.name() : "no node");
  return names.empty() ? "nowhere" : fmt::format("{}", fmt::join(names, ", "));
}

std::vector<ChildSpec> children_of(const DistributionCase& what) {
  return what.children.empty() ? some_children() : what.children;
}

/// The strategy by itself, without a cluster.
class OwnerScenarios {
 public:
  explicit OwnerScenarios(const DistributionCase& what)
      : what_(what),
        children_(children_of(what)),
        maker_(what.strategies, what.distribution, &HubConfig::distribution, &StrategySet::distribution) {}

  Problem run() {
    if (auto wrong = maker_.options()) return wrong;
    for (const auto copies : what_.copies) {
      for (unsigned nodes = 0; nodes < 1U << kNodes; ++nodes) {
        if (auto wrong = in_view(nodes, copies)) return wrong;
        if (auto wrong = among_some(nodes, copies)) return wrong;
      }
      for (unsigned nodes = 0; what_.moves_little && nodes < 1U << kNodes; ++nodes) {
        if (auto wrong = stable(nodes, copies)) return wrong;
      }
    }
    return {};
  }

 private:
  static ChildKey key_of(const ChildSpec& child) {
    return protocol::key_of(child.id, hash64(child.id), child);
  }

  std::unique_ptr<Distribution> fresh(const HubView& view) const {
    auto made = maker_.fresh();
    for (const auto& child : children_) made->note(key_of(child), ChildEvent::added);
    made->prepare(view);
    return made;
  }

  /// Of another node, where the children came in another order, and one that is gone again.
  std::unique_ptr<Distribution> with_another_past(const HubView& view) const {
    auto made = maker_.fresh();
    const ChildSpec gone{.id = "gone", .type = "kit"};
    made->note(key_of(gone), ChildEvent::added);
    made->prepare(view);
    for (auto child = children_.rbegin(); child != children_.rend(); ++child)
      made->note(key_of(*child), ChildEvent::added);
    made->note(key_of(gone), ChildEvent::removed);
    return made;
  }

  static Owners owners(const Distribution& of, const ChildSpec& child, std::size_t copies, NodeId wish = {}) {
    Owners out;
    auto key = key_of(child);
    key.explicit_node = wish;
    of.owners(key, copies, out);
    return out;
  }

  Problem in_view(unsigned nodes, std::size_t copies) {
    const auto view = view_of(nodes);
    const auto one = fresh(view);
    // Another node, later: it has seen other views before, and is asked in another order.
    auto later = view;
    later.self = NodeId::of("node-3", 1);
    later.now = std::chrono::hours(1);
    later.up_count = kNodes;
    const auto other = with_another_past(view_of(~nodes));
    other->prepare(view_of(nodes ^ 5U));
    other->prepare(later);
    for (auto child = children_.rbegin(); child != children_.rend(); ++child) owners(*other, *child, copies);

    for (const auto& child : children_) {
      const auto among = view.members.empty() ? "no nodes" : names_of(view);
      const auto at = fmt::format("{} among {}: ", child.id, among);
      const auto found = owners(*one, child, copies);
      if (auto wrong = proper(view, found, copies)) return at + *wrong;
      if (const auto again = owners(*other, child, copies); again != found) {
        return at + fmt::format("one node chooses {}, but a node with a different history chooses {}",
                                text(found), text(again));
      }
      if (auto wrong = with_others(*one, view, child, copies, found)) return at + *wrong;
      if (nodes == (1U << kNodes) - 1) {
        if (const auto may = one->check(child, copies, view); !may) return at + may.error().message;
      }
    }
    return {};
  }

  Problem proper(const HubView& view, const Owners& found, std::size_t copies) const {
    for (std::size_t i = 0; i < found.size(); ++i) {
      const bool member = std::any_of(view.members.begin(), view.members.end(),
                                      [&](const MemberView& m) { return m.id == found[i]; });
      if (!member) return fmt::format("owned by {}, which is not a member", found[i].str());
      if (std::find(found.begin(), found.begin() + static_cast<std::ptrdiff_t>(i), found[i]) !=
          found.begin() + static_cast<std::ptrdiff_t>(i))
        return fmt::format("{} is named twice", found[i].name());
    }
    const auto most = std::min(copies, view.members.size());
    if (found.size() > most || (found.size() < most && !what_.may_wait))
      return fmt::format("{} owners instead of {}: {}", found.size(), most, text(found));
    return {};
  }

  /// What must not change what was found, and what may.
  Problem with_others(const Distribution& one, const HubView& view, const ChildSpec& child,
                      std::size_t copies, const Owners& found) const {
    Owners appended{NodeId::of("kept", 1)};
    one.owners(key_of(child), copies, appended);
    if (appended.empty() || appended.front().name() != "kept")
      return "owners() clears the list that it should append to";
    const auto gone = owners(one, child, copies, NodeId::of("nobody", 1));
    if (gone != found)
      return fmt::format("belongs on {}, but on {} if migrate named a node that is gone", text(found),
                         text(gone));
    for (const auto& member : view.members) {
      if (auto wrong = proper(view, owners(one, child, copies, member.id), copies))
        return fmt::format("with migrate to {}: {}", member.id.name(), *wrong);
    }
    return {};
  }

  /// If it can compare some members only: as if there were no others.
  Problem among_some(unsigned nodes, std::size_t copies) const {
    const auto all = fresh(view_of(nodes));
    for (unsigned some = nodes; some != 0; some = (some - 1) & nodes) {
      const auto view = view_of(some);
      const auto alone = fresh(view);
      for (const auto& child : children_) {
        Owners best;
        for (const auto& member : view.members) best.insert(best.begin(), member.id);
        if (!all->best_of(key_of(child), copies, best)) return {};
        if (const auto expected = owners(*alone, child, copies); best != expected) {
          return fmt::format("{} among {}: owned by {}, but best_of() chooses {}", child.id, names_of(view),
                             text(expected), text(best));
        }
      }
    }
    return {};
  }

  /// Against the view with one node more, for each of them.
  Problem stable(unsigned nodes, std::size_t copies) const {
    const auto without = fresh(view_of(nodes));
    for (std::size_t n = 0; n < kNodes; ++n) {
      if ((nodes >> n & 1U) != 0) continue;
      const auto more = fresh(view_of(nodes | 1U << n));
      const auto newcomer = NodeId::of(node_name(n), 1);
      for (const auto& child : children_) {
        const auto before = owners(*without, child, copies);
        const auto after = owners(*more, child, copies);
        const bool fine =
            has(after, newcomer)
                ? std::all_of(after.begin(), after.end(),
                              [&](NodeId node) { return node == newcomer || has(before, node); })
                : after == before;
        if (!fine) {
          return fmt::format("{} moves from {} to {} because {} joins {}", child.id, text(before),
                             text(after), newcomer.name(), names_of(view_of(nodes)));
        }
      }
    }
    return {};
  }

  const DistributionCase& what_;
  std::vector<ChildSpec> children_;
  Maker<Distribution> maker_;
};

Problem in_a_cluster(const DistributionCase& what, std::size_t copies, const std::string& faults) {
  LifeOptions life;
  life.strategies = what.strategies;
  life.config.distribution = what.distribution;
  life.config.redundancy = {"replication", {{"factor", std::to_string(copies)}}};
  life.children = children_of(what);
  life.faults = faults;
  life.seed = copies;
  life.may_wait = what.may_wait;
  return ClusterLife(std::move(life)).run();
}

}  // namespace

Verdict check_distribution(const DistributionCase& what) {
  try {
    if (auto wrong = OwnerScenarios(what).run()) return Verdict(*wrong);
  } catch (const std::exception& e) {
    return Verdict("it threw: " + std::string(e.what()));
  }
  for (const auto copies : what.copies) {
    for (const auto* faults : {"", "loss=0.03 delay_max=20ms"}) {
      if (auto wrong = in_a_cluster(what, copies, faults))
        return Verdict(fmt::format("in a cluster, {} of each child: {}", copies, *wrong));
    }
  }
  return {};
}

}  // namespace processhub::testing
