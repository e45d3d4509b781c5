// A hub whose children run in hosts, which are this test program.
#pragma once

#include <fstream>
#include <sstream>

#include "tests/support/host_workers.hpp"
#include "tests/support/hosted_types.hpp"
#include "tests/support/temporary_directory.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test {

using test::Fault;
using test::Pid;

inline const auto& kHostedTypes =
    test::hosted_types().add<test::FaultyCounter>("faulty").add<test::FaultyCounter>("other");

struct HostedHub {
  explicit HostedHub(const std::function<void(HubConfig&)>& adjust = {}) {
    auto c = config();
    c.store = "sqlite:" + (folder / "store.db");
    if (adjust) adjust(c);
    auto started = Hub::start(c, kHostedTypes);
    if (!started) FAIL(started.error().message);
    hub.emplace(std::move(*started));
    REQUIRE(hub->wait_joined(kPatience));
  }
  StartResult try_start(ChildSpec spec) {
    if (spec.type.empty()) spec.type = "faulty";
    spec.hosted = true;
    return *hub->start_child(std::move(spec)).get();
  }
  void start(ChildSpec spec) {
    const auto started = try_start(std::move(spec));
    if (!started) FAIL(started.error().message);
  }
  template <class R = detail::DeducedAnswer, class M>
  auto ask(const std::string& id, const M& message) {
    auto answer = hub->call<R>(id, message, kPatience).get();
    if (!answer) FAIL(id << ": " << answer.error().message);
    return *answer;
  }
  std::int64_t total(const std::string& id) { return ask<Total>(id, Get{}).total; }
  Error crash(const std::string& id, const std::string& kind) {
    const auto answer = hub->call<void>(id, Fault{kind}, kPatience).get();
    REQUIRE_FALSE(answer);
    return answer.error();
  }
  double metric(const std::string& name) const {
    for (const auto& one : hub->metrics().all)
      if (one.name == "processhub_" + name) return one.series.at(0).value;
    throw std::invalid_argument(name);
  }

  TemporaryDirectory folder{};
  std::optional<Hub> hub{};
};

}  // namespace processhub::hub_test
