// Who may ask what of a node, what is written down of it, and what is masked.
#include <doctest/doctest.h>

#include "core/config/rights_text.hpp"
#include "core/runtime/admin/admin_verbs.hpp"
#include "tests/unit/runtime/admin/admin_fixture.hpp"

namespace processhub::runtime::admin_rights_test {

using namespace admin_test;

static Json below(const char* parent) { return {{"id", "c2"}, {"type", "counter"}, {"parent", parent}}; }

namespace {

struct Row {
  std::string verb;
  Json args;
  bool read, call, operate, near, far;  // near: operates c*; far: operates x*
};

std::vector<Row> rows() {
  const Json c1{{"id", "c1"}};
  const Json none = Json::object();
  return {
      {"nodes", none, true, true, true, true, true},
      {"list", none, true, true, true, true, true},
      {"tree", none, true, true, true, true, true},
      {"lookup", c1, true, true, true, true, false},
      {"explain/c1", none, true, true, true, true, false},
      {"inspect", none, true, true, true, false, false},
      {"events", {{"child", "c1"}}, true, true, true, false, false},
      {"tap", {{"watcher", 5U}}, false, false, true, false, false},
      {"metadata", c1, false, false, true, true, false},
      {"cast", {{"id", "c1"}, {"message", "add"}}, false, true, false, false, false},
      {"start", {{"specs", {{{"id", "c1"}, {"type", "counter"}}}}}, false, false, true, true, false},
      {"start", {{"specs", {below("c1")}}}, false, false, true, true, false},
      {"start", {{"specs", {below("")}}}, false, false, true, true, false},
      {"start", {{"specs", {below("x1")}}}, false, false, true, false, false},
      {"import", {{"children", {{{"id", "c2"}, {"spec", below("x1")}}}}}, false, false, true, false, false},
      {"stop", {{"ids", {"c1", "x1"}}}, false, false, true, false, false},
      {"stop", {{"prefix", "c1"}}, false, false, true, true, false},
      {"stop", {{"prefix", ""}, {"tag", "red"}}, false, false, true, false, false},
      {"restart", {{"ids", {"c1"}}}, false, false, true, true, false},
      {"entities", {{"prefix", "c/"}}, true, true, true, true, false},
      {"entities", {{"prefix", "c/"}, {"contents", true}}, false, false, true, true, false},
      {"messages", none, true, true, true, true, true},
      {"messages", {{"contents", true}}, false, false, true, false, false},
      {"resolve-message", {{"tag", "1-1"}}, false, false, true, false, false},
      {"resolve-message", {{"tag", "1-1"}, {"id", "c/1"}}, false, false, true, true, false},
      {"retry-messages", {{"ids", {"c/1"}}}, false, false, true, true, false},
      {"drop-messages", {{"ids", {"c/1", "x/1"}}}, false, false, true, false, false},
      {"reset-entity", {{"id", "c/1"}}, false, false, true, true, false},
      {"snapshot", none, false, false, true, false, false},
      {"import-part", none, false, false, true, false, false},
      {"import-all", none, false, false, true, false, false},
      {"store-upgrade", none, false, false, true, false, false},
      {"store-purge", none, false, false, true, false, false},
      {"drain", none, false, false, true, false, false},
      {"drain/c1", none, false, false, true, false, false},
  };
}

}  // namespace

TEST_CASE("admin: a key may do what its rights say, to the children that it reaches") {
  const auto refused = static_cast<int>(ErrorCode::refused);
  const auto may = [&](const Row& row, const std::string& rights, const std::string& ids) {
    FakeHub hub;
    hub.asker =
        std::make_shared<Principal>(Principal{"ops", "10.0.0.7", config::read_rights({rights, ids}).value()});
    const bool done = ask(hub, row.verb, row.args).code != refused;
    CHECK(hub.refusals.size() == (done ? 0U : 1U));
    if (!done) CHECK(hub.changes.empty());
    return done;
  };
  for (const auto& row : rows()) {
    const auto what = row.verb + " " + row.args.dump();
    CAPTURE(what);
    CHECK(may(row, "read", "") == row.read);
    CHECK(may(row, "call", "") == row.call);
    CHECK(may(row, "operate", "") == row.operate);
    CHECK(may(row, "operate", "c") == row.near);
    CHECK(may(row, "operate", "x") == row.far);
    CHECK(may(row, "node", ""));
    CHECK(may(row, "", ""));
  }
}

TEST_CASE("admin: a request without a principal is refused") {
  FakeHub hub;
  hub.asker = nullptr;
  for (const auto& row : rows())
    CHECK(ask(hub, row.verb, row.args).code == static_cast<int>(ErrorCode::refused));
}

TEST_CASE("admin: changes are noted with who asks, what and which children, and nothing else is") {
  FakeHub hub;
  const auto noted = [&](std::string_view verb, const Json& args) {
    hub.changes.clear();
    ask(hub, verb, args);
    std::string out;
    for (const auto& change : hub.changes) {
      out += change.text;
      for (const auto& id : change.ids) out += " " + id;
    }
    return out;
  };
  CHECK(noted("stop", {{"ids", {"c1", "c2"}}}) == "a client: stop c1 c2");
  hub.asker = std::make_shared<Principal>(Principal{"ops", "10.0.0.7", {}});
  CHECK(noted("stop", {{"prefix", "c"}}) == "ops (10.0.0.7): stop prefix=c c1");
  CHECK(noted("stop", {{"tag", "red"}, {"limit", 1U}}) == "ops (10.0.0.7): stop tag=red c1");
  CHECK(noted("stop", {{"prefix", "x"}}) == "ops (10.0.0.7): stop prefix=x");
  CHECK(noted("start", {{"specs", {below("c1")}}}) == "ops (10.0.0.7): start c2");
  CHECK(noted("start", {{"specs", {{{"id", "c3"}, {"type", "counter"}}}}}) == "ops (10.0.0.7): start c3");
  CHECK(noted("migrate", {{"id", "c1"}, {"node", "b"}}) == "ops (10.0.0.7): migrate node=b c1");
  CHECK(noted("metadata", {{"id", "c1"}, {"set", {{"k", "v"}}}}) == "ops (10.0.0.7): metadata c1");
  CHECK(noted("drop-messages", {{"ids", {"c/1"}}}) == "ops (10.0.0.7): drop-messages c/1");
  CHECK(noted("drain", Json::object()) == "ops (10.0.0.7): drain");
  for (const char* verb : {"metadata", "lookup", "list", "call", "cast", "tap", "records"})
    CHECK(noted(verb, {{"id", "c1"}}).empty());
}

TEST_CASE("admin: what is masked is shown by no tool, at any depth") {
  FakeHub hub;
  hub.child.spec.args =
      Payload(std::map<std::string, std::map<std::string, int>>{{"db", {{"password", 1}, {"port", 2}}}});
  hub.child.spec.metadata = {{"password", "x"}, {"k", "v"}};
  hub.hidden = {"password"};
  for (const auto& found :
       {ask(hub, "lookup", {{"id", "c1"}}).body, ask(hub, "explain/c1", Json::object()).body,
        ask(hub, "list", {{"specs", true}}).body.at(0)}) {
    CHECK(found.at("spec").at("args") == Json{{"db", {{"password", "***"}, {"port", 2}}}});
    CHECK(found.at("metadata") == Json{{"password", "***"}, {"k", "v"}});
  }
  CHECK(ask(hub, "metadata", {{"id", "c1"}}).body.at("password") == "x");  // to be changed and set again
  hub.hidden = {"args"};
  CHECK(ask(hub, "lookup", {{"id", "c1"}}).body.at("spec").at("args") == "***");
}

namespace {
struct Login {
  std::string user{};
  std::string password{};
  PROCESSHUB_FIELDS(user, password)
};
}  // namespace

TEST_CASE("admin: fields of args from a C++ program are masked by name") {
  FakeHub hub;
  hub.child.spec.args = std::vector{Login{"ada", "secret"}};
  hub.hidden = {"password"};
  CHECK(ask(hub, "lookup", {{"id", "c1"}}).body.at("spec").at("args").dump() == R"([["ada","***"]])");
}

TEST_CASE("admin: a change that arrives after its deadline is not made") {
  FakeHub hub;
  hub.deadline = Time(1);
  CHECK(ask(hub, "restart", {{"id", "c1"}}).code == static_cast<int>(ErrorCode::timeout));
  CHECK(ask(hub, "stop", {{"ids", {"c1"}}}).code == static_cast<int>(ErrorCode::timeout));
  CHECK((hub.restarted.empty() && hub.stopped.empty()));
  CHECK(ask(hub, "lookup", {{"id", "c1"}}).code == 0);
}

TEST_CASE("admin: a spec is compared with what lookup shows of it") {
  using Args = std::map<std::string, std::vector<int>>;
  FakeHub hub;
  hub.child.spec.args = Payload(Args{{"password", {1}}, {"ports", {2, 3}}});
  hub.child.spec.metadata = {{"k", "v"}};
  hub.hidden = {"password"};
  const auto shown = bytes_of(ask(hub, "lookup", {{"id", "c1"}}).body);
  const auto runs_with = [&](const auto& edit) {
    auto spec = hub.child.spec;
    edit(spec);
    return runs_as(spec, shown);
  };
  CHECK(runs_with([](ChildSpec&) {}));
  CHECK(runs_with([](ChildSpec& s) { s.metadata.clear(); }));
  CHECK(runs_with([](ChildSpec& s) { s.args = Payload(Args{{"password", {9}}, {"ports", {2, 3}}}); }));
  CHECK_FALSE(runs_with([](ChildSpec& s) { s.args = Payload(Args{{"password", {1}}, {"ports", {2}}}); }));
  CHECK_FALSE(runs_with([](ChildSpec& s) { s.args = Payload(Args{{"ports", {2, 3}}}); }));
  CHECK_FALSE(runs_with([](ChildSpec& s) { s.metadata = {{"k", "w"}}; }));
  CHECK_FALSE(runs_with([](ChildSpec& s) { s.type = "other"; }));
  CHECK_FALSE(runs_with([](ChildSpec& s) { s.durable = true; }));
}

}  // namespace processhub::runtime::admin_rights_test
