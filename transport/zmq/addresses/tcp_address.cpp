#include "transport/zmq/addresses/tcp_address.hpp"

#include <arpa/inet.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <charconv>
#include <cstring>

#include "core/base/text/strings.hpp"

namespace processhub::zmq_detail {
namespace {

constexpr std::string_view kScheme = "tcp://";

Error bad(std::string_view text, std::string_view why) {
  return {ErrorCode::invalid, "'" + shortened(text) + "' is not a valid address: " + std::string(why)};
}

bool is_host_character(char c) {
  return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '.' || c == '-' ||
         c == '_';
}

/// What is wrong with it; empty: nothing.
std::string_view host_problem(std::string_view host) {
  if (host.empty()) return "the host is missing";
  if (host.front() == '[') {
    if (host.back() != ']' || host.find(':') == std::string_view::npos ||
        !is_numeric(std::string(host.substr(1, host.size() - 2))))
      return "the text in brackets is not an IPv6 address";
    return {};
  }
  if (host.find(':') != std::string_view::npos)
    return "an IPv6 address must be in brackets: tcp://[::1]:7001";
  if (host != "*" && !std::all_of(host.begin(), host.end(), is_host_character))
    return "the host name has invalid characters";
  return {};
}

Result<TcpAddress> parse(std::string_view text) {
  if (!text.starts_with(kScheme)) return bad(text, "it must have the form tcp://HOST:PORT");
  const std::string_view rest = text.substr(kScheme.size());
  const auto colon = rest.rfind(':');
  if (colon == std::string_view::npos) return bad(text, "the port is missing");
  std::string_view host = rest.substr(0, colon);
  const std::string_view port = rest.substr(colon + 1);
  if (const auto problem = host_problem(host); !problem.empty()) return bad(text, problem);
  if (host.front() == '[') host = host.substr(1, host.size() - 2);
  TcpAddress address{.host = host == "localhost" ? "127.0.0.1" : std::string(host)};
  const auto [end, error] = std::from_chars(port.data(), port.data() + port.size(), address.port);
  if (error != std::errc() || end != port.data() + port.size())
    return bad(text, "the port must be 0 to 65535");
  return address;
}

constexpr std::string_view kMapped = "::ffff:";  // IPv4 at an IPv6 socket

}  // namespace

std::string TcpAddress::str() const {
  return std::string(kScheme) + (is_ipv6() ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

Result<TcpAddress> parse_bind_address(std::string_view text) { return parse(text); }

Result<TcpAddress> parse_peer_address(std::string_view text) {
  auto address = parse(text);
  if (!address) return address;
  if (address->port == 0) return bad(text, "the port of a peer cannot be 0");
  if (address->host == "*" || address->host == "0.0.0.0" || address->host == "::")
    return bad(text, "the host of a peer cannot be a wildcard");
  return address;
}

std::optional<SocketAddress> socket_address(const TcpAddress& address) {
  SocketAddress out;
  sockaddr_in v4{};
  sockaddr_in6 v6{};
  if (::inet_pton(AF_INET, address.host.c_str(), &v4.sin_addr) == 1) {
    v4.sin_family = AF_INET;
    v4.sin_port = htons(address.port);
    out.size = sizeof v4;
    std::memcpy(&out.storage, &v4, sizeof v4);
  } else if (::inet_pton(AF_INET6, address.host.c_str(), &v6.sin6_addr) == 1) {
    v6.sin6_family = AF_INET6;
    v6.sin6_port = htons(address.port);
    out.size = sizeof v6;
    std::memcpy(&out.storage, &v6, sizeof v6);
  } else {
    return std::nullopt;
  }
  return out;
}

std::optional<TcpAddress> tcp_address(const SocketAddress& address) {
  std::array<char, INET6_ADDRSTRLEN> text{};
  sockaddr_in v4{};
  sockaddr_in6 v6{};
  if (address.storage.ss_family == AF_INET) {
    std::memcpy(&v4, &address.storage, sizeof v4);
    ::inet_ntop(AF_INET, &v4.sin_addr, text.data(), text.size());
    return TcpAddress{text.data(), ntohs(v4.sin_port)};
  }
  if (address.storage.ss_family != AF_INET6) return std::nullopt;
  std::memcpy(&v6, &address.storage, sizeof v6);
  ::inet_ntop(AF_INET6, &v6.sin6_addr, text.data(), text.size());
  std::string host = text.data();
  if (host.starts_with(kMapped) && host.find('.') != std::string::npos) host.erase(0, kMapped.size());
  return TcpAddress{std::move(host), ntohs(v6.sin6_port)};
}

bool is_numeric(const std::string& host) { return socket_address({host, 0}).has_value(); }

bool is_loopback(const std::string& host) {
  in_addr address{};
  if (::inet_pton(AF_INET, host.c_str(), &address) == 1) return (ntohl(address.s_addr) >> 24) == 127;
  return host == "::1";
}

}  // namespace processhub::zmq_detail
