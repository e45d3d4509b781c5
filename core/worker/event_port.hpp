// WorkerEvents, the way from workers to their node, and EventPort, which guards it. After EventPort::close()
// no call gets through, so a thread that is stuck in a worker cannot reach a hub that is gone. Any thread.
#pragma once

#include <array>
#include <atomic>
#include <condition_variable>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "core/api/hub_port.hpp"
#include "core/base/mutex.hpp"
#include "core/protocol/effect.hpp"
#include "core/worker/child_watch.hpp"
#include "processhub/to.hpp"

namespace processhub::runtime {

/// Implemented by a hub's node and by a simulated one.
class WorkerEvents {
 public:
  virtual ~WorkerEvents() = default;
  /// For the core: a step of a worker's life cycle, a publication, a subscription or a completed save.
  virtual void on_event(protocol::Event&& event) = 0;
  virtual void on_answer(protocol::ReplyRef to, Result<Bytes>&& answer) = 0;
  virtual void cast_from_worker(std::string_view id, std::string_view message, Bytes&& body,
                                const To& to) = 0;
  virtual void broadcast_from_worker(std::string_view tag, std::string_view message, Bytes body,
                                     bool everyone) = 0;
  /// `done` is called exactly once, on any thread.
  virtual void call_from_worker(std::string_view to, std::string_view message, Bytes body,
                                const CallOptions& options, std::function<void(Result<Bytes>)> done) = 0;
  /// The same, and the answer has the names of its fields.
  virtual void call_for_named_answer(std::string_view to, std::string_view message, Bytes body,
                                     const CallOptions& options, std::function<void(Result<Bytes>)> done) {
    call_from_worker(to, message, std::move(body), options, std::move(done));
  }
  virtual HubPort& hub() = 0;
  virtual ChildWatch& watch() = 0;
  /// A message that no handler will see, and whose sender expects no answer.
  virtual void on_dead_letter(std::string_view child, std::string_view message, std::string_view why) = 0;
  virtual void on_report(protocol::LogLevel level, std::string text) = 0;
  /// True if there are child_starting hooks: every start then waits for on_starting().
  virtual bool alters_starts() { return false; }
  /// Calls `begin` once, on any thread, with the spec for this activation or with the error that refuses it.
  // NOLINTNEXTLINE(performance-unnecessary-value-param): an override keeps it
  virtual void on_starting(const protocol::SharedSpec&, std::function<void(Result<ChildSpec>)>) {}
  /// Called regularly by the thread that watches for handlers that do not return.
  virtual void on_watch(std::chrono::steady_clock::time_point /*now*/) {}
};

/// A small number for the calling thread, to spread counters over cache lines.
std::uint32_t thread_stripe();

inline constexpr std::uint32_t kStripes = 16;

class EventPort {
 public:
  explicit EventPort(WorkerEvents& events) : events_(&events) {}

  /// Runs `call(events)` unless the port is closed; false if it is.
  template <class F>
  bool call(F&& call) {
    Visit visit(*this);
    if (closed_.load()) return false;
    call(*events_);
    return true;
  }
  void close();

 private:
  struct alignas(64) Stripe {
    std::atomic<std::uint32_t> inside{0};
  };
  // Entering and closing follow Dekker: each side writes its own flag, then reads the other's, sequentially
  // consistent.
  struct Visit {
    [[gnu::always_inline]] explicit Visit(EventPort& port)
        : port_(port), stripe_(port.stripes_[thread_stripe()]) {
      ++stripe_.inside;
    }
    Visit(const Visit&) = delete;
    Visit& operator=(const Visit&) = delete;
    ~Visit() {
      --stripe_.inside;
      if (port_.closed_.load()) port_.wake_closer();
    }
    EventPort& port_;
    Stripe& stripe_;
  };
  bool empty() const;
  void wake_closer();

  WorkerEvents* events_;
  std::array<Stripe, kStripes> stripes_{};
  std::atomic<bool> closed_{false};
  Mutex mutex_{};
  std::condition_variable left_{};
};

inline bool wants_answer(const protocol::PostedMessage& message) { return static_cast<bool>(message.reply); }

/// Answers a message that no handler will see.
inline void answer_now(EventPort& port, protocol::PostedMessage& message, Result<Bytes> answer) {
  if (const auto to = std::exchange(message.reply, {}))
    port.call([&](WorkerEvents& events) { events.on_answer(to, std::move(answer)); });
}

inline bool is_stop(const protocol::PostedMessage& message) {
  return message.kind() == MessageKind::stop && wants_answer(message);
}

inline bool is_doorbell(const protocol::PostedMessage& message) {
  return message.kind() == MessageKind::doorbell && !wants_answer(message);
}

}  // namespace processhub::runtime
