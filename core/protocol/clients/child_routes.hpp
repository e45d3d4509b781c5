// ChildRoutes: the link that a client's messages to each child take. The previous route is drained before
// another one is used: a question is sent behind all earlier messages, and answered where the child is. Until
// then new messages wait here.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <string_view>
#include <utility>

#include "core/protocol/clients/client_calls.hpp"

namespace processhub::protocol {

class ChildRoutes {
 public:
  struct Way {
    std::uint64_t link = 0;
    std::uint64_t last = 0;      ///< number of the newest message
    std::uint64_t answered = 0;  ///< number of the newest one that the child has answered
    std::uint64_t drain = 0;     ///< number of the open question
    std::uint64_t next = 0;      ///< the link it takes then; 0: any
    Time since{};                ///< when the first question was put
    NodeId mailbox{};  ///< where the last drain was answered; earlier messages may not be handled yet
    std::deque<ClientRequest> held{};

    bool under_way() const { return last != answered; }
  };

  /// Null: none is known.
  Way* find(std::string_view child) {
    const auto found = ways_.find(child);
    return found == ways_.end() ? nullptr : &found->second;
  }
  /// If there is room: a child beyond that is asked through any node.
  void add(const std::string& child, std::uint64_t link) {
    if (ways_.size() < kMost) ways_[child].link = link;
  }
  /// Calls f(child, way) for those of that link with messages under way that are not being drained.
  template <class F>
  void each_under_way(std::uint64_t link, F f) {
    for (auto& [child, way] : ways_)
      if (way.link == link && way.drain == 0 && way.under_way()) f(child, way);
  }

  bool draining(const std::string& child) const { return draining_.contains(child); }
  /// The way whose open question has that number; null: there is none.
  Way* drained_by(const std::string& child, std::uint64_t number) {
    auto* way = find(child);
    return way != nullptr && way->drain == number ? way : nullptr;
  }
  void begin_drain(const std::string& child, Way& way, std::uint64_t number, std::uint64_t next, Time now) {
    way.drain = number;
    way.next = next;
    if (draining_.insert(child).second) way.since = now;
  }
  void end_drain(const std::string& child, Way& way) {
    way.drain = 0;
    way.answered = way.last;
    draining_.erase(child);
  }

  /// Until its child's way is drained.
  void hold(ClientRequest&& request) {
    held_due_ = std::min(held_due_, request.deadline);
    ways_.at(request.child).held.push_back(std::move(request));
  }
  /// Calls end(request) for those whose time is over.
  template <class End>
  void expire(Time now, End end) {
    if (held_due_ > now) return;
    held_due_ = kNever;
    for (const auto& child : draining_) {
      auto& held = ways_.at(child).held;
      std::deque<ClientRequest> stay;
      for (auto& request : held) {
        if (request.deadline <= now) {
          end(request);
        } else {
          held_due_ = std::min(held_due_, request.deadline);
          stay.push_back(std::move(request));
        }
      }
      held = std::move(stay);
    }
  }
  /// The first deadline of those that are held.
  Time next_deadline() const { return held_due_; }
  template <class F>
  void each_held(F f) const {
    for (const auto& child : draining_)
      for (const auto& request : ways_.at(child).held) f(request);
  }
  std::size_t held() const {
    std::size_t count = 0;
    for (const auto& child : draining_) count += ways_.at(child).held.size();
    return count;
  }

 private:
  static constexpr std::size_t kMost = 100'000;  // remembered

  std::map<std::string, Way, std::less<>> ways_{};
  std::set<std::string> draining_{};  ///< children whose messages wait
  Time held_due_ = kNever;
};

}  // namespace processhub::protocol
