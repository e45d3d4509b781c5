// What an export reads of a store.
#include "core/runtime/admin/admin_verbs.hpp"

#include <doctest/doctest.h>

#include <limits>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "core/protocol/children/stored_spec.hpp"
#include "core/store/referee.hpp"
#include "core/worker/durable/record.hpp"
#include "processhub/worker.hpp"
#include "tests/unit/runtime/admin/admin_fixture.hpp"

namespace processhub::admin_store_test {
namespace {

using runtime::admin_test::FakeHub;
using Json = processhub::Json;

struct Drawer {
  std::int64_t total = 0;
  double rate = 0;
  PROCESSHUB_FIELDS(total, rate)
};

struct Bill {
  std::int64_t cents = 0;
  PROCESSHUB_FIELDS(cents)
};

struct Till : Worker {
  static void handlers(Handlers<Till>& h) { h.on<&Till::bill>(); }
  void bill(const Bill& m) { drawer.total += m.cents; }
  Drawer& state() { return drawer; }
  Drawer drawer;
};

/// Nothing of it fits into plain JSON.
struct Odd {
  std::map<int, Bill> by_number{};
  std::multimap<std::string, int> repeated{};
  std::map<std::string, int> like_a_tag{};
  std::vector<unsigned char> bytes{};
  std::string latin1{};
  double limit = 0;
  PROCESSHUB_FIELDS(by_number, repeated, like_a_tag, bytes, latin1, limit)
};

struct OddTill : Worker {
  static void handlers(Handlers<OddTill>& /*none*/) {}
  Odd& state() { return odd; }
  Odd odd;
};

class StoreInMemory final : public store::Store {
 public:
  void ask_any(store::Request request, Then then) override { then(referee_.judge(request, {})); }
  std::string id() const override { return "memory"; }
  void close() override {}

  void add(const std::string& child, bool ended, const Bytes& state = "1") {
    const Uid uid{NodeId::of("a", 1), referee_.rows().size() + 1};
    const Generation first{1, 0, uid.origin};
    const protocol::SharedSpec spec(ChildSpec{.id = child, .type = "till", .durable = true});
    referee_.judge(store::Claim{uid, child, protocol::stored_spec({uid, spec}), first}, {});
    const auto record =
        std::make_shared<const Bytes>(runtime::encode_record({.state = state, .ended = ended}));
    REQUIRE(referee_.judge(store::Save{uid, first, 1, record}, {}).outcome == store::Outcome::done);
  }

