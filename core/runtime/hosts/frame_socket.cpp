#include "core/runtime/hosts/frame_socket.hpp"

#include <sys/socket.h>

#include <algorithm>
#include <cerrno>
#include <cstring>

#include "core/runtime/hosts/host_frames.hpp"

namespace processhub::runtime::host {

namespace {
constexpr std::size_t kUsualBuffer = 128 * 1024;
}  // namespace

std::optional<std::string_view> FrameSocket::take_frame() {
  if (end_ - begin_ < kLengthSize) return std::nullopt;
  const std::size_t size = protocol::load_le<std::uint32_t>(buffer_.data() + begin_);
  if (size > longest_)
    throw Broken("sent a frame of " + std::to_string(size) + " bytes, and the limit is " +
                 std::to_string(longest_));
  if (end_ - begin_ < kLengthSize + size) return std::nullopt;
  begin_ += kLengthSize + size;
  return std::string_view(buffer_.data() + begin_ - size, size);
}

/// The buffer grows with the bytes that arrive, not with the length that a frame claims.
bool FrameSocket::receive() {
  if (begin_ != 0) std::memmove(buffer_.data(), buffer_.data() + begin_, end_ - begin_);
  end_ -= std::exchange(begin_, 0);
  if (end_ == 0 && buffer_.size() > kUsualBuffer) Bytes().swap(buffer_);
  if (end_ == buffer_.size()) buffer_.resize(std::max(kUsualBuffer, 2 * end_));
  const auto count = ::recv(fd(), buffer_.data() + end_, buffer_.size() - end_, 0);
  if (count > 0) end_ += static_cast<std::size_t>(count);
  return count > 0 || (count < 0 && (errno == EAGAIN || errno == EINTR));
}

bool FrameSocket::send(std::string_view& bytes) const {
  const auto count = ::send(fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
  if (count > 0) bytes.remove_prefix(static_cast<std::size_t>(count));
  return count >= 0 || errno == EAGAIN || errno == EINTR;
}

}  // namespace processhub::runtime::host
