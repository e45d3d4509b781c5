// call_costs WHERE WHAT COUNT: does the same thing COUNT times, between two nodes in this process, which then
// run until the standard input ends. costs.py runs it under valgrind and strace with two counts; the
// difference is what one more costs.
#include <poll.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <atomic>
#include <cstdint>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <functional>
#include <map>
#include <new>
#include <optional>
#include <semaphore>
#include <string>
#include <string_view>
#include <tuple>
#include <vector>
#include <zmq.hpp>

#include "processhub/client.hpp"
#include "processhub/processhub.hpp"
#include "processhub/workflow.hpp"
#include "tests/support/temporary_directory.hpp"
#include "transport/zmq/security/curve_keys.hpp"

namespace {

std::atomic<std::uint64_t> allocations{0};

/// While it lives, the loop is not woken for what this thread gives it. Else the scheduler would decide how
/// many messages travel together: under strace, on a busy machine, each goes by itself.
class OneWakeUp {
 public:
  OneWakeUp() { current = this; }
  ~OneWakeUp() {
    current = nullptr;
    const std::uint64_t one = 1;
    if (event_fd >= 0 && ::write(event_fd, &one, sizeof one) < 0) std::abort();
  }
  OneWakeUp(const OneWakeUp&) = delete;
  OneWakeUp& operator=(const OneWakeUp&) = delete;

  static inline thread_local OneWakeUp* current = nullptr;
  int event_fd = -1;
};

}  // namespace

// A loop is woken by eight bytes to its eventfd.
extern "C" ssize_t write(int fd, const void* data, std::size_t size) {
  if (OneWakeUp::current == nullptr || size != sizeof(std::uint64_t))
    return ::syscall(SYS_write, fd, data, size);
  OneWakeUp::current->event_fd = fd;
  return static_cast<ssize_t>(size);
}

// For the libraries, too. Inlined, g++ takes malloc and delete for a wrong pair.
[[gnu::noinline]] void* operator new(std::size_t size) {
  allocations.fetch_add(1, std::memory_order_relaxed);
  if (void* memory = std::malloc(size)) return memory;
  throw std::bad_alloc();
}
[[gnu::noinline]] void operator delete(void* memory) noexcept { std::free(memory); }
[[gnu::noinline]] void operator delete(void* memory, std::size_t) noexcept { std::free(memory); }

namespace {

namespace ph = processhub;

// clang-format off
struct Add   { std::int64_t by = 1;     PROCESSHUB_FIELDS(by) };
struct Total { std::int64_t value = 0;  PROCESSHUB_FIELDS(value) };
struct Text  { std::string text{};      PROCESSHUB_FIELDS(text) };
// clang-format on

template <bool kInline>
class Counter : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Counter>& h) {
    kInline ? h.template on<&Counter::add>(ph::run_inline) : h.template on<&Counter::add>();
    h.template on<&Counter::echo>();
  }

  Total& state() { return total_; }

 private:
  Total add(const Add& add) {
    total_.value += add.by;
    return total_;
  }
  Text echo(Text text) { return text; }
  Total total_{};
};

struct ThreeSteps {
  ph::Flow<Total> run(ph::Steps& steps, Add /*input*/) const {
    for (int step = 0; step < 3; ++step) (co_await steps.run("step", [] { return 1; })).value();
    co_return Total{};
  }
};

template <class R>
auto good(R result) {
  if (result) return std::move(*result);
  std::fprintf(stderr, "%s\n", result.error().c_str());
  std::exit(1);
}

ph::Hub start(const std::string& name, double weight, const std::string& key_file = {},
              const std::string& store = {}) {
  ph::HubConfig config{.hub_id = "costs", .name = name, .listen = "tcp://127.0.0.1:0", .weight = weight};
  config.security.secret_key_file = key_file;
  if (!key_file.empty()) config.pool_threads = 2;  // each idle thread spins
  config.store = store;
  config.log_level = "warn";
  // Slow under valgrind, and it must not be taken for dead.
  config.suspect_after = config.stall_limit = config.probe_timeout = std::chrono::minutes(1);
  // A handler whose thread had to wait for a core would be taken for slow, and go to the pool.
  config.inline_limit = std::chrono::minutes(1);
  // Heartbeats are counted, too: the more, the busier the machine is.
  config.heartbeat_interval = std::chrono::seconds(1);
  auto types = ph::WorkerTypes{}.add<Counter<true>>("counter").add<Counter<false>>("pooled");
  if (!store.empty()) types.workflow<ThreeSteps>("flow", {.keep = std::chrono::milliseconds(100)});
  return good(ph::Hub::start(config, types));
}

