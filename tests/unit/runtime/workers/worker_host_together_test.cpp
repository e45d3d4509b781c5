// Messages that the loop has for one worker, one behind the other, are handed over together.
#include "tests/unit/runtime/workers/worker_host_fixture.hpp"

namespace worker_host_together_test {

using namespace worker_host_test;

namespace {

using Lines = std::vector<std::string>;

struct Other {
  std::string text{};
  PROCESSHUB_FIELDS(text)
};

/// Writes down what it is told, with a "+" if that is on the thread of the test.
class Listener : public Worker {
 public:
  static void handlers(Handlers<Listener>& h) {
    h.on<&Listener::say>(run_inline).on<&Listener::other>().on<&Listener::wait>();
  }
  Listener(std::shared_ptr<Log> log, std::shared_ptr<Door> door, std::thread::id test, Hosted* hosted)
      : log_(std::move(log)), door_(std::move(door)), test_(test), hosted_(hosted) {}

 private:
  void note(const std::string& text) { log_->add(std::this_thread::get_id() == test_ ? "+" + text : text); }
  void say(const Say& m) {
    note(m.text);
    if (m.text == "throw") throw std::runtime_error("told to");
    if (m.text == "finish") ctx().finish();
    if (m.text == "stop") hosted_->host->stop(1, StopReason::user);
    if (m.text == "close") hosted_->host->close_gates();
    if (m.text == "expire") hosted_->host->set_alive_until(Time(1));
  }
  void other(const Other& m) { note(m.text); }
  void wait(const Wait&) {
    log_->add("waiting");
    door_->pass();
  }

  std::shared_ptr<Log> log_;
  std::shared_ptr<Door> door_;
  std::thread::id test_;
  Hosted* hosted_;
};

template <class M>
protocol::Effect to(std::uint64_t serial, const M& message, protocol::Token token = 0) {
  return protocol::effect::Post{
      serial, {{std::string(message_name<M>()), encode(message)}, {Hosted::node(), token}}, {}};
}

/// The same messages as the data path posts them.
protocol::Effect as_batch(const protocol::Effects& posts) {
  protocol::effect::PostMessages batch(Hosted::node(), Time(0));
  for (const auto& effect : posts) {
    const auto& post = get<protocol::effect::Post>(effect);
    protocol::PartBuffer part;
    part.add(protocol::CallView{"id", post.message.message, post.message.body, post.message.reply.token});
    batch.add(post.serial, post.child, part.view());
  }
  return batch;
}

struct Listeners : Hosted {
  std::size_t before = 0;  ///< lines

  Listeners() {
    config.inline_limit = 10'000ms;
    add<Listener>("listener", log, door, std::this_thread::get_id(), static_cast<Hosted*>(this));
  }
  /// Until both are idle.
  void begin() {
    run();
    for (const std::uint64_t serial : {1U, 2U}) {
      start_up(serial, "listener");
      const auto text = "idle " + std::to_string(serial);
      REQUIRE(eventually([&] { return call(serial, Say{text})->wait() == "ok" && log->has("+" + text); }));
    }
    before = log->lines().size();
  }
  /// As the loop does. How often it had to ask.
  std::size_t perform(protocol::Effects effects) {
    std::size_t asked = 0;
    for (EffectsLeft left(effects); !left.empty(); ++asked) {
      auto& post = *left.next_post();
      left.pop_post();
      host->post(post.serial, post.message, left);
    }
    return asked;
  }
  Lines said() const {
    const auto lines = log->lines();
    return {lines.begin() + static_cast<std::ptrdiff_t>(before), lines.end()};
  }
};

}  // namespace

TEST_CASE("messages together: one inline turn takes those for its worker and handler, up to turn_batch") {
  const protocol::Effects posts{to(1, Say{"a"}), to(1, Say{"b"}), to(2, Say{"c"}), to(1, Say{"d"}),
                                to(1, Say{"e"}), to(1, Say{"f"}), to(1, Say{"g"}), to(1, Other{"h"})};
  for (const auto& effects : {posts, protocol::Effects{as_batch(posts)}}) {
    Listeners t;
    t.config.turn_batch = 3;
    t.begin();
    CHECK(t.perform(effects) == 5);
    REQUIRE(t.log->wait_for("h"));
    CHECK(t.said() == Lines{"+a", "+b", "+c", "+d", "+e", "+f", "+g", "h"});
  }
}

TEST_CASE("messages together: a thread that takes over the loop goes on behind the message in its handler") {
  protocol::Effects effects{as_batch({to(1, Say{"a"}), to(1, Say{"b"}, 7), to(2, Say{"c"})}),
                            to(2, Say{"d"})};
  EffectsLeft left(effects);
  const auto* in_handler = left.next_post();
  left.pop_post();
  auto rest = left.take_all();
  Lines taken;
  for (EffectsLeft next(rest); !next.empty(); next.pop_post()) {
    const auto& post = *next.next_post();
    taken.push_back(std::to_string(post.serial) + decode<Say>(post.message.body).value().text +
                    std::to_string(post.message.reply.token));
  }
  CHECK(taken == Lines{"1b7", "2c0", "2d0"});
  CHECK(decode<Say>(in_handler->message.body).value().text == "a");
}

TEST_CASE("messages together: none runs behind the one that ends the worker") {
  for (const std::string last : {"throw", "finish", "stop"}) {
    CAPTURE(last);
    Listeners t;
    t.begin();
    t.perform({to(1, Say{"a"}), to(1, Say{last}), to(1, Say{"b"})});
    t.events.wait_down(1);
    CHECK(t.said() == Lines{"+a", "+" + last});
  }
}

TEST_CASE("messages together: none runs behind a gate that has shut meanwhile") {
  for (const std::string last : {"close", "expire"}) {
    CAPTURE(last);
    Listeners t;
    t.begin();
    t.perform({to(1, Say{last}), to(1, Say{"a"}), to(1, Say{"b"})});
    CHECK(t.said() == Lines{"+" + last});
    t.host->set_alive_until(kNever);
    t.host->open_gates();
    REQUIRE(t.log->wait_for("b"));
    CHECK(t.said() == Lines{"+" + last, "a", "b"});
  }
}

TEST_CASE("messages together: a mailbox takes no more than it would one by one") {
  Listeners t;
  t.config.mailbox_limit = 3;
  t.begin();
  t.cast(1, Wait{});
  REQUIRE(t.log->wait_for("waiting"));
  CHECK(t.perform({to(1, Say{"a"}), to(1, Other{"b"}), to(1, Say{"c"}), to(1, Say{"d"}, 7)}) == 2);
  CHECK(t.events.wait_answer(7) == "overloaded");
  t.door->open();
  REQUIRE(t.log->wait_for("c"));
  CHECK(t.said() == Lines{"waiting", "a", "b", "c"});
}

}  // namespace worker_host_together_test
