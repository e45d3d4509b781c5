// The error about a container names the element that does not fit.
#include <doctest/doctest.h>

#include <nlohmann/json.hpp>
#include <processhub/message.hpp>
#include <set>

namespace misfit_elements_test {

struct Order {
  std::vector<int> seats{};
  std::optional<std::vector<std::set<bool>>> rows{};
  std::map<std::string, std::uint8_t> prices{};
  std::map<int, int> counts{};
  std::pair<std::string, double> dish{};
  std::array<int, 2> place{};
  PROCESSHUB_FIELDS(seats, rows, prices, counts, dish, place)
};

std::string error_for(std::string_view json) {
  std::string bytes;
  nlohmann::json::to_msgpack(nlohmann::json::parse(json), bytes);
  const auto order = processhub::decode<Order>(bytes);
  return order ? "fits"
               : order.error().message.substr(std::string_view("payload does not fit Order: ").size());
}

TEST_CASE("a wrong element of a list, map or pair is named") {
  CHECK(error_for(R"({"seats": [1, 2]})") == "fits");
  CHECK(error_for(R"({"seats": [1, "2"]})") == "seats[1]: expected a whole number, not a string");
  CHECK(error_for(R"({"seats": "1"})") == "seats: expected a list, not a string");
  CHECK(error_for(R"({"rows": [[], [true, null]]})") == "rows[1][1]: expected true or false, not null");
  CHECK(error_for(R"({"prices": {"tea": 300}})") == "prices['tea']: the number is out of range");
  CHECK(error_for(R"({"counts": {"tea": 3}})") == "a key of counts: expected a whole number, not a string");
  CHECK(error_for(R"({"dish": ["tea", "3"]})") == "dish[1]: expected a number, not a string");
  CHECK(error_for(R"({"place": [1, 2, 3]})") == "place: the length or an element of this list does not fit");
}

}  // namespace misfit_elements_test
