// The `tracestate` of traces. A Trace is copied with every traced message and must stay trivially
// destructible, so it holds a number, and the texts are kept here.
#include <algorithm>
#include <deque>
#include <map>

#include "core/base/mutex.hpp"
#include "processhub/trace.hpp"

namespace processhub {

namespace {

class TraceStates {
 public:
  std::uint32_t number_of(std::string text) {
    const LockGuard lock(mutex_);
    // A text that is about to be forgotten gets a new number, which lasts for its request.
    if (const auto known = numbers_.find(text); known != numbers_.end() && last_ - known->second < kKept / 2)
      return known->second;
    if (texts_.size() == kKept) {
      const auto oldest = numbers_.find(texts_.back());
      if (oldest != numbers_.end() && last_ - oldest->second >= kKept - 1) numbers_.erase(oldest);
      texts_.pop_back();
    }
    texts_.push_front(text);
    return numbers_[std::move(text)] = ++last_;
  }
  std::string text_of(std::uint32_t number) const {
    const LockGuard lock(mutex_);
    return last_ - number < texts_.size() ? texts_[last_ - number] : std::string();
  }

 private:
  static constexpr std::uint32_t kKept = 16'384;

  mutable Mutex mutex_{};
  std::deque<std::string> texts_ PH_GUARDED_BY(mutex_){};  ///< the newest first
  std::map<std::string, std::uint32_t> numbers_ PH_GUARDED_BY(mutex_){};
  std::uint32_t last_ PH_GUARDED_BY(mutex_) = 0;
};

/// Never destroyed: spans are exported while the program exits.
TraceStates& trace_states() {
  static auto& states = *new TraceStates;
  return states;
}

/// KEY=VALUE, as W3C Trace Context defines them.
bool is_state_entry(std::string_view entry) {
  constexpr std::string_view kOfKeys = "abcdefghijklmnopqrstuvwxyz0123456789_-*/@";
  const auto equals = entry.find_first_not_of(kOfKeys);
  if (equals == 0 || equals == std::string_view::npos || entry[equals] != '=') return false;
  const auto value = entry.substr(equals + 1);
  return !value.empty() &&
         std::ranges::all_of(value, [](char c) { return c >= ' ' && c <= '~' && c != '='; });
}

std::string well_formed_state(std::string_view header) {
  constexpr std::size_t kLongest = 512;
  constexpr int kMostEntries = 32;
  std::string out;
  for (int entries = 0; !header.empty() && entries < kMostEntries;) {
    auto entry = header.substr(0, header.find(','));
    header.remove_prefix(std::min(entry.size() + 1, header.size()));
    entry.remove_prefix(std::min(entry.find_first_not_of(" \t"), entry.size()));
    entry = entry.substr(0, entry.find_last_not_of(" \t") + 1);
    if (!is_state_entry(entry) || out.size() + (out.empty() ? 0 : 1) + entry.size() > kLongest) continue;
    out.append(entries++ == 0 ? "" : ",").append(entry);
  }
  return out;
}

}  // namespace

Trace Trace::with_state(std::string_view tracestate) const {
  auto out = *this;
  auto text = *this ? well_formed_state(tracestate) : std::string();
  out.state_number = text.empty() ? 0 : trace_states().number_of(std::move(text));
  return out;
}

std::string Trace::state() const {
  return state_number == 0 ? std::string() : trace_states().text_of(state_number);
}

}  // namespace processhub
