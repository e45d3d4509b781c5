// Addresses as people write them: names, IPv6, wildcards.
#include <dlfcn.h>
#include <netdb.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <string_view>

#include "tests/unit/transport/zmq_test_support.hpp"
#include "transport/zmq/addresses/host_names.hpp"
#include "transport/zmq/addresses/tcp_address.hpp"

namespace processhub::zmq_test::zmq_names_test {

/// While it is false nobody answers for names below silent.test.
std::atomic<bool> name_server_speaks{true};
std::atomic<int> unanswered{0};

}  // namespace processhub::zmq_test::zmq_names_test

/// In place of the C library's, for this program and all its libraries.
extern "C" int getaddrinfo(const char* node, const char* service, const addrinfo* hints, addrinfo** found) {
  using Resolve = int (*)(const char*, const char*, const addrinfo*, addrinfo**);
  static const auto next = reinterpret_cast<Resolve>(::dlsym(RTLD_NEXT, "getaddrinfo"));
  namespace test = processhub::zmq_test::zmq_names_test;
  if (node == nullptr || !std::string_view(node).ends_with("silent.test"))
    return next(node, service, hints, found);
  ++test::unanswered;
  test::name_server_speaks.wait(false);
  return EAI_AGAIN;
}

namespace processhub::zmq_test::zmq_names_test {
namespace {

/// Frames both ways and a publication.
void check_talks(Node& server, const std::string& router, const std::string& publisher) {
  Node client;
  client.transport->connect(1, router);
  client.transport->subscribe(publisher);
  REQUIRE(poll_until({&server, &client}, [&] { return client.is_up(1); }));
  REQUIRE(client.transport->send(1, "hello") == SendStatus::ok);
  REQUIRE(poll_until({&server, &client},
                     [&, n = server.route_frames.size()] { return server.route_frames.size() > n; }));
  REQUIRE(server.transport->reply(server.route_frames.back().first, "answer") == SendStatus::ok);
  CHECK(poll_until({&server, &client}, [&] {
    server.transport->publish("news");
    return !client.publications.empty() && !client.link_frames.empty();
  }));
}

std::string port_of(const std::string& endpoint) { return endpoint.substr(endpoint.rfind(':')); }

bool has_ipv6() { return Node().transport->bind("tcp://[::1]:0", "").ok(); }

/// A name that this machine knows without a name server, if it has one.
std::string own_name() {
  std::array<char, 256> name{};
  return ::gethostname(name.data(), name.size() - 1) == 0 ? name.data() : "";
}

}  // namespace

TEST_CASE("IPv6: nodes listen and talk, and a refusal is told") {
  if (!has_ipv6()) {
    MESSAGE("skipped: this machine has no IPv6");
    return;
  }
  Node server;
  server.listen("tcp://[::1]:0");
  CHECK(server.address.router.starts_with("tcp://[::1]:"));
  check_talks(server, server.address.router, server.address.publisher);
  Node late;
  late.transport->connect(1, server.address.router);
  REQUIRE(poll_until({&server, &late}, [&] { return late.is_up(1); }));
  server.transport->close();
  CHECK(poll_until({&late}, [&] { return late.was_refused(1); }));
}

TEST_CASE("a node that listens on [::] is reached by IPv6 and IPv4") {
  if (!has_ipv6()) {
    MESSAGE("skipped: this machine has no IPv6");
    return;
  }
  HubConfig insecure;
  insecure.security.insecure = true;
  Node server(insecure);
  server.listen("tcp://[::]:0");
  for (const std::string host : {"tcp://127.0.0.1", "tcp://[::1]"})
    check_talks(server, host + port_of(server.address.router), host + port_of(server.address.publisher));
  for (const auto& one : server.transport->connections())
    CHECK(one.endpoint.find("ffff") == std::string::npos);
}

TEST_CASE("a host name may be listened on and connected to") {
  const auto name = own_name();
  if (name.empty() || !zmq_detail::numeric_bind_address({name, 0})) {
    MESSAGE("skipped: this machine does not know its own name");
    return;
  }
  HubConfig insecure;
  insecure.security.insecure = true;
  Node server(insecure);
  server.listen("tcp://" + name + ":0");
  check_talks(server, "tcp://" + name + port_of(server.address.router), server.address.publisher);
}

TEST_CASE("a name server that does not answer holds up nobody who is connected") {
  name_server_speaks = false;
  Node server;
  server.listen();
  Node client;
  client.transport->connect(1, server.address.router);
  REQUIRE(poll_until({&server, &client}, [&] { return client.is_up(1); }));
  client.transport->connect(2, "tcp://node.silent.test:7001");
  client.transport->subscribe("tcp://node.silent.test:7002");
  REQUIRE(poll_until({&client}, [&] { return unanswered > 0; }));
  for (std::size_t i = 1; i <= 100; ++i) {
    REQUIRE(client.transport->send(1, "question") == SendStatus::ok);
    REQUIRE(poll_until({&server, &client}, [&] { return server.route_frames.size() == i; }));
  }
  client.transport->connect(3, server.address.router);
  CHECK(poll_until({&server, &client}, [&] { return client.is_up(3); }));
  name_server_speaks = true;
  name_server_speaks.notify_all();
  CHECK(poll_until({&client}, [&] { return client.noted("cannot resolve 'node.silent.test'"); }));
}

TEST_CASE("a name without an address is told with the reason, and tried again") {
  Node node;
  node.transport->connect(1, "tcp://no-such-host.invalid:7001");
  CHECK(poll_until(
      {&node}, [&] { return node.noted("cannot resolve 'no-such-host.invalid'"); }, 30s));
  CHECK_FALSE(node.is_up(1));
  ClientEnd client;
  REQUIRE(client.poller->connect(1, "tcp://no-such-host.invalid:7001"));
  CHECK(client.first(ClientPoller::What::down).text.find("cannot resolve 'no-such-host.invalid'") == 0);
}

TEST_CASE("addresses are read as they are written, or refused with the reason") {
  struct Row {
    const char* text;
    const char* read;  ///< as it is written back; empty: refused
  };
  for (const auto& [text, read] : std::vector<Row>{{"tcp://127.0.0.1:7001", "tcp://127.0.0.1:7001"},
                                                   {"tcp://localhost:7001", "tcp://127.0.0.1:7001"},
                                                   {"tcp://node-1.example:7001", "tcp://node-1.example:7001"},
                                                   {"tcp://[::1]:7001", "tcp://[::1]:7001"},
                                                   {"tcp://[fe80::1]:7001", "tcp://[fe80::1]:7001"},
                                                   {"tcp://::1:7001", ""},
                                                   {"tcp://[127.0.0.1]:7001", ""},
                                                   {"tcp://[::1:7001", ""},
                                                   {"tcp://*:7001", ""},
                                                   {"tcp://[::]:7001", ""},
                                                   {"tcp://127.0.0.1:0", ""}}) {
    CAPTURE(text);
    const auto address = zmq_detail::parse_peer_address(text);
    CHECK(address.ok() == (*read != '\0'));
    if (address) CHECK(address->str() == read);
  }
}

TEST_CASE("two addresses want one port, however they are spelled") {
  const auto clash = [](const std::string& one, const std::string& other) {
    return zmq_detail::want_one_port("tcp://" + one, "tcp://" + other);
  };
  CHECK(clash("localhost:7001", "127.0.0.1:7001"));
  CHECK(clash("[::1]:7001", "[0:0::1]:7001"));
  CHECK(clash("127.0.0.1:7001", "*:7001"));
  CHECK(clash("[::]:7001", "127.0.0.1:7001"));
  CHECK_FALSE(clash("0.0.0.0:7001", "[::1]:7001"));
  CHECK_FALSE(clash("127.0.0.1:7001", "127.0.0.2:7001"));
  CHECK_FALSE(clash("127.0.0.1:7001", "127.0.0.1:7002"));
  CHECK_FALSE(clash("127.0.0.1:0", "127.0.0.1:0"));
  CHECK_FALSE(clash("", ""));
}

}  // namespace processhub::zmq_test::zmq_names_test
