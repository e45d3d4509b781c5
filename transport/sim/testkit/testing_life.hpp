// What the scenarios of all kinds of strategies share: a strategy made from its options, and a cluster whose
// nodes come and go.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "processhub/processhub.hpp"
#include "processhub/testing.hpp"
#include "strategies/builtin.hpp"

namespace processhub::testing {

/// What is wrong; nothing: fine.
using Problem = std::optional<std::string>;

constexpr std::size_t kNodes = 5;

/// node-1 … node-5.
std::string node_name(std::size_t n);
/// Those whose bit is set.
HubView view_of(unsigned nodes);

struct Add {
  std::int64_t by = 0;
  PROCESSHUB_FIELDS(by)
};
struct Total {
  std::int64_t total = 0;
  PROCESSHUB_FIELDS(total)
};

/// A child with a state that would be missed.
class Keeper : public Worker {
 public:
  static constexpr auto kType = "keeper";
  static void handlers(Handlers<Keeper>& h) { h.on<&Keeper::add>(); }
  Total& state() { return total_; }
  void merge_state(const Total& other) { total_.total += other.total; }

 private:
  Total add(const Add& m) {
    total_.total += m.by;
    return total_;
  }
  Total total_{};
};

/// One strategy of a kind, out of the built-in and the user's.
template <class Kind>
class Maker {
 public:
  Maker(const StrategyCatalog& own, StrategyChoice choice, StrategyChoice HubConfig::*named,
        std::unique_ptr<Kind> StrategySet::*made)
      : catalog_(builtin_strategies()), choice_(std::move(choice)), named_(named), made_(made) {
    catalog_.add(own);
  }

  /// Its name, and what it says to an option that no strategy has.
  Problem options() const {
    const auto made = make(choice_);
    if (!made) return made.error().message;
    if ((*made)->name() != choice_.name) {
      return "options: it is called '" + choice_.name + "' in the catalogue, and calls itself '" +
             std::string((*made)->name()) + "'";
    }
    auto odd = choice_;
    odd.options["no_such_option"] = "1";
    const auto refused = make(odd);
    if (refused) return "options: it takes 'no_such_option' without an error (reject_unknown_options)";
    if (refused.error().message.find("no_such_option") == std::string::npos)
      return "options: its error does not name 'no_such_option': " + refused.error().message;
    return {};
  }
  /// After options() found nothing wrong.
  std::unique_ptr<Kind> fresh() const { return *make(choice_); }

 private:
  Result<std::unique_ptr<Kind>> make(const StrategyChoice& choice) const {
    HubConfig config;
    config.*named_ = choice;
    auto set = catalog_.build(config);
    if (!set) return set.error();
    return std::move((*set).*made_);
  }

  StrategyCatalog catalog_;
  StrategyChoice choice_;
  StrategyChoice HubConfig::*named_;
  std::unique_ptr<Kind> StrategySet::*made_;
};

struct LifeOptions {
  StrategyCatalog strategies{};
  HubConfig config{};
  std::vector<ChildSpec> children{};  ///< of any type: they are Keepers
  std::string faults{};
  std::uint64_t seed = 1;
  bool may_wait = false;  ///< children may run nowhere for a while
};

/// A cluster whose own checks compare what runs with what the strategies say.
class ClusterLife {
 public:
  explicit ClusterLife(LifeOptions options);

  /// Starts, a join, a crash, a leave and a return.
  Problem run();

  /// Nodes node-1 … that are there at once, with all children, asked for on the first and on the last.
  Problem begin(std::size_t nodes);
  /// Waits until all is in order and every child runs.
  Problem all_run(const std::string& when);
  Cluster& cluster() { return cluster_; }
  const std::vector<ChildSpec>& children() const { return children_; }

 private:
  static ClusterOptions cluster_options(LifeOptions& options);
  Problem start(const std::string& node, std::size_t first);

  bool may_wait_;
  std::vector<ChildSpec> children_;
  Cluster cluster_;
};

/// shop-1/child-1 …
std::vector<ChildSpec> some_children();

}  // namespace processhub::testing
