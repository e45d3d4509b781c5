// gateway_json = lossless: every field type goes through JSON and back, as JavaScript would handle it.
#include <bit>
#include <cmath>
#include <random>
#include <set>
#include <unordered_map>
#include <variant>

#include "tests/unit/gateway/gateway_fixture.hpp"

namespace processhub::hub_test::lossless_json_test {

using namespace gateway_fixture;
namespace chrono = std::chrono;

enum class Wide : std::int64_t { zero, one };
struct Plain {
  std::int64_t x = 0;
  MSGPACK_DEFINE(x)
};
struct Point {
  std::int64_t x = 0;
  std::string label{};
  PROCESSHUB_FIELDS(x, label)
  auto operator<=>(const Point&) const = default;
};
struct Scalars {
  bool flag = false;
  std::int8_t tiny = 0;
  std::uint32_t count = 7;
  std::int64_t id = -1;
  std::uint64_t hash = 0;
  float ratio = 0;
  double exact = 0;
  std::string text{};
  std::vector<char> bytes{};
  Size size{};
  Wide wide{};
  chrono::milliseconds delay{};
  chrono::nanoseconds brief{};
  chrono::sys_seconds day{};
  chrono::system_clock::time_point at{};
  PROCESSHUB_FIELDS(flag, tiny, count, id, hash, ratio, exact, text, bytes, size, wide, delay, brief, day, at)
};
struct Everything {
  Scalars scalars{};
  std::optional<std::int64_t> maybe{};
  std::variant<std::int64_t, std::string, Point> one_of{};
  std::vector<std::optional<Point>> list{};
  std::array<std::uint64_t, 2> two{};
  std::set<Point> set{};
  std::pair<double, std::vector<char>> pair{};
  std::tuple<bool, chrono::seconds, Point> tuple{};
  std::map<std::string, std::int64_t> by_text{};
  std::unordered_map<std::string, Point> hashed{};
  std::map<std::int64_t, Size> by_number{};
  std::map<bool, std::map<Size, std::map<chrono::sys_seconds, int>>> by_others{};
  std::map<std::vector<char>, int> by_bytes{};
  std::map<Point, std::string> by_record{};
  std::multimap<int, int> repeated{};
  Plain plain{};
  PROCESSHUB_FIELDS(scalars, maybe, one_of, list, two, set, pair, tuple, by_text, hashed, by_number,
                    by_others, by_bytes, by_record, repeated, plain)
};

struct Labels {
  std::map<std::int64_t, Point> by_number{};
  PROCESSHUB_FIELDS(by_number)
};

struct Box : Worker {
  static void handlers(Handlers<Box>& h) {
    h.on<&Box::put>().on<&Box::get>().on<&Box::scalars>().view<&Box::view>();
  }
  void put(const Everything& message) { content = message; }
  Everything get(const Get& /*message*/) const { return content; }
  Scalars scalars(const Scalars& message) { return content.scalars = message; }
  Labels view() const { return {{{7, {content.scalars.id, "x"}}}}; }
  Everything& state() { return content; }
  Everything content{};
};

class Generator {
 public:
  explicit Generator(std::uint64_t seed) : random_(seed) {}

  Everything everything() {
    Everything made{.scalars = scalars(), .two = {natural(), natural()}, .pair = {real(), bytes()}};
    made.tuple = {below(2) == 0, chrono::seconds(integer()), point()};
    made.plain.x = integer();
    if (below(2) == 0) made.maybe = integer();
    if (below(2) == 0) made.one_of = text();
    if (below(2) == 0) made.one_of = point();
    made.hashed[text()] = point();  // the order of several would differ
    for (auto count = below(4); count > 0; --count) {
      made.list.push_back(below(2) == 0 ? std::optional(point()) : std::nullopt);
      made.set.insert(point());
      made.by_text[text()] = integer();
      made.by_number[integer()] = size();
      made.by_others[below(2) == 0][size()][chrono::sys_seconds(chrono::seconds(integer()))] = 1;
      made.by_bytes[bytes()] = 2;
      made.by_record[point()] = text();
      made.repeated.emplace(below(2), below(9));
    }
    return made;
  }

 private:
  std::uint64_t below(std::uint64_t limit) { return random_() % limit; }
  std::uint64_t natural() { return (below(8) == 0 ? UINT64_MAX : random_()) >> below(64); }
  std::int64_t integer() { return static_cast<std::int64_t>(below(2) == 0 ? natural() : ~natural()); }
  Size size() { return static_cast<Size>(below(7)); }
  Point point() { return {integer(), text()}; }
  double real() {
    const std::array special{0.0, 0.1, 1e300, 5e-324, HUGE_VAL, -HUGE_VAL, std::nan(""), 9007199254740994.0};
    const auto any = std::bit_cast<double>(random_());
    return below(2) == 0 || std::isnan(any) ? special.at(below(special.size())) : any;
  }
  std::string text() {
    const std::array parts{"a",      "\"",     "\\",     "\n", "\xf0\x9f\x98\x80", "\xff", "17",
                           "ph.map", "ph.int", "ph.hex", "NaN"};
    std::string made;
    for (auto count = below(3); count > 0; --count) made += parts.at(below(parts.size()));
    return below(9) == 0 ? made + '\0' : made;
  }
  std::vector<char> bytes() {
    std::vector<char> made(below(5));
    for (auto& byte : made) byte = static_cast<char>(random_());
    return made;
  }
  Scalars scalars() {
    const auto ratio = std::bit_cast<float>(static_cast<std::uint32_t>(random_()));
    return {below(2) == 0,
            static_cast<std::int8_t>(random_()),
            static_cast<std::uint32_t>(natural()),
            integer(),
            natural(),
            std::isnan(ratio) ? 0.1F : ratio,
            real(),
            text(),
            bytes(),
            size(),
            static_cast<Wide>(integer()),
            chrono::milliseconds(integer()),
            chrono::nanoseconds(integer()),
            chrono::sys_seconds(chrono::seconds(integer())),
            chrono::system_clock::time_point(chrono::nanoseconds(integer()))};
  }

