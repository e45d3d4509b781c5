#include "core/api/strategy_names.hpp"

#include <array>
#include <string_view>
#include <utility>

namespace processhub {
namespace {

struct Name {
  std::string_view there;
  std::string_view here;
};

constexpr std::array kStrategies{Name{"consistent_hashing", "rendezvous"},
                                 Name{"centralized_load_balancer", "load_balancer"}};
constexpr std::array kReplicationOptions{Name{"replication_factor", "factor"},
                                         Name{"replication_model", "model"},
                                         Name{"redundancy_signal", "signal"}};

}  // namespace

StrategyChoice in_own_words(StrategyChoice choice) {
  for (const auto& name : kStrategies)
    if (choice.name == name.there) choice.name = name.here;
  if (choice.name != "replication") return choice;
  for (const auto& name : kReplicationOptions) {
    auto given = choice.options.extract(std::string(name.there));
    if (given.empty()) continue;
    // Both given: the strategy refuses the one that it does not know.
    if (!choice.options.contains(std::string(name.here))) given.key() = name.here;
    choice.options.insert(std::move(given));
  }
  return choice;
}

}  // namespace processhub
