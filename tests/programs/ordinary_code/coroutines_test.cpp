// Callbacks that are coroutines, and things that are awaited twice; on a thread and in a host.
#include "tests/programs/ordinary_code/common.hpp"

namespace coroutines_test {

struct Greet {
  using ph_answer = std::string;
  PROCESSHUB_FIELDS()
};
struct Box {
  std::vector<std::unique_ptr<int>> parts{};
  PROCESSHUB_FIELDS(parts)
};
struct GetBox {
  using ph_answer = Box;
  PROCESSHUB_FIELDS()
};
struct Callbacks {
  using ph_answer = std::set<std::string>;
  PROCESSHUB_FIELDS()
};
struct Twice {
  using ph_answer = std::vector<std::string>;
  PROCESSHUB_FIELDS()
};
struct AnswerLater {
  using ph_answer = std::string;
  PROCESSHUB_FIELDS()
};

class Desk : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Desk>& h) {
    h.on<&Desk::greet>().on<&Desk::box>().on<&Desk::callbacks>().on<&Desk::twice>().on<&Desk::answer_later>();
  }

 private:
  using Text = ph::Result<std::string>;
  static constexpr std::size_t kCallbacks = 9;

  std::string greet(const Greet&) const { return long_text(); }
  Box box(const GetBox&) const {
    Box box;
    box.parts.push_back(std::make_unique<int>(7));
    return box;
  }

  /// Each lambda uses its capture and its argument after a wait.
  void begin_callbacks() {
    const auto plain = [this](const std::string& name) {
      return [this, name, text = long_text()]() -> ph::Task<> {
        co_await ctx().sleep(1ms);
        if (text == long_text()) ran_.insert(name);
      };
    };
    const auto with_answer = [this](const std::string& name) {
      return [this, name](const Text& answer) -> ph::Task<ph::Result<void>> {
        co_await ctx().sleep(1ms);
        if (*answer == long_text()) ran_.insert(name);
        co_return {};
      };
    };
    spawn(plain("spawn"));
    ctx().after(1ms, plain("after"));
    timer_ = ctx().every(1ms, [this, calls = 0]() mutable -> ph::Task<> {
      if (++calls < 2) co_return;
      ctx().cancel(timer_);  // this destroys the callback
      co_await ctx().sleep(1ms);
      if (calls == 2) ran_.insert("every");
    });
    if (!ctx().handle().post(plain("post"))) throw std::runtime_error("post");
    ctx().call("desk/other", Greet{}).then(with_answer("then"));
    ctx().call("desk/other", Greet{}, 30s, with_answer("call"));
    ctx().call_raw("desk/other", "greet", ph::encode(Greet{}), {},
                   [this](const auto&) { return note("raw"); });
    ctx().monitor(long_text().substr(0, 1), [this](const ph::ChildNews& news) -> ph::Task<> {
      co_await ctx().sleep(1ms);
      if (news.id == "a") ran_.insert("monitor");
    });
    ctx().after(1ms, [this] { return note("returned"); });
  }
  ph::Task<> note(std::string name) {
    co_await ctx().sleep(1ms);
    ran_.insert(name);
  }
  ph::Task<std::set<std::string>> callbacks(const Callbacks&) {
    begin_callbacks();
    const auto deadline = ctx().now() + 20s;
    while (ran_.size() < kCallbacks && ctx().now() < deadline) co_await ctx().sleep(0.001s);
    co_await ctx().sleep(deadline - 20s - ctx().now());  // in nanoseconds, and past
    co_return ran_;
  }

  static std::string text_of(const Text& text) {
    return text ? *text : std::string(to_string(text.error().code));
  }
  static ph::Task<std::string> load() { co_return long_text(); }

  ph::Task<std::vector<std::string>> twice(const Twice&) {
    std::vector<std::string> seen;
    auto asked = ctx().call("desk/other", Greet{}, 30s);
    const auto settings = [&] { return asked; };
    seen.push_back(text_of(co_await settings()));
    seen.push_back(text_of(co_await settings()));
    seen.push_back(text_of(co_await asked));

    auto boxed = ctx().call("desk/other", GetBox{});
    for (int i = 0; i < 2; ++i)  // NOLINTNEXTLINE(bugprone-use-after-move): the second await is under test
      seen.push_back(std::to_string(*(co_await std::move(boxed)).value().parts.at(0)));

    auto operation = ctx().blocking([] { return long_text(); });
    for (int i = 0; i < 2; ++i) seen.push_back(text_of(co_await operation));
    auto number = ctx().blocking([] { return 8; });
    for (int i = 0; i < 2; ++i) seen.push_back(std::to_string((co_await number).value()));

    const auto first = [&] { return seen.front(); };
    const auto [left, right] = co_await ph::when_all(ctx().blocking(first), ctx().blocking(first));
    seen.emplace_back(*left == *right ? "equal" : "different");

    auto task = load();
    seen.push_back(co_await task);
    try {
      seen.push_back(co_await task);
    } catch (const std::logic_error&) {
      seen.emplace_back("thrown");
    }
    co_return seen;
  }

  void answer_later(const AnswerLater&, ph::Reply<std::string> reply) {
    const auto move_from = [](ph::Reply<std::string>& from) { return std::move(from); };
    const auto kept = move_from(reply);
    try {
      reply("the wrong one");
    } catch (const std::logic_error& error) {
      kept(error.what());
    }
  }

  std::set<std::string> ran_;
  ph::TimerId timer_ = 0;
};

ph::Hub hub_with_desks() {
  ph::WorkerTypes types;
  add_coroutine_types(types);
  return start_hub(types);
}

TEST_CASE("a callback of a worker that returns a Task runs it, with its captures and arguments") {
  auto hub = hub_with_desks();
  for (const auto* id : {"desk/1", "hosted/1"})
    CHECK(hub.call(id, Callbacks{}, 60s).get().value() == std::set<std::string>{"after", "call", "every",
                                                                                "monitor", "post", "raw",
                                                                                "returned", "spawn", "then"});
}

TEST_CASE("a second co_await yields the value or an error, and never an empty success") {
  auto hub = hub_with_desks();
  const auto text = long_text();
  for (const auto* id : {"desk/1", "hosted/1"})
    CHECK(hub.call(id, Twice{}, 60s).get().value() == std::vector<std::string>{text, text, text, "7", "7",
                                                                               text, "invalid", "8", "8",
                                                                               "equal", text, "thrown"});
}

TEST_CASE("a Reply that was moved from throws") {
  CHECK(hub_with_desks().call("desk/1", AnswerLater{}).get().value() ==
        "processhub: this Reply was moved from");
}

}  // namespace coroutines_test

void add_coroutine_types(ph::WorkerTypes& types) {
  types.entity<coroutines_test::Desk>("desk", {.reentrant = true});
  types.entity<coroutines_test::Desk>("hosted", {.reentrant = true, .hosted = true});
}
