#include "core/worker/figures/flow_sampler.hpp"

#include <doctest/doctest.h>

namespace processhub::runtime::flow_sampler_test {

using Way = FlowSampler::Way;

TEST_CASE("flow sampler: it estimates each edge of a repeating exchange, and closes without a reader") {
  Time now{};
  FlowSampler sampler([&] { return now; });
  std::size_t lookups = 0;
  const auto type_of = [&](const std::string& id) { return ++lookups, id.substr(0, id.find('/')); };
  CHECK_FALSE(sampler.is_open());
  CHECK(sampler.read(type_of).empty());
  for (int round = 0; round < 100'000; ++round) {
    sampler.note(Way::to_child, "shop", "cart/" + std::to_string(round));
    sampler.note(Way::to_topic, "shop", "sales");
  }
  const auto counts = sampler.read(type_of);
  CHECK(lookups < 5'000);
  REQUIRE(counts.size() == 2);
  CHECK(static_cast<double>(counts.at({Way::to_child, "shop", "cart"})) ==
        doctest::Approx(100'000).epsilon(0.15));
  CHECK(static_cast<double>(counts.at({Way::to_topic, "shop", "sales"})) ==
        doctest::Approx(100'000).epsilon(0.15));
  now += FlowSampler::kPatience;
  sampler.note(Way::handled, "shop", {});
  CHECK_FALSE(sampler.is_open());
}

TEST_CASE("flow sampler: a topic for each user does not grow it without bound") {
  FlowSampler sampler([] { return Time(); });
  for (int user = 0; user < 5'000; ++user) {
    if (user % 100 == 0) CHECK(sampler.read({}).size() <= 201);
    sampler.note(Way::to_topic, "feed", "chirps." + std::to_string(user));
  }
  CHECK(sampler.read({}).at({Way::to_topic, "feed", "chirps.>"}) == 4'800);
}

}  // namespace processhub::runtime::flow_sampler_test
