// DurableCalls: the direct calls of this process to its durable workers, for any thread.
#pragma once

#include <atomic>
#include <optional>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/protocol/messaging/direct_calls.hpp"
#include "core/runtime/calls/open_answers.hpp"

namespace processhub::runtime {

class DurableCalls {
 public:
  using Adopted = std::vector<protocol::event::AdoptCall>;
  /// Is set in their tokens, so that other answers pass without the lock.
  static constexpr protocol::Token kMark = 1ULL << 61;

  DurableCalls(NodeId self, CallbackPool& callbacks);

  protocol::PostedMessage open(protocol::event::CallChild&& call, CallAnswer answer);
  /// The mailbox did not take it. Null: it has ended meanwhile.
  CallAnswer take_back(protocol::Token token);
  /// What a worker has said. False, and the answer untouched: it is for the loop.
  bool answer(const protocol::ReplyRef& to, Result<Bytes>& answer);
  /// Of one that the core has adopted.
  void end(protocol::Token token, Result<Bytes>&& result);
  void end_all(const Error& error);

  Adopted needed_for(const protocol::Event& event);
  Adopted overdue(Time now);
  Time earliest() const { return earliest_.load(); }
  void add_to(protocol::Meters& meters) const;

 private:
  const NodeId self_;
  CallbackPool& callbacks_;
  mutable Mutex mutex_{};
  protocol::DirectCalls<CallAnswer> calls_ PH_GUARDED_BY(mutex_);
  std::atomic<Time> earliest_{kNever};  ///< written under the lock
};

}  // namespace processhub::runtime
