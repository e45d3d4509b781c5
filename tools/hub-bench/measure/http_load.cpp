#include "tools/hub-bench/measure/http_load.hpp"

#include <arpa/inet.h>
#include <poll.h>
#include <sys/socket.h>
#include <unistd.h>

#include <array>
#include <deque>
#include <stdexcept>
#include <vector>

#include "tools/hub-bench/measure/pipeline.hpp"

namespace processhub::hub_bench {

namespace {

class HttpConnection {
 public:
  explicit HttpConnection(std::uint16_t port) {
    const sockaddr_in address{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
    if (::connect(socket, reinterpret_cast<const sockaddr*>(&address), sizeof address) == 0) return;
    ::close(socket);
    throw std::runtime_error("cannot connect to the gateway");
  }
  HttpConnection(const HttpConnection&) = delete;
  HttpConnection& operator=(const HttpConnection&) = delete;
  ~HttpConnection() { ::close(socket); }

  void post(const std::string& path) const {
    const auto request = "POST " + path + " HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 0\r\n\r\n";
    if (::send(socket, request.data(), request.size(), MSG_NOSIGNAL) != std::ssize(request))
      throw std::runtime_error("cannot write to the gateway");
  }
  /// True: the response is complete. Its body is one line of JSON.
  bool read() {
    std::array<char, 4'096> part{};
    const auto size = ::recv(socket, part.data(), part.size(), 0);
    if (size <= 0) throw std::runtime_error("the gateway has closed a connection");
    response_.append(part.data(), static_cast<std::size_t>(size));
    if (!response_.ends_with('\n') || response_.ends_with("\r\n")) return false;
    if (!response_.starts_with("HTTP/1.1 200"))
      throw std::runtime_error("the gateway has answered " + response_);
    response_.clear();
    return true;
  }

  const int socket = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);

 private:
  std::string response_{};
};

}  // namespace

double http_rate(std::uint16_t port, std::size_t connections, std::uint64_t count,
                 const std::function<std::string()>& next_path) {
  std::deque<HttpConnection> all;
  std::vector<pollfd> polled;
  while (all.size() < connections) polled.push_back({all.emplace_back(port).socket, POLLIN, 0});
  const auto since = now_ns();
  std::uint64_t posted = 0;
  for (; posted < std::min<std::uint64_t>(connections, count); ++posted) all[posted].post(next_path());
  for (std::uint64_t answered = 0; answered < count;) {
    if (::poll(polled.data(), polled.size(), 60'000) == 0)
      throw std::runtime_error("the gateway does not answer");
    for (std::size_t at = 0; at < connections; ++at) {
      if (polled[at].revents == 0 || !all[at].read()) continue;
      ++answered;
      if (posted++ < count) all[at].post(next_path());
    }
  }
  return per_second(count, since);
}

}  // namespace processhub::hub_bench
