// The quorum strategies: a fixed size, a majority of the voted members, or a share of recent members.
#include <algorithm>
#include <chrono>
#include <string_view>

#include "strategies/builtin.hpp"
#include "strategies/partition_tolerance/quorum_options.hpp"

namespace processhub {
namespace {

class StaticQuorum final : public PartitionTolerance {
 public:
  StaticQuorum(std::size_t size, bool startup_confirm, QuorumPlan plan)
      : size_(size), startup_confirm_(startup_confirm), plan_(plan) {}
  std::string_view name() const override { return "static_quorum"; }
  QuorumPlan plan() const override { return plan_; }
  std::size_t needed(const QuorumView& view) const override {
    return startup_confirm_ || view.formed ? size_ : 0;
  }

 private:
  std::size_t size_;
  bool startup_confirm_;
  QuorumPlan plan_;
};

}  // namespace

Result<std::unique_ptr<PartitionTolerance>> make_static_quorum(const StrategyOptions& options) {
  QuorumOptions read(options, {"quorum_size", "startup_confirm"});
  const auto size = read.number("quorum_size", 0, 10'000);
  const bool confirm = read.flag("startup_confirm", true);
  auto plan = read.plan();
  plan.formed_by = size;
  if (read.mistake() != nullptr) return *read.mistake();
  return std::unique_ptr<PartitionTolerance>(std::make_unique<StaticQuorum>(size, confirm, plan));
}

namespace {

class MajorityQuorum final : public PartitionTolerance {
 public:
  explicit MajorityQuorum(QuorumPlan plan) : plan_(plan) {}
  std::string_view name() const override { return "majority_quorum"; }
  QuorumPlan plan() const override { return plan_; }
  std::size_t needed(const QuorumView& view) const override {
    return view.formed ? view.seats / 2 + 1 : plan_.formed_by;
  }

 private:
  QuorumPlan plan_;
};

}  // namespace

Result<std::unique_ptr<PartitionTolerance>> make_majority_quorum(const StrategyOptions& options) {
  QuorumOptions read(options, {"initial_cluster_size", "track_max_size"});
  const auto size = read.number("initial_cluster_size", 1, 10'000);
  const bool grows = read.flag("track_max_size", true);
  auto plan = read.plan();
  plan.count_seats = true;
  plan.by_vote = true;
  plan.formed_by = size;
  plan.admits = grows;
  if (read.mistake() != nullptr) return *read.mistake();
  return std::unique_ptr<PartitionTolerance>(std::make_unique<MajorityQuorum>(plan));
}

namespace {

constexpr std::size_t kDefaultPercent = 51;
constexpr Duration kDefaultThreshold = std::chrono::seconds(30);

class DynamicQuorum final : public PartitionTolerance {
 public:
  DynamicQuorum(std::size_t percent, QuorumPlan plan) : percent_(percent), plan_(plan) {}
  std::string_view name() const override { return "dynamic_quorum"; }
  QuorumPlan plan() const override { return plan_; }
  std::size_t needed(const QuorumView& view) const override {
    return view.formed ? std::max<std::size_t>(1, (view.seats * percent_ + 99) / 100) : plan_.formed_by;
  }

 private:
  std::size_t percent_;
  QuorumPlan plan_;
};

}  // namespace

Result<std::unique_ptr<PartitionTolerance>> make_dynamic_quorum(const StrategyOptions& options) {
  QuorumOptions read(options, {"initial_cluster_size", "quorum_size", "threshold_time"});
  const auto percent = read.number("quorum_size", kDefaultPercent, 100);
  auto plan = read.plan();
  plan.count_seats = true;
  plan.formed_by = read.number("initial_cluster_size", 1, 10'000);
  plan.forget_after = read.duration("threshold_time", kDefaultThreshold, std::chrono::milliseconds(100));
  if (read.mistake() != nullptr) return *read.mistake();
  return std::unique_ptr<PartitionTolerance>(std::make_unique<DynamicQuorum>(percent, plan));
}

}  // namespace processhub
