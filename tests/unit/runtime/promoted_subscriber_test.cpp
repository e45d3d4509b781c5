// A subscriber whose hub is promoted while publications and broadcasts wait in its mailbox.
#include <doctest/doctest.h>

#include <processhub/processhub.hpp>

namespace processhub::promoted_subscriber_test {
namespace {

using namespace std::chrono_literals;

struct Text {
  std::string text{};
  PROCESSHUB_FIELDS(text)
};
struct Hold {
  PROCESSHUB_FIELDS()
};
struct Counts {
  int whole = 0;
  int inexact = 0;
  PROCESSHUB_FIELDS(whole, inexact)
};

constexpr std::size_t kLength = 1'000;

class Reader : public Worker {
 public:
  static void handlers(Handlers<Reader>& h) {
    h.on<&Reader::text>().on<&Reader::missed>().on<&Reader::counts>().on<&Reader::hold>(exclusive);
  }
  Counts& state() { return counts_; }
  void on_start(StartReason /*reason*/) override { ctx().subscribe("texts"); }

 private:
  void text(const Text& m) { counts_.whole += m.text.size() == kLength ? 1 : 0; }
  void missed(const Missed& loss) { counts_.inexact += loss.exact ? 0 : 1; }
  Counts counts(const Counts& /*request*/) const { return counts_; }
  Task<> hold(Hold /*request*/) { co_await ctx().sleep(300ms); }

  Counts counts_{};
};

}  // namespace

TEST_CASE("promote: what waits in a subscriber's mailbox keeps its body, and it gets an inexact report") {
  WorkerTypes types;
  types.add<Reader>("reader");
  auto hub = Hub::start({}, types);
  REQUIRE(hub.ok());
  REQUIRE(hub->start_child({.id = "r", .type = "reader", .tag = "readers"}).get());
  const Promise<void> published;
  REQUIRE(hub->subscribe("end", [published](const TopicMessage&) { published.complete({}); }));
  REQUIRE(hub->cast("r", Hold{}));
  REQUIRE(hub->publish("texts", Text{std::string(kLength, 'p')}, {.reliable = true}));
  REQUIRE(hub->broadcast("readers", Text{std::string(kLength, 'b')}));
  REQUIRE(hub->publish("end", Hold{}));
  REQUIRE(published.future().wait_for(20s));
  REQUIRE(hub->promote("a", "tcp://127.0.0.1:0"));

  Counts counts;
  for (const auto end = std::chrono::steady_clock::now() + 20s;
       (counts.whole < 2 || counts.inexact < 1) && std::chrono::steady_clock::now() < end;)
    counts = hub->call<Counts>("r", Counts{}).get().value();
  CHECK(counts.whole == 2);
  CHECK(counts.inexact == 1);
}

}  // namespace processhub::promoted_subscriber_test
