// A client's topics, between scripted nodes and a callback thread that the test runs by hand.
#include <doctest/doctest.h>

#include <deque>
#include <stdexcept>

#include "core/node/client_driver.hpp"
#include "core/node/open_answers.hpp"
#include "core/protocol/links/handshake.hpp"

namespace processhub::runtime::client_topics_test {
namespace {

using namespace protocol;
using namespace std::chrono_literals;
using Lines = std::vector<std::string>;

const NodeId kPublisher = NodeId::of("p", 1);

struct Tasks final : CallbackRunner {
  void post(std::function<void()> task) override { posted.push_back(std::move(task)); }
  void run(std::size_t most = SIZE_MAX) {
    for (; most > 0 && !posted.empty(); --most) {
      const auto task = std::move(posted.front());
      posted.pop_front();
      task();
    }
  }
  std::deque<std::function<void()>> posted{};
};

/// A client, and the node's end of its latest connection. That answers each request with `answer`.
class World final : public ClientDriver {
 public:
  explicit World(bool reports = true)
      : ClientDriver(NodeId::of("client", 1), {.nodes = {"tcp://node:1"}}), reports_(reports) {
    run_for(1ms);
  }
  SubscriptionId subscribe(const std::string& pattern, Lines& seen) {
    const auto id = topics().add(
        pattern,
        [&seen](const TopicMessage& m) {
          seen.push_back(m.topic + " #" + std::to_string(m.order) +
                         (m.missed > 0 ? " after " + std::to_string(m.missed) : ""));
        },
        [&seen](const Missed& m) {
          seen.push_back("missed " + std::to_string(m.count) + " " + (m.exact ? m.topic : "any") +
                         (m.reliable ? " reliable" : ""));
        });
    REQUIRE(tell({.kind = ClientRequest::Kind::subscribe, .deadline = now_ + 1s}));
    run_for(1ms);
    return id;
  }
  void publish(const std::string& topic, std::uint64_t number, std::uint64_t order, std::uint64_t missed = 0,
               std::size_t size = 0) {
    from_node(TopicNews{topic, "m", Bytes(size, 'x'), number, order, true, kPublisher, missed});
  }
  void lose(std::uint64_t after, std::uint64_t upto, std::vector<TopicGap::Count> counts) {
    from_node(TopicReplay{.lost = {{kPublisher, true, after, upto, std::move(counts)}}});
  }
  /// With the orders 1 to 64.
  void fill_queue() {
    for (std::uint64_t i = 1; i <= 64; ++i) publish("t.big", i, i, 0, kMaxTopicBody);
  }
  void change_node(bool reports) {
    reports_ = reports;
    core().on_down(now_, link_, "the connection was lost");
    run_for(1s);
  }
  void run_for(Duration time) {
    for (const auto end = now_ + time; now_ < end && !has_ended(); now_ += 10ms) exchange();
  }
  std::vector<std::uint64_t> counted() const {
    std::vector<std::uint64_t> counts;
    for (const auto& one : requests)
      if (one.verb == "missed") counts.push_back(decode<std::vector<std::uint64_t>>(one.args)->at(0));
    return counts;
  }

  Tasks tasks{};
  std::vector<AdminRequest> requests{};
  Bytes answer{};

 private:
  template <class M>
  void from_node(const M& message) {
    REQUIRE(session_->send(Lane::data, message, Sending::in_flow(0)));
    for (exchange(); !session_->idle(); now_ += 1ms) exchange();
  }
  void exchange() {
    do {
      for (const auto& frame : std::exchange(to_client_, {})) core().on_frame(now_, link_, frame);
      turn();
      if (session_) session_->flush(now_, [&](Bytes frame) { to_client_.push_back(std::move(frame)); });
    } while (!to_client_.empty() && !has_ended());
  }
  void greet(const Hello& hello) {
    CHECK(hello.reports_losses);
    Hello own{.nonce = 99, .echo_nonce = hello.nonce, .reports_losses = reports_};
    own.self.id = NodeId::of("node", 1);
    session_.emplace(session_id(99, hello.nonce, own.self.id.hash(), hello.self.id.hash()), SessionLimits{});
    to_client_.push_back(frame_of(FrameType::hello, own));
  }
  void send(LinkId link, const Bytes& bytes) override {
    link_ = link;
    std::string_view frame = bytes;
    const auto type = take_preamble(frame);
    if (type == FrameType::hello) return greet(*decode_front<Hello>(frame));
    if (type != FrameType::session) return;
    const auto header = take_session_header(frame);
    session_->on_frame(now_, *header, frame, [&](const Part& part) {
      requests.push_back(*decode_body<AdminRequest>(part.body));
      session_->send(Lane::control, AdminReply{requests.back().request, 0, std::exchange(answer, {})});
    });
  }
  Result<void> connect(LinkId, const std::string&) override { return {}; }
  void disconnect(LinkId) override { session_.reset(); }
  std::uint64_t fresh_nonce() override { return link_ + 1; }
  std::optional<std::map<NodeId, ClientMember>> read_members(const Bytes&) override { return {}; }
  Time now() const override { return now_; }
  void wake() override {}
  CallbackRunner& callbacks() override { return tasks; }
  void on_connection(NodeId) override {}

