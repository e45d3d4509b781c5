// TakenCommands: what the loop has taken from its queue and not carried out yet. Loop thread only.
#pragma once

#include <cstddef>
#include <utility>

#include "core/base/prefetch.hpp"
#include "core/runtime/loop/command.hpp"

namespace processhub::runtime {

class TakenCommands {
 public:
  /// Up to `next` carried out.
  struct Batch {
    CommandBatch<Command> items{};
    std::size_t next = 0;

    bool done() const { return next == items.size(); }
    /// Commands first: only they say where their bodies are.
    void prefetch() {
      constexpr std::size_t kAhead = 4;
      if (next + 2 * kAhead >= items.size()) return;
      processhub::prefetch(&items[next + 2 * kAhead]);
      const auto& event = items[next + kAhead].event;
      if (const auto* cast = get_if<protocol::event::CastChild>(&event))
        processhub::prefetch(cast->body.data());
      if (const auto* call = get_if<protocol::event::CallChild>(&event))
        processhub::prefetch(call->body.data());
    }
    void clear() {
      items.clear();
      next = 0;
    }
  };

  explicit TakenCommands(Commands& queue) : queue_(queue) {}

  bool done() const { return express_.done() && line_.done(); }
  /// The one whose turn it is; not if done().
  Batch& first() { return express_.done() ? line_ : express_; }

  /// What may pass the others goes first, but while others wait only every other time: there is no end to it.
  /// True: all that was in the queue has been taken.
  bool refill() {
    if (!express_.done()) return false;
    express_.clear();
    if (line_.done()) {
      line_.clear();
      return queue_.take(line_.items, express_.items);
    }
    if (std::exchange(line_waited_, !line_waited_)) queue_.take_express(express_.items);
    return false;
  }

  /// Everything that was taken, and that is in the queue.
  template <class Drop>
  void drop_all(Drop drop) {
    do {
      for (auto* batch : {&express_, &line_}) {
        for (; !batch->done(); ++batch->next) drop(batch->items[batch->next]);
        batch->clear();
      }
    } while (queue_.take(line_.items, express_.items));
  }

 private:
  Commands& queue_;
  Batch line_{};
  Batch express_{};  ///< first
  bool line_waited_ = false;
};

}  // namespace processhub::runtime
