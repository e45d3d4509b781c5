// Programs with a hub: what signals do to them, what becomes of them when they fork, and of what they start.
#include <doctest/doctest.h>
#include <signal.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <functional>
#include <iostream>
#include <memory>
#include <optional>
#include <processhub/processhub.hpp>
#include <string>
#include <thread>
#include <utility>

#include "tests/live/support/process.hpp"
#include "tests/support/counter_messages.hpp"
#include "tests/support/sanitized.hpp"

namespace programs_test {

using namespace processhub;
using namespace counter_messages;
using namespace std::chrono_literals;

namespace {

struct Run {
  std::string how{};
  PROCESSHUB_FIELDS(how)
};

/// Ends by SIGTERM, or with 3 if it does not hear of it.
constexpr const char* kProgram = "kill -TERM $$; exit 3";

int status_of(pid_t program) {
  int status = -1;
  while (::waitpid(program, &status, 0) < 0 && errno == EINTR) {
  }
  return status;
}

int run(const std::string& how) {
  std::string shell = "/bin/sh";
  std::string option = "-c";
  std::string text = kProgram;
  char* const arguments[] = {shell.data(), option.data(), text.data(), nullptr};
  if (how == "system") return std::system(kProgram);
  if (how == "popen") return ::pclose(::popen(kProgram, "r"));
  pid_t program = -1;
  if (how == "posix_spawn") {
    REQUIRE(::posix_spawn(&program, "/bin/sh", nullptr, nullptr, arguments, environ) == 0);
  } else if ((program = ::fork()) == 0) {
    ::execv("/bin/sh", arguments);
    ::_exit(1);
  }
  return status_of(program);
}

class Counter : public Worker {
 public:
  static void handlers(Handlers<Counter>& h) { h.on<&Counter::add>().on<&Counter::run_program>(); }
  void on_stop(StopReason) override {
    if (stopping) stopping();
  }
  static inline std::function<void()> stopping{};

 private:
  Total add(const Add& m) { return {total_ += m.by}; }
  Total run_program(const Run& m) { return {run(m.how)}; }
  std::int64_t total_ = 0;
};

Hub start_hub() {
  HubConfig config;
  config.hub_id = "programs";
  config.listen = "tcp://127.0.0.1:0";
  config.log_level = "error";
  auto hub = Hub::start(config, WorkerTypes{}.add<Counter>("counter"));
  if (!hub || !hub->start_child({.id = "c", .type = "counter"}).get()) throw std::runtime_error("no hub");
  return std::move(*hub);
}

Client connect_to(const Hub& hub) {
  ClientConfig config;
  config.nodes = {hub.endpoint()};
  auto client = Client::connect(config);
  if (!client) throw std::runtime_error(client.error().message);
  return std::move(*client);
}

/// A forked process. The kernel ends it if it hangs.
class Forked {
 public:
  explicit Forked(const std::function<int()>& body) {
    std::fflush(stdout);  // else each process that leaves through exit() writes it once more
    std::cout.flush();
    pid_ = ::fork();
    if (pid_ != 0) return;
    ::signal(SIGTERM, SIG_DFL);  // the tests' own handler
    ::alarm(static_cast<unsigned>(live::patience(30s) / 1s));
    ::_exit(body());
  }
  Forked(const Forked&) = delete;
  Forked& operator=(const Forked&) = delete;
  ~Forked() {
    if (pid_ > 0) wait();
  }
  void send(int signal) const { ::kill(pid_, signal); }
  /// Its exit code, or 128 and the signal that ended it.
  int wait() {
    const int status = status_of(std::exchange(pid_, -1));
    return WIFEXITED(status) ? WEXITSTATUS(status) : 128 + WTERMSIG(status);
  }
  /// Its hub runs, and it is in wait_for_signal(): the main thread blocks SIGTERM, for which there is a
  /// handler.
  bool waits() const {
    std::ifstream file("/proc/" + std::to_string(pid_) + "/status");
    int found = 0;
    for (std::string line; std::getline(file, line);) {
      if (!line.starts_with("SigBlk:") && !line.starts_with("SigCgt:")) continue;
      found += (std::stoull(line.substr(8), nullptr, 16) >> (SIGTERM - 1) & 1U) != 0 ? 1 : 0;
    }
    return found == 2;
  }

