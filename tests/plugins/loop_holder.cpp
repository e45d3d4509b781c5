// A plugin for tests: a distribution for one node, which holds up the loop for 3 s when it first places a
// child.
#include <processhub/plugin.hpp>
#include <processhub/processhub.hpp>

#include <chrono>
#include <future>
#include <utility>

namespace ph = processhub;

namespace {

class LoopHolder : public ph::Distribution {
 public:
  std::string_view name() const override { return "loop_holder"; }
  void prepare(const ph::HubView& view) override {
    members_.clear();
    for (const auto& member : view.members) members_.push_back(member.id);
  }
  void owners(const ph::ChildKey& /*child*/, std::size_t /*replicas*/,
              std::vector<ph::NodeId>& out) const override {
    if (!std::exchange(has_held_, true)) std::promise<void>().get_future().wait_for(std::chrono::seconds(3));
    out.insert(out.end(), members_.begin(), members_.end());
  }

 private:
  std::vector<ph::NodeId> members_{};
  mutable bool has_held_ = false;
};

ph::Result<std::unique_ptr<ph::Distribution>> make(const ph::StrategyOptions& /*options*/) {
  return std::unique_ptr<ph::Distribution>(std::make_unique<LoopHolder>());
}

void register_plugin(ph::PluginRegistry& registry) {
  registry.strategies.add_distribution("loop_holder", make);
}

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
