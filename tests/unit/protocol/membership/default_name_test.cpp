// The default name of a node, and how its peers recognize one.
#include <doctest/doctest.h>

#include "core/api/node_name.hpp"
#include "core/protocol/membership/absences.hpp"

namespace default_name_test {

using namespace processhub;

TEST_CASE("default name: it comes from the advertised address, where the port is fixed") {
  CHECK(config::name_of_address({.listen = "tcp://127.0.0.1:7001"}) == "127.0.0.1-7001");
  CHECK(config::name_of_address({.listen = "tcp://0.0.0.0:1", .advertise = "tcp://shop:7001"}) ==
        "shop-7001");
  CHECK(config::name_of_address({.listen = "tcp://[::1]:7001"}) == "0--1-7001");
  CHECK(config::name_of_address({.listen = "tcp://127.0.0.1:0"}).empty());
  CHECK(config::name_of_address({}).empty());
}

TEST_CASE("default name: a quorum that counts names refuses one that changes") {
  for (const auto* quorum : {"majority_quorum", "dynamic_quorum"}) {
    HubConfig config{.listen = "tcp://127.0.0.1:0", .partition_tolerance = {quorum, {}}};
    const auto refused = config.validate();
    REQUIRE_FALSE(refused);
    CHECK(refused.error().message.contains("set name, or listen on a fixed port"));
    config.name = "n1";
    CHECK(config.validate());
  }
}

TEST_CASE("default name: a node says whether it has one, and for release 0.5 its form does") {
  const auto is_default = [](const char* name, std::optional<bool> said = {}) {
    return protocol::has_default_name({.id = NodeId::of(name, 1), .has_default_name = said});
  };
  CHECK(is_default("host-4711-123456"));
  CHECK(is_default("shop-7001", true));
  CHECK_FALSE(is_default("rack-1-2", false));
  for (const auto* name : {"n1", "web-1", "web-1-", "web1-2", "1-2", ""}) CHECK_FALSE(is_default(name));
}

}  // namespace default_name_test
