// What keys mean for a whole node.
#include "tests/support/sanitized.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"
#include "tests/unit/transport/zmq_test_support.hpp"
#include "transport/zmq/security/curve_keys.hpp"

namespace processhub::hub_test::hub_keys_test {
namespace {

std::string new_pair(const TemporaryDirectory& in, const std::string& name) {
  const auto keys = generate_key_pair();
  REQUIRE(keys);
  REQUIRE(write_key_pair(in / name, *keys));
  return in / (name + ".key");
}

}  // namespace

TEST_CASE("a node that its seeds do not let in starts nothing until they do" *
          doctest::skip(kThreadSanitized)) {
  const TemporaryDirectory files;
  const auto shared = new_pair(files, "cluster");
  std::filesystem::create_directory(files / "allow");
  const auto with_keys = [&](const std::string& name, std::vector<std::string> seeds) {
    auto c = config();
    c.name = name;
    c.listen = "tcp://127.0.0.1:0";
    c.seeds = std::move(seeds);
    c.join_timeout = 100ms;
    c.discover_interval = 100ms;
    c.security = {
        .secret_key_file = new_pair(files, name), .server_key_file = shared, .allow_dir = files / "allow"};
    return c;
  };
  auto a = start(with_keys("a", {}));
  start_counter(a, "till", 5);
  auto late = with_keys("b", {a.endpoint()});
  late.static_children = {{.id = "till", .type = "counter"}};
  auto b = Hub::start(late, WorkerTypes{}.add<Counter>("counter"));
  REQUIRE(b);
  CHECK_FALSE(b->wait_joined(1s));  // ten times as long as it waits for a seed that is silent
  CHECK(b->list().empty());
  for (const char* name : {"a", "b"})
    std::filesystem::copy_file(files / (std::string(name) + ".pub"),
                               files / ("allow/" + std::string(name) + ".pub"));
  REQUIRE(b->wait_joined(kPatience));
  REQUIRE(eventually([&] { return b->nodes().size() == 2 && b->list().size() == 1; }));
  CHECK(b->call<Total>("till", Get{}, 10s).get().value().total == 5);
}

}  // namespace processhub::hub_test::hub_keys_test
