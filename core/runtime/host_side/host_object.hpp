// HostObject: one worker object in a host. It runs the worker's code for each step that the node sends. The
// main thread only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "core/runtime/host_side/object_context.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

class HostObject final : public ObjectContext, public std::enable_shared_from_this<HostObject> {
 public:
  using ObjectContext::ObjectContext;
  ~HostObject() override;

  // -- these throw what the worker throws
  void construct(std::shared_ptr<const WorkerClass> type, const Bytes& args, bool recovered);
  void handle(std::uint64_t step, const host::Message& message);
  /// Any step but `create` and `messages`.
  void run(host::Frame& step);
  void destroy();

  /// Writes the frame `done`.
  void end_step(bool skips_rest);
  Worker& worker() override { return *worker_; }
  bool is_ending() const { return is_ending_; }

 private:
  class Answer;
  Bytes save(host::Frame& step);
  Bytes view();
  std::optional<Bytes> view_for_save();
  void load(host::Frame& step);
  std::uint32_t flags() const;

  std::shared_ptr<const WorkerClass> type_{};
  std::unique_ptr<Worker> worker_{};
  Bytes state_{};
  std::optional<Bytes> view_{};
  std::uint64_t last_message_ = 0;  ///< its step; a `restore` undoes this one
  bool defers_move_ = false;
  bool is_closed_for_move_ = false;
  /// Of Replies that an exception has destroyed. If the worker catches it, they were only dropped.
  std::vector<std::uint64_t> unwound_replies_{};
};

}  // namespace processhub::runtime
