#include "core/runtime/hosts/frame_socket.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

#include "core/runtime/hosts/host_frames.hpp"

namespace processhub::runtime::host {

namespace {
constexpr std::size_t kUsualBuffer = 128 * 1024;
constexpr std::size_t kKeptStart = 4 * 1024;  // enough for the kind, an id and the name of a message
}  // namespace

std::optional<std::string_view> FrameSocket::take_frame() {
  const auto discarded = std::min(to_discard_, end_ - begin_);
  begin_ += discarded;
  to_discard_ -= discarded;
  if (end_ - begin_ < kLengthSize) return std::nullopt;
  const std::size_t size = protocol::load_le<std::uint32_t>(buffer_.data() + begin_);
  if (size > longest_) return take_start(size);
  if (end_ - begin_ < kLengthSize + size) return std::nullopt;
  begin_ += kLengthSize + size;
  oversize_ = 0;
  return std::string_view(buffer_.data() + begin_ - size, size);
}

/// Text that was printed to the socket looks like a huge length, and must not make the reader wait.
std::optional<std::string_view> FrameSocket::take_start(std::size_t size) {
  constexpr unsigned kFixArray = 0x90;
  const auto start = std::string_view(buffer_).substr(0, end_).substr(begin_ + kLengthSize, kKeptStart);
  if (!start.empty() && (static_cast<unsigned char>(start.front()) & 0xF0U) != kFixArray)
    throw Broken("sent a frame of " + std::to_string(size) + " bytes, and the limit is " +
                 std::to_string(longest_));
  if (start.size() < kKeptStart) return std::nullopt;
  begin_ += kLengthSize;
  oversize_ = to_discard_ = size;
  return start;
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
