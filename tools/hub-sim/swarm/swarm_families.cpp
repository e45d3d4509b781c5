#include "tools/hub-sim/swarm/swarm_families.hpp"

#include <algorithm>

namespace processhub::sim {

SwarmFamilies::SwarmFamilies(Rng rng, bool planned) : rng_(rng) { here_ = rng_.chance(0.25) && !planned; }

void SwarmFamilies::change_start(Words& words, const SwarmUsers& users) {
  if (!here_ || users.children().empty()) return;
  for (auto word = words.begin() + 2; word != words.end(); ++word) {
    if (*word == "timeout") {
      ++word;
    } else if (*word != "rollback" && *word != "unchecked" && rng_.chance(0.5)) {
      const auto& parent = rng_.pick(users.children());
      if (word->substr(0, word->find('/')) == parent) continue;
      const auto slashes = std::count(word->begin(), word->end(), '/');
      word->append(static_cast<std::size_t>(5 - slashes), '/') += parent + (rng_.chance(0.5) ? "!" : "");
    }
  }
  if (rng_.chance(0.3)) words.insert(words.begin() + 2, "ensure");
}

}  // namespace processhub::sim
