#include "core/base/one_of.hpp"

#include <doctest/doctest.h>

#include <memory>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

namespace processhub::protocol::one_of_test {
namespace {

struct Owner {
  std::shared_ptr<int> of{};
};
struct alignas(32) Wide {
  char letter = 0;
};
using Value = OneOf<int, std::string, Owner, Wide>;

static_assert(Value::kIndexOf<Owner> == 2 && Value::kIndexOf<long> == Value::kSize);
static_assert(std::is_same_v<Value::At<1>, std::string> && alignof(Value) == alignof(Wide));
static_assert(!std::is_convertible_v<const char*, Value>);

TEST_CASE("one of: it is what it was given, and nothing else") {
  CHECK(get<int>(Value()) == 0);
  const Value text = std::string(100, 'x');
  CHECK(text.index() == 1);
  CHECK(holds_alternative<std::string>(text));
  CHECK(get_if<int>(&text) == nullptr);
  CHECK(get_if<std::string>(&text)->size() == 100);
  CHECK_THROWS_AS(get<Owner>(text), std::bad_variant_access);
  CHECK(visit([](const auto& one) { return sizeof one; }, text) == sizeof(std::string));
}

TEST_CASE("one of: each value ends once, however it is copied, moved and replaced") {
  const auto shared = std::make_shared<int>();
  {
    std::vector<Value> values;
    for (int i = 0; i < 100; ++i) values.insert(values.begin(), Owner{shared});
    CHECK(shared.use_count() == 101);
    values[0] = Wide{'w'};
    values[1] = values[0];
    CHECK(shared.use_count() == 99);
    values[0] = values[2];
    values[2] = get<Owner>(values[2]);  // a part of itself
    values[3] = std::move(values[4]);
    CHECK(shared.use_count() == 99);
    CHECK(get<Wide>(values[1]).letter == 'w');
  }
  CHECK(shared.use_count() == 1);
}

}  // namespace
}  // namespace processhub::protocol::one_of_test
