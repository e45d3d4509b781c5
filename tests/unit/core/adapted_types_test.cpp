// Types that cannot be edited, and members that a list of fields omits.
#include <doctest/doctest.h>

#include <any>
#include <boost/uuid/string_generator.hpp>
#include <boost/uuid/uuid_io.hpp>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <string>
#include <vector>

#include "processhub/processhub.hpp"

namespace adapted_types_test {

struct Gps {
  double lat = 0;
  double lon = 0;
};
struct Track {
  std::string name{};
  std::vector<Gps> points{};
  void* handle = nullptr;
};
struct Locate {};
struct Forgetful {
  int kept = 0;
  int lost = 0;
};
class Money {
 public:
  explicit Money(int cents) : cents_(cents) {}
  int cents() const { return cents_; }

 private:
  int cents_;
};
enum class Colour { red, green };

}  // namespace adapted_types_test

PROCESSHUB_ADAPT(adapted_types_test::Gps, lat, lon)
PROCESSHUB_ADAPT(adapted_types_test::Track, name, points)
PROCESSHUB_ADAPT_OMITTED(adapted_types_test::Track, handle)
PROCESSHUB_ADAPT(adapted_types_test::Locate)
PROCESSHUB_ANSWER(adapted_types_test::Locate, adapted_types_test::Gps)
PROCESSHUB_ADAPT(adapted_types_test::Forgetful, kept)

template <>
struct processhub::Codec<boost::uuids::uuid> {
  static std::string encode(const boost::uuids::uuid& id) { return to_string(id); }
  static boost::uuids::uuid decode(const std::string& text) { return boost::uuids::string_generator()(text); }
};
template <>
struct processhub::Codec<adapted_types_test::Money> {
  static int encode(const adapted_types_test::Money& money) { return money.cents(); }
  static Result<adapted_types_test::Money> decode(int cents) {
    if (cents < 0) return {ErrorCode::invalid, "money is not negative"};
    return adapted_types_test::Money(cents);
  }
};
template <>
struct processhub::Codec<adapted_types_test::Colour> {
  using Colour = adapted_types_test::Colour;
  static std::string encode(Colour colour) { return colour == Colour::red ? "red" : "green"; }
  static Colour decode(const std::string& name) { return name == "red" ? Colour::red : Colour::green; }
};

namespace adapted_types_test {

using namespace processhub;

namespace {

struct Order {
  boost::uuids::uuid id{};
  Money price{0};
  std::optional<Colour> colour{};
  std::map<std::string, Track> tracks{};
  PROCESSHUB_FIELDS(id, price, colour, tracks)
};

std::string json_of(const Bytes& bytes) { return nlohmann::json::from_msgpack(bytes).dump(); }

template <class State>
struct Keeper : Worker {
  static void handlers(Handlers<Keeper>& h) { h.template on<&Keeper::locate>(); }
  Gps locate(Locate) const noexcept { return {}; }
  State& state() { return kept; }
  State kept{};
};

/// Whether the compiler would reject it; tests/checks/unsafe_code.py has the error.
template <class T>
constexpr bool is_rejected() {
  return detail::has_unlisted_member<T>();
}

template <class State>
bool is_accepted() {
  return WorkerTypes{}.add<Keeper<State>>("keeper").error().empty();
}

struct Tag {};
struct InPadding {
  std::int64_t a = 0;
  int b = 0;
  int c = 0;
  PROCESSHUB_FIELDS(a, b)
};
struct AmongOthers {
  std::optional<int> a{};
  std::string b{};
  std::optional<std::string> c{};
  bool d = false;
  bool e = false;
  PROCESSHUB_FIELDS(a, b, c, d)
};
class Private {
 public:
  PROCESSHUB_FIELDS(a_)

 private:
  int a_ = 0;
  std::string b_{};
};
struct Meant {
  int a = 0;
  std::any cache{};
  PROCESSHUB_FIELDS(a)
  PROCESSHUB_OMITTED(cache)
};
struct Whole : Tag {
  std::vector<Whole> children{};
  std::array<int, 3> numbers{};
  Gps where{};
  PROCESSHUB_FIELDS(children, numbers, where)
};
struct WithArray {
  int numbers[4]{};  // NOLINT(cppcoreguidelines-avoid-c-arrays): users have them
  PROCESSHUB_FIELDS(numbers)
};

}  // namespace

TEST_CASE("adapted types: they travel like structs with PROCESSHUB_FIELDS, and a Codec as its other type") {
  const auto id = boost::uuids::string_generator()("01234567-89ab-cdef-0123-456789abcdef");
  const Order order{id, Money(250), Colour::green, {{"t", {"home", {{1.5, 2.5}}}}}};
  CHECK(json_of(encode(order)) ==
        R"(["01234567-89ab-cdef-0123-456789abcdef",250,"green",{"t":["home",[[1.5,2.5]]]}])");
  CHECK(json_of(encode_named(order.tracks)) == R"({"t":{"name":"home","points":[{"lat":1.5,"lon":2.5}]}})");
  for (const auto& bytes : {encode(order), encode_named(order), Payload(order).bytes()}) {
    const auto back = decode<Order>(bytes);
    REQUIRE(back);
    CHECK(encode(*back) == encode(order));
  }
  CHECK(decode<Gps>(encode(Gps{3, 4}))->lon == 4);
  CHECK(decode<Money>(encode(Money(7)))->cents() == 7);
  CHECK(message_name<Locate>() == "locate");
}

TEST_CASE("adapted types: what a Codec refuses names the field") {
  const auto error_of = [](const auto& fields) { return decode<Order>(encode(fields)).error().message; };
  const auto negative = error_of(std::map<std::string, int>{{"price", -1}});
  CHECK(negative.find("price") != std::string::npos);
  CHECK(negative.find("money is not negative") != std::string::npos);
  CHECK(error_of(std::map<std::string, std::string>{{"id", "x"}}).find("id") != std::string::npos);
}

TEST_CASE("omitted members: a type that omits one is rejected") {
  CHECK(is_rejected<InPadding>());
  CHECK(is_rejected<AmongOthers>());
  CHECK(is_rejected<Private>());
  CHECK(is_rejected<Forgetful>());
}

TEST_CASE("omitted members: whole types, and omissions that are meant, are accepted") {
  CHECK(is_accepted<Order>());
  CHECK(is_accepted<Meant>());
  CHECK(is_accepted<Whole>());
  CHECK(is_accepted<WithArray>());
}

}  // namespace adapted_types_test
