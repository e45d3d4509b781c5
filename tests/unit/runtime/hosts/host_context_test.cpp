// All of ctx() works in a host as it does on a thread.
#include <doctest/doctest.h>

#include "processhub/table.hpp"
#include "tests/unit/runtime/hosts/host_fixture.hpp"

namespace processhub::hub_test::host_context_test {
namespace {

/// Uses one part of the context, and answers with what came of it.
struct Try {
  using ph_answer = std::string;
  std::string what{};
  PROCESSHUB_FIELDS(what)
};
struct Note {
  std::string text{};
  PROCESSHUB_FIELDS(text)
};
struct Notes {
  using ph_answer = std::string;
  PROCESSHUB_FIELDS()
};
struct Dropped {
  PROCESSHUB_FIELDS()
};
struct Diary {
  Table<int, std::string> notes{};
  PROCESSHUB_FIELDS(notes)
};

class Explorer final : public Worker {
 public:
  static void handlers(Handlers<Explorer>& h) {
    h.on<&Explorer::attempt>().on<&Explorer::note>().on<&Explorer::notes>().on<&Explorer::drop>();
  }
  Diary& state() { return diary_; }
  void on_start(StartReason) override { ctx().subscribe("news.>"); }

 private:
  void write(std::string text) { diary_.notes.put(static_cast<int>(diary_.notes.size()), std::move(text)); }
  void note(const Note& m) { write(ctx().topic() != nullptr ? ctx().topic()->topic + "=" + m.text : m.text); }
  std::string notes(const Notes&) const {
    std::string all;
    for (const auto& [number, text] : diary_.notes) all += text + ";";
    return all;
  }
  void drop(const Dropped&, Reply<void> /*dropped*/) {}

  Task<std::string> attempt(const Try& m) {
    const auto& what = m.what;
    if (what == "facts")
      co_return ctx().id() + " " + std::string(ctx().node().name()) + " " + ctx().metadata().at("k") + " " +
          std::string(to_string(ctx().role())) + " " + std::to_string(ctx().generation().epoch);
    if (what == "call") co_return std::to_string((co_await ctx().call<Total>("counter", Add{2}))->total);
    if (what == "error")
      co_return std::string(to_string((co_await ctx().call<Total>("nobody", Get{})).error().code));
    if (what == "sleep") co_await ctx().sleep(5ms);
    if (what == "trace") co_return present_trace().str().substr(3, 32);
    if (what == "blocking") co_return *co_await ctx().blocking([] { return std::string("returned"); });
    if (what == "completion")
      co_return *co_await ctx().completion<std::string>(
          [](auto done) { std::thread([done] { done("done"); }).detach(); });
    if (what == "children") co_return co_await run_children();
    try {
      use(what);
    } catch (const std::invalid_argument&) {
      co_return "invalid";
    }
    co_return "ok";
  }
  void use(const std::string& what) {
    if (what == "timer") timer_ = ctx().every(1ms, [this] { write("tick"), ctx().cancel(timer_); });
    if (what == "post")
      std::thread([this, self = ctx().handle()] {
        std::ignore = self.post([this] { write("posted"); });
      }).detach();
    if (what == "cast") ctx().cast(ctx().id(), Note{"cast"});
    if (what == "publish") ctx().publish("news.today", Note{"rain"});
    if (what == "mistake") ctx().publish("no topic", Note{});
    if (what == "send") ctx().send(ctx().id(), Note{"sent"});
    if (what == "remind") ctx().remind("soon", ctx().now() + 5ms, Note{"reminded"});
    if (what == "monitor")
      ctx().monitor("counter", [this](const ChildNews& news) { write(std::string(to_string(news.state))); });
    if (what == "erase") ctx().erase_self();
  }
  Task<std::string> run_children() {
    const ChildSpec spec{.id = ctx().id() + "-child", .type = "faulty", .parent = ctx().id(), .hosted = true};
    const auto started = co_await ctx().ensure_child(spec);
    auto seen = started.ids().at(0) + " " + ctx().children().at(0).spec.type + " " +
                ctx().lookup(spec.id).value().spec.parent;
    const auto stopped = co_await ctx().stop_child(spec.id);
    co_return seen + " " + std::to_string(stopped.children.size() + ctx().nodes().size());
  }

