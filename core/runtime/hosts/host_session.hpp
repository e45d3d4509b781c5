// HostSession: one run of a host's process, and the worker objects that live in it. When the process dies, it
// decides who is to blame, and gives every object a turn in which it learns of that. The host's thread only.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <thread>

#include "core/runtime/hosts/host_blame.hpp"
#include "core/runtime/hosts/host_connection.hpp"
#include "core/worker/worker_engine.hpp"

namespace processhub::runtime {

class HostSession {
 public:
  /// It outlives the process.
  class Owner {
   public:
    virtual ~Owner() = default;
    /// "the host of type 'x'"
    virtual std::string name() const = 0;
    virtual bool is_shared() const = 0;
    /// Gives this child a host of its own. False: there is no room.
    virtual bool isolate(const std::string& child) = 0;
    /// Counts a death without a proven culprit during which this child was busy, and returns the recent
    /// count.
    virtual std::uint32_t count_death_of(const std::string& child) = 0;
    /// All threads for blocking functions are in use, `threads` of them by this child, and another function
    /// waits. 0: that is over.
    virtual void on_blocked(std::string_view child, std::uint32_t threads) = 0;
    /// Runs before any worker or caller learns that the host has died.
    virtual void on_death(const std::string& cause) = 0;
  };
  /// Runs as a turn of the worker, when its object has asked for one or has lost its host.
  using OnNotice = void (*)(std::uint64_t object);
  struct Death {
    std::string cause{};  ///< "died of SIGSEGV"
    std::uint64_t last_step = 0;
    std::uint64_t suspect = 0;  ///< an object; 0: none
    bool counts = false;
    bool from_outside = false;
  };

  HostSession(Owner& owner, WorkerEngine& engine, OnNotice on_notice,
              std::unique_ptr<HostConnection> connection);

  const std::optional<Death>& death() const { return death_; }
  /// False after its death or close(), and on any thread but the host's.
  bool is_usable() const { return std::this_thread::get_id() == thread_ && connection_ != nullptr; }
  /// Only while it is usable.
  HostConnection& connection() { return *connection_; }
  std::size_t objects() const { return objects_.size(); }

  std::uint64_t add_object(const WorkerCell& cell);
  void set_handler_waits(std::uint64_t object, bool waits) { objects_.at(object).handler_waits = waits; }
  void remove_object(std::uint64_t object) { objects_.erase(object); }
  bool is_woken(std::uint64_t object) const;
  void clear_wake(std::uint64_t object) { objects_.at(object).is_woken = false; }
  /// Before a `resume` that no wake has asked for. It may cross one, and the host may then send another.
  void allow_extra_wake(std::uint64_t object) { ++objects_.at(object).extra_wakes; }

  /// Reserves the numbers of so many steps, and returns the first.
  std::uint64_t number_steps(std::uint64_t count) { return std::exchange(next_step_, next_step_ + count); }
  /// The next frame that belongs to the step. Throws host::Broken.
  host::Frame read();
  /// Between steps: takes what the host has sent by itself, and notices its death.
  void serve_unasked(bool is_readable, bool has_exited);

  /// Ends the process. `step`: that the node was waiting for, of `object`; 0: none.
  void fail(const std::exception& fault, std::uint64_t step, std::uint64_t object);
  /// Lets the process exit.
  void close();
  void log_stack(std::string_view stack, protocol::LogLevel level) const;

 private:
  struct Object {
    std::uint64_t serial = 0;
    std::string child{};
    bool handler_waits = false;
    bool is_woken = false;  ///< a `resume` step is due
    std::uint64_t extra_wakes = 0;
  };
  bool take_unasked(host::Frame& frame);
  void on_wake(host::Frame& wake);
  BusyObject count_death_of_busy(std::uint64_t running);
  Blame judge(const DeathFacts& facts);
  void notify(std::uint64_t object, std::uint64_t serial);

  Owner& owner_;
  WorkerEngine& engine_;
  const OnNotice on_notice_;
  const std::thread::id thread_ = std::this_thread::get_id();
  std::unique_ptr<HostConnection> connection_;
  std::map<std::uint64_t, Object> objects_{};
  std::uint64_t next_step_ = 1;
  std::optional<Death> death_{};
};

}  // namespace processhub::runtime
