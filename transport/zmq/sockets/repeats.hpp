// Lines for the log about what may happen without end: of each kind the first, and then each power of two.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

namespace processhub::zmq_detail {

/// One thread.
class Repeats {
 public:
  /// `kind`: what counts as the same; a stranger must not be able to make up new ones without end.
  void add(const std::string& kind, std::string text) {
    constexpr std::size_t kMostKinds = 64;
    const auto known = counts_.find(kind);
    const auto n = known == counts_.end() && counts_.size() >= kMostKinds ? ++others_ : ++counts_[kind];
    if ((n & (n - 1)) != 0) return;
    if (n > 1) text += " (" + std::to_string(n) + " times so far)";
    say(std::move(text));
  }
  /// One that was counted already, or comes once.
  void say(std::string text) { lines_.push_back(std::move(text)); }
  bool empty() const { return lines_.empty(); }
  std::vector<std::string> take() { return std::exchange(lines_, {}); }

 private:
  std::map<std::string, std::uint64_t> counts_{};
  std::uint64_t others_ = 0;
  std::vector<std::string> lines_{};
};

}  // namespace processhub::zmq_detail
