#include "core/config/draft.hpp"

#include <doctest/doctest.h>

namespace places_test {

using namespace processhub;

TEST_CASE("places: an error about a strategy, a hook or a child begins with the line that is wrong") {
  const auto draft = config::draft_from_text("n.ini", R"(name = a
[hub.x]
listen = tcp://127.0.0.1:0
partition_tolerance = static_quorum
[hub.x.partition_tolerance]
quorum_size = many
foo = 1
[hub.x.hook.h]
function = f
event = quorum_lost
[hub.x.children.c]
type = t
count = 2
)");
  REQUIRE_MESSAGE(draft.ok(), draft.error().message);
  const config::Places places(*draft);
  CHECK(places.of("x", "partition_tolerance 'static_quorum': quorum_size is 'many', expected") ==
        "n.ini:6: ");
  CHECK(places.of("x", "partition_tolerance 'static_quorum': unknown option 'foo'; known: size") ==
        "n.ini:7: ");
  CHECK(places.of("x", "partition_tolerance 'static_quorum': a lease is missing") == "n.ini:4: ");
  CHECK(places.of("x", "partition_tolerance: there is no strategy 'static_quorum'") == "n.ini:4: ");
  CHECK(places.of("x", "hook 'h': there is no function 'f'") == "n.ini:8: ");
  CHECK(places.of("x", "child 'c-1': there is no worker type 't'") == "n.ini:11: ");
  CHECK(places.of("x", "distribution 'rendezvous': its factory returned null").empty());
  CHECK(places.of("x", "listen: somebody else is there") == "n.ini:3: ");
  CHECK(places.of("x", "cannot listen").empty());
  CHECK(places.of("y", "hook 'h': there is no function 'f'").empty());
}

TEST_CASE("places: an error about a plugin or the metrics begins with its line, or its flag") {
  const auto draft = config::draft_from_text("n.ini", "name = a\nplugin = a.so\nplugin = b.so\n");
  REQUIRE(draft.ok());
  const config::Places places(*draft);
  CHECK(places.of_node("plugin 'b.so': not a file") == "n.ini:3: ");
  CHECK(places.of_node("plugin 'c.so': not a file").empty());
  CHECK(places.of_node("metrics: cannot listen").empty());
  const char* flags[] = {"hubd", "--plugin", "c.so", "--metrics", "127.0.0.1:1"};
  const auto flagged = config::draft_from_flags(5, flags);
  REQUIRE(flagged.ok());
  CHECK(config::Places(*flagged).of_node("plugin 'c.so': not a file") == "--plugin: ");
  CHECK(config::Places(*flagged).of_node("metrics: cannot listen") == "--metrics: ");
}

}  // namespace places_test
