// The server behind the metrics port and the web page.
#include "tools/http/server.hpp"

#include <doctest/doctest.h>
#include <sys/resource.h>

#include <future>
#include <stdexcept>

#include "tests/support/http_client.hpp"
#include "transport/http/request_target.hpp"

namespace http_test {

using namespace processhub::http;
using http_client::body_of;
using http_client::Exchange;
using http_client::get;
using http_client::status_of;

namespace {

Server serve(Server::Handler handler) {
  auto server = Server::start("127.0.0.1", 0, std::move(handler));
  REQUIRE(server.ok());
  return std::move(*server);
}

Response echo(const Request& request) {
  if (request.path == "/throws") throw std::runtime_error("no memory");
  return plain(kOk, request.method + " " + request.path + " " + request.peer + " " +
                        first_of(request.headers, "x-name") + " " + first_of(request.parameters, "q"));
}

}  // namespace

TEST_CASE("http: a handler gets what was asked, decoded") {
  const auto server = serve(echo);
  const auto post = [&](const std::string& body) {
    return Exchange(server.port(), "POST /", {"Content-Type: application/x-www-form-urlencoded"}, body).all();
  };
  CHECK(body_of(get(server.port(), "/a%20b?p&q=1%262+3", {"X-NAME: Z"})) == "GET /a b 127.0.0.1 Z 1&2 3\n");
  CHECK(body_of(post("p=&q=a%2Bb+c")) == "POST / 127.0.0.1  a+b c\n");
  const std::string longest(kLargestBody - 2, 'x');
  CHECK(body_of(post("q=" + longest)) == "POST / 127.0.0.1  " + longest + "\n");
  CHECK(status_of(Exchange(server.port(), "POST /", {"Content-Length: 4097"}).all()) == 413);
  for (const auto& target : std::vector<std::string>{"/a%00b", "/?q=a%00b", "/?q%00b=a"})
    CHECK(status_of(get(server.port(), target)) == 400);
  CHECK(status_of(get(server.port(), {"/a\0b", 4})) == (passes_raw_zero_bytes() ? 400 : 0));
  CHECK(status_of(post("q%00b=a")) == 400);
  CHECK(status_of(get(server.port(), "/throws")) == 500);
}

TEST_CASE("http: a port that is taken is refused, with the reason") {
  const auto first = serve(echo);
  CHECK(Server::start("127.0.0.1", first.port(), echo).error().message ==
        "cannot listen on 127.0.0.1:" + std::to_string(first.port()) + ": Address already in use");
}

TEST_CASE("http: half requests get a quarter of the open files at most") {
  rlimit before{};
  REQUIRE(::getrlimit(RLIMIT_NOFILE, &before) == 0);
  const rlimit few{128, before.rlim_max};
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &few) == 0);
  auto server = Server::start("127.0.0.1", 0, echo);
  REQUIRE(::setrlimit(RLIMIT_NOFILE, &before) == 0);
  REQUIRE(server.ok());
  auto halves = http_client::half_requests(server->port(), 100);
  CHECK(halves.front().all().empty());
  CHECK(halves.front().ended());
}

TEST_CASE("http: half requests push out neither who is being answered nor a stream") {
  std::promise<void> asked;
  std::promise<void> release;
  const std::shared_future<void> released = release.get_future();
  const std::string piece(200'000, 'x');  // more than one buffer
  const auto server = serve([&](const Request& request) -> Response {
    if (request.path == "/stream")
      return {.stream = [&, sent = 0]() mutable -> std::optional<std::string> {
        if (++sent == 1) return "event: first\ndata: 1\n\n";
        released.wait();
        return sent == 2 ? std::optional(piece) : std::nullopt;
      }};
    if (request.path == "/slow") {
      asked.set_value();
      released.wait();
    }
    return plain(kOk, "ok");
  });
  Exchange stream(server.port(), "GET /stream");
  CHECK(stream.next("first") == "1");
  Exchange slow(server.port(), "GET /slow");
  asked.get_future().wait();
  auto halves = http_client::half_requests(server.port(), kMostWaiting + 10);
  CHECK(halves.front().all().empty());
  CHECK(halves.front().ended());
  CHECK(status_of(get(server.port(), "/")) == 200);
  release.set_value();
  CHECK(status_of(slow.all()) == 200);
  CHECK(stream.all() == piece);
}

}  // namespace http_test
