// Each row of the first table in docs/reference/limits.md is tried with a little more than it allows.
#include <doctest/doctest.h>

#include <fstream>
#include <functional>
#include <map>
#include <optional>
#include <string>

#include "tests/support/temporary_directory.hpp"
#include "tests/unit/runtime/full_node.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"
#include "tests/unit/runtime/limits_table.hpp"

namespace processhub::hub_test::limits_test {
namespace {

std::string text(std::size_t size) { return std::string(size, 'x'); }

template <class T>
Error error_of(const Result<T>& result) {
  return result ? Error{ErrorCode::unknown, "no error"} : result.error();
}

/// Of a file with this line.
Error of_file(const std::string& line) { return error_of(HubConfig::from_text(line + "\n")); }

Error of_large_file() {
  const TemporaryDirectory folder;
  std::ofstream(folder / "a.ini") << std::string((32U << 20) + 1, '\n');
  return error_of(HubConfig::from_file(folder / "a.ini"));
}

/// ClientCore calls each end before the greeting `refused`.
Error of_client_too_many() {
  FullNode node;
  LateClient client(node);
  client.turn();
  return client.failure();
}

/// Handles nothing before it may.
struct Sleeper : Worker {
  static void handlers(Handlers<Sleeper>& h) { h.on<&Sleeper::add>(); }
  void add(const Add&) {
    REQUIRE(eventually([] { return awake.load(); }));
  }
  static inline std::atomic<bool> awake{false};
};

Error of_full_mailbox() {
  auto hub = Hub::start(config(), WorkerTypes{}.add<Sleeper>("sleeper"));
  REQUIRE(hub);
  REQUIRE(*hub->start_child({.id = "s", .type = "sleeper"}).get());
  for (int i = 0; i <= 100'000; ++i) CHECK(hub->cast("s", Add{1}));
  auto out = error_of(hub->call_raw("s", "add", encode(Add{1}), 5s, true).get());
  Sleeper::awake = true;
  return out;
}

/// Keeps the last text, and says it again.
struct Note : Worker {
  static void handlers(Handlers<Note>& h) { h.on<&Note::write>().on<&Note::add>().on<&Note::length>(); }
  Total length(const Get&) const { return {static_cast<std::int64_t>(last.other.size())}; }
  AskFor add(const Add& m) const { return {text(static_cast<std::size_t>(m.by))}; }
  AskFor& state() { return last; }
  AskFor write(const AskFor& m) { return last = m; }
  AskFor last{};
};

/// A node with the child "note", and a client of it.
struct Served {
  explicit Served(HubConfig options = config()) {
    options.listen = "tcp://127.0.0.1:0";
    hub.emplace(std::move(Hub::start(options, WorkerTypes{}.add<Note>("note")).value()));
    REQUIRE(hub->ensure_child({.id = "note", .type = "note", .durable = !options.store.empty()}).get());
    client.emplace(std::move(Client::connect({.nodes = {hub->endpoint()}}).value()));
  }
  std::optional<Hub> hub{};
  std::optional<Client> client{};
};

Error of_large_message() {
  Served node;
  const auto by_name = error_of(node.client->call_raw("note", text(65U << 20), "").get());
  auto by_body = error_of(node.client->call_raw("note", "write", text(65U << 20)).get());
  CHECK(by_name.code == by_body.code);
  CHECK(error_of(node.client->cast_raw("note", "write", text(65U << 20))).code == by_body.code);
  CHECK(error_of(node.client->broadcast_raw("tag", "write", text(65U << 20))).code == by_body.code);
  return by_body;
}

Error of_stray_values() {
  const auto nils = encode(std::vector<std::optional<int>>(1U << 20));
  return error_of(Served().client->call_raw("note", "ph.send", nils).get());
}

Error of_large_state() {
  const TemporaryDirectory folder;
  auto options = config();
  options.store = "sqlite:" + std::string(folder / "store.db");
  return error_of(Served(options).hub->call<AskFor>("note", AskFor{text(16U << 20)}, kPatience).get());
}

Error of_many_patterns() {
  Served node;
  const auto subscribe = [&](int number) {
    return node.client->subscribe("t" + std::to_string(number), [](const TopicMessage& /*message*/) {});
  };
  for (int number = 0; number < 1'000; ++number) REQUIRE(subscribe(number));
  return error_of(subscribe(1'000));
}

Error started(Hub& hub, ChildSpec spec) {
  if (spec.type.empty()) spec.type = "counter";
  return error_of(hub.start_child(std::move(spec)).get());
}

const std::map<std::string, std::function<Error(Hub&)>>& tries() {
  static const std::map<std::string, std::function<Error(Hub&)>> all{
      {"child's id, type or tag", [](Hub& hub) { return started(hub, {.id = text(256)}); }},
      {"child's args",
       [](Hub& hub) {
         ChildSpec spec{.id = "a"};
         spec.args = AskFor{text(16U << 20)};
         return started(hub, spec);
       }},
      {"child's metadata, keys and values together",
       [](Hub& hub) {
         ChildSpec spec{.id = "a"};
         spec.metadata = {{"k", text(64U << 10)}};
         return started(hub, spec);
       }},
      {"message between two programs, with its name", [](Hub&) { return of_large_message(); }},
      {"values in a message or request that fit no field", [](Hub&) { return of_stray_values(); }},
      {"event to all nodes",
       [](Hub& hub) { return error_of(hub.dispatch("e", text((64U << 20) + 1), Scope::global)); }},
      {"state of a durable child", [](Hub&) { return of_large_state(); }},
      {"patterns that one client subscribes to", [](Hub&) { return of_many_patterns(); }},
      {"messages waiting at one child", [](Hub&) { return of_full_mailbox(); }},
      {"topic", [](Hub& hub) { return error_of(hub.publish(text(256), Add{1})); }},
      {"name of such a message",
       [](Hub& hub) {
         CHECK_FALSE(Served().client->publish_raw("t", text((64U << 10) + 1), ""));
         return error_of(hub.publish_raw("t", text((64U << 10) + 1), ""));
       }},
      {"message of a topic",
       [](Hub& hub) { return error_of(hub.publish_raw("t", "add", text((1U << 20) + 1))); }},
      {"event's name in `dispatch`", [](Hub& hub) { return error_of(hub.dispatch(text(256), Bytes())); }},
      {"clients of one node", [](Hub&) { return of_client_too_many(); }},
      {"reason of a lock", [](Hub& hub) { return error_of(hub.lock(text(1025)).get()); }},
      {"name of a node, hub, zone or role",
       [](Hub&) {
         for (const auto* key : {"name = ", "zone = "})
           if (auto error = of_file(key + text(256)); error.code != ErrorCode::invalid) return error;
         return of_file("role = db, " + text(256));
       }},
      {"threads for workers", [](Hub&) { return of_file("pool_threads = 1025"); }},
      {"node's file", [](Hub&) { return of_large_file(); }},
      {"key or section in it", [](Hub&) { return of_file(text(1001) + " = 1"); }},
      {"`count` of a section `[children.X]`",
       [](Hub&) { return of_file("[children.x]\ntype = counter\ncount = 1000001"); }},
      {"children of a node's file, together",
       [](Hub&) {
         const auto section = [](char name) {
           return std::string("[children.") + name + "]\ntype = counter\ncount = 1000000\n";
         };
         CHECK(of_file(section('a') + section('b') + section('c')).message.contains(":7: [children.c]: "));
         return of_file("[children.x]\ntype = counter\ncount = 100000\nargs = \"" + text(100'000) + "\"");
       }},
      {"lists and maps inside each other, in JSON",
       [](Hub&) {
         return of_file("[child.x]\ntype = counter\nargs = " + std::string(65, '[') + std::string(65, ']'));
       }},
  };
  return all;
}

/// The first number, as "1,000" or "1000" is written.
std::string first_number(std::string words) {
  std::erase(words, ',');
  return std::to_string(std::stoull(words));
}

}  // namespace

TEST_CASE("limits: each one that operators read of says no as the page says, and soon") {
  auto hub = start();
  start_counter(hub, "c");
  const auto rows = limits_table(4);
  CHECK(rows.size() == tries().size());
  for (const auto& row : rows) {
    const auto& name = row.first;
    CAPTURE(name);
    REQUIRE(tries().contains(name));
    auto error = tries().at(name)(hub);
    CAPTURE(error.message);
    const auto& most = row.second[0];
    const auto& option = row.second[1];
    CHECK(row.second[2].find("`" + std::string(to_string(error.code)) + "`") != std::string::npos);
    CHECK(error.message.size() < 1'000);
    std::erase(error.message, ',');
    const auto named = option.empty() ? first_number(most) : option.substr(1, option.find('`', 1) - 1);
    CHECK(error.message.find(named) != std::string::npos);
  }
  CHECK(hub.call<Total>("c", Get{}).get().value().total == 0);  // nobody else has noticed
}

TEST_CASE("limits: a node that is full keeps its clients, says so in its log, and lets tools in") {
  using State = FullNode::Session::State;
  FullNode node;
  CHECK(node.log.find("refused") == std::string::npos);
  CHECK(node.connect().state() == State::ended);
  CHECK(node.log.find("refused a client: this node has 1024 clients") != std::string::npos);
  for (int i = 0; i < 64; ++i) CHECK(node.connect(true).state() == State::open);
  CHECK(node.connect(true).state() == State::ended);
  for (auto& client : node.clients) REQUIRE(node.still_knows(client));
}

TEST_CASE("limits: a client that a full node has refused asks again twice a second, until there is room") {
  FullNode node;
  LateClient client(node);
  for (int ms = 0; ms < 1'000; ++ms, node.now += 1ms) client.turn();
  CHECK(client.dialled() == 2);
  CHECK_FALSE(client.is_in());
  node.now += 3s;  // the others have been silent for so long
  client.turn();   // it dials
  client.turn();
  CHECK(client.is_in());
}

TEST_CASE("limits: a larger max_message_size and max_state count for typed messages and states") {
  const TemporaryDirectory folder;
  auto options = config();
  options.max_message_size = options.max_state = 80U << 20;
  options.store = "sqlite:" + std::string(folder / "store.db");
  Served node(options);
  const AskFor large{text(65U << 20)};
  const auto said = node.client->call<AskFor>("note", large, 100s).get();
  REQUIRE_MESSAGE(said.ok(), said.error().message);
  CHECK(said->other.size() == large.other.size());
  // From its record. A slow build reads that for longer than `restart_child` waits, and the restart goes on.
  if (const auto restarted = node.hub->restart_child("note").get(); !restarted)
    CHECK_MESSAGE(restarted.error().message.ends_with("the restart continues"), restarted.error().message);
  const auto length = node.client->call<Total>("note", Get{}, 100s).get();
  REQUIRE_MESSAGE(length.ok(), length.error().message);
  CHECK(length->total == std::ssize(large.other));
}

TEST_CASE("limits: an answer that is too long for a client names the limit") {
  Served node;
  const auto error = error_of(node.client->call<AskFor>("note", Add{65 << 20}, kPatience).get());
  CHECK(error == Error{ErrorCode::no_reply, "the answer is larger than max_message_size"});
}

TEST_CASE("limits: JSON as deep as it may be in a file can be read by a worker") {
  const auto deep = std::string(64, '[') + "1" + std::string(64, ']');
  const auto config = HubConfig::from_text("[child.x]\ntype = counter\nargs = " + deep + "\n");
  REQUIRE_MESSAGE(config.ok(), config.error().message);
  CHECK_NOTHROW(detail::Unpacked(config->static_children.at(0).args.bytes()));
}

TEST_CASE("limits: a long id or name of a message is not repeated in the error") {
  Served node;
  const auto no_child = error_of(node.client->call_raw(text(20U << 20), "write", "", kPatience).get());
  const auto no_message = error_of(node.client->call_raw("note", text(20U << 20), "", kPatience).get());
  CHECK(no_child.code == ErrorCode::no_such_child);
  CHECK(no_message.code == ErrorCode::no_such_message);
  CHECK(no_child.message.size() + no_message.message.size() < 1'000);
}

TEST_CASE("limits: nor is a long name of a verb, an argument or a field") {
  Served node;
  const auto name = text(20U << 20);
  const auto with_name = encode(std::map<std::string, int>{{name, 1}});
  for (const auto& [verb, args] : {std::pair(name, Bytes()), std::pair(std::string("nodes"), with_name)}) {
    const auto answer = node.client->ask(verb, args, kPatience).get();
    REQUIRE(answer.ok());
    CHECK(answer->code == ErrorCode::invalid);
    CHECK(answer->body.size() < 1'000);
  }
  const auto no_field = error_of(decode<AskFor>(with_name));
  CHECK(no_field.message.find("unknown field") != std::string::npos);
  CHECK(no_field.message.size() < 1'000);
}

}  // namespace processhub::hub_test::limits_test
