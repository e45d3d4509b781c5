// What is stored is read by the names of its fields, in every container.
#include <doctest/doctest.h>

#include <array>
#include <deque>
#include <map>
#include <string>
#include <tuple>
#include <unordered_map>
#include <utility>
#include <vector>

#include "processhub/message.hpp"

namespace stored_names_test {
namespace {

namespace ph = processhub;

struct Before {
  int price = 30;
  int count = 2;
  PROCESSHUB_FIELDS(price, count)
};
struct After {
  int count = 0;
  PROCESSHUB_FIELDS(count)
};
struct Renamed {
  int cents = 0;
  int count = 0;
  PROCESSHUB_FIELDS(cents, count)
};

template <class Item>
struct Shelves {
  std::unordered_map<std::string, Item> by_name{{"a", {}}};
  std::map<int, Item> by_number{{1, {}}};
  std::pair<int, Item> pair{};
  std::tuple<Item> tuple{};
  std::deque<std::array<Item, 1>> nested{{}, {}};
  PROCESSHUB_FIELDS(by_name, by_number, pair, tuple, nested)

  std::vector<int> counts() const {
    return {by_name.at("a").count, by_number.at(1).count, pair.second.count, std::get<0>(tuple).count,
            nested.at(0)[0].count};
  }
};

}  // namespace

TEST_CASE("stored names: a dropped field shifts no other, in any container") {
  const std::vector<int> all_two(5, 2);
  CHECK(ph::decode_state<Shelves<After>>(ph::encode_named(Shelves<Before>{})).value().counts() == all_two);
  CHECK(ph::decode<Shelves<After>>(ph::Payload(Shelves<Before>{}).bytes()).value().counts() == all_two);
}

TEST_CASE("stored names: args keep their order for release 0.1, and a renamed field keeps its value") {
  const auto args = ph::Payload(Before{}).bytes();
  CHECK(args.substr(1).starts_with(ph::encode(Before{}).substr(1)));
  const auto renamed = ph::decode<Renamed>(args).value();
  CHECK(renamed.cents == 30);
  CHECK(renamed.count == 2);
}

}  // namespace stored_names_test
