#include "core/runtime/hosts/frame_socket.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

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
  const auto count = stream_.receive(std::span(buffer_).subspan(end_));
  end_ += count.value_or(0);
  return count.has_value();
}

}  // namespace processhub::runtime::host