  bool reports_;
  Time now_{1s};
  LinkId link_ = 0;
  std::optional<LinkSession> session_{};
  std::vector<Bytes> to_client_{};
};

Lines after_fill(const Lines& seen) { return {seen.begin() + 64, seen.end()}; }

}  // namespace

TEST_CASE("client reports: a gap goes to the subscriptions that match, without a later publication") {
  World world;
  Lines x, all;
  world.subscribe("t.x", x);
  world.subscribe("t.*", all);
  world.lose(0, 5, {{"t.x", 2}, {"t.y", 3}});
  world.lose(5, 9, {{"", 4}});
  world.tasks.run();
  CHECK(x == Lines{"missed 4 any reliable", "missed 2 t.x reliable"});
  CHECK(all == Lines{"missed 4 any reliable", "missed 2 t.x reliable", "missed 3 t.y reliable"});
}

TEST_CASE("client reports: `missed` repeats a gap, and is no second report") {
  World world;
  Lines seen;
  world.subscribe("t", seen);
  world.publish("t", 1, 1);
  world.lose(1, 3, {{"t", 2}});
  world.publish("t", 4, 4, 2);
  world.publish("t", 7, 7, 2);
  world.tasks.run();
  CHECK(seen == Lines{"t #1", "missed 2 t reliable", "t #4 after 2", "t #7 after 2"});
}

TEST_CASE("client reports: the next node neither delivers nor reports what was reported") {
  World world;
  Lines seen;
  world.subscribe("t", seen);
  world.lose(0, 3, {{"t", 3}});
  world.tasks.run();
  world.change_node(true);
  world.tasks.run();
  const auto resumed =
      std::ranges::find(world.requests.rbegin(), world.requests.rend(), "subscribe", &AdminRequest::verb);
  CHECK(decode<SubscribeArgs>(resumed->args).value().had.at(0).order == 3);
  world.publish("t", 3, 3);
  world.lose(0, 3, {{"t", 3}});
  world.lose(1, 5, {{"t", 4}});
  world.tasks.run();
  CHECK(seen == Lines{"missed 3 t reliable", "missed 0 any", "missed 2 any reliable"});
}

TEST_CASE("client reports: the losses of an older node come from `missed`, each once") {
  World world;
  Lines seen;
  world.subscribe("t", seen);
  world.publish("t", 1, 1);
  world.lose(1, 3, {{"t", 2}});
  world.tasks.run();
  seen.clear();
  world.change_node(false);
  world.tasks.run();
  world.publish("t", 5, 5);
  world.tasks.run();
  world.change_node(true);
  world.tasks.run();
  CHECK(seen == Lines{"missed 0 any", "missed 0 any reliable", "missed 1 t reliable", "t #5 after 3",
                      "missed 0 any", "missed 0 any reliable"});
}

TEST_CASE("client reports: a change of nodes before the first subscription is no loss") {
  World world;
  Lines seen;
  world.change_node(true);
  world.subscribe("t", seen);
  world.tasks.run();
  CHECK(seen.empty());
}

TEST_CASE("client reports: a full queue reports its drops, and the next one of their topic repeats them") {
  World world;
  Lines seen;
  world.subscribe("t.*", seen);
  world.fill_queue();
  world.publish("t.x", 1, 65);
  world.publish("t.x", 2, 66);
  world.tasks.run();
  CHECK(after_fill(seen) == Lines{"missed 2 t.x reliable"});
  world.publish("t.y", 1, 67);
  world.publish("t.x", 3, 68);
  world.tasks.run();
  CHECK(after_fill(seen) == Lines{"missed 2 t.x reliable", "t.y #67", "t.x #68 after 2"});
}

TEST_CASE("client reports: a node that counts drops gets them once a second, and at the close") {
  for (const bool reports : {true, false}) {
    World world(reports);
    Lines seen;
    world.subscribe("t.*", seen);
    world.fill_queue();
    for (std::uint64_t i = 1; i <= 4; ++i) world.publish("t.x", i, 64 + i);
    world.run_for(1100ms);
    for (std::uint64_t i = 5; i <= 6; ++i) world.publish("t.x", i, 64 + i);
    world.begin_close();
    world.run_for(10ms);
    using Counts = std::vector<std::uint64_t>;
    CHECK(world.counted() == (reports ? Counts{1, 3, 2} : Counts{}));
    world.tasks.run(2);  // a pool that stops runs only the tasks that it has
    CHECK(after_fill(seen) == Lines{"missed 6 t.x reliable"});
  }
}

TEST_CASE("client callbacks: a request waits for no topic handler, and its callback for one") {
  World world;
  Lines seen;
  world.subscribe("t", seen);
  for (std::uint64_t i = 1; i <= 3; ++i) world.publish("t", i, i);
  const auto ask = [&](const std::shared_ptr<RawCall>& call) {
    world.answer = Bytes(100'000, 'x');
    world.ask({ClientRequest::Kind::admin, {}, {"list", {}}, 1h, call});
    world.run_for(10ms);
  };
  const auto plain = std::make_shared<RawCall>();
  ask(plain);
  CHECK(plain->is_ready());
  const auto chained = std::make_shared<RawCall>();
  Future<Bytes>(chained).then([&](const Result<Bytes>&) { seen.emplace_back("then"); });
  ask(chained);
  world.tasks.run();
  CHECK(seen == Lines{"t #1", "then", "t #2", "t #3"});
}

TEST_CASE("client callbacks: a handler that throws, or a subscription that ends, stops no other") {
  World world;
  Lines ended, seen;
  world.topics().add("t", [](const TopicMessage&) { throw std::runtime_error("ignored"); });
  const auto id = world.subscribe("t", ended);
  world.subscribe("t", seen);
  world.publish("t", 1, 1);
  world.lose(1, 2, {{"t", 1}});
  world.topics().remove(id);
  world.tasks.run();
  CHECK(ended.empty());
  CHECK(seen == Lines{"t #1", "missed 1 t reliable"});
}

}  // namespace processhub::runtime::client_topics_test
