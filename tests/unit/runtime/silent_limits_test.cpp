// Each row of the second table in docs/reference/limits.md: what is let go, because nobody can be refused.
#include <doctest/doctest.h>
#include <unistd.h>

#include <array>
#include <atomic>
#include <fstream>
#include <functional>
#include <iterator>
#include <map>
#include <string>
#include <thread>
#include <vector>

#include "core/runtime/hooks/hook_queue.hpp"
#include "core/runtime/operate/logging.hpp"
#include "tests/support/folders.hpp"
#include "tests/unit/runtime/full_node.hpp"
#include "tests/unit/runtime/hub_fixture.hpp"
#include "tests/unit/runtime/limits_table.hpp"

namespace processhub::hub_test::silent_limits_test {
namespace {

bool has(const std::string& text, const std::string& part) { return text.find(part) != std::string::npos; }

void too_silent_client() {
  FullNode node;
  node.now += std::chrono::seconds(3);
  CHECK(node.still_knows(node.clients[0]));
  CHECK(node.connect().state() == FullNode::Session::State::open);
  CHECK_FALSE(node.still_knows(node.clients[1]));
  CHECK(node.still_knows(node.clients[2]));
}

void too_many_hook_events() {
  runtime::HookQueue queue;
  int taken = 0;
  for (int i = 0; i < 100'010; ++i) taken += queue.push_hook(runtime::HookQueue::Typed{}) ? 1 : 0;
  CHECK(taken == 100'000);
}

void too_many_publications() {
  runtime::HookQueue queue;
  const auto id = queue.subscribe({"a", [](const TopicMessage&) {}});
  const auto publication = std::make_shared<TopicMessage>(TopicMessage{.topic = "a"});
  for (int i = 0; i < 100'010; ++i) queue.push_publication(id, publication);
  CHECK(queue.take_dropped().at(0).count == 10);
}

/// What the log writes to a pipe that nobody reads while `say` runs, at least up to `last`.
std::string logged(const std::function<void(const runtime::Logger&)>& say, const std::string& last) {
  std::array<int, 2> ends{};
  REQUIRE(::pipe(ends.data()) == 0);
  runtime::Logger::flush();
  const int before = ::dup(STDERR_FILENO);
  ::dup2(ends[1], STDERR_FILENO);
  ::close(ends[1]);
  const runtime::Logger log("h", "a", "info");
  say(log);
  std::string text;
  {
    std::atomic<bool> seen{false};
    const std::jthread reader([&] {
      std::array<char, 4'096> piece{};
      for (ssize_t size = 0; (size = ::read(ends[0], piece.data(), piece.size())) > 0;) {
        text.append(piece.data(), static_cast<std::size_t>(size));
        if (has(text, last)) seen = true;
      }
    });
    eventually([&] { return seen.load(); });
    runtime::Logger::flush();
    ::dup2(before, STDERR_FILENO);
  }
  ::close(before);
  ::close(ends[0]);
  return text;
}

void too_many_lines() {
  const auto text = logged(
      [](const runtime::Logger& log) {
        for (int i = 0; i < 25'000; ++i) log.info(LogPart::hub, "a line");
      },
      "were dropped");
  CHECK(has(text, "log lines were dropped"));
}

void too_long_line() {
  const auto text =
      logged([](const runtime::Logger& log) { log.info(LogPart::hub, Bytes(20'000, 'x')); }, "\n");
  CHECK(has(text, Bytes(16U << 10, 'x') + "… (20000 bytes)"));
  CHECK(text.size() < 17U << 10);
}

std::function<void()> stands_in(const std::string& file, const std::string& test) {
  return [=] {
    std::ifstream in(folders::source() + "/tests/" + file);
    CHECK(has({std::istreambuf_iterator<char>(in), {}}, test));
  };
}

/// What needs a process of its own.
std::function<void()> tried_in(const std::string& file, const std::string& title) {
  return stands_in("live/" + file, "TEST_CASE(\"" + title);
}

}  // namespace

TEST_CASE("limits: what cannot be refused is let go as the page says") {
  const std::map<std::string, std::function<void()>> tries{
      {"silent clients of a node that is full", too_silent_client},
      {"open files", tried_in("faults/bad_input_wire_test.cpp", "a node that has used up its open files")},
      {"unfinished requests at the `metrics` port or the web page",
       tried_in("monitor/metrics_test.cpp", "metrics: of too many half requests the oldest go")},
      {"cluster events that wait for slow hooks", too_many_hook_events},
      {"publications that wait for one slow subscription of a program", too_many_publications},
      {"publications that wait for the handlers of a `Client`",
       stands_in("unit/node/client_topics_test.cpp", "client reports: a full queue reports its drops")},
      {"publications that wait for `next_message` of a Python client",
       stands_in("python/missed_test.py", "test_a_full_queue_reports_its_drops")},
      {"lines that the log cannot write so fast", too_many_lines},
      {"text of a line in the log", too_long_line}};
  const auto rows = limits_table(3);
  CHECK(rows.size() == tries.size());
  for (const auto& row : rows) {
    CAPTURE(row.first);
    REQUIRE(tries.contains(row.first));
    tries.at(row.first)();
  }
}

}  // namespace processhub::hub_test::silent_limits_test