  std::mt19937_64 random_;
};

/// Each number is a double there.
void pass_through_javascript(Json& json) {
  if (json.is_number_integer() && std::abs(json.get<double>()) >= 0x1p53) json = json.get<double>();
  if (json.is_structured())
    for (auto& part : json) pass_through_javascript(part);
}

struct Boxes : Port {
  Boxes()
      : Port([](HubConfig& c) { c.gateway_json = "lossless", c.gateway_rate = 0; }, {},
             WorkerTypes().entity<Box>("box", {.durable = false})) {}
};

TEST_CASE("lossless JSON: every field type comes back as it was") {
  Boxes port;
  for (std::uint64_t seed = 1; seed <= 300; ++seed) {
    const auto value = Generator(seed).everything();
    REQUIRE(port.hub->call<void>("box/from", value).get());
    auto json = port.json("POST /v1/call/box/from/get");
    pass_through_javascript(json);
    const auto answer = port.ask("POST /v1/call/box/to/everything", json.dump());
    INFO("seed ", seed, ": ", json.dump(), "\n", answer);
    REQUIRE(status_of(answer) == 200);
    REQUIRE(encode(port.hub->call<Everything>("box/to", Get{}).get().value()) == encode(value));
  }
}

TEST_CASE("lossless JSON: the forms are protobuf's, and what would change a value is refused") {
  const Boxes port;
  CHECK(port.json("POST /v1/call/box/1/scalars", R"({"id": 5, "count": "9", "hash": "18446744073709551615",
      "ratio": 0.1, "exact": "-Infinity", "bytes": "_w", "size": 5, "delay": "-1.5s",
      "day": "2027-01-15T09:00:00+01:00", "at": "1969-12-31T23:59:59.999999999Z"})") ==
        Json::parse(R"({"flag": false, "tiny": 0, "count": 9, "id": "5", "hash": "18446744073709551615",
      "ratio": 0.1, "exact": "-Infinity", "text": "", "bytes": "/w==", "size": "large", "wide": "zero",
      "delay": "-1.500s", "brief": "0s", "day": "2027-01-15T08:00:00Z", "at": "1969-12-31T23:59:59.999999999Z"})"));
  for (const auto& [field, value] :
       std::vector<std::pair<std::string, std::string>>{{"id", "1e18"},
                                                        {"id", R"("9223372036854775808")"},
                                                        {"hash", R"("-1")"},
                                                        {"tiny", "128"},
                                                        {"ratio", "1e39"},
                                                        {"bytes", R"("!")"},
                                                        {"delay", "5"},
                                                        {"delay", R"("0.0001s")"},
                                                        {"day", R"("2027-01-15T08:00:00.5Z")"},
                                                        {"day", R"("2027-02-30T08:00:00Z")"},
                                                        {"day", R"("2027-01-15T08:00:00")"},
                                                        {"at", R"("2400-01-01T00:00:00Z")"}}) {
    const auto body = ("{\"" + field).append("\": ").append(value).append("}");
    const auto answer = port.ask("POST /v1/call/box/1/scalars", body);
    CHECK_MESSAGE((status_of(answer) == 400 && has(answer, field + ": ")), body, "\n", answer);
  }
}

TEST_CASE("lossless JSON: a message for a child that does not exist yet, and a view with a map of structs") {
  Boxes port;
  CHECK(status_of(port.ask("POST /v1/send/late/scalars", R"({"id": "5", "bytes": "/wA="})")) == 202);
  CHECK(status_of(port.ask("POST /v1/send/late/unknown", R"({"bytes": "/wA="})")) == 400);
  CHECK(status_of(port.ask("POST /v1/call/late/unknown", R"({"bytes": "/wA="})")) == 404);
  REQUIRE(port.hub->start_child({.id = "late", .type = "box", .durable = true}).get());
  CHECK(eventually(
      [&] { return port.json("POST /v1/call/late/get").at("/scalars/bytes"_json_pointer) == "/wA="; }));
  CHECK(port.json("GET /v1/views/box").at("/rows/0/view/by_number"_json_pointer) ==
        Json::parse(R"({"7": {"x": "5", "label": "x"}})"));
}

TEST_CASE("lossless JSON: openapi.json has operation ids, named schemas, formats and defaults") {
  const auto document = Boxes().json("GET /v1/openapi.json");
  std::set<std::string> ids;
  for (const auto& path : document.at("paths"))
    for (const auto& operation : path)
      if (operation.is_object()) CHECK(ids.insert(operation.at("operationId").get<std::string>()).second);
  const auto flat = document.flatten();
  for (const auto& item : flat.items())
    if (const auto& value = item.value(); item.key().ends_with("/$ref"))
      CHECK_MESSAGE(document.contains(Json::json_pointer(value.get<std::string>().substr(1))), value);
  const auto& schemas = document.at("components").at("schemas");
  const auto& fields = schemas.at("Scalars").at("properties");
  CHECK(fields.at("id") == Json{{"type", "string"}, {"format", "int64"}, {"default", "-1"}});
  CHECK(fields.at("at").at("format") == "date-time");
  CHECK(fields.at("size").at("$ref") == "#/components/schemas/Size");
  CHECK(schemas.at("/Item/properties/extras/items/$ref"_json_pointer) == "#/components/schemas/Item");
}

}  // namespace processhub::hub_test::lossless_json_test
