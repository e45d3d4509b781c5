// FrameSocket: the stream between a node and its host, cut into frames. One thread reads.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <utility>

#include "core/base/unique_fd.hpp"
#include "processhub/payload.hpp"

namespace processhub::runtime::host {

class FrameSocket {
 public:
  FrameSocket(UniqueFd socket, std::size_t longest_frame)
      : socket_(std::move(socket)), longest_(longest_frame) {}

  int fd() const { return socket_.get(); }
  /// The next frame that has been received, valid until receive(). Throws Broken if it is too long.
  std::optional<std::string_view> take_frame();
  /// Waits for more bytes, at most for the socket's timeout. False: the stream has ended.
  bool receive();
  /// Removes from `bytes` what the socket takes within its timeout. False: the stream has ended.
  bool send(std::string_view& bytes) const;
  void close() { socket_.reset(); }

 private:
  UniqueFd socket_;
  const std::size_t longest_;
  Bytes buffer_{};
  std::size_t begin_ = 0;  ///< of what has been received and not taken
  std::size_t end_ = 0;
};

}  // namespace processhub::runtime::host
