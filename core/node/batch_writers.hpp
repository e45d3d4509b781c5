// How a thread writes a message or an answer into the batch at the end of the command queue. Each object is
// used once, under the lock of CommandQueue::write().
#pragma once

#include <string_view>
#include <utility>

#include "core/node/commands.hpp"

namespace processhub::runtime {

class MessageWriter {
 public:
  static constexpr bool kMayGather = false;

  /// It moves from `answer` only if the queue takes the message.
  MessageWriter(const protocol::CallView& message, CallAnswer& answer, LoopTraffic& traffic,
                LoopTraffic::Bucket bucket)
      : message_(message), answer_(answer), traffic_(traffic), bucket_(bucket) {}

  /// A run of messages to one child enters its bucket once.
  Place place(Command* last) {
    continues_run_ = last != nullptr && open_batch(*last) != nullptr && last->buckets.back() == bucket_;
    return continues_run_ ? Place::line : traffic_.enter_for_message(bucket_);
  }
  bool add_to(Command& command) {
    auto* batch = open_batch(command);
    if (batch == nullptr) return false;
    batch->add(message_, std::move(answer_));
    if (!continues_run_) command.buckets.push_back(bucket_);
    return true;
  }
  static Command new_item() { return {.event = protocol::event::SendMessages{}, .place = Place::line}; }

 private:
  static protocol::MessageBatch* open_batch(Command& command) {
    auto* messages = get_if<protocol::event::SendMessages>(&command.event);
    return messages != nullptr && !messages->batch.full() ? &messages->batch : nullptr;
  }

  const protocol::CallView& message_;
  CallAnswer& answer_;
  LoopTraffic& traffic_;
  const LoopTraffic::Bucket bucket_;
  bool continues_run_ = false;
};

struct AnswerWriter {
  static constexpr bool kMayGather = true;

  protocol::ReplyRef to;
  std::string_view answer;

  static Place place(const Command* /*last*/) { return Place::express; }
  bool add_to(Command& command) const {
    auto* answers = get_if<protocol::event::SendAnswers>(&command.event);
    if (answers == nullptr || answers->batch.full()) return false;
    answers->batch.add(to.origin, to.token, answer);
    return true;
  }
  static Command new_item() { return {.event = protocol::event::SendAnswers{}, .place = Place::express}; }
};

}  // namespace processhub::runtime
