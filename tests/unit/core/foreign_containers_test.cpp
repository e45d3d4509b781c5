// Containers of other libraries, whose msgpack adaptors are in msgpack's first namespace.
#include <doctest/doctest.h>

#include <string>
#include <vector>

#include "processhub/message.hpp"

namespace foreign_containers_test {

template <class T>
struct List {
  using value_type = T;
  std::vector<T> items{};
};
struct Text {
  using value_type = char;
  std::string items{};
};
struct Both {
  List<int> list{};
  Text text{};
  PROCESSHUB_FIELDS(list, text)
};

struct PackItems {
  auto& operator()(auto& out, const auto& value) const { return out.pack(value.items); }
};
struct ConvertItems {
  const msgpack::object& operator()(const msgpack::object& from, auto& value) const {
    from.convert(value.items);
    return from;
  }
};

}  // namespace foreign_containers_test

template <class T>
struct msgpack::v1::adaptor::pack<foreign_containers_test::List<T>> : foreign_containers_test::PackItems {};
template <class T>
struct msgpack::v1::adaptor::convert<foreign_containers_test::List<T>>
    : foreign_containers_test::ConvertItems {};
template <>
struct msgpack::v1::adaptor::pack<foreign_containers_test::Text> : foreign_containers_test::PackItems {};
template <>
struct msgpack::v1::adaptor::convert<foreign_containers_test::Text> : foreign_containers_test::ConvertItems {
};

namespace foreign_containers_test {

TEST_CASE("a container whose adaptor is in msgpack::v1 is sent through that adaptor") {
  const auto both = processhub::decode<Both>(processhub::encode(Both{{{1, 2}}, {"text"}}));
  REQUIRE(both);
  CHECK(both->list.items == std::vector{1, 2});
  CHECK(both->text.items == "text");
}

}  // namespace foreign_containers_test
