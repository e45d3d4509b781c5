// HostedWorker: the node's proxy for one object in a host. Each entry into the worker's code becomes a step,
// which returns when the host has ended it, and throws what the worker has thrown. Turns of the worker only,
// which run on the host's thread.
#pragma once

#include <cstdint>
#include <exception>
#include <map>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

#include "core/runtime/hosts/host_session.hpp"
#include "core/worker/hosted_object.hpp"
#include "core/worker/worker_cell.hpp"

namespace processhub::runtime {

class HostedWorker final : public HostedObject {
 public:
  /// Constructs the object in the host.
  HostedWorker(WorkerCell& cell, std::shared_ptr<HostSession> session, const Bytes& args);
  ~HostedWorker() override;

  /// A HostSession::OnNotice.
  static void on_notice(std::uint64_t object);

  // -- what WorkerClass calls
  void handle(Delivery& delivery);
  Bytes save(bool for_store);
  Bytes view();
  void load(std::string_view state) { step("load", host::Binary{state}, has_tables()); }
  void restore(std::string_view state) { step("restore", host::Binary{state}, has_tables()); }
  void merge(std::string_view state) { step("merge", host::Binary{state}); }
  bool has_may_move() const { return (flags_ & host::kHasMayMove) != 0; }

  void on_start(StartReason reason) override { step("start", to_string(reason)); }
  void on_stop(StopReason reason) override { step("stop", to_string(reason)); }
  void on_role(Role role) override { step("role", to_string(role)); }
  bool may_move() const override;

  bool is_waiting() const override;
  bool has_background_work() const override;
  void stop_awaiting_spawned() override { awaits_spawned_ = false; }
  void send_ahead(const protocol::PostedMessage& message) override;
  bool has_run_ahead() const override { return batch_.next < batch_.end; }
  std::uint32_t end_batch() override;
  void ignore_next() override;

 private:
  class Requests;
  /// The messages of one `messages` frame.
  struct Batch {
    std::vector<host::Message> messages{};  ///< until they are sent; the first place is kept free
    std::uint64_t next = 0;                 ///< the step of the next message
    std::uint64_t end = 0;
  };
  /// A handler that answers after its step.
  struct OpenHandler {
    std::shared_ptr<ReplySink> reply{};
    const std::string* message = nullptr;
    std::uint64_t run = 0;  ///< as RunningCode::handler
  };
  /// A timer or a monitor, by the node's number.
  struct Callback {
    std::uint64_t id = 0;
    bool is_monitor = false;
  };

  template <class... Fields>
  void step(std::string_view kind, const Fields&... fields) {
    const auto number = begin_steps(1);
    host::append_frame(session_->connection().out(), kind, number, object_, fields...);
    await(number, nullptr, kind == "create" || kind == "load" || kind == "start");
  }
  void resume();
  std::uint64_t begin_steps(std::uint64_t count);
  void await(std::uint64_t number, Delivery* delivery, bool loads = false);
  std::optional<std::string> serve_until_end(std::uint64_t number, Delivery* delivery);
  [[noreturn]] void lose(std::uint64_t step);
  static bool has_tables();

  WorkerCell& cell_;
  const std::shared_ptr<HostSession> session_;
  const std::uint64_t object_;
  std::uint32_t flags_ = 0;     ///< of the last `done`
  bool awaits_spawned_ = true;  ///< false: the coroutines that are spawned now count as endless
  bool has_deferred_resume_ = false;
  Batch batch_{};
  Bytes state_{};                                         ///< of the last `done`
  std::optional<Bytes> view_{};                           ///< likewise, until the next step begins
  std::map<std::uint64_t, OpenHandler> open_handlers_{};  ///< by step
  std::map<std::uint64_t, Callback> callbacks_{};         ///< by the host's number
  std::uint64_t open_calls_ = 0;
};

}  // namespace processhub::runtime