 private:
  store::Referee referee_{};
};

TEST_CASE("messages: a hub without classes masks their bodies, and drops only what is named in full") {
  StoreInMemory store;
  FakeHub hub;
  hub.its_store = &store;
  hub.has_types = false;
  hub.hidden = {"cents"};
  const store::Message sent{"till/1", 0, "1-1", "bill", encode_named(Bill{5})};
  store.ask(store::Send{1, 1, 0, std::make_shared<const store::Message>(sent), 10},
            [](const store::Answer&) {});
  const auto listed = ask(hub, "messages", {{"contents", true}}).body.at("messages").at(0);
  CHECK(listed.at("body").at("cents") == "***");
  const auto drop = [&](const std::string& id, const auto& number) {
    return ask(hub, "drop-messages", {{"ids", {id}}, {"tags", {"1-1"}}, {"numbers", std::vector{number}}});
  };
  const auto number = listed.at("number").get<std::uint64_t>();
  for (const auto& bad : {drop("", number), drop("till/1", 0), drop("till/1", -1)})
    CHECK(bad.code == static_cast<int>(ErrorCode::invalid));
  CHECK(drop("till/2", number).body.at("messages") == 0);
  CHECK(drop("till/1", number).body.at("messages") == 1);
}

TEST_CASE("export: children that have ended are left out, wherever they stand in its pages") {
  const std::string ids = "abcdef";
  for (unsigned ended = 0; ended < 1U << ids.size(); ++ended) {
    CAPTURE(ended);
    StoreInMemory store;
    FakeHub hub;
    hub.its_store = &store;
    std::string living;
    for (std::size_t i = 0; i < ids.size(); ++i) {
      const bool ends = (ended >> i & 1U) != 0;
      store.add({ids[i]}, ends);
      if (!ends) living += ids[i];
    }
    std::string exported;
    std::string after;
    for (bool more = true; more;) {
      processhub::Json page;
      runtime::read_records(hub, after, 2,
                            [&](const auto& answer) { page = processhub::json_of(answer.body); });
      more = page.at("more");
      REQUIRE((!more || !page.at("children").empty()));
      for (const auto& child : page.at("children")) {
        after = child.at("id");
        exported += after;
      }
    }
    CHECK(exported == living);
  }
}

TEST_CASE("export: a typed state is readable JSON, and the export is written to the audit log") {
  StoreInMemory store;
  store.add("a", false, encode_named(Drawer{5, 0.5}));
  FakeHub hub;
  hub.its_store = &store;
  hub.types.add<Till>("till");
  const auto page = ask(hub, "records", Json::object()).body;
  CHECK(page.at("children").at(0).at("state") == Json{{"total", 5}, {"rate", 0.5}});
  REQUIRE(hub.changes.size() == 1);
  CHECK(hub.changes[0].text.find("export") != std::string::npos);
}

TEST_CASE("export: what JSON cannot hold is tagged, and an import restores it") {
  const Odd odd{{{7, {5}}},      {{"a", 1}, {"a", 2}},
                {{"ph.map", 1}}, {0, 255},
                "K\xf6ln",       std::numeric_limits<double>::infinity()};
  StoreInMemory store;
  store.add("a", false, encode_named(odd));
  FakeHub hub;
  hub.its_store = &store;
  hub.types.add<OddTill>("till");
  const auto line = Json::parse(ask(hub, "records", Json::object()).body.at("children").at(0).dump());
  CHECK(line.at("state_tagged").at("by_number") == Json::parse(R"({"ph.map": [[7, {"cents": 5}]]})"));

  StoreInMemory other;
  hub.its_store = &other;
  CHECK(runtime::first_mistake(hub, Json::array({line}), false).is_null());
  runtime::import_records(&other, Json::array({line}), [](const auto& answer) { CHECK(answer.code == 0); });
  other.ask(store::Read{"a", 1}, [&](const store::Read::Answer& read) {
    const auto state = runtime::decode_record(*read.rows.at(0).record).value().state;
    CHECK(encode(decode<Odd>(state).value()) == encode(odd));
  });

  for (const auto* bad : {R"({"ph.map": [[1]]})", R"({"ph.hex": 1})", R"({"ph.hex": "92"})",
                          R"({"ph.hex": "1g"})", R"({"ph.hex": "011"})"})
    CHECK_THROWS(processhub::bytes_of_tagged(Json::parse(bad)));
}

TEST_CASE("import: a misspelt field is found before anything is stored") {
  FakeHub hub;
  hub.types.add<Till>("till");
  const auto mistake = [&](const Json& state, bool lenient) {
    const Json record{
        {"id", "a"}, {"spec", {{"id", "a"}, {"type", "till"}, {"durable", true}}}, {"state", state}};
    return runtime::first_mistake(hub, Json::array({record}), lenient);
  };
  CHECK(mistake({{"total", 5}}, false).is_null());
  CHECK(mistake({{"total", 5}, {"rate", 1}, {"dropped", 1}}, false).is_null());
  CHECK(mistake({{"totl", 5}}, false).at("error").get<std::string>().find("totl") != std::string::npos);
  CHECK(mistake({{"total", 5}, {"totl", 5}, {"rate", 1}}, true).is_null());
  CHECK_FALSE(mistake({{"totl", 5}, {"rate", 1}}, true).is_null());  // it looks renamed
  CHECK_FALSE(mistake({{"totl", 5}}, true).is_null());               // no worker could load it
  CHECK_FALSE(mistake({{"total", "five"}}, true).is_null());
}

TEST_CASE("import: a reminder that its handler would refuse is found before anything is stored") {
  FakeHub hub;
  hub.types.add<Till>("till");
  const auto mistake = [&](const char* message, const Json& body) {
    const Json record{{"id", "a"},
                      {"spec", {{"id", "a"}, {"type", "till"}, {"durable", true}}},
                      {"state", Json::object()},
                      {"reminders", {{{"name", "r"}, {"due_us", 1}, {"message", message}, {"body", body}}}}};
    const auto found = runtime::first_mistake(hub, Json::array({record}), false);
    return found.is_null() ? std::string() : found.at("error").get<std::string>();
  };
  CHECK(mistake("bill", {{"cents", 5}}).empty());
  CHECK(mistake("bill", processhub::json_of(detail::encode_labelled(Bill{5}))).empty());
  CHECK(mistake("blil", {{"cents", 5}}) == "reminders: the class has no handler for 'blil'");
  CHECK(mistake("bill", {{"cnets", 5}}).ends_with("unknown field 'cnets'; there are: cents"));
  CHECK(mistake("bill", Json::array({"five"})).starts_with("reminder 'r': payload does not fit"));
}

}  // namespace
}  // namespace processhub::admin_store_test
