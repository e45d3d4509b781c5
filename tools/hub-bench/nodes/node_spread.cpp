// The commands that call many workers in turn.
#include <atomic>
#include <cstdint>
#include <future>
#include <semaphore>
#include <string>
#include <thread>
#include <utility>
#include <vector>

#include "tools/hub-bench/measure/bench_worker.hpp"
#include "tools/hub-bench/measure/pipeline.hpp"
#include "tools/hub-bench/measure/samples.hpp"
#include "tools/hub-bench/nodes/node_program.hpp"

namespace processhub::hub_bench {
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
