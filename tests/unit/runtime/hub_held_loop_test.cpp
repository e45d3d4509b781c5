// An inline handler that holds the loop thread of a hub.
#include <doctest/doctest.h>

#include <future>

#include "tests/unit/runtime/hub_fixture.hpp"

namespace processhub::hub_test::hub_held_loop_test {
namespace {

struct Hold {
  std::string text{};
  PROCESSHUB_FIELDS(text)
};

struct Door {
  std::promise<void> open{};
  std::shared_future<void> opened = open.get_future();
  std::atomic<int> destroyed{0};
};

class Holder : public Worker {
 public:
  static void handlers(Handlers<Holder>& h) { h.on<&Holder::hold>(run_inline).on<&Holder::add>(run_inline); }
  ~Holder() override { ++door_->destroyed; }
  static inline std::shared_ptr<Door> next_door{};

 private:
  Hold hold(const Hold& m) {
    door_->opened.wait();
    return m;
  }
  Total add(const Add& m) { return {total_ += m.by}; }

  const std::shared_ptr<Door> door_ = next_door;
  std::int64_t total_ = 0;
};

/// A client's calls reach the inline handlers on the loop thread.
struct Held {
  Held() {
    for (const char* id : {"held", "other"}) REQUIRE(hub->ensure_child({.id = id, .type = "holder"}).get());
  }
  static Hub start_hub() {
    auto c = config();
    c.listen = "tcp://127.0.0.1:0";
    c.shutdown_timeout = 50ms;
    c.inline_limit = 10s;
    return Hub::start(c, WorkerTypes{}.add<Holder>("holder")).value();
  }

  std::shared_ptr<Door> door = Holder::next_door = std::make_shared<Door>();
  std::optional<Hub> hub = start_hub();
  Client client = std::move(Client::connect({.nodes = {hub->endpoint()}}).value());
};

}  // namespace

TEST_CASE("held loop: every other call is answered once and in order, and the held one when it returns") {
  Held t;
  const Hold message{std::string(1000, 'x')};
  std::vector<Future<Total>> others;
  std::vector<Future<Total>> behind;
  others.reserve(100);
  for (int i = 0; i < 50; ++i) others.push_back(t.client.call<Total>("other", Add{1}, kPatience));
  auto held = t.client.call<Hold>("held", message, kPatience);
  for (int i = 0; i < 50; ++i) {
    behind.push_back(t.client.call<Total>("held", Add{1}, kPatience));
    others.push_back(t.client.call<Total>("other", Add{1}, kPatience));
  }
  std::int64_t total = 0;
  for (auto& call : others) CHECK(call.get().value().total == ++total);
  t.door->open.set_value();
  CHECK(held.get().value().text == message.text);
  total = 0;
  for (auto& call : behind) CHECK(call.get().value().total == ++total);
}

TEST_CASE("held loop: the hub can end before the handler returns") {
  Held t;
  REQUIRE(t.client.cast("held", Hold{}));
  CHECK(t.client.call<Total>("other", Add{1}, kPatience).get().value().total == 1);
  t.hub->abandon();
  CHECK(t.door->destroyed == 1);
  t.door->open.set_value();
  CHECK(eventually([&] { return t.door->destroyed == 2; }));
}

}  // namespace processhub::hub_test::hub_held_loop_test
