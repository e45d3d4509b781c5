// Options own their texts, and what a temporary returns outlives it.
#include "tests/programs/ordinary_code/common.hpp"

namespace lifetimes_test {

struct Pay {
  using ph_answer = int;
  int cents = 0;
  PROCESSHUB_FIELDS(cents)
};
struct Forward {
  using ph_answer = int;
  int order = 0;
  PROCESSHUB_FIELDS(order)
};

std::string key_of(int order) { return std::to_string(order) + "/payment-by-card"; }

ph::Task<int> pay_later(ph::WorkerContext& ctx, ph::CallOptions options) {
  co_await ctx.sleep(1ms);
  co_return (co_await ctx.call("account/1", Pay{10}, options)).value();
}

struct Account : ph::Worker {
  static void handlers(ph::Handlers<Account>& h) { h.on<&Account::pay>().on<&Account::forward>(); }
  int pay(const Pay& m) { return paid += m.cents; }
  ph::Task<int> forward(const Forward& m) {
    const auto key = key_of(m.order);
    (co_await ctx().call("account/1", Pay{10}, {.idempotency_key = key})).value();
    co_return co_await pay_later(ctx(), {.idempotency_key = key});
  }
  int& state() { return paid; }
  int paid = 0;
};

struct IsOpen {
  using ph_answer = bool;
  PROCESSHUB_FIELDS()
};

struct IsLocked {
  using ph_answer = bool;
  PROCESSHUB_FIELDS()
};

struct Door : ph::Worker {
  static void handlers(ph::Handlers<Door>& h) { h.on<&Door::is_open>().on<&Door::is_locked>(); }
  ph::Result<bool> is_locked(IsLocked /*unused*/) const { return false; }
  ph::Task<ph::Result<bool>> is_open(IsOpen /*unused*/) {
    if (ctx().id() == "door/outer") co_return co_await ctx().call("door/inner", IsOpen{});
    co_return co_await ctx().blocking([] { return false; });
  }
  bool& state() { return was_open; }
  bool was_open = false;
};

struct Visit {
  ph::Flow<ph::Result<bool>> run(ph::Steps& steps, IsOpen /*unused*/) const {
    const auto knocked = co_await steps.run("knock", [] { return ph::Result<bool>(false); });
    if (!knocked.ok() || knocked.value()) co_return true;
    co_return co_await steps.call("try", "door/outer", IsOpen{});
  }
};

TEST_CASE("the answer false is a success, wherever a Result<bool> passes") {
  auto hub = start_hub(ph::WorkerTypes{}.entity<Door>("door", {.durable = true}).workflow<Visit>("visit"));
  for (const auto* id : {"door/outer", "visit/1"}) CHECK_FALSE(hub.call(id, IsOpen{}).get().value());
  CHECK_FALSE(hub.call("door/inner", IsLocked{}).get().value());
}

TEST_CASE("options keep their idempotency key") {
  auto hub = start_hub(ph::WorkerTypes{}.entity<Account>("account", {.durable = true}));
  std::vector<ph::CallOptions> kept;
  for (int order = 1; order <= 3; ++order) kept.push_back({.idempotency_key = key_of(order)});
  for (int repeat = 0; repeat < 2; ++repeat)
    for (int order = 1; order <= 3; ++order) {
      CHECK(hub.call("account/1", Pay{10}, kept[order - 1]).get().value() == 10 * order);
      CHECK(hub.call("account/2", Forward{order}).get().value() == 10 * order);
    }

  for (int order = 1; order <= 3; ++order) {
    ph::SendOptions options;
    options.idempotency_key = key_of(order);
    CHECK(hub.send("account/3", Pay{10}, options).get());
    CHECK(hub.send("account/3", Pay{10}, {.idempotency_key = key_of(order)}).get());
  }
  const auto deadline = std::chrono::steady_clock::now() + 30s;
  while (hub.call("account/3", Pay{0}).get().value() < 30)
    REQUIRE(std::chrono::steady_clock::now() < deadline);
  CHECK(hub.call("account/3", Pay{0}).get().value() == 30);

  const ph::CallOptions longest{.idempotency_key = std::string(255, 'k')};
  CHECK(hub.call("account/1", Pay{1}, longest).get());
  const ph::CallOptions too_long{.idempotency_key = std::string(1000, 'k')};
  CHECK(hub.call("account/1", Pay{1}, too_long).get().error().message ==
        "an idempotency key has 1 to 255 bytes, and this one is longer");
}

struct News {
  std::string_view text{};
  PROCESSHUB_FIELDS(text)
};
struct Latest {
  using ph_answer = News;
  PROCESSHUB_FIELDS()
};
struct Page {
  std::vector<std::string> names{};
  PROCESSHUB_FIELDS(names)
};
struct GetPage {
  using ph_answer = Page;
  PROCESSHUB_FIELDS()
};
struct Names {
  using ph_answer = std::vector<std::string>;
  PROCESSHUB_FIELDS()
};
struct Refuse {
  using ph_answer = void;
  PROCESSHUB_FIELDS()
};

struct Desk : ph::Worker {
  using Args = News;
  explicit Desk(News first) : news(first) {}
  static void handlers(ph::Handlers<Desk>& h) {
    h.on<&Desk::latest>().on<&Desk::page>().on<&Desk::names>().on<&Desk::refuse>();
  }
  News latest(const Latest&) const { return news; }
  Page page(const GetPage&) const { return {names({})}; }
  std::vector<std::string> names(const Names&) const { return {3, long_text()}; }
  ph::Result<void> refuse(const Refuse&) const { return ph::Error::of("closed", long_text()); }
  News news;
};

ph::Hub hub_with_desk() {
  auto hub = start_hub(ph::WorkerTypes{}.add<Desk>("desk"));
  REQUIRE(hub.start_child({.id = "desk", .type = "desk", .args = News{long_text()}}).get());
  return hub;
}

TEST_CASE("the value and the error of a temporary Result outlive it") {
  auto hub = hub_with_desk();
  std::string all;
  for (const auto& name : hub.call("desk", Names{}).get().value()) all += name;
  for (const auto& name : *hub.call("desk", Names{}).get()) all += name;
  for (const auto& name : hub.call("desk", GetPage{}).get().value().names) all += name;
  CHECK(all.size() == 9 * long_text().size());

  const auto& refusal = hub.call("desk", Refuse{}).get().error();
  const auto& missing = hub.call("nobody", Names{}).get().error().message;
  const auto& instances = hub.lookup("desk").value().instances;
  CHECK(refusal.message == long_text());
  CHECK(missing == "no child 'nobody'");
  CHECK(instances.at(0).ref.node == hub.node());
}

TEST_CASE("a Result keeps the text that a string_view in its value points into") {
  auto hub = hub_with_desk();
  const ph::Promise<News> first;
  REQUIRE(hub.subscribe("news", [first](const ph::TopicMessage& m) { first.complete(m.as<News>()); }));
  REQUIRE(hub.publish("news", News{long_text()}));
  const auto published = first.future().get();
  const auto answered = hub.call("desk", Latest{}).get();
  const auto decoded = ph::decode<News>(ph::encode(News{long_text()}));
  const auto stored = ph::decode_state<News>(ph::encode(News{long_text()}));
  const auto sent = ph::SendAnswer{.value = {ph::encode(News{long_text()})}}.result<News>();
  REQUIRE(hub.stop());
  for (const auto* news : {&published, &answered, &decoded, &stored, &sent})
    CHECK((*news)->text == long_text());
}

TEST_CASE("a worker keeps the text that a string_view in its args points into") {
  const auto types = ph::WorkerTypes{}.add<Desk>("desk");
  const auto worker = types.find("desk")->make(ph::encode(News{long_text()}));
  CHECK(dynamic_cast<Desk&>(*worker).news.text == long_text());
}

TEST_CASE("a start or stop in which a child has failed is not ok") {
  auto hub = hub_with_desk();
  CHECK_FALSE(hub.start_child({.id = "other", .type = "unknown"}).get());
  CHECK_FALSE(hub.stop_child("nobody").get());

  const auto some = hub.start_children({{.id = "desk", .type = "desk"}, {.id = "new", .type = "desk"}}).get();
  CHECK_FALSE(some.ok());
  CHECK_THROWS_AS(some.value(), std::logic_error);
  CHECK(some.error().code == ph::ErrorCode::already_started);
  REQUIRE(some.has_report());
  CHECK(some->ids() == std::vector<std::string>{"new"});
  CHECK(hub.stop_child("new").get());
}

template <class T>
void move_from(T& object) {
  [[maybe_unused]] const T other = std::move(object);
}

TEST_CASE("a Hub, Client or Future that was moved from reports an error") {
  auto hub = ph::Hub::start({.listen = "tcp://127.0.0.1:0", .crash_handler = false}, {}).value();
  auto client = ph::Client::connect({.nodes = {hub.endpoint()}}).value();
  auto future = hub.call("desk", Names{});
  ph::Promise<int> promise;
  move_from(client), move_from(hub), move_from(future), move_from(promise);

  const auto use = [](auto& gone) {
    for (const auto& error :
         {gone.call("a", Names{}).get().error(), gone.call_all("a", Names{}).get().error(),
          gone.cast("a", Names{}).error(), gone.send("a", Names{}).get().error(),
          gone.publish("a", Names{}).error(), gone.broadcast("a", Names{}).error(),
          gone.ensure_child({}).get().error(), gone.stop_child("a").get().error(),
          gone.migrate("a", "b").get().error(), gone.subscribe("a", [](const ph::TopicMessage&) {}).error()})
      CHECK(error == ph::Error{ph::ErrorCode::stopped, "this Hub or Client was moved from"});
    gone.unsubscribe(1);
    CHECK_THROWS_AS(gone.node(), std::logic_error);
  };
  use(hub);
  use(client);
  CHECK_FALSE(hub.stop());
  CHECK_THROWS_AS(hub.list(), std::logic_error);
  client.close();

  int errors = 0;
  future.then([&](const auto& answer) { errors += answer ? 0 : 1; });
  CHECK(errors == 1);
  CHECK(future.ready());
  CHECK(future.get().error().message == "this Future was moved from");
  CHECK_FALSE(future.wait_for(0s).value());
  CHECK_THROWS_AS(promise.complete(1), std::logic_error);
}

}  // namespace lifetimes_test
