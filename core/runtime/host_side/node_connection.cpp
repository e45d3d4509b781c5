#include "core/runtime/host_side/node_connection.hpp"

#include <stdexcept>

namespace processhub::runtime {

/// If the node is gone, the next read() finds out.
void NodeConnection::send_all(std::string_view bytes) const {
  while (!bytes.empty() && socket_.send(bytes)) {
  }
}

void NodeConnection::flush() {
  if (out_.empty()) return;
  finished_ = 0;
  {
    const LockGuard lock(sending_);
    send_all(out_);
  }
  if (out_.capacity() > 4 * kFullBuffer) Bytes().swap(out_);
  out_.clear();
}

void NodeConnection::flush_finished() { send_all({out_.data(), finished_.exchange(0)}); }

std::string_view NodeConnection::read() {
  flush();
  for (;;) {
    if (const auto frame = socket_.take_frame()) return *frame;
    if (!socket_.receive()) throw host::Broken("the node is gone");
  }
}

Bytes NodeConnection::read_result() {
  host::Frame frame(read());
  if (frame.kind() != "result") throw host::Broken("the node sent no result");
  auto result = frame.result();
  if (result) return std::move(*result);
  const auto& error = result.error();
  if (error.code == ErrorCode::invalid) throw std::invalid_argument(error.message);
  if (error.code == ErrorCode::refused) throw std::logic_error(error.message);
  throw std::runtime_error(error.message);
}

}  // namespace processhub::runtime
