// FrameSocket: the stream between a node and its host, cut into frames. One thread reads.
#pragma once

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>

#include "processhub/payload.hpp"

namespace processhub::runtime::host {

/// One end of a socket, or of the simulator's pipe. Both functions block, at most for the socket's timeout.
class ByteStream {
 public:
  virtual ~ByteStream() = default;
  /// The number of bytes received, which is 0 after a timeout. None: the stream has ended.
  virtual std::optional<std::size_t> receive(std::span<char> into) = 0;
  /// Removes from `bytes` what was sent. False: the stream has ended.
  virtual bool send(std::string_view& bytes) = 0;
};

class FrameSocket {
 public:
  FrameSocket(ByteStream& stream, std::size_t longest_frame) : stream_(stream), longest_(longest_frame) {}

  /// The next frame that has been received, valid until receive(). Of one that is too long, it returns the
  /// start and discards the rest. Throws Broken if that start is not the start of a frame.
  std::optional<std::string_view> take_frame();
  /// The length of the frame that was taken last if it was too long, otherwise 0.
  std::size_t oversize() const { return oversize_; }
  std::size_t longest() const { return longest_; }
  /// Waits for more bytes, at most for the socket's timeout. False: the stream has ended.
  bool receive();
  bool send(std::string_view& bytes) const { return stream_.send(bytes); }

 private:
  std::optional<std::string_view> take_start(std::size_t size);

  ByteStream& stream_;
  const std::size_t longest_;
  Bytes buffer_{};
  std::size_t begin_ = 0;  ///< of what has been received and not taken
  std::size_t end_ = 0;
  std::size_t oversize_ = 0;
  std::size_t to_discard_ = 0;  ///< bytes of a frame that is too long
};

}  // namespace processhub::runtime::host