 private:
  pid_t pid_ = -1;
};

/// Ends the process with the number of the first step that went wrong.
struct Steps {
  void operator()(bool good) {
    if (++step; !good) ::_exit(step);
  }
  int step = 0;
};

bool refused(const auto& result) { return !result.ok() && result.error().code == ErrorCode::stopped; }

void hub_is_elsewhere(Hub& hub, Steps& check) {
  check(refused(hub.call<Total>("c", Add{1}, 1h).get()));
  check(refused(hub.cast("c", Add{1})));
  check(refused(hub.broadcast("tag", Add{1})));
  check(refused(hub.start_child({.id = "d", .type = "counter"}).get()));
  check(refused(hub.ensure_child({.id = "c", .type = "counter"}).get()));
  check(refused(hub.stop_child("c").get()));
  check(refused(hub.migrate("c", "nowhere").get()));
  check(refused(hub.lock("why").get()));
  check(refused(hub.join("tcp://127.0.0.1:1").get()));
  check(refused(hub.dispatch("event", {})));
  check(refused(hub.publish("t", Add{1})));
  check(refused(hub.subscribe("t", [](const TopicMessage&) {})));
  check(refused(hub.register_hooks({})));
  check(refused(hub.promote("b", "tcp://127.0.0.1:0")));
  check(refused(hub.stop()));
  hub.unsubscribe(1);
  hub.on_event("event", {});
  hub.wait_for_signal();
  check(!hub.wait_joined(1h));
  check(!hub.lookup("c") && hub.list().empty() && hub.children_of("c").empty() && hub.nodes().empty());
  check(hub.metrics().all.empty() && hub.hooks().empty() && hub.status().children_total == 0);
  check(!hub.termination_reason().empty());
}

void client_is_elsewhere(Client& client, Steps& check) {
  check(refused(client.call<Total>("c", Add{1}, 1h).get()));
  check(refused(client.call_all<Total>("c", Add{1}).get()));
  check(refused(client.cast("c", Add{1})));
  check(refused(client.start_child({.id = "d", .type = "counter"}).get()));
  check(refused(client.lookup("c", 1h).get()));
  check(refused(client.publish("t", Add{1})));
  check(refused(client.subscribe(
      "t", [](const TopicMessage&) {}, 1h)));
  client.unsubscribe(1);
  check(!client.node());
  client.close();
}

}  // namespace

TEST_CASE("programs: a program that a worker starts hears signals, however it is started") {
  auto hub = start_hub();
  for (const char* how : {"fork", "posix_spawn", "system", "popen"}) {
    INFO(how);
    const auto status = hub.call<Total>("c", Run{how}, 60s).get();
    REQUIRE_MESSAGE(status.ok(), status.error().message);
    // For system() and popen() a shell may stand in between.
    const int code = static_cast<int>(status->total);
    CHECK((WIFSIGNALED(code) ? WTERMSIG(code) : WEXITSTATUS(code) - 128) == SIGTERM);
  }
}

// ThreadSanitizer allows no threads in a forked process.
TEST_CASE("programs: SIGTERM drains whatever threads the program has, a second one ends it at once" *
          doctest::skip(processhub::kThreadSanitized)) {
  for (const std::string with : {"nothing", "a thread", "a client", "a slow child"}) {
    INFO(with);
    std::array<int, 2> pipe{};
    REQUIRE(::pipe(pipe.data()) == 0);
    Forked program([&] {
      bool stopped = false;
      Counter::stopping = [&] {
        stopped = true;
        if (with != "a slow child") return;
        if (::write(pipe[1], "s", 1) == 1) ::pause();
      };
      if (with == "a thread")
        std::thread([] {
          while (true) ::pause();
        }).detach();
      auto hub = start_hub();
      std::optional<Client> client;
      if (with == "a client") client = connect_to(hub);
      hub.wait_for_signal();
      return stopped ? 0 : 1;
    });
    ::close(pipe[1]);
    REQUIRE(live::eventually([&] { return program.waits(); }));
    program.send(SIGTERM);
    char stopping = 0;
    const bool slow = ::read(pipe[0], &stopping, 1) == 1;
    if (slow) program.send(SIGTERM);
    CHECK(program.wait() == (slow ? 128 + SIGTERM : 0));
    CHECK(slow == (with == "a slow child"));
    ::close(pipe[0]);
  }
}

TEST_CASE("programs: a handler of the program's own gets its signal, and no thread of the hub does" *
          doctest::skip(processhub::kThreadSanitized)) {
  static std::atomic<std::thread::id> caught{};
  std::array<int, 2> pipe{};
  REQUIRE(::pipe(pipe.data()) == 0);
  Forked program([&] {
    auto hub = start_hub();
    const auto client = connect_to(hub);
    ::signal(SIGTERM, [](int) { caught = std::this_thread::get_id(); });
    if (::write(pipe[1], "r", 1) != 1) return 1;
    while (caught.load() == std::thread::id()) live::pause_briefly();
    return caught.load() == std::this_thread::get_id() && hub.stop() ? 0 : 2;
  });
  char ready = 0;
  REQUIRE(::read(pipe[0], &ready, 1) == 1);
  program.send(SIGTERM);
  CHECK(program.wait() == 0);
  for (const int fd : pipe) ::close(fd);
}

TEST_CASE("programs: in a forked process the hub and the client answer at once, and new ones work" *
          doctest::skip(processhub::kThreadSanitized)) {
  auto hub = start_hub();
  auto client = connect_to(hub);
  Forked program([&] {
    Steps check;
    hub_is_elsewhere(hub, check);
    client_is_elsewhere(client, check);
    auto own_hub = start_hub();
    auto own_client = connect_to(own_hub);
    check(own_client.call<Total>("c", Add{1}).get().ok());
    hub = std::move(own_hub);
    client = std::move(own_client);
    check(hub.call<Total>("c", Add{1}).get().ok());
    return 0;
  });
  CHECK(program.wait() == 0);
  const auto total = client.call<Total>("c", Add{1}).get();
  REQUIRE(total.ok());
  CHECK(total->total == 1);
}

TEST_CASE("programs: a process may be forked at any moment, and leave through exit()") {
  auto hub = start_hub();
  auto client = connect_to(hub);
  std::atomic<bool> done{false};
  std::thread busy([&] {
    while (!done) {
      static_cast<void>(hub.call<Total>("c", Add{0}).get());
      static_cast<void>(client.call<Total>("c", Add{0}).get());
    }
  });
  for (int i = 0; i < 30; ++i) {
    Forked program([&] {
      Steps check;
      hub_is_elsewhere(hub, check);
      client_is_elsewhere(client, check);
      std::exit(0);  // runs the ends of static objects
      return 0;
    });
    CHECK(program.wait() == 0);
  }
  done = true;
  busy.join();
  CHECK(hub.call<Total>("c", Add{1}).get().ok());
}

TEST_CASE("programs: a client or hub ends in order where its own callback lets go of it") {
  auto hub = std::make_unique<Hub>(start_hub());
  std::atomic<int> ended{0};
  const auto end = [&](auto& owner) {
    return [&](const auto&) {
      owner.reset();
      ++ended;
    };
  };
  auto client = std::make_unique<Client>(connect_to(*hub));
  client->call<Total>("c", Run{"system"}, 60s).then([&](const auto&) { ++ended; });
  REQUIRE(client->subscribe("end", end(client)));
  REQUIRE(hub->publish("end", Get{}));
  CHECK(live::eventually([&] { return ended == 2; }));

  REQUIRE(hub->subscribe("end", end(hub)));
  REQUIRE(hub->publish("end", Get{}));
  CHECK(live::eventually([&] { return ended == 3; }));
  hub = std::make_unique<Hub>(start_hub());
  hub->call<Total>("c", Run{"system"}, 60s).then(end(hub));
  CHECK(live::eventually([&] { return ended == 4; }));
}

}  // namespace programs_test