void call_one_by_one(ph::Hub& hub, int count) {
  for (int i = 0; i < count; ++i) good(hub.call<Total>("c", Add{}).get());
}

void call_with_keys(ph::Hub& hub, int count) {
  for (int i = 0; i < count; ++i)
    good(hub.call<Total>("c", Add{}, {.idempotency_key = std::to_string(i)}).get());
}

/// One at a time, so that none shares a commit before its erasure.
void run_workflows(ph::Hub& hub, int count) {
  for (int i = 0; i < count; ++i) good(hub.call<Total>("flow/" + std::to_string(i), Add{}).get());
  constexpr int kPollEveryMs = 200;  // the queries are counted, too
  while (!good(hub.find("flow", {.limit = 1}).get()).rows.empty()) ::poll(nullptr, 0, kPollEveryMs);
}

constexpr int kInFlight = 100;

void call_many_at_once(ph::Hub& hub, int count) {
  std::vector<ph::Future<Total>> open;
  for (int done = 0; done < count; done += kInFlight) {
    {
      const OneWakeUp together;
      for (int i = 0; i < kInFlight; ++i) open.push_back(hub.call<Total>("c", Add{}));
    }
    for (; !open.empty(); open.pop_back()) good(open.back().get());  // the last first: one wait for all
  }
}

/// As in production: pooled workers, and each call in flight goes to another one.
void call_many_workers(ph::Hub& hub, int count) {
  constexpr int kWorkers = 1'000;
  std::vector<ph::ChildSpec> specs(kWorkers, {.type = "pooled"});
  for (std::size_t i = 0; i < specs.size(); ++i) specs[i].id = "p-" + std::to_string(i);
  good(hub.start_children(specs, {.timeout = std::chrono::minutes(1)}).get());
  std::vector<ph::Future<Total>> open;
  for (int done = 0; done < count; done += kWorkers) {
    {
      const OneWakeUp together;
      for (const auto& spec : specs) open.push_back(hub.call<Total>(spec.id, Add{}, std::chrono::minutes(1)));
    }
    for (; !open.empty(); open.pop_back()) good(open.back().get());
  }
}

/// Returns the file of the secret key, in a new folder.
std::filesystem::path write_keys(const ph::TemporaryDirectory& folder) {
  if (!ph::write_key_pair(folder / "nodes", good(ph::generate_key_pair()))) std::abort();
  return folder / "nodes.key";
}

void cast(ph::Hub& hub, int count) {
  for (int done = 0; done < count; done += kInFlight) {
    const OneWakeUp together;
    for (int i = 0; i < kInFlight; ++i)
      if (!hub.cast("c", Add{})) std::exit(1);
  }
  if (good(hub.call<Total>("c", Add{}).get()).value != count + 1) std::exit(1);
}

void start_children(ph::Hub& hub, int count) {
  std::vector<ph::ChildSpec> specs(static_cast<std::size_t>(count));
  for (std::size_t i = 0; i < specs.size(); ++i) {
    specs[i].id = "x-" + std::to_string(i);
    specs[i].type = "counter";
  }
  good(hub.start_children(std::move(specs)).get());
}

/// To children on five nodes in turn, so that the client has a connection to each. Each child gets several
/// calls in a row, so that a call acknowledges the answer before it. On a slow machine, a node's next turn
/// would come too late for that, and each answer would get an acknowledgement of its own.
void call_as_a_client(ph::Hub& hub, int count) {
  constexpr int kChildren = 50;
  constexpr int kInARow = 20;
  static std::vector<ph::Hub> others;
  for (const auto* name : {"c", "d", "e", "f"})
    if (!others.emplace_back(start(name, 1)).join(hub.endpoint()).get()) std::exit(1);
  start_children(hub, kChildren);
  auto client = good(ph::Client::connect({.nodes = {hub.endpoint()}}));
  for (int i = 0; i < count; ++i)
    good(client.call<Total>("x-" + std::to_string(i / kInARow % kChildren), Add{}).get());
}

/// Sessions that say nothing after their hello. Real clients would add the counts of their own threads.
class IdleClients {
 public:
  IdleClients(const std::string& endpoint, int count) {
    socket_.connect(endpoint);
    for (int i = 1; i <= count; ++i) {
      using Id = std::tuple<std::tuple<std::string, int>>;
      const auto hello =
          "PH\1\1" + ph::encode(std::tuple(1, 1, std::string(), 1, Id({"idle", 1}), std::string(), 0, i));
      zmq::message_t answer;  // see docs/reference/wire.md
      if (!socket_.send(zmq::buffer(hello), zmq::send_flags::none) || !socket_.recv(answer) ||
          !answer.to_string_view().starts_with("PH\1\1"))
        std::exit(1);
    }
  }

