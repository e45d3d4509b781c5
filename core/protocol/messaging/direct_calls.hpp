// DirectCalls: calls that a thread of this program has put into the mailbox of a durable worker of this node.
// The core hears of one only if it takes more than that: its worker leaves it behind or has no answer of its
// own, or its time is over. The core then adopts it, with its number, and it ends as all others do.
#pragma once

#include <chrono>
#include <cstddef>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/protocol/event.hpp"
#include "core/protocol/messaging/call_limits.hpp"
#include "core/protocol/messaging/call_numbers.hpp"
#include "core/protocol/messaging/token_table.hpp"
#include "core/protocol/meters.hpp"

namespace processhub::protocol {

/// `Caller`: who waits.
template <class Caller>
class DirectCalls {
 public:
  using Adopted = std::vector<event::AdoptCall>;

  DirectCalls(NodeId self, Time began) : self_(self), began_(began) {}

  /// What goes into the mailbox.
  PostedMessage open(event::CallChild&& call, Caller caller, Time now) {
    const auto next = numbers_.next(self_, now - began_);
    PostedMessage message{call.message, call.body, call.named_reply, {self_, call.token}};
    message.trace = call.trace;
    message.until = now + call.timeout;
    message.number = std::make_shared<const CallNumber>(next);
    const auto token = call.token;
    const auto due = deadlines_.add(token, message.until - message.until % kTogether);
    open_.add(token, {std::move(call), next, now, due, std::move(caller)});
    return message;
  }

  /// Who gets what a worker has said; nobody: that is for the core to see.
  std::optional<Caller> answered(Token token, const Result<Bytes>& answer, Time now) {
    const auto* open = open_.find(token);
    if (open == nullptr || open->adopted || !(answer || answer.error().answered)) return std::nullopt;
    time_.note(now - open->since);
    ended_.note(answer ? ErrorCode{} : answer.error().code);
    return end(token);
  }
  /// The core has ended it, or the mailbox did not take it.
  std::optional<Caller> end(Token token) {
    auto* open = open_.find(token);
    if (open == nullptr) return std::nullopt;
    std::optional<Caller> caller(std::move(open->caller));
    if (open->adopted)
      --adopted_;
    else
      deadlines_.remove(open->due);
    numbers_.settle(open->number);
    open_.erase(token);
    return caller;
  }

  /// Those that the core must know before it is told this.
  Adopted needed_for(const Event& event) {
    Adopted out;
    const auto adopt_all = [&](const std::vector<PostedMessage>& messages) {
      for (const auto& message : messages) adopt(message.reply, out);
    };
    if (const auto* answer = get_if<event::WorkerAnswer>(&event)) adopt(answer->to, out);
    if (const auto* down = get_if<event::WorkerDown>(&event)) adopt_all(down->leftovers);
    if (const auto* frozen = get_if<event::WorkerFrozen>(&event)) adopt_all(frozen->leftovers);
    return out;
  }
  /// Those whose time is over, or nearly: only the core knows why.
  Adopted overdue(Time now) {
    Adopted out;
    while (earliest() <= now)
      for (const auto token : deadlines_.first()) adopt({self_, token}, out);
    return out;
  }
  /// Not later than the first deadline.
  Time earliest() const { return deadlines_.earliest(); }

  std::vector<Token> tokens() const { return open_.tokens(); }
  /// What the core has not counted.
  void add_to(Meters& meters) const {
    meters.call_time += time_;
    meters.calls_ended += ended_;
    meters.now.calls_open += open_.size() - adopted_;
  }

 private:
  static constexpr Duration kTogether = std::chrono::milliseconds(10);  ///< deadlines that count as one
  struct Open {
    event::CallChild call{};
    CallNumber number{};
    Time since{};
    CallDeadlines::Place due{};
    Caller caller{};
    bool adopted = false;
  };

  void adopt(const ReplyRef& which, Adopted& out) {
    auto* open = which.origin == self_ ? open_.find(which.token) : nullptr;
    if (open == nullptr || std::exchange(open->adopted, true)) return;
    ++adopted_;
    deadlines_.remove(open->due);
    out.push_back({std::move(open->call), std::make_shared<const CallNumber>(open->number), open->since});
  }

  const NodeId self_;
  const Time began_;
  TokenTable<Open> open_{};
  std::size_t adopted_ = 0;
  CallNumbers numbers_{1};     ///< beside those of the core
  CallDeadlines deadlines_{};  ///< of those that are not adopted
  Histogram time_{};
  CountByCode ended_{};
};

}  // namespace processhub::protocol
