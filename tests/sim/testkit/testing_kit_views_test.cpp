// Views, their queries, and the expiry of entities.
#include <cmath>

#include "core/api/views.hpp"
#include "tests/sim/testkit/testing_kit_orders.hpp"

namespace testing_kit_views_test {

using namespace order_test;

void fill(Market& market) {
  REQUIRE(market.call("order/1", Set{{"ada", Status::open, 5, 0.5}}));
  REQUIRE(market.call("order/2", Set{{"5", Status::paid, 5, 2.0}}));
  REQUIRE(market.call("order/3", Set{{"ada", Status::open, 7}}));
  REQUIRE(market.call("order/4", Set{{"ada", Status::archived, 7}}));
}

Ids ids_of(Market& market, const ph::FindRequest& request) {
  Ids ids;
  const auto page = ph::json_of(
      market.cluster.call_raw("a", ph::find_id("order"), ph::kFindMessage, ph::encode(request)).value());
  for (const auto& row : page.at("rows")) ids.push_back(row.at("id"));
  return ids;
}
Ids outdated(Market& market) {
  return ids_of(market, {.type = "order", .form = ph::FindRequest::Form::outdated});
}

TEST_CASE("views: filters find dormant entities, and activate none") {
  Market market;
  fill(market);
  market.cluster.run_for(5s);
  CHECK(market.found() == Ids{"order/1", "order/2", "order/3"});
  CHECK(market.found<ph::NoView>().size() == 4);
  CHECK(market.found({.equal = {{"status", "open"}}}) == Ids{"order/1", "order/3"});
  CHECK(market.found<ph::NoView>({.equal = {{"status", Status::open}, {"cents", 7}}}) == Ids{"order/3"});
  CHECK(market.found({.equal = {{"customer", "5"}, {"cents", "5"}, {"rate", 2.0}}}) == Ids{"order/2"});
  CHECK(market.found({.equal = {{"rate", nullptr}}}) == Ids{"order/3"});
  CHECK(market.found({.equal = {{"customer", "' OR 1=1 --"}}}).empty());
  const auto page = market.cluster.find<OrderView>("b", "order", {.limit = 2}).value();
  CHECK(page.rows.at(1).view.status == Status::paid);
  CHECK(market.found({.after = page.next}) == Ids{"order/3"});
  CHECK(market.cluster.find<ShortView>("b", "order", {.limit = 3}).value().next.empty());
  CHECK(market.outside.starts == 4);
}

TEST_CASE("views: a mistake in a query is an error that names it") {
  Market market;
  const auto error = [&](std::string_view type, const ph::FindOptions& options) {
    return market.cluster.find<OrderView>("client", type, options).error().message;
  };
  CHECK(error("ordre", {}) == "find: no node has the type 'ordre'");
  CHECK(error("order", {.equal = {{"state", 1}}}).starts_with("find: the view lacks the field 'state'"));
  CHECK(error("order", {.equal = {{"status", "opne"}}})
            .starts_with("find: the field 'status' cannot equal 'opne'"));
  CHECK(error("order", {.limit = 1'001}).starts_with("find: limit"));
  market.cluster.cut_store();
  CHECK(error("order", {}).ends_with("unavailable"));
}

TEST_CASE("views: an erase deletes the row, of a child too") {
  Market market;
  fill(market);
  market.start_tab("tab-1");
  REQUIRE(market.call("tab-1", Add{3}));
  CHECK(market.found({.equal = {{"cents", 3}}}, "tab") == Ids{"tab-1"});
  REQUIRE(market.cluster.erase("a", {"order/1", "tab-1"}));
  REQUIRE(market.call("order/2", Set{{.status = Status::archived}}));
  CHECK(market.found() == Ids{"order/3"});
  CHECK(market.found({}, "tab").empty());
}

TEST_CASE("views: a worker finds its own changes, and a node without the class passes a query on") {
  Market market;
  fill(market);
  CHECK(market.call("order/1", CountOpen{}).value() == 1);
  market.cluster.add_node("d", {}, {});
  REQUIRE(market.cluster.settle());
  CHECK(market.cluster.find<OrderView>("d", "order").value().rows.size() == 3);
}

TEST_CASE("views: one that throws or is too large fails the turn") {
  Market market;
  fill(market);
  CHECK(market.call("order/1", Add{-9}, "k").error().code == ph::ErrorCode::worker_crashed);
  CHECK(market.call("order/1", Set{{std::string(ph::kMaxViewBytes, 'x')}}).error().code ==
        ph::ErrorCode::invalid);
  CHECK(market.call("order/1", Add{1}, "k").value() == 6);
  CHECK(market.found({.equal = {{"cents", 6}}}) == Ids{"order/1"});
}

struct Odd {
  std::string text{};
  std::vector<double> numbers{};
  std::map<int, Status> by_number{};
  std::vector<char> bytes{};
  std::uint64_t large = 0;
  PROCESSHUB_FIELDS(text, numbers, by_number, bytes, large)
};

TEST_CASE("views: what JSON cannot hold is replaced or tagged, and is read back") {
  const ph::ViewType type({.shape = &ph::detail::shape_of<Odd>});
  const Odd odd{std::string("a\0\xffé", 5), {NAN, 1.5}, {{1, Status::paid}}, {'\0', 'b'}, UINT64_MAX};
  const auto json = type.to_json(ph::encode_named(odd));
  CHECK(json ==
        R"({"by_number":{"ph.map":[[1,"paid"]]},"bytes":{"ph.hex":"c4020062"},"large":18446744073709551615,)"
        "\"numbers\":[null,1.5],\"text\":\"a\uFFFD\uFFFDé\"}");
  const auto back = ph::decode<Odd>(ph::bytes_of_tagged(type.from_json(json, {}, true))).value();
  CHECK(std::isnan(back.numbers.at(0)));
  CHECK((back.by_number == odd.by_number && back.bytes == odd.bytes && back.large == odd.large));
}

struct Priced {
  float price = 0;
  PROCESSHUB_FIELDS(price)
};

TEST_CASE("views: a float is stored and found as people write it") {
  const ph::ViewType type({.shape = &ph::detail::shape_of<Priced>});
  CHECK(type.to_json(ph::encode_named(Priced{19.99F})) == R"({"price":19.99})");
  for (const auto& condition : {ph::FieldEquals{"price", 19.99F}, {"price", 19.99}, {"price", "19.990"}})
    CHECK(type.wanted_value(condition, {}).value().dump() == "19.99");
}

TEST_CASE("views: a client sees no masked field, and a caller only the ids that it reaches") {
  Market market({.masked = {"customer", "cents"}});
  fill(market);
  const auto view = market.cluster.find<OrderView>("client", "order").value().rows.at(0).view;
  CHECK((view.customer == "***" && view.cents == 0 && view.rate == 0.5));
  CHECK(market.cluster.find("client", "order", {.equal = {{"cents", 5}}}).error().code ==
        ph::ErrorCode::refused);
  CHECK(market.cluster.find("a", "order", {.equal = {{"cents", 5}}}).value().rows.size() == 2);
  for (const auto form : {ph::FindRequest::Form::json, ph::FindRequest::Form::ids}) {
    CHECK(ids_of(market, {.type = "order", .form = form, .ids = {"order/3", "x", "order/1", "order/1"}}) ==
          Ids{"order/1", "order/3"});
    CHECK(ids_of(market, {.type = "order", .form = form, .ids = {"x"}}).empty());
  }
}

TEST_CASE("views: a rollback leaves no wrong row, and a rebuild brings the rows back") {
  Market market;
  fill(market);
  market.start_tab("tab-1");
  CHECK(outdated(market).empty());
  market.restart_all(market.types<1>());
  for (const auto* id : {"order/1", "tab-1"}) REQUIRE(market.call(id, Add{1}));
  REQUIRE(market.call("order/5", Add{-1}));
  market.restart_all(market.types<2>());
  REQUIRE(market.call("order/2", Add{1}));
  market.restart_all(market.types());
  CHECK(market.found() == Ids{"order/2", "order/3"});
  CHECK(outdated(market) == Ids{"order/1", "order/2", "order/5"});
  for (const auto* id : {"order/1", "order/2", "order/none"})
    CHECK(market.cluster.call_raw("client", id, ph::kRebuildView, {}, 30s));
  CHECK(market.cluster.call_raw("client", "order/5", ph::kRebuildView, {}, 30s)
            .error()
            .message.ends_with("a negative order"));
  CHECK(market.total("order/5") == -1);
  CHECK(outdated(market) == Ids{"order/5"});
  CHECK(market.found({.equal = {{"cents", 6}}}) == Ids{"order/1", "order/2"});
  CHECK(market.found({.equal = {{"status", "open"}}}, "tab") == Ids{"tab-1"});
  CHECK(market.cluster.stored_entities().size() == 5);
}

TEST_CASE("views: the kit reports a view that depends on more than the state") {
  Market market;
  market.restart_all(market.types<2>());
  fill(market);
  CHECK(market.cluster.check());
  market.outside.surcharge = 1;
  CHECK_FALSE(market.cluster.check());
  CHECK(market.cluster.violations().at(0).invariant == "I30");
}

TEST_CASE("expiry: only an unchanged entity for which nothing waits is erased") {
  Market market({.send_attempts = 1});
  for (const auto* id : {"order/1", "quote/dead", "quote/delayed", "quote/idle", "quote/read", "quote/used"})
    REQUIRE(market.call(id, Add{1}));
  REQUIRE(market.call("quote/reminded", Remind{}));
  REQUIRE(market.cluster.send("a", "quote/delayed", Add{1}, {.after = 1h}));
  REQUIRE(market.cluster.send("a", "quote/dead", Add{-5}));
  market.cluster.run_for(8s);
  CHECK(market.cluster.stored_entities().size() == 7);
  REQUIRE(market.call("quote/used", Add{1}));
  CHECK(market.total("quote/read") == 1);
  market.cluster.run_for(8s);
  const Ids left{"quote/dead", "quote/delayed", "quote/reminded", "quote/used"};
  CHECK(market.found({}, "quote") == left);
  CHECK(market.found<ph::NoView>({}, "quote") == left);
  CHECK(market.total("order/1") == 1);
  CHECK(market.call("quote/idle", Add{3}).value() == 3);
}

TEST_CASE("expiry: nothing is erased while the nodes disagree about it") {
  Market market;
  market.cluster.add_node("d", {}, market.types(std::nullopt));
  REQUIRE(market.cluster.settle());
  REQUIRE(market.call("quote/1", Add{1}));
  market.cluster.run_for(20s);
  CHECK(market.cluster.stored_entities() == Ids{"quote/1"});
  REQUIRE(market.cluster.leave("d"));  // it may only be restarting
  market.cluster.run_for(20s);
  CHECK(market.cluster.stored_entities() == Ids{"quote/1"});
  market.cluster.restart("d", market.types());
  market.cluster.run_for(5s);
  CHECK(market.cluster.stored_entities().empty());
}

}  // namespace testing_kit_views_test
