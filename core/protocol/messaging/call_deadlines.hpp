// CallDeadlines: open calls by their deadlines. Those that ended stay in their list until the last of them
// has: most of a moment's calls have the same deadline, and none is searched for.
#pragma once

#include <cstddef>
#include <map>
#include <vector>

#include "core/protocol/event.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

class CallDeadlines {
  struct Due {
    std::vector<Token> tokens{};
    std::size_t open = 0;
  };

 public:
  /// `->first` is the deadline.
  using Place = std::map<Time, Due>::iterator;

  Place add(Token token, Time deadline) {
    const auto place = due_.try_emplace(due_.end(), deadline);
    place->second.tokens.push_back(token);
    ++place->second.open;
    return place;
  }
  /// Once for each add().
  void remove(Place place) {
    if (--place->second.open == 0) due_.erase(place);
  }
  Time earliest() const { return due_.empty() ? kNever : due_.begin()->first; }

  // Copies, with some that have ended.
  /// Of the earliest deadline; there must be one.
  std::vector<Token> first() const { return due_.begin()->second.tokens; }
  std::vector<Token> all() const {
    std::vector<Token> tokens;
    for (const auto& [deadline, due] : due_)
      tokens.insert(tokens.end(), due.tokens.begin(), due.tokens.end());
    return tokens;
  }

 private:
  std::map<Time, Due> due_{};
};

}  // namespace processhub::protocol
