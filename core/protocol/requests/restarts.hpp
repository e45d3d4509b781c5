// Restarts: who restarted a child by hand, until it runs again.
#pragma once

#include <algorithm>
#include <chrono>
#include <map>
#include <string>

#include "core/protocol/context.hpp"

namespace processhub::protocol {

class Restarts {
 public:
  explicit Restarts(Context& context) : ctx_(context) {}

  void add(const Uid& uid, Token token, bool durable) {
    const auto look_at = durable ? ctx_.now + kPatience : kNever;
    open_.emplace(uid, Open{token, look_at});
    due_ = std::min(due_, look_at);
  }
  /// Answers them.
  void end(const Uid& uid, const Result<void>& how) {
    const auto [first, last] = open_.equal_range(uid);
    for (auto it = first; it != last; ++it) ctx_.emit(effect::CompleteVoid{it->second.token, how});
    open_.erase(first, last);
  }
  /// A durable child waits for as long as its store is away; who asked does not. `silence`: what is known of
  /// the store; empty: it answers.
  void expire(const std::string& silence) {
    if (ctx_.now < due_) return;
    due_ = kNever;
    for (auto it = open_.begin(); it != open_.end();) {
      auto& [token, look_at] = it->second;
      if (look_at <= ctx_.now && !silence.empty()) {
        ctx_.emit(
            effect::CompleteVoid{token, Error{ErrorCode::timeout, silence + "; the restart continues"}});
        it = open_.erase(it);
        continue;
      }
      if (look_at <= ctx_.now) look_at = ctx_.now + kPatience;
      due_ = std::min(due_, look_at);
      ++it;
    }
  }
  Time next_deadline() const { return due_; }

 private:
  static constexpr Duration kPatience = std::chrono::seconds(10);
  struct Open {
    Token token = 0;
    Time look_at{};
  };

  Context& ctx_;
  std::multimap<Uid, Open> open_{};
  Time due_ = kNever;  ///< not later than the first look
};

}  // namespace processhub::protocol
