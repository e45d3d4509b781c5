// Batches: short messages and answers in their wire form, as the threads of a process write them for its
// loop. One thread at a time.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/call_answer.hpp"
#include "core/base/check.hpp"
#include "core/base/containers.hpp"
#include "core/protocol/wire/call_views.hpp"

namespace processhub::protocol {

/// How long a cast waits for a child that nobody starts.
inline constexpr Duration kCastPatience = std::chrono::seconds(5);

/// The loop handles a batch in one step, so this bounds how long others wait behind it.
inline constexpr std::size_t kFullBatch = 16 * 1024;

/// Calls and casts to the active instances of children, in the order in which they were made.
class MessageBatch {
 public:
  /// A longer message is moved instead of copied.
  static bool takes(const CallView& message) {
    constexpr std::size_t kLongest = 4 * 1024;
    return message.id.size() + message.message.size() + message.body.size() <= kLongest;
  }
  bool full() const { return parts_.size() >= kFullBatch; }

  /// `answer`: null for a cast. The loop replaces the token of a call.
  void add(CallView message, CallAnswer&& answer) {
    message.token = answer ? 1 : 0;
    parts_.add(message);
    if (answer) answers_.push_back(std::move(answer));
  }

  /// Calls visit(message, part) for each.
  template <class Visit>
  void each_message(Visit visit) const {
    CallView message;
    for (auto rest = parts_.view(); !rest.empty();) {
      const auto part = read_first(rest, message);
      PH_CHECK(!part.empty());
      rest.remove_prefix(part.size());
      visit(std::as_const(message), part);
    }
  }
  /// Calls visit(message, part, answer) for each. It may move from the answer, which is null for a cast.
  template <class Visit>
  void each(Visit visit) {
    auto* answer = answers_.begin();
    CallAnswer none;
    each_message([&](const CallView& message, std::string_view part) {
      visit(message, part, message.token != 0 ? *answer++ : none);
    });
  }

 private:
  PartBuffer parts_{};
  SmallVector<CallAnswer, 1> answers_{};
};

/// What handlers have answered, other than errors.
class AnswerBatch {
 public:
  /// Answers up to this size overtake all other messages on a link.
  static constexpr std::size_t kLongest = 1024;
  static bool takes(const Result<Bytes>& answer) { return answer && answer->size() <= kLongest; }
  static bool takes(const ReplyView& reply) { return reply.code == 0 && reply.body.size() <= kLongest; }
  bool full() const { return parts_.size() >= kFullBatch; }
  bool empty() const { return runs_.empty(); }
  void clear() {
    parts_.clear();
    runs_.clear();
  }

  /// `origin`: the node at which the call is open.
  void add(NodeId origin, std::uint64_t token, std::string_view answer) {
    parts_.add(ReplyView{token, answer});
    if (runs_.empty() || runs_.back().origin != origin) runs_.push_back({origin});
    runs_.back().end = parts_.size();
  }

  /// Calls visit(origin, parts) for each run of answers to one node.
  template <class Visit>
  void each_run(Visit visit) const {
    std::size_t begin = 0;
    for (const auto& run : runs_) {
      visit(run.origin, parts_.view().substr(begin, run.end - begin));
      begin = run.end;
    }
  }

 private:
  struct Run {
    NodeId origin{};
    std::size_t end = 0;
  };

  PartBuffer parts_{};
  std::vector<Run> runs_{};
};

/// Calls visit(reply) for each of the parts of an AnswerBatch.
template <class Visit>
void each_reply(std::string_view parts, Visit visit) {
  for (ReplyView reply; !parts.empty();) {
    const auto part = read_first(parts, reply);
    PH_CHECK(!part.empty());
    parts.remove_prefix(part.size());
    visit(std::as_const(reply));
  }
}

}  // namespace processhub::protocol
