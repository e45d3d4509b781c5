// The commands that other threads give to the loop, and the order in which the loop executes them.
#pragma once

#include <cstddef>
#include <utility>

#include "core/api/hub_port.hpp"
#include "core/base/containers.hpp"
#include "core/node/command_queue.hpp"
#include "core/node/loop_traffic.hpp"
#include "core/protocol/event.hpp"

namespace processhub::runtime {

/// An event for the core, where its answer goes, and its place in the order.
struct Command {
  protocol::Event event{};
  protocol::Token token = 0;  ///< of the event, if it gets an answer
  Answer answer{};
  SmallVector<LoopTraffic::Bucket, 8> buckets{};  ///< that it has entered
  Place place = Place::fence;
};

using Commands = CommandQueue<Command>;

/// What the loop has taken from its queue and not carried out yet. Loop thread only.
class TakenCommands {
 public:
  /// The items before `next` have been executed.
  struct Batch {
    CommandBatch<Command> items{};
    std::size_t next = 0;

    bool done() const { return next == items.size(); }
    void clear() {
      items.clear();
      next = 0;
    }
  };

  explicit TakenCommands(Commands& queue) : queue_(queue) {}

  bool done() const { return express_.done() && line_.done(); }
  /// The batch with the next command. Only if not done().
  Batch& first() { return express_.done() ? line_ : express_; }

  /// Express commands go first, but only in every second turn while others wait, which they could starve.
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

  /// Calls drop(command) for each command that was taken or is queued now. Later ones stay, or a program that
  /// goes on sending could keep the loop here for ever.
  template <class Drop>
  void drop_all(Drop drop) {
    const auto drop_taken = [&] {
      for (auto* batch : {&express_, &line_}) {
        for (; !batch->done(); ++batch->next) drop(batch->items[batch->next]);
        batch->clear();
      }
    };
    drop_taken();
    if (queue_.take(line_.items, express_.items)) drop_taken();
  }

 private:
  Commands& queue_;
  Batch line_{};
  Batch express_{};  ///< first
  bool line_waited_ = false;
};

}  // namespace processhub::runtime
