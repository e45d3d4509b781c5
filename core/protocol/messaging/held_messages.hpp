// HeldMessages: what waits for a child that does not run yet, in order and with its deadline.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/messaging/call_ends.hpp"
#include "core/protocol/messaging/call_shapes.hpp"
#include "core/protocol/messaging/ready_children.hpp"
#include "core/protocol/placement/placement.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

class HeldMessages {
 public:
  HeldMessages(Context& context, Registry& registry, const Membership& membership, const Placement& placement,
               CallEnds& ends, ReadyChildren& ready)
      : ctx_(context),
        registry_(registry),
        membership_(membership),
        placement_(placement),
        ends_(ends),
        ready_(ready) {}

  /// It ends at once if nobody will run the child, or too many wait.
  void hold(CallRequest&& request, Time until);
  /// What a worker here did not get to: it is before all that waits. `removed`: the child will not run again.
  void put_back(std::vector<PostedMessage> messages, const std::string& id, bool removed);
  /// Earlier messages wait: it must not go before them.
  bool waits_behind(const CallRequest& request) const;
  bool contains(const std::string& id) const { return !held_.empty() && held_.contains(id); }
  /// Messages.
  std::size_t size() const { return count_ + left_count_; }

  /// What waits for this child goes on in order, until pass(request, until) says that it has to wait, or the
  /// budget is used up.
  template <class Pass>
  void pass_on(const std::string& id, std::size_t& budget, Pass pass) {
    const auto it = held_.find(id);
    if (it == held_.end()) return;
    if (pass_on_left(it->second, id, budget, pass)) pass_on_lines(it->second, budget, pass);
    note_deadlines(it->second);
    if (it->second.empty()) held_.erase(it);
    if (held_.empty()) earliest_ = kNever;
  }

  /// Calls visit(id) for each child with waiting messages, once for each node while they wait.
  template <class Visit>
  void each_unannounced(NodeId to, Visit visit) {
    for (auto& [id, waiting] : held_) {
      if (std::ranges::contains(waiting.announced_to, to)) continue;
      waiting.announced_to.push_back(to);
      visit(id);
    }
  }

  /// What waits for a child that nobody will run ends.
  void look_again();
  void tick();
  Time next_deadline() const { return earliest_; }
  /// Of those without a caller nobody is told.
  void end_all(const Error& error);

 private:
  struct Held {
    CallRequest request{};
    Time until{};

    std::uint64_t bytes() const { return sizeof *this + request.body.size() + request.message.size(); }
  };
  /// What a worker had in its mailbox, as it was: there may be a hundred thousand.
  struct Left {
    std::vector<PostedMessage> messages{};
    std::size_t next = 0;
    Time until{};                ///< then it is looked whether the child comes
    std::optional<Error> end{};  ///< of all of them
    bool has_begun = false;      ///< one has gone on that is no doorbell
  };
  /// Messages for one child, in lines that follow each other. What was passed on stands before what
  /// enters the cluster here: whoever sent both, sent it first.
  struct Waiting {
    std::list<Left> left{};
    std::list<Held> returned{};  ///< from an activation that has ended on another node
    std::list<Held> passed{};
    std::list<Held> fresh{};
    std::vector<NodeId> announced_to{};

    auto lines() { return std::array{&returned, &passed, &fresh}; }
    bool has_forwarded() const { return !left.empty() || !returned.empty() || !passed.empty(); }
    bool empty() const { return !has_forwarded() && fresh.empty(); }
  };

  template <class Pass>
  bool pass_on_left(Waiting& waiting, const std::string& id, std::size_t& budget, Pass& pass) {
    for (; !waiting.left.empty(); waiting.left.pop_front()) {
      auto& left = waiting.left.front();
      for (; left.next < left.messages.size(); ++left.next, --left_count_) {
        if (budget == 0) return false;
        --budget;
        auto request = request_of(std::move(left.messages[left.next]), id, ctx_.self(), ctx_.now);
        const auto until = ctx_.now + request.timeout;
        const bool is_doorbell = request.kind() == MessageKind::doorbell;
        if (left.end) {
          ends_.fail(request, left.end->code, left.end->message);
        } else if (!pass(request, until)) {
          left.messages[left.next] = posted(std::move(request), until);
          return false;
        }
        left.has_begun = left.has_begun || !is_doorbell;
      }
    }
    return true;
  }
  template <class Pass>
  void pass_on_lines(Waiting& waiting, std::size_t& budget, Pass& pass) {
    for (auto* line : waiting.lines()) {
      for (; !line->empty(); line->pop_front()) {
        if (budget == 0) return;
        --budget;
        const auto bytes = line->front().bytes();  // the request may be moved from
        if (!times_out(line->front()) && !pass(line->front().request, line->front().until)) return;
        let_go(bytes);
      }
    }
  }
  bool is_coming(const std::string& id) const;
  bool ends_nowhere(const CallRequest& request);
  bool times_out(const Held& held);
  void expire(const std::string& id, Waiting& waiting);
  void note_deadlines(Waiting& waiting);
  void let_go(std::uint64_t bytes);

  Context& ctx_;
  Registry& registry_;
  const Membership& membership_;
  const Placement& placement_;
  CallEnds& ends_;
  ReadyChildren& ready_;
  std::map<std::string, Waiting> held_{};  ///< by id; none is empty
  Time earliest_ = kNever;                 ///< no message expires before it; exact after tick()
  std::size_t left_count_ = 0;             ///< in Left; their number is bounded where they come from
  std::size_t count_ = 0;                  ///< of the others
  std::uint64_t bytes_ = 0;                ///< of the others
};

}  // namespace processhub::protocol
