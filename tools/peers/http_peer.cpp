// The floor of the gateway: libmicrohttpd with one epoll thread and a handler that answers at once. It prints
// its port, and serves until its standard input ends. See gateway_load.sh.
#include <microhttpd.h>
#include <netinet/in.h>

#include <cstdio>
#include <string>

namespace {

MHD_Result answer(void* /*server*/, MHD_Connection* connection, const char* /*path*/, const char* /*method*/,
                  const char* /*version*/, const char* /*part*/, std::size_t* size, void** kept) {
  static std::string body = "{\"total\":1}\n";
  if (*kept == nullptr || *size != 0) {
    *kept = connection;
    *size = 0;
    return MHD_YES;
  }
  auto* response = MHD_create_response_from_buffer(body.size(), body.data(), MHD_RESPMEM_PERSISTENT);
  MHD_add_response_header(response, "Content-Type", "application/json");
  const auto queued = MHD_queue_response(connection, MHD_HTTP_OK, response);
  MHD_destroy_response(response);
  return queued;
}

}  // namespace

int main() {
  sockaddr_in address{};
  address.sin_family = AF_INET;
  address.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
  auto* daemon = MHD_start_daemon(MHD_USE_EPOLL_INTERNAL_THREAD, 0, nullptr, nullptr, answer, nullptr,
                                  MHD_OPTION_SOCK_ADDR, &address, MHD_OPTION_END);
  if (daemon == nullptr) return 1;
  std::printf("%u\n", unsigned{MHD_get_daemon_info(daemon, MHD_DAEMON_INFO_BIND_PORT)->port});
  std::fflush(stdout);
  while (std::getchar() != EOF) {
  }
  MHD_stop_daemon(daemon);
}