  Diary diary_{};
  TimerId timer_ = 0;
};

const auto& kTypes = test::hosted_types()
                         .add<Explorer>("explorer")
                         .entity<Explorer>("diary", {.durable = true, .idle = 20ms, .hosted = true});

TEST_CASE("hosted context: a thread and a host give the same results") {
  for (const auto* id : {"thread", "host", "durable"}) {
    CAPTURE(id);
    const std::string name = id;
    HostedHub node;
    node.start({.id = "counter"});
    REQUIRE(node.hub
                ->start_child({.id = id,
                               .type = "explorer",
                               .metadata = {{"k", "v"}},
                               .durable = name == "durable",
                               .hosted = name != "thread"})
                .get()
                .value());
    CHECK(node.ask(id, Try{"facts"}) == name + " alone v active 1");
    CHECK(node.ask(id, Try{"call"}) == "2");
    CHECK(node.ask(id, Try{"error"}) == "no_such_child");
    CHECK(node.ask(id, Try{"sleep"}) == "ok");
    CHECK(node.ask(id, Try{"blocking"}) == "returned");
    CHECK(node.ask(id, Try{"completion"}) == "done");
    CHECK(node.ask(id, Try{"children"}) == (name + "-child faulty ").append(name).append(" 2"));
    CHECK(node.ask(id, Try{"mistake"}) == "invalid");
    const auto trace = Trace::start();
    CHECK(node.hub->call(id, Try{"trace"}, {.trace = trace}).get().value() == trace.str().substr(3, 32));
    CHECK(node.hub->call<void>(id, Dropped{}).get().error().code == ErrorCode::no_reply);
    CHECK(node.hub->call_raw(id, "try", "\xc1", CallOptions{}).get().error().code ==
          ErrorCode::no_such_message);

    std::vector<std::pair<std::string, std::string>> steps{{"timer", "tick"},
                                                           {"post", "posted"},
                                                           {"cast", "cast"},
                                                           {"publish", "news.today=rain"},
                                                           {"monitor", "running"}};
    if (name == "durable") steps.insert(steps.end(), {{"send", "sent"}, {"remind", "reminded"}});
    std::string notes;
    for (const auto& step : steps) {
      CAPTURE(step.first);
      node.ask(id, Try{step.first});
      notes += step.second + ";";
      REQUIRE(eventually([&] { return node.ask(id, Notes{}) == notes; }));
    }
    if (name == "durable") {
      REQUIRE(node.hub->restart_child(id).get());
      CHECK(node.ask(id, Notes{}) == notes);
    }
    node.ask(id, Try{"erase"});
    CHECK(eventually([&] { return !node.hub->lookup(id); }));
  }
}

TEST_CASE("hosted context: an entity goes dormant, and comes back with its table") {
  HostedHub node;
  REQUIRE(node.hub->send("diary/ada", Note{"first"}).get());
  REQUIRE(eventually([&] { return node.ask("diary/ada", Notes{}) == "first;"; }));
  CHECK(node.metric("hosts") == 1);
  REQUIRE(eventually([&] { return !node.hub->lookup("diary/ada"); }));
  CHECK(node.ask("diary/ada", Notes{}) == "first;");
}

TEST_CASE("hosted context: a child moves with its state under hot_swap") {
  const auto on_loopback = [](const std::string& name, const std::vector<std::string>& seeds) {
    return [=](HubConfig& c) {
      c.name = name;
      c.listen = "tcp://127.0.0.1:0";
      c.seeds = seeds;
      c.migration = {"hot_swap", {}};
      c.store.clear();
    };
  };
  HostedHub a(on_loopback("a", {}));
  a.start({.id = "c"});
  a.ask<Total>("c", Add{3});
  const auto before = a.ask("c", Pid{});
  HostedHub b(on_loopback("b", {a.hub->endpoint()}));
  REQUIRE(eventually([&] { return a.hub->nodes().size() == 2 && !a.hub->is_locked(); }));
  REQUIRE(a.hub->stop());
  CHECK(b.total("c") == 3);
  CHECK(b.ask("c", Pid{}) != before);
  CHECK(b.ask("c", Pid{}) != ::getpid());
}

TEST_CASE("hosted context: a host_command that does not work refuses the start of the hub") {
  for (const auto& one : {std::pair("false", "exited with status 1 at its start"),
                          std::pair("no-such-program 2>/dev/null", "status 127"),
                          std::pair("sh -c 'echo garbage >&3; read -r rest <&3'", "sent a frame of")}) {
    auto c = config();
    c.host_command = one.first;
    const auto hub = Hub::start(c, {});
    REQUIRE_FALSE(hub);
    const auto& message = hub.error().message;
    CHECK_MESSAGE(message.find(one.second) != std::string::npos, message);
  }
  CHECK_FALSE(test::has_child_process());
}

}  // namespace
}  // namespace processhub::hub_test::host_context_test
