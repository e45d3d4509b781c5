#include "strategies/builtin.hpp"

#include <algorithm>
#include <cmath>
#include <cstdint>
#include <limits>
#include <string_view>
#include <vector>

#include "strategies/distribution/fixed_log.hpp"
#include "strategies/options/option_reader.hpp"

namespace processhub {
namespace {

/// The finaliser of splitmix64: every input bit changes every output bit with probability one half.
constexpr std::uint64_t mix(std::uint64_t x) {
  x ^= x >> 30;
  x *= 0xBF58476D1CE4E5B9ULL;
  x ^= x >> 27;
  x *= 0x94D049BB133111EBULL;
  return x ^ (x >> 31);
}

/// w / -log2(u): rendezvous hashing whose shares are proportional to the weights. Grows with `hash`, so that
/// among members of equal weight the higher hash always has the higher score and the logarithm need not be
/// taken.
double score(std::uint64_t hash, double weight) {
  return weight / static_cast<double>(fixed_log::negative_log2(hash));
}

struct Member {
  NodeId id{};
  std::uint64_t name_hash = 0;
};

/// Members of one weight, ordered by NodeId.
struct WeightClass {
  double weight = 1.0;
  std::vector<Member> members{};
};

struct Weight {
  NodeId node{};
  double weight = 0;

  /// By hash: to find one among thousands compares no names.
  static bool before(const Weight& a, const Weight& b) {
    if (a.node.name_hash() != b.node.name_hash()) return a.node.name_hash() < b.node.name_hash();
    return a.node < b.node;
  }
};

struct Candidate {
  NodeId id{};
  double score = 0.0;
  std::uint64_t hash = 0;

  /// Total order: weight 0 scores 0 and so comes after all others; equal hashes fall back to the name.
  bool beats(const Candidate& other) const {
    if (score != other.score) return score > other.score;
    if (hash != other.hash) return hash > other.hash;
    return id < other.id;
  }
};

class Rendezvous final : public Distribution {
 public:
  std::string_view name() const override { return "rendezvous"; }

  void prepare(const HubView& view) override {
    classes_.clear();
    weights_.clear();
    for (const auto& member : view.members) weights_.push_back({member.id, member.weight});
    std::sort(weights_.begin(), weights_.end(), Weight::before);
    for (const auto& member : view.members) {
      auto at = std::find_if(classes_.begin(), classes_.end(),
                             [&](const WeightClass& c) { return c.weight == member.weight; });
      if (at == classes_.end()) at = classes_.insert(at, WeightClass{member.weight, {}});
      at->members.push_back({member.id, member.id.name_hash()});
    }
  }

  void owners(const ChildKey& child, std::size_t replicas, std::vector<NodeId>& out) const override {
    if (replicas == 0 || weights_.empty()) return;
    const bool wished = contains(child.explicit_node);
    if (replicas == 1) return out.push_back(wished ? child.explicit_node : best(child.id_hash));
    std::vector<Candidate> all;
    all.reserve(weights_.size());
    for (const auto& c : classes_)
      for (const auto& member : c.members)
        all.push_back(candidate(child, member.id, member.name_hash, c.weight));
    append_best(all, replicas, out);
  }

  bool best_of(const ChildKey& child, std::size_t count, std::vector<NodeId>& nodes) const override {
    if (count == 1) {
      Candidate top;
      for (const auto node : nodes) {
        const auto other = candidate(child, node, node.name_hash(), weight_of(node));
        if (!top.id || other.beats(top)) top = other;
      }
      if (top.id) nodes.assign(1, top.id);
      return true;
    }
    std::vector<Candidate> all;
    all.reserve(nodes.size());
    for (const auto node : nodes) all.push_back(candidate(child, node, node.name_hash(), weight_of(node)));
    nodes.clear();
    append_best(all, count, nodes);
    return true;
  }

  /// In units that can be read: 1 is the median of a node of weight 1.
  void scores(const ChildKey& child, std::span<const NodeLoad>, std::vector<NodeScore>& out) const override {
    for (const auto& c : classes_) {
      for (const auto& member : c.members) {
        const auto value = score(mix(child.id_hash ^ member.name_hash), c.weight);
        const bool asked = member.id == child.explicit_node;
        out.push_back({member.id, std::ldexp(value, fixed_log::kFraction),
                       "weight " + number_text(c.weight) + (asked ? ", requested by migrate" : "")});
      }
    }
  }

 private:
  bool contains(NodeId node) const {
    return node && std::binary_search(weights_.begin(), weights_.end(), Weight{node}, Weight::before);
  }

  double weight_of(NodeId node) const {
    if (classes_.size() == 1) return classes_.front().weight;
    return std::lower_bound(weights_.begin(), weights_.end(), Weight{node}, Weight::before)->weight;
  }

  /// Where somebody wants it to be comes before all others.
  Candidate candidate(const ChildKey& child, NodeId node, std::uint64_t name_hash, double weight) const {
    const auto hash = mix(child.id_hash ^ name_hash);
    if (node == child.explicit_node) return {node, std::numeric_limits<double>::infinity(), hash};
    return {node, classes_.size() == 1 ? 0.0 : score(hash, weight), hash};
  }

  static Candidate best_of(const WeightClass& c, std::uint64_t id_hash) {
    Candidate top{c.members.front().id, 0.0, mix(id_hash ^ c.members.front().name_hash)};
    for (const auto& member : c.members) {
      const std::uint64_t hash = mix(id_hash ^ member.name_hash);
      if (hash > top.hash) {
        top.hash = hash;
        top.id = member.id;
      }
    }
    return top;
  }

  /// One logarithm per distinct weight, none if all weights are equal.
  NodeId best(std::uint64_t id_hash) const {
    Candidate top = best_of(classes_.front(), id_hash);
    if (classes_.size() == 1) return top.id;
    top.score = score(top.hash, classes_.front().weight);
    for (auto c = std::next(classes_.begin()); c != classes_.end(); ++c) {
      Candidate other = best_of(*c, id_hash);
      other.score = score(other.hash, c->weight);
      if (other.beats(top)) top = other;
    }
    return top.id;
  }

  static void append_best(std::vector<Candidate>& all, std::size_t count, std::vector<NodeId>& out) {
    const auto end = all.begin() + static_cast<std::ptrdiff_t>(std::min(count, all.size()));
    std::partial_sort(all.begin(), end, all.end(),
                      [](const Candidate& a, const Candidate& b) { return a.beats(b); });
    for (auto it = all.begin(); it != end; ++it) out.push_back(it->id);
  }

  std::vector<WeightClass> classes_{};
  std::vector<Weight> weights_{};  ///< of all members, by Weight::before
};

}  // namespace

Result<std::unique_ptr<Distribution>> make_rendezvous(const StrategyOptions& options) {
  if (auto known = reject_unknown_options(options, {}); !known) return known.error();
  return std::unique_ptr<Distribution>(std::make_unique<Rendezvous>());
}

}  // namespace processhub
