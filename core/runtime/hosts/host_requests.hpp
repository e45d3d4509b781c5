// HostedWorker::Requests: carries out what a host asks for during one step, on the worker's ordinary context.
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "core/runtime/hosts/hosted_worker.hpp"

namespace processhub::runtime {

class HostedWorker::Requests {
 public:
  /// `delivery`: null unless the step is a message.
  Requests(HostedWorker& worker, std::uint64_t step, Delivery* delivery)
      : worker_(worker), cell_(worker.cell_), step_(step), delivery_(delivery) {}

  /// Throws host::Broken.
  void serve(host::Frame& frame);
  /// Fails the request whose frame is too long, and of which `start` is left. Throws host::Broken.
  void refuse_oversize(host::Frame& start, const std::string& oversize);
  /// Of a request that the host has not waited for. It counts as an exception of the worker.
  std::optional<std::string> failure() { return std::move(failure_); }

 private:
  using Frame = host::Frame;

  void reply(Frame& frame);
  void refuse(Frame& frame);
  void cast(Frame& frame);
  void broadcast(Frame& frame);
  void call(Frame& frame);
  void after(Frame& frame) { set_timer(frame, false); }
  void every(Frame& frame) { set_timer(frame, true); }
  void monitor(Frame& frame);
  void cancel(Frame& frame);
  void forget_reminder(Frame& frame) { cell_.forget_reminder(frame.text()); }
  void unsubscribe(Frame& frame) { cell_.unsubscribe(frame.text()); }
  void finish(Frame& /*frame*/) { cell_.finish(); }
  void stop_self(Frame& frame) { frame.flag() ? cell_.erase_self() : cell_.stop_self(); }
  void handler(Frame& frame);
  void trace(Frame& frame);
  void warn(Frame& frame);
  void table_write(Frame& frame);

  // The host waits for these.
  Bytes send(Frame& frame);
  Bytes send_for_answer(Frame& frame);
  Bytes remind(Frame& frame);
  Bytes publish(Frame& frame);
  Bytes subscribe(Frame& frame);
  Bytes context(Frame& frame);
  Bytes saved(Frame& frame);
  Bytes topic(Frame& frame);
  Bytes submit(Frame& frame);
  Bytes hub(Frame& frame);
  Bytes table_meet(Frame& frame);
  Bytes table_keep(Frame& frame);
  Bytes table_read(Frame& frame);

  void answer(Bytes (Requests::*query)(Frame&), Frame& frame);
  void finish_call(std::uint64_t step, Result<Bytes> result);
  void set_timer(Frame& frame, bool repeats);
  std::uint64_t new_callback(Frame& frame) const;
  std::function<void(Result<Bytes>)> continuation(std::uint64_t callback);

  HostedWorker& worker_;
  WorkerCell& cell_;
  const std::uint64_t step_;
  Delivery* const delivery_;
  const OpenHandler own_{nullptr, running_code.place.message, running_code.handler};  ///< of this step
  bool is_saving_tables_ = false;
  std::optional<TraceScope> trace_{};
  std::optional<std::string> failure_{};
};

}  // namespace processhub::runtime
