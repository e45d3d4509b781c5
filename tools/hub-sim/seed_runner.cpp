#include "tools/hub-sim/seed_runner.hpp"

#include <fmt/format.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdio>
#include <fstream>
#include <map>
#include <mutex>
#include <sstream>
#include <stdexcept>
#include <thread>
#include <vector>

namespace processhub::hub_sim {

void Summary::put(const char* name, bool time, double value) {
  auto found =
      std::find_if(measures_.begin(), measures_.end(), [&](const Measure& m) { return m.name == name; });
  if (found == measures_.end()) found = measures_.insert(found, {name, time, {}});
  found->values.push_back(value);
}

void Summary::add(const sim::SwarmResult& result) {
  if (result.virtual_time == Duration()) return;  // generated programs are not measured
  const auto micro = [](Duration d) { return static_cast<double>(d.count()); };
  const auto& m = result.measures;
  put("at rest after the last fault", true, micro(result.settled_after));
  for (const auto after : m.first_noticed) put("end of a node noticed by the first", true, micro(after));
  for (const auto after : m.all_noticed) put("end of a node noticed by all", true, micro(after));
  put("messages a node and second", false, static_cast<double>(m.messages) / m.node_seconds);
  put("bytes a node and second", false, static_cast<double>(m.bytes) / m.node_seconds);
  put("moves", false, static_cast<double>(m.moves));
  put("moves needed", false, static_cast<double>(m.moves_needed));
}

std::string Summary::text() const {
  std::string out;
  for (auto measure : measures_) {
    auto& values = measure.values;
    std::sort(values.begin(), values.end());
    const auto show = [&](double value) {
      return measure.time ? fmt::format("{:.0f} ms", value / 1e3) : fmt::format("{:.1f}", value);
    };
    out += fmt::format("  {:<34} min {:>10}  median {:>10}  max {:>10}\n", measure.name, show(values.front()),
                       show(values[(values.size() - 1) / 2]), show(values.back()));
  }
  return out;
}

namespace {

using Clock = std::chrono::steady_clock;

class Runner {
 public:
  Runner(const sim::SwarmOptions& swarm, const RunnerOptions& options) : swarm_(swarm), options_(options) {}

  bool run() {
    std::ofstream hashes;  // before the seeds, which may take hours
    if (!options_.hashes.empty()) hashes = open_file(options_.hashes);
    const unsigned cores = std::max(1U, std::thread::hardware_concurrency());
    std::vector<std::thread> threads;
    for (unsigned i = 0; i < (options_.jobs == 0 ? cores : options_.jobs); ++i)
      threads.emplace_back([this] { work(); });
    for (auto& thread : threads) thread.join();
    for (const auto& [seed, hash] : hashes_) hashes << fmt::format("{} {:016x}\n", seed, hash);
    if (!hashes_.empty() && !hashes.flush()) throw std::invalid_argument("cannot write " + options_.hashes);
    summarize();
    return failures_.empty();
  }

 private:
  bool time_is_up() const { return options_.minutes > 0 && seconds() > options_.minutes * 60; }

  void work() {
    while ((options_.keep_going || !failed_) && !time_is_up()) {
      const auto index = next_++;
      if (index >= options_.count) return;
      play(options_.first + index);
    }
  }

  void play(std::uint64_t seed) {
    if (options_.hashes.empty()) return record(options_.play_seed(seed, swarm_, {}));
    sim::TraceTail tail(0);
    const auto result = options_.play_seed(seed, swarm_, [&](const std::string& line) { tail.add(line); });
    record(result);
    const std::lock_guard lock(mutex_);
    hashes_[seed] = tail.hash();
  }

  void record(const sim::SwarmResult& result) {
    const std::lock_guard lock(mutex_);
    ++played_;
    virtual_time_ += result.virtual_time;
    if (result.violation) {
      failed_ = true;
      failures_.emplace(result.seed, *result.violation);
      clear_line();
      std::printf("seed %llu breaks %s: %s\n  replay: hub-sim --replay %llu %s\n",
                  static_cast<unsigned long long>(result.seed), result.violation->invariant.c_str(),
                  result.violation->what.c_str(), static_cast<unsigned long long>(result.seed),
                  options_.replay_flags.c_str());
      std::fflush(stdout);  // a search may take hours
    } else {
      summary_.add(result);
    }
    progress();
  }

  /// On a terminal one line that changes, else a line now and then.
  void progress() {
    const auto now = Clock::now();
    if (now - told_ < (terminal_ ? std::chrono::milliseconds(100) : std::chrono::seconds(10))) return;
    told_ = now;
    std::fprintf(stderr, "%s%llu/%llu seeds, %zu failed, %.0f s%s%s", terminal_ ? "\r" : "",
                 static_cast<unsigned long long>(played_), static_cast<unsigned long long>(options_.count),
                 failures_.size(), seconds(), speed().c_str(), terminal_ ? " " : "\n");
    std::fflush(stderr);
    line_open_ = terminal_;
  }

  void clear_line() {
    if (line_open_) std::fputc('\n', stderr);
    line_open_ = false;
  }

  double seconds() const { return std::chrono::duration<double>(Clock::now() - begin_).count(); }
  std::string speed() const {
    const auto ratio = static_cast<double>(virtual_time_.count()) / 1e6 / std::max(0.001, seconds());
    return ratio > 0 ? fmt::format(" ({:.0f}x real time)", ratio) : "";
  }

  void summarize() {
    clear_line();
    if (time_is_up() && played_ < options_.count) std::printf("the time is up\n");
    std::printf("%llu seeds in %.1f s%s, %zu failed\n", static_cast<unsigned long long>(played_), seconds(),
                speed().c_str(), failures_.size());
    std::fputs(summary_.text().c_str(), stdout);
    std::map<std::string, std::size_t> by_invariant;
    for (const auto& [seed, violation] : failures_) ++by_invariant[violation.invariant];
    for (const auto& [invariant, count] : by_invariant)
      std::printf("  %s broken by %zu seeds\n", invariant.c_str(), count);
    if (!failures_.empty() && options_.replays_failure) replay(failures_.begin()->first, swarm_, options_);
  }

  const sim::SwarmOptions& swarm_;
  const RunnerOptions& options_;
  const bool terminal_ = isatty(STDERR_FILENO) != 0;
  const Clock::time_point begin_ = Clock::now();
  Clock::time_point told_ = begin_;
  bool line_open_ = false;
  std::atomic<std::uint64_t> next_{0};
  std::atomic<bool> failed_{false};
  std::mutex mutex_{};
  std::uint64_t played_ = 0;
  Duration virtual_time_{};
  Summary summary_{};
  std::map<std::uint64_t, sim::Violation> failures_{};
  std::map<std::uint64_t, std::uint64_t> hashes_{};  ///< by seed
};

}  // namespace

std::ofstream open_file(const std::string& path) {
  std::ofstream file(path);
  if (!file) throw std::invalid_argument("cannot write " + path);
  return file;
}

std::string read_file(const std::string& path) {
  const std::ifstream file(path);
  if (!file) throw std::invalid_argument("cannot read " + path);
  return (std::ostringstream() << file.rdbuf()).str();
}

bool run_seeds(const sim::SwarmOptions& swarm, const RunnerOptions& options) {
  return Runner(swarm, options).run();
}

}  // namespace processhub::hub_sim