 private:
  zmq::context_t context_{};
  zmq::socket_t socket_{context_, zmq::socket_type::dealer};
};

/// Subscribers that a publication on "wanted" does not concern.
struct Bystanders {
  int clients = 0;   ///< they are idle
  int patterns = 0;  ///< of the subscribing client, and as many of the node's program
};

/// One at a time, so that each has its own turn of the loop and of the client.
void publish_beside(Bystanders bystanders, ph::Hub& hub, int count) {
  constexpr std::chrono::minutes kPatience{1};
  const auto connect = [&] { return good(ph::Client::connect({{hub.endpoint()}, {}, kPatience})); };
  static std::vector<ph::Client> clients;
  static std::counting_semaphore<> delivered{0};
  auto& subscriber = clients.emplace_back(connect());
  good(subscriber.subscribe(
      "wanted", [](const ph::TopicMessage&) { delivered.release(); }, kPatience));
  for (int i = 0; i < bystanders.patterns; ++i) {
    const auto pattern = "other." + std::to_string(i) + (i % 2 == 0 ? ".>" : "");
    good(subscriber.subscribe(
        pattern, [](const ph::TopicMessage&) { std::abort(); }, kPatience));
    good(hub.subscribe(pattern, [](const ph::TopicMessage&) { std::abort(); }));
  }
  static IdleClients idle(hub.endpoint(), bystanders.clients);
  for (int i = 0; i < count; ++i) {
    if (!hub.publish("wanted", Add{})) std::exit(1);
    delivered.acquire();
  }
}

void echo_large(ph::Hub& hub, int count) {
  const Text text{std::string(1 << 20, 'x')};
  for (int i = 0; i < count; ++i) good(hub.call<Text>("c", text, std::chrono::minutes(1)).get());
}

void read_sections(ph::Hub& /*hub*/, int count) {
  std::string text;
  for (int i = 0; i < count; ++i) text += "[child.order-" + std::to_string(i) + "]\ntype = counter\n";
  good(ph::HubConfig::from_text(text));
}

}  // namespace

int main(int argc, char** argv) {
  const std::map<std::string_view, std::function<void(ph::Hub&, int)>> modes = {
      {"call", call_one_by_one},
      {"calls", call_many_at_once},
      {"cast", cast},
      {"client", call_as_a_client},
      {"start", start_children},
      {"section", read_sections},
      {"spread", call_many_workers},
      {"keyed", call_with_keys},
      {"workflow", run_workflows},
      {"large", echo_large},
      {"publish", std::bind_front(publish_beside, Bystanders{})},
      {"publish+clients", std::bind_front(publish_beside, Bystanders{.clients = 1'000})},
      {"publish+patterns", std::bind_front(publish_beside, Bystanders{.patterns = 999})}};
  const std::string_view mode = argc == 4 ? argv[2] : "";
  if (!modes.contains(mode)) {
    std::fputs("call_costs local|remote WHAT COUNT, where WHAT is one of:", stderr);
    for (const auto& known : modes) std::fprintf(stderr, " %s", known.first.data());
    return std::fputs("\n", stderr), 2;
  }
  std::optional<ph::TemporaryDirectory> folder;
  const auto key_file = mode == "spread" ? write_keys(folder.emplace()) : std::filesystem::path();
  const auto store = mode == "keyed" || mode == "workflow" ? "sqlite:" + (folder.emplace() / "db") : "";
  auto owner = start("owner", 1, key_file, store);
  auto other = start("other", 0, key_file, store);  // children run there only if it is alone
  if (const auto met = other.join(owner.endpoint()).get(); !met)
    return std::fprintf(stderr, "%s\n", met.error().c_str()), 1;
  if (store.empty()) folder.reset();
  good(owner.ensure_child({.id = "c", .type = "counter", .durable = !store.empty()}).get());
  auto& hub = std::string_view(argv[1]) == "local" ? owner : other;
  good(hub.call<Total>("c", Add{0}).get());
  modes.at(mode)(hub, std::atoi(argv[3]));
  while (std::getchar() != EOF) continue;
  rusage usage{};
  ::getrusage(RUSAGE_SELF, &usage);
  std::printf("%llu %ld\n", static_cast<unsigned long long>(allocations.load()), usage.ru_minflt);
  std::fflush(stdout);
  folder.reset();  // _Exit runs no destructors
  std::_Exit(0);   // a node that ends is dialled again by the others, for as long as they take to end
}
