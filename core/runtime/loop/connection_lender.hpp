// ConnectionLender: gives the threads of the program the core's LentLink and the transport's sockets while
// the loop sleeps. A borrower holds the mutex while it uses either, but not while it waits, so the loop can
// take them back at any time. Futures share this object, which may therefore outlive its hub.
#pragma once

#include <atomic>
#include <memory>

#include "core/base/mutex.hpp"
#include "core/base/unique_fd.hpp"
#include "core/protocol/wire/call_views.hpp"
#include "core/runtime/loop/arrivals.hpp"
#include "core/runtime/loop/command_queue.hpp"
#include "core/runtime/loop/lendable_transport.hpp"
#include "core/runtime/operate/home_process.hpp"

namespace processhub::protocol {
class LentLink;
}

namespace processhub::runtime {

class ConnectionLender final : public processhub::detail::AnswerReader,
                               public std::enable_shared_from_this<ConnectionLender> {
 public:
  /// Used only during sleep().
  struct Loop {
    Transport& transport;
    const Commands& commands;
    Arrivals& arrivals;
    CallbackPool& callbacks;
  };
  explicit ConnectionLender(const Loop& loop);

  // -- loop thread
  bool can_lend() const;
  /// Lends `link` until something wakes the loop, or `timeout` has passed.
  void sleep(protocol::LentLink& link, Duration timeout);
  void close();

  // -- any thread
  /// False, and `answer` untouched: the call must go through the loop.
  bool send(const protocol::CallView& call, CallAnswer& answer) {
    return is_free_.load(std::memory_order_relaxed) && try_send(call, answer);
  }
  void read(const void* state) override;

 private:
  class Frames;
  bool try_send(const protocol::CallView& call, CallAnswer& answer);
  bool read_frames() PH_REQUIRES(mutex_);

  const HomeProcess home_{};
  const Loop loop_;
  LendableTransport* const transport_;  ///< null: the transport lends nothing
  std::shared_ptr<UniqueFd> recall_;    ///< an eventfd that ends the wait of the reader
  std::atomic<bool> is_free_{false};  ///< a link is lent and has no open call; spares most callers the mutex
  std::atomic<bool> has_reader_{false};

  Mutex mutex_{};
  protocol::LentLink* link_ PH_GUARDED_BY(mutex_) = nullptr;
  const void* awaited_ PH_GUARDED_BY(mutex_) = nullptr;  ///< the state of the open call's future
};

}  // namespace processhub::runtime
