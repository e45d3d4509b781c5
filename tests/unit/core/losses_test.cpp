// Losses: each lost publication is reported once, and repeated once.
#include "core/api/losses.hpp"

#include <doctest/doctest.h>

namespace processhub::losses_test {

namespace {

TopicMessage on(std::string topic, bool reliable = false) {
  return {.topic = std::move(topic), .publisher = NodeId::of("a", 1), .reliable = reliable};
}

}  // namespace

TEST_CASE("losses: a report and the next publication each tell of a loss once") {
  Losses losses;
  for (const auto& lost : {on("x"), on("x"), on("x", true), on("y")}) losses.drop(lost);
  const auto a = NodeId::of("a", 1);
  CHECK(losses.take_reports(1) == std::vector<Missed>{{"x", a, 2, false, true}});
  CHECK(losses.take_reports() == std::vector<Missed>{{"y", a, 1, false, true}, {"x", a, 1, true, true}});
  CHECK(!losses.has_reports());
  CHECK(losses.take_repeat(on("x")) == 2);
  CHECK((losses.take_repeat(on("x")) == 0 && losses.take_repeat(on("x", true)) == 1));
}

TEST_CASE("losses: a dropped publication passes on what it was to repeat") {
  Losses losses;
  auto carrier = on("x");
  carrier.missed = 5;
  losses.drop(carrier);
  CHECK((losses.take_reports().at(0).count == 1 && losses.take_repeat(on("x")) == 6));
}

TEST_CASE("losses: beyond the limit, one inexact entry keeps the sum") {
  Losses losses(10'000);
  for (int topic = 0; topic < 1'000; ++topic) losses.drop(on("t" + std::to_string(topic)));
  const auto reports = losses.take_reports();
  std::uint64_t sum = 0;
  for (const auto& report : reports) sum += report.count;
  CHECK((sum == 1'000 && reports.size() < 110 && std::ranges::count(reports, false, &Missed::exact) == 1));
  CHECK(losses.take_repeat(on("t999")) == 1);
}

TEST_CASE("losses: an unknown count stays unknown, and is never repeated") {
  Losses losses;
  for (const std::uint64_t count : {3, 0, 4}) losses.add({.count = count});
  CHECK(losses.take_reports() == std::vector<Missed>{{}});
  CHECK(losses.unrepeated().empty());
}

TEST_CASE("losses: a Missed survives its encoding") {
  for (const auto& report : {Missed(), loss_of(on("x", true))})
    CHECK(decode<Missed>(encode(report)).value() == report);
}

}  // namespace processhub::losses_test
