#include "tests/live/support/socket_owner.hpp"

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>
#include <sys/socket.h>

#include <cerrno>
#include <filesystem>
#include <string>
#include <system_error>

#include "tests/live/support/process.hpp"

namespace live {

/// Asks for that one socket. Reading /proc/net/tcp takes 10 ms, so a relay would stall all its connections
/// while nodes keep reconnecting to a dead one.
std::uint64_t socket_inode(const sockaddr_in& local, const sockaddr_in& remote) {
  struct {
    nlmsghdr header;
    inet_diag_req_v2 body;
  } request{};
  request.header.nlmsg_len = sizeof request;
  request.header.nlmsg_type = SOCK_DIAG_BY_FAMILY;
  request.header.nlmsg_flags = NLM_F_REQUEST;
  request.body.sdiag_family = AF_INET;
  request.body.sdiag_protocol = IPPROTO_TCP;
  request.body.id = {.idiag_sport = local.sin_port,
                     .idiag_dport = remote.sin_port,
                     .idiag_src = {local.sin_addr.s_addr},
                     .idiag_dst = {remote.sin_addr.s_addr},
                     .idiag_if = 0,
                     .idiag_cookie = {INET_DIAG_NOCOOKIE, INET_DIAG_NOCOOKIE}};
  struct {
    nlmsghdr header;
    inet_diag_msg body;
  } answer{};
  const Fd kernel(::socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG));
  if (::send(kernel.get(), &request, sizeof request, 0) < 0 ||
      ::recv(kernel.get(), &answer, sizeof answer, 0) < 0)
    throw std::system_error(errno, std::generic_category(), "sock_diag");
  return answer.header.nlmsg_type == SOCK_DIAG_BY_FAMILY ? answer.body.idiag_inode : 0;
}

bool holds_socket(pid_t process, std::uint64_t inode) {
  const auto wanted = "socket:[" + std::to_string(inode) + "]";
  std::error_code gone;  // the process, or a descriptor that it closes meanwhile
  const std::filesystem::directory_iterator end;
  for (std::filesystem::directory_iterator at("/proc/" + std::to_string(process) + "/fd", gone);
       !gone && at != end; at.increment(gone)) {
    std::error_code closed;
    if (std::filesystem::read_symlink(at->path(), closed) == wanted) return true;
  }
  return false;
}

}  // namespace live
