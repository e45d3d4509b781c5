// SocketStream: one end of the socketpair between a node and its host. One thread reads.
#pragma once

#include <sys/socket.h>

#include <cerrno>
#include <utility>

#include "core/base/unique_fd.hpp"
#include "core/runtime/hosts/frame_socket.hpp"

namespace processhub::runtime::host {

class SocketStream final : public ByteStream {
 public:
  explicit SocketStream(UniqueFd socket = UniqueFd()) : socket_(std::move(socket)) {}

  int fd() const { return socket_.get(); }

  std::optional<std::size_t> receive(std::span<char> into) override {
    const auto count = ::recv(fd(), into.data(), into.size(), 0);
    if (count > 0) return static_cast<std::size_t>(count);
    if (count < 0 && (errno == EAGAIN || errno == EINTR)) return 0;
    return std::nullopt;
  }
  /// Async-signal-safe.
  bool send(std::string_view& bytes) override {
    const auto count = ::send(fd(), bytes.data(), bytes.size(), MSG_NOSIGNAL);
    if (count > 0) bytes.remove_prefix(static_cast<std::size_t>(count));
    return count >= 0 || errno == EAGAIN || errno == EINTR;
  }

 private:
  UniqueFd socket_;
};

}  // namespace processhub::runtime::host
