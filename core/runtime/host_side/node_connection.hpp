// NodeConnection: a host's socket to its node. The main thread only, unless marked. When the node is gone, a
// function that needs it throws host::Broken.
#pragma once

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/base/mutex.hpp"
#include "core/runtime/hosts/frame_socket.hpp"
#include "core/runtime/hosts/host_frames.hpp"

namespace processhub::runtime {

class NodeConnection {
 public:
  explicit NodeConnection(host::ByteStream& socket) : socket_(socket, UINT32_MAX) {}

  /// Leaves with the next read().
  template <class... Fields>
  void write(std::string_view kind, const Fields&... fields) {
    host::append_frame(out_, kind, fields...);
    if (out_.size() >= kFullBuffer) flush();
  }
  /// For a request that passes the present trace on.
  template <class... Fields>
  void write_traced(std::string_view kind, const Fields&... fields) {
    if (present_trace() != trace_at_node_) host::append_trace(out_, trace_at_node_ = present_trace());
    write(kind, fields...);
  }
  /// Waits for the result. Throws what the node's context has thrown.
  template <class... Fields>
  Bytes ask(std::string_view kind, const Fields&... fields) {
    write(kind, fields...);
    return read_result();
  }
  /// Valid until the next call.
  std::string_view read();
  void flush();

  void begin_step(const Trace& trace) { trace_at_node_ = trace; }
  void end_step() { finished_ = out_.size(); }
  /// Sends the frames of the steps that have ended, so that their callers are answered. Async-signal-safe.
  void flush_finished();

  /// For a frame that belongs to no step. Any thread.
  template <class... Fields>
  void send_now(std::string_view kind, const Fields&... fields) {
    Bytes frame;
    host::append_frame(frame, kind, fields...);
    const LockGuard lock(sending_);
    send_all(frame);
  }

 private:
  static constexpr std::size_t kFullBuffer = 64 * 1024;
  Bytes read_result();
  void send_all(std::string_view bytes) const;

  host::FrameSocket socket_;
  Mutex sending_{};
  Bytes out_{};
  std::atomic<std::size_t> finished_{0};  ///< bytes of out_
  Trace trace_at_node_{};
};

}  // namespace processhub::runtime
