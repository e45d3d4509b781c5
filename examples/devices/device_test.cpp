// The worker in the test kit, with a calibration service that answers when the test says so.
#define DOCTEST_CONFIG_IMPLEMENT_WITH_MAIN
#include "device.hpp"

#include <doctest/doctest.h>

#include <processhub/testing.hpp>
#include <vector>

namespace {

using namespace devices;
using namespace std::chrono_literals;

struct FakeCalibration : HttpClient {
  void get(std::string, Callback done) override { requests.push_back(std::move(done)); }
  std::vector<Callback> requests{};
};

Reading reading_of(double celsius) {
  Reading reading;
  reading.set_celsius(celsius);
  return reading;
}

struct Fixture {
  Fixture() {
    cluster.add_nodes({"a", "b"});
    REQUIRE(cluster.settle());
    REQUIRE(cluster.start("a", {{.id = "d1", .type = "device"}}));
  }
  /// The first reading, with `body` as the answer of the calibration service.
  ph::Result<Status> calibrate(const ph::Result<std::string>& body) {
    const auto first = cluster.begin_call("a", "d1", reading_of(20));
    REQUIRE(cluster.run_until([&] { return !calibration.requests.empty(); }, 1s));
    std::exchange(calibration.requests, {}).front()(body);
    REQUIRE(cluster.run_until([&] { return first.ready(); }, 1s));
    return first.result();
  }
  static ph::HubConfig with_hot_swap() {
    ph::HubConfig config;
    config.migration.name = "hot_swap";
    return config;
  }
  FakeCalibration calibration;
  ph::testing::Cluster cluster{{.types = worker_types(calibration), .config = with_hot_swap()}};
};

}  // namespace

TEST_CASE_FIXTURE(Fixture, "readings wait for one calibration request") {
  const auto first = cluster.begin_call("a", "d1", reading_of(20));
  const auto second = cluster.begin_call("a", "d1", reading_of(30));
  cluster.run_for(1s);
  REQUIRE(calibration.requests.size() == 1);
  calibration.requests.front()(std::string("0.5"));
  REQUIRE(cluster.run_until([&] { return second.ready(); }, 1s));
  CHECK(first.result()->celsius() == 20.5);
  CHECK(second.result()->celsius() == 30.5);
}

TEST_CASE_FIXTURE(Fixture, "a failed calibration has a reason, and is repeated") {
  CHECK(calibrate({ph::ErrorCode::system, "HTTP status 503"}).error().reason == "uncalibrated");
  CHECK(calibrate(std::string("-1"))->celsius() == 19);
}

TEST_CASE_FIXTURE(Fixture, "the protobuf state moves with the child") {
  REQUIRE(calibrate(std::string("2")));
  REQUIRE(cluster.migrate("a", "d1", cluster.runs_on("d1").front() == "a" ? "b" : "a"));
  const auto status = cluster.call("b", "d1", reading_of(1));
  CHECK(status->readings() == 2);
  CHECK(status->celsius() == 3);
}

TEST_CASE("tools read and write protobuf messages as JSON") {
  using Fields = std::map<std::string, double>;
  CHECK(ph::decode<Reading>(ph::encode(Fields{{"celsius", 21.5}}))->celsius() == 21.5);
  CHECK(ph::decode<Reading>(ph::encode(Fields{{"kelvin", 1}})).error().message.find("kelvin") !=
        std::string::npos);
  CHECK_FALSE(ph::decode<Reading>(ph::encode(std::vector<char>{'\xff'})));
  CHECK(*ph::decode<Fields>(ph::detail::encode_named_answer(reading_of(2.5))) == Fields{{"celsius", 2.5}});
}
