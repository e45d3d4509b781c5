// Workers in hosts, against a worker on a dedicated thread. The hub runs in this process.
#include <csignal>
#include <cstdio>
#include <stdexcept>

#include "core/base/text/shown_text.hpp"
#include "tools/hub-bench/cases/cases.hpp"
#include "tools/hub-bench/measure/pipeline.hpp"

namespace processhub::hub_bench {
namespace {

struct Segfault {
  PROCESSHUB_FIELDS()
};

struct Compute {
  PROCESSHUB_FIELDS()
};

class Echo final : public Worker {
 public:
  static void handlers(Handlers<Echo>& h) { h.on<&Echo::echo>().on<&Echo::segfault>(); }

 private:
  Echoed echo(const EchoPool& m) { return {m.text}; }
  void segfault(const Segfault& /*message*/) { std::raise(SIGSEGV); }
};

/// One way to run the worker, and its samples.
struct Subject {
  std::string name{};
  ChildSpec spec{};
  double round_trip_target = 0;  ///< multiples of the dedicated worker's figures
  double rate_target = 0;
  std::vector<double> round_trips_us{};
  std::vector<double> rates{};
  std::vector<double> restarts_ms{};
};

template <class T>
T checked(Result<T> result) {
  if (!result) throw std::runtime_error(result.error().message);
  return std::move(*result);
}

/// Empty outside a build folder of the source tree.
std::string python_host_command() {
  const auto tools = own_folder() / "../../tools";
  const auto worker = tools / "hub-bench/cases/echo_worker.py";
  if (!std::filesystem::exists(worker)) return {};
  return "env PYTHONPATH=" + shell_word((tools / "python").string()) +
         " /usr/bin/python3 -B -m processhub.host " + shell_word(worker.string());
}

void take_samples(const Bench& bench, Hub& hub, Subject& subject) {
  const auto& id = subject.spec.id;
  const EchoPool message{std::string(kTextSize, 'x')};
  const auto call = [&] { return hub.call<Echoed>(id, message); };
  if (const auto started = checked(hub.start_child(subject.spec).get()); !started)
    throw std::runtime_error(started.error().message);
  std::vector<double> times(bench.amount(20'000));
  for (auto& time : times) {
    const auto since = now_ns();
    checked(call().get());
    time = static_cast<double>(now_ns() - since) / 1e3;
  }
  subject.round_trips_us.push_back(median(std::move(times)));
  subject.rates.push_back(pipeline(bench.amount(300'000), 1'000, call));
  if (subject.spec.hosted) {
    const auto since = now_ns();
    if (hub.call<void>(id, Segfault{}).get()) throw std::runtime_error("the worker did not crash");
    checked(call().get());
    subject.restarts_ms.push_back(static_cast<double>(now_ns() - since) / 1e6);
  }
  checked(hub.stop_child(id).get());
}

void report(Bench& bench, const Subject& subject, const Subject& dedicated) {
  Row round_trip{subject.name + ", round trip", "us", Better::lower, subject.round_trips_us};
  Row rate{subject.name + ", 1,000 in flight", "1/s", Better::higher, subject.rates};
  if (subject.spec.hosted) {
    round_trip.floor = median(dedicated.round_trips_us);
    round_trip.budget = *round_trip.floor * subject.round_trip_target;
    rate.floor = median(dedicated.rates);
    rate.budget = *rate.floor * subject.rate_target;
    round_trip.note = rate.note = "the floor is the dedicated worker";
  }
  bench.report().add(std::move(round_trip));
  bench.report().add(std::move(rate));
  if (!subject.spec.hosted) return;
  bench.report().add({subject.name + ", restart",
                      "ms",
                      Better::lower,
                      subject.restarts_ms,
                      250,
                      {},
                      "from the call that segfaults to the next answer"});
}

void hosts(Bench& bench) {
  HubConfig config;
  config.listen = "tcp://127.0.0.1:0";
  config.log_level = "off";
  config.host_command = python_host_command();
  std::vector<Subject> subjects{{"dedicated worker", {.type = "echo", .executor = Executor::dedicated}},
                                {"C++ host", {.type = "echo", .hosted = true}, 4, 0.4},
                                {"Python host", {.type = "python_echo", .hosted = true}, 5, 0.1}};
  if (config.host_command.empty()) {
    std::fputs("hub-bench: the Python host is left out: it needs the source tree\n", stderr);
    subjects.pop_back();
  }
  auto hub = checked(Hub::start(config, hosted_types()));
  if (!hub.wait_joined(std::chrono::seconds(30))) throw std::runtime_error("the hub did not start");
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    for (auto& subject : subjects) {
      subject.spec.id = subject.spec.type + "-" + std::to_string(run);
      take_samples(bench, hub, subject);
    }
  }
  for (const auto& subject : subjects) report(bench, subject, subjects.front());
}

/// Calls a second to four workers that compute in Python.
double computing_rate(const Bench& bench, std::uint32_t host_count) {
  constexpr std::uint64_t kWorkers = 4;
  HubConfig config;
  config.log_level = "off";
  config.host_command = python_host_command();
  config.hosts_per_type = std::to_string(host_count);
  auto hub = checked(Hub::start(config, {}));
  for (std::uint64_t i = 0; i < kWorkers; ++i)
    checked(hub.ensure_child({.id = std::to_string(i), .type = "python_echo"}).get());
  std::uint64_t next = 0;
  const auto call = [&] { return hub.call<Echoed>(std::to_string(next++ % kWorkers), Compute{}); };
  return pipeline(bench.amount(2'000), 4 * kWorkers, call);
}

void several_hosts(Bench& bench) {
  if (python_host_command().empty()) return;
  Row one{"Python workers that compute, one host", "1/s", Better::higher};
  Row two{"Python workers that compute, two hosts", "1/s", Better::higher};
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    one.samples.push_back(computing_rate(bench, 1));
    two.samples.push_back(computing_rate(bench, 2));
  }
  two.floor = median(one.samples);
  two.budget = *two.floor * 1.7;
  two.note = "the floor is one host";
  bench.report().add(std::move(one));
  bench.report().add(std::move(two));
}

}  // namespace

WorkerTypes hosted_types() { return WorkerTypes().add<Echo>("echo"); }

void add_host_cases(std::vector<Case>& cases) {
  cases.push_back({"hosts", true, hosts});
  cases.push_back({"several-hosts", true, several_hosts});
}

}  // namespace processhub::hub_bench
