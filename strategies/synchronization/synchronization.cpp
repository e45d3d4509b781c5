// The strategies that synchronize the registry: publish and subscribe, or gossip.
#include <string_view>

#include "strategies/builtin.hpp"
#include "strategies/options/option_reader.hpp"

namespace processhub {
namespace {

class PubSub final : public Synchronization {
 public:
  std::string_view name() const override { return "pubsub"; }
  SyncPlan plan() const override { return {}; }
};

}  // namespace

Result<std::unique_ptr<Synchronization>> make_pubsub(const StrategyOptions& options) {
  if (auto known = reject_unknown_options(options, {}); !known) return known.error();
  return std::unique_ptr<Synchronization>(std::make_unique<PubSub>());
}

namespace {

class Gossip final : public Synchronization {
 public:
  explicit Gossip(const SyncPlan& plan) : plan_(plan) {}
  std::string_view name() const override { return "gossip"; }
  SyncPlan plan() const override { return plan_; }

 private:
  SyncPlan plan_;
};

}  // namespace

Result<std::unique_ptr<Synchronization>> make_gossip(const StrategyOptions& options) {
  SyncPlan plan{.recipients = 3};
  const auto read = OptionReader(options)
                        .number("recipients", 1U, 100U, plan.recipients)
                        .number("publications", 10U, 1'000'000U, plan.publications)
                        .done();
  if (!read) return read.error();
  return std::unique_ptr<Synchronization>(std::make_unique<Gossip>(plan));
}

}  // namespace processhub
