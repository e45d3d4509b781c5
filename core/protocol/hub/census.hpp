// Census: counts the children that are not where they should be, for tools that inspect a node. It takes a
// slice of them in each turn: a million at once would hold up the loop. Tools that ask together share a
// count.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/effect.hpp"
#include "core/protocol/identity.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/report.hpp"

namespace processhub::protocol {

class Census {
 public:
  /// Not smaller under load, when somebody wants to know most.
  static constexpr Slot kSlice = 16'000;
  struct Count {
    std::vector<effect::AdminQuery> queries{};
    TroubledChildren troubled{};
  };

  /// `own` and `roles` are those of this node.
  Census(Registry& registry, const Identity& own, const std::vector<std::string>& roles,
         std::function<bool(NodeId)> is_up)
      : registry_(registry), own_(own), roles_(roles), is_up_(std::move(is_up)) {}

  /// It gets a count that begins after now.
  void ask(effect::AdminQuery query) { waiting_.push_back(std::move(query)); }
  bool has_work() const { return !waiting_.empty() || !count_.queries.empty(); }
  /// The count, if this slice was its last. `once`: a child has one instance.
  std::optional<Count> work(bool once);

 private:
  void note_instances(const Child& child, bool once);
  /// Its roles and name allow the node to run it, and it lacks the worker type.
  bool is_unmade(const ChildSpec& kind) const;

  Registry& registry_;
  const Identity& own_;
  const std::vector<std::string>& roles_;
  const std::function<bool(NodeId)> is_up_;
  std::vector<effect::AdminQuery> waiting_{};
  Count count_{};
  Slot next_ = 0;
};

}  // namespace processhub::protocol
