#include "tools/hub-bench/nodes/node_program.hpp"

#include <algorithm>
#include <atomic>
#include <cstdint>
#include <cstdio>
#include <future>
#include <iostream>
#include <map>
#include <semaphore>
#include <stdexcept>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "tools/hub-bench/measure/bench_worker.hpp"
#include "tools/hub-bench/measure/pipeline.hpp"
#include "tools/hub-bench/measure/report.hpp"

namespace processhub::hub_bench {
namespace {

constexpr std::chrono::minutes kRequestLimit{2};

template <class T>
T checked(Result<T> result, const char* what) {
  if (!result) throw std::runtime_error(std::string(what) + ": " + result.error().message);
  return std::move(*result);
}

}  // namespace

NodeProgram::NodeProgram(std::uint32_t slot, int board_descriptor)
    : slot_(slot), board_(SharedBoard::open(board_descriptor)) {
  use_board(*board_, slot_);
}

int NodeProgram::run() {
  for (std::string line; std::getline(std::cin, line);) {
    const auto text = answer(line).dump();
    std::fprintf(stdout, "%s\n", text.c_str());
    std::fflush(stdout);
  }
  return 0;
}

NodeProgram::Command NodeProgram::find(const std::string& name) {
  static const std::map<std::string, Command> commands{
      {"hub", &NodeProgram::hub},
      {"wait_nodes", &NodeProgram::wait_nodes},
      {"watch", &NodeProgram::watch},
      {"start", &NodeProgram::start},
      {"start_busy", &NodeProgram::start_busy},
      {"start_books", &NodeProgram::start_books},
      {"start_listeners", &NodeProgram::start_listeners},
      {"stop", &NodeProgram::stop},
      {"leave", &NodeProgram::leave},
      {"count_instances", &NodeProgram::count_instances},
      {"memory", &NodeProgram::memory},
      {"find_on", &NodeProgram::find_on},
      {"lookups", &NodeProgram::lookups},
      {"blocking_calls", &NodeProgram::blocking_calls},
      {"pipelined_calls", &NodeProgram::pipelined_calls},
      {"book_calls", &NodeProgram::book_calls},
      {"refills", &NodeProgram::refills},
      {"transfers", &NodeProgram::transfers},
      {"activations", &NodeProgram::activations},
      {"stock", &NodeProgram::stock},
      {"shelves", &NodeProgram::shelves},
      {"overload", &NodeProgram::overload},
      {"casts", &NodeProgram::casts},
      {"count_marks", &NodeProgram::count_marks},
      {"publications", &NodeProgram::publications},
      {"burst", &NodeProgram::burst},
      {"toil", &NodeProgram::toil},
      {"worker_casts", &NodeProgram::worker_casts},
      {"ping_pong", &NodeProgram::ping_pong},
      {"raw_server", &NodeProgram::raw_server},
      {"raw_client", &NodeProgram::raw_client},
      {"spread_calls", &NodeProgram::spread_calls},
      {"steady_calls", &NodeProgram::steady_calls},
  };
  const auto at = commands.find(name);
  if (at == commands.end()) throw std::runtime_error("unknown command " + name);
  return at->second;
}

Json NodeProgram::answer(const std::string& line) {
  try {
    const auto command = Json::parse(line);
    return (this->*find(command.at("do")))(command);
  } catch (const std::exception& error) {
    return {{"error", error.what()}};
  }
}

/// {hub_id, name, seeds, weight, store}: starts the node's hub. With "watch" the registry is watched from the
/// start.
Json NodeProgram::hub(const Json& command) {
  HubConfig config;
  config.hub_id = command.at("hub_id");
  config.name = command.at("name");
  config.listen = "tcp://127.0.0.1:0";
  config.seeds = command.at("seeds").get<std::vector<std::string>>();
  config.weight = command.value("weight", 1.0);
  config.store = command.at("store");
  if (!config.store.empty())
    config.subscriptions = {{.topic = "credits.{key}", .message = "credit", .to = "purse/{key}"}};
  config.drain_timeout = kRequestLimit;
  config.log_level = "error";
  config.activation_rate = config.max_active_entities;
  const auto since = now_ns();
  hub_.emplace(checked(Hub::start(config, bench_types()), "Hub::start"));
  if (command.contains("watch")) watch(command.at("watch"));
  return {{"endpoint", hub_->endpoint()}, {"since", since}};
}

Json NodeProgram::wait_nodes(const Json& command) {
  const std::size_t count = command.at("count");
  if (!hub_->wait_joined(std::chrono::seconds(30))) throw std::runtime_error("did not join within 30 s");
  const auto deadline = now_ns() + 30'000'000'000LL;
  const auto all_up = [&] {
    const auto nodes = hub_->nodes();
    return nodes.size() == count && std::all_of(nodes.begin(), nodes.end(),
                                                [](const auto& node) { return node.state == NodeState::up; });
  };
  while (!all_up()) {
    if (now_ns() > deadline) throw std::runtime_error("does not see all nodes up within 30 s");
    std::this_thread::sleep_for(std::chrono::milliseconds(1));
  }
  return Json::object();
}

/// {number, count, avoid}
Json NodeProgram::watch(const Json& command) {
  watcher_.reset();
  watcher_ = std::make_unique<Watcher>(
      *hub_, own_slot(),
      Watcher::Task{command.at("number"), command.at("count"), command.value("avoid", "")});
  return Json::object();
}

Json NodeProgram::start_all(std::vector<ChildSpec> specs) {
  StartOptions options;
  options.timeout = kRequestLimit;
  const auto since = now_ns();
  const auto future = hub_->start_children(std::move(specs), options);
  // Looked at in place: a copy of 100,000 answers would be measured as memory of the children.
  std::int64_t answered = 0;
  std::promise<std::string> problem;
  future.then([&](const Result<StartResult>& result) {
    answered = now_ns();
    problem.set_value(result ? "" : result.error().message);
  });
  if (const auto text = problem.get_future().get(); !text.empty())
    throw std::runtime_error("start_children: " + text);
  return {{"since", since}, {"answered", answered}};
}

/// {count}: starts idle children in one call.
Json NodeProgram::start(const Json& command) {
  std::vector<ChildSpec> specs;
  for (auto& id : child_ids(command.at("count"))) {
    specs.push_back({});
    specs.back().id = std::move(id);
    specs.back().type = "idle";
  }
  return start_all(std::move(specs));
}

/// {count}: starts workers that answer and count, "w-0" …
Json NodeProgram::start_busy(const Json& command) {
  std::vector<ChildSpec> specs(command.at("count").get<std::size_t>());
  for (std::size_t i = 0; i < specs.size(); ++i) {
    specs[i].id = busy_id(i);
    specs[i].type = "busy";
  }
  return start_all(std::move(specs));
}

/// {count, durable}: starts workers that keep what they are told, "d-0" … or "p-0" …
Json NodeProgram::start_books(const Json& command) {
  std::vector<ChildSpec> specs(command.at("count").get<std::size_t>());
  for (std::size_t i = 0; i < specs.size(); ++i) {
    specs[i].durable = command.at("durable");
    specs[i].id = book_id(specs[i].durable, i);
    specs[i].type = "book";
  }
  return start_all(std::move(specs));
}

/// {count}: in small steps, so that the start is not the loop's longest stall.
Json NodeProgram::start_listeners(const Json& command) {
  constexpr std::size_t kAtOnce = 100;
  const std::size_t count = command.at("count");
  for (std::size_t first = 0; first < count; first += kAtOnce) {
    std::vector<ChildSpec> specs(std::min(kAtOnce, count - first), {.type = "listener"});
    for (std::size_t i = 0; i < specs.size(); ++i) specs[i].id = "l-" + std::to_string(first + i);
    start_all(std::move(specs));
  }
  return Json::object();
}

/// {count}: stops as many children in one call.
Json NodeProgram::stop(const Json& command) {
  StopOptions options;
  options.timeout = kRequestLimit;
  auto ids = child_ids(command.at("count"));
  const auto since = now_ns();
  const auto result = checked(hub_->stop_children(std::move(ids), options).get(), "stop_children");
  const auto answered = now_ns();
  if (!result) throw std::runtime_error("stop_children: " + result.errors().front().message);
  return {{"since", since}, {"answered", answered}};
}

/// The node hands its children over and ends; "hub" may start it again.
Json NodeProgram::leave(const Json&) {
  const auto since = now_ns();
  watcher_.reset();
  if (const auto left = hub_->stop(); !left) throw std::runtime_error("stop: " + left.error().message);
  hub_.reset();
  return {{"since", since}};
}

/// How many children this registry shows running once, and more than once.
Json NodeProgram::count_instances(const Json&) {
  std::uint64_t once = 0;
  std::uint64_t several = 0;
  for (const auto& child : hub_->list()) {
    std::uint64_t running = 0;
    for (const auto& instance : child.instances)
      running += instance.state == InstanceState::running ? 1U : 0U;
    once += running == 1 ? 1U : 0U;
    several += running > 1 ? 1U : 0U;
  }
  return {{"once", once}, {"several", several}};
}

Json NodeProgram::memory(const Json&) {
  const auto stats = hub_->status().stats;
  return {{"bytes", anonymous_memory()}, {"lag_max_us", stats.loop_lag_max.count()}};
}

/// {node}: the ids of the busy workers there.
Json NodeProgram::find_on(const Json& command) {
  const std::string node = command.at("node");
  auto ids = Json::array();
  for (const auto& child : hub_->list()) {
    const auto* active = child.active();
    if (child.spec.type == "busy" && active != nullptr && active->ref.node.name() == node)
      ids.push_back(child.spec.id);
  }
  return {{"ids", ids}};
}

// The commands that call many workers in turn.

namespace {

constexpr std::ptrdiff_t kCallsInFlight = 1'000;

std::vector<std::string> busy_ids(std::size_t count) {
  std::vector<std::string> ids(count);
  for (std::size_t i = 0; i < count; ++i) ids[i] = busy_id(i);
  return ids;
}

/// What became of calls, told by whichever thread gets the answer.
struct Answers {
  explicit Answers(std::uint64_t calls) : times(calls) {}
  std::vector<double> times;  ///< ns from when each was due
  std::atomic<std::uint64_t> failed{0};
  std::counting_semaphore<> room{kCallsInFlight};
};

}  // namespace

/// {workers, threads, count, in_flight}: so many calls on their way in all.
Json NodeProgram::spread_calls(const Json& command) {
  const auto ids = busy_ids(command.at("workers"));
  const std::uint64_t threads = command.at("threads");
  const std::uint64_t each = command.at("count").get<std::uint64_t>() / threads;
  const std::uint64_t in_flight = command.at("in_flight").get<std::uint64_t>() / threads;
  const EchoPool echo{std::string(kTextSize, 't')};
  std::vector<std::future<double>> callers;
  for (std::uint64_t thread = 0; thread < threads; ++thread) {
    callers.push_back(std::async(std::launch::async, [&, next = thread]() mutable {
      return pipeline(each, in_flight, [&] {
        return hub_->call<Echoed>(ids[std::exchange(next, next + threads) % ids.size()], echo);
      });
    }));
  }
  double rate = 0;
  for (auto& caller : callers) rate += caller.get();
  return {{"rate", rate}};
}

/// {workers, count, rate}: so many calls a second, whatever becomes of them; rate 0: as many as are answered,
/// with 1,000 on their way. The node's slot tells how many have ended.
Json NodeProgram::steady_calls(const Json& command) {
  const auto ids = busy_ids(command.at("workers"));
  const double rate = command.at("rate");
  Answers answers(command.at("count"));
  const EchoPool echo{std::string(kTextSize, 't')};
  auto& ended = own_slot().handled;
  ended = 0;
  const auto since = now_ns();
  for (std::size_t i = 0; i < answers.times.size(); ++i) {
    auto due = now_ns();
    if (rate > 0) {
      due = since + static_cast<std::int64_t>(static_cast<double>(i) * 1e9 / rate);
      while (now_ns() < due) std::this_thread::sleep_for(std::chrono::microseconds(50));
    } else {
      answers.room.acquire();
    }
    hub_->call<Echoed>(ids[i % ids.size()], echo)
        .then([&answers, &ended, i, due](const Result<Echoed>& answer) {
          answers.times[i] = static_cast<double>(now_ns() - due);
          if (!answer) ++answers.failed;
          answers.room.release();
          ++ended;
        });
  }
  wait_handled(own_slot(), answers.times.size());
  return {{"rate", per_second(answers.times.size(), since)}, {"median", median(answers.times)},
          {"p99", percentile(answers.times, 0.99)},          {"p999", percentile(answers.times, 0.999)},
          {"longest", percentile(answers.times, 1)},         {"failed", answers.failed.load()}};
}

}  // namespace processhub::hub_bench
