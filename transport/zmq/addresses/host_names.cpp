#include "transport/zmq/addresses/host_names.hpp"

#include <net/if.h>
#include <netdb.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <map>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/base/unique_fd.hpp"
#include "transport/zmq/sockets/signals_blocked.hpp"

namespace processhub::zmq_detail {

struct HostAnswer {
  std::vector<std::string> addresses{};
  std::string failure{};
};

namespace {

using std::chrono::steady_clock;

constexpr std::chrono::seconds kFresh{1};
constexpr int kMostLookups = 32;  // at once; one that finds no place is tried when it is asked for again

/// In an order that does not change from one answer to the next, IPv4 first.
HostAnswer look_up(const std::string& host) {
  HostAnswer out;
  addrinfo hints{};
  hints.ai_family = AF_UNSPEC;
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* found = nullptr;
  const int failed = ::getaddrinfo(host.c_str(), nullptr, &hints, &found);
  if (failed != 0) {
    out.failure = "cannot resolve '" + host + "': " + ::gai_strerror(failed);
    return out;
  }
  for (const addrinfo* one = found; one != nullptr; one = one->ai_next) {
    SocketAddress address;
    address.size = one->ai_addrlen;
    std::copy_n(reinterpret_cast<const char*>(one->ai_addr), one->ai_addrlen,
                reinterpret_cast<char*>(&address.storage));
    if (auto readable = tcp_address(address)) out.addresses.push_back(std::move(readable->host));
  }
  ::freeaddrinfo(found);
  auto& all = out.addresses;
  const auto rank = [](const std::string& a) { return std::pair(a.find(':') != std::string::npos, a); };
  std::sort(all.begin(), all.end(), [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
  all.erase(std::unique(all.begin(), all.end()), all.end());
  return out;
}

}  // namespace

struct HostNames::Shared {
  struct Name {
    HostAnswer known{};
    steady_clock::time_point asked{};
    bool asking = false;
    std::size_t turn = 0;
  };
  Mutex mutex{};
  std::map<std::string, Name> names PH_GUARDED_BY(mutex){};
  int lookups PH_GUARDED_BY(mutex) = 0;

  void answered(const std::string& host, HostAnswer answer) {
    const LockGuard lock(mutex);
    --lookups;
    auto& name = names[host];
    name.asking = false;
    // A name server that is away does not take back what it said before.
    if (answer.addresses.empty()) answer.addresses = std::move(name.known.addresses);
    name.known = std::move(answer);
  }
};

HostNames::HostNames() : shared_(std::make_shared<Shared>()) {}

HostNames::Found HostNames::find(const std::string& host, const std::string& keep) {
  if (is_numeric(host)) return {host, {}, 1};
  const LockGuard lock(shared_->mutex);
  auto& name = shared_->names[host];
  const auto now = steady_clock::now();
  if (!name.asking && now - name.asked > kFresh && shared_->lookups < kMostLookups) {
    try {
      const AllSignalsBlocked for_the_thread;
      std::thread([shared = shared_, host] { shared->answered(host, look_up(host)); }).detach();
      name.asking = true;
      name.asked = now;
      ++shared_->lookups;
    } catch (const std::system_error& error) {
      name.known.failure = std::string("cannot create a thread to resolve a host name: ") + error.what();
    }
  }
  const auto& all = name.known.addresses;
  if (all.empty()) return {{}, name.known.failure, 0};
  const bool kept = std::find(all.begin(), all.end(), keep) != all.end();
  return {kept ? keep : all[name.turn++ % all.size()], {}, all.size()};
}

Result<TcpAddress> numeric_bind_address(TcpAddress address) {
  if (address.host == "*" || is_numeric(address.host) || ::if_nametoindex(address.host.c_str()) != 0)
    return address;
  const auto found = look_up(address.host);
  if (found.addresses.empty())
    return {ErrorCode::system, "cannot listen on " + address.str() + ": " + found.failure};
  // Debian gives a machine's own name an address of the loopback; where it has another one, that is meant.
  const auto own = std::find_if_not(found.addresses.begin(), found.addresses.end(),
                                    [](const auto& a) { return is_loopback(a); });
  address.host = own == found.addresses.end() ? found.addresses.front() : *own;
  return address;
}

namespace {

std::optional<SocketAddress> to_bind(TcpAddress address) {
  if (address.host == "*") address.host = "0.0.0.0";
  const auto numeric = numeric_bind_address(std::move(address));
  return numeric ? socket_address(*numeric) : std::nullopt;
}

}  // namespace

bool is_in_use(std::string_view endpoint) {
  const auto parsed = parse_bind_address(endpoint);
  const auto address = parsed ? to_bind(*parsed) : std::nullopt;
  if (!address) return false;
  const UniqueFd socket(::socket(address->storage.ss_family, SOCK_STREAM | SOCK_CLOEXEC, 0));
  const int yes = 1;
  ::setsockopt(socket.get(), SOL_SOCKET, SO_REUSEADDR, &yes, sizeof yes);
  return ::bind(socket.get(), address->data(), address->size) != 0 && errno == EADDRINUSE;
}

std::string numeric_host(std::string_view endpoint) {
  const auto parsed = parse_bind_address(endpoint);
  const auto numeric = parsed ? numeric_bind_address(*parsed) : parsed;
  return numeric && is_numeric(numeric->host) ? numeric->host : std::string();
}

bool is_foreign(const std::string& host) {
  const auto address = socket_address({host, 0});
  if (!address) return false;
  const UniqueFd socket(::socket(address->storage.ss_family, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  return ::bind(socket.get(), address->data(), address->size) != 0 && errno == EADDRNOTAVAIL;
}

bool want_one_port(std::string_view one, std::string_view other) {
  const auto a = parse_bind_address(one);
  const auto b = parse_bind_address(other);
  if (!a || !b || a->port == 0 || a->port != b->port) return false;
  const auto in_one_spelling = [](const TcpAddress& address) {
    const auto bytes = to_bind(address);
    return bytes ? tcp_address(*bytes).value_or(address) : address;
  };
  const auto covers = [](const TcpAddress& x, const TcpAddress& y) {
    return x == y || x.host == "::" || (x.host == "0.0.0.0" && !y.is_ipv6());
  };
  const auto x = in_one_spelling(*a);
  const auto y = in_one_spelling(*b);
  return covers(x, y) || covers(y, x);
}

}  // namespace processhub::zmq_detail
