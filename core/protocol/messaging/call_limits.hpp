// When an open call is retried, and when it is given up: deadlines, backoff, and repeated failures. Used by
// one thread at a time.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/event.hpp"
#include "processhub/ids.hpp"
#include "processhub/result.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

/// Open calls by their deadlines. Those that ended stay in their list until the last of them
/// has: most of a moment's calls have the same deadline, and none is searched for.
class CallDeadlines {
  struct Due {
    SmallVector<Token, 2> tokens{};
    std::size_t open = 0;
  };

 public:
  /// `->first` is the deadline.
  using Place = std::map<Time, Due>::iterator;

  CallDeadlines() = default;
  CallDeadlines(const CallDeadlines&) = delete;
  CallDeadlines& operator=(const CallDeadlines&) = delete;

  Place add(Token token, Time deadline) {
    if (last_ == due_.end() || last_->first != deadline) last_ = due_.try_emplace(due_.end(), deadline);
    const auto place = last_;
    place->second.tokens.push_back(token);
    ++place->second.open;
    return place;
  }
  /// Once for each add().
  void remove(Place place) {
    if (--place->second.open != 0) return;
    if (place == last_) last_ = due_.end();
    due_.erase(place);
  }
  Time earliest() const { return due_.empty() ? kNever : due_.begin()->first; }

  // Copies, with some that have ended.
  /// Of the earliest deadline; there must be one.
  SmallVector<Token, 2> first() const { return due_.begin()->second.tokens; }
  std::vector<Token> all() const {
    std::vector<Token> tokens;
    for (const auto& [deadline, due] : due_)
      tokens.insert(tokens.end(), due.tokens.begin(), due.tokens.end());
    return tokens;
  }

 private:
  std::map<Time, Due> due_{};
  Place last_ = due_.end();  ///< of the last add()
};

/// A call that may be handled more than once, between two attempts. It is sent again while there is
/// hope of another end before its deadline, and tells no lie about the attempts before the last one.
class CallRetry {
 public:
  /// Ended with `error` at `now`: is it to be sent again, at due()?
  bool again(const Error& error, Time now, Time deadline) {
    if (error.answered) over_ = true;
    const auto said = delivered(error);
    perhaps_handled_ = perhaps_handled_ || said != Delivered::no;
    const bool hope = said == Delivered::no
                          ? passes(error.code)
                          : error.code == ErrorCode::node_down || error.code == ErrorCode::unknown;
    if (over_ || !hope || now + pause_ >= deadline) return false;
    due_ = now + std::exchange(pause_, std::min(2 * pause_, kLongestPause));
    return true;
  }
  Time due() const { return due_; }
  bool may_be_handled() const { return perhaps_handled_; }
  /// The next end is the last one.
  void give_up() { over_ = true; }
  /// The last error, for all attempts.
  Error truth(Error last) const {
    if (!perhaps_handled_ || delivered(last) != Delivered::no) return last;
    return {ErrorCode::unknown, std::move(last.message) + "; an earlier attempt may have been handled"};
  }

 private:
  static constexpr Duration kLongestPause = std::chrono::milliseconds(500);
  static bool passes(ErrorCode code) {
    return code == ErrorCode::overloaded || code == ErrorCode::partitioned || code == ErrorCode::moved ||
           code == ErrorCode::stopped;
  }

  Duration pause_ = std::chrono::milliseconds(10);
  Time due_{};
  bool perhaps_handled_ = false;
  bool over_ = false;
};

/// The nodes that died while they had a call that is sent again by itself. The call may be what
/// ends them, and one message must not kill node after node: so the second one is the last.
class CallDeaths {
 public:
  /// How the call ends; nothing: it may be sent again. A caller may be notified of one death twice.
  std::optional<Error> note(NodeId died) {
    if (!first_) first_ = died;
    if (!died || died == first_) return std::nullopt;
    return Error{ErrorCode::unknown, first_.str() + " and then " + died.str() +
                                         " were lost with the call in flight; the call may have crashed "
                                         "them, so it is not retried on a third node"};
  }

 private:
  NodeId first_{};
};

/// Finds the children whose calls keep timing out. A single timeout is not worth a log line.
class RepeatedTimeouts {
 public:
  /// A call to `id` has timed out. True at most once for each child and window.
  bool note(const std::string& id, Time now) {
    if (now >= window_ends_) {
      counts_.clear();
      window_ends_ = now + kWindow;
    }
    if (counts_.size() >= kMostChildren && !counts_.contains(id)) return false;
    return ++counts_[id] == kRepeated;
  }

 private:
  static constexpr Duration kWindow = std::chrono::seconds(8);
  static constexpr std::size_t kRepeated = 2;
  static constexpr std::size_t kMostChildren = 200;

  std::map<std::string, std::size_t> counts_{};
  Time window_ends_{};
};

}  // namespace processhub::protocol
