// The order in which the store's thread writes and answers.
#include "core/store/queue/store_thread.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <atomic>
#include <future>
#include <memory>
#include <string>
#include <vector>

namespace processhub::store::store_thread_test {
namespace {

/// Requests are resets, and are told by their ids.
struct Script final : Backend {
  Result<std::vector<Answer>> carry_out(const std::vector<Request>& batch) override {
    note("write", batch);
    if (first) std::exchange(first, nullptr)();
    return std::vector<Answer>(batch.size());
  }
  bool send_ahead(const std::vector<Request>& batch) override {
    if (is_server && !batch.empty()) note("send", batch);
    return is_server && !batch.empty();
  }
  std::string id() const override { return "script"; }
  void note(const char* what, const std::vector<Request>& batch) {
    log += what;
    for (const auto& request : batch) log += " " + std::get<Reset>(request).id;
    log += ", ";
  }

  bool is_server = false;
  std::function<void()> first{};
  std::string log{};
};

/// b is asked while a is written, and c by the answer to a.
std::string history(bool is_server) {
  auto owned = std::make_unique<Script>();
  auto& script = *owned;
  script.is_server = is_server;
  StoreThread store(std::move(owned), [](const std::string&) {});
  std::promise<void> done;
  script.first = [&] { store.ask(Reset{"b"}, [&](const Answer&) { script.log += "b, "; }); };
  store.ask(Reset{"a"}, [&](const Answer&) {
    script.log += "a, ";
    store.ask(Reset{"c"}, [&](const Answer&) { done.set_value(); });
  });
  done.get_future().wait();
  store.close();
  CHECK(store.load().done == 3);
  CHECK(store.load().waiting == 0);
  return script.log;
}

/// Refuses each batch that has a request for "locked", or more than two requests.
struct Picky final : Backend {
  Result<std::vector<Answer>> carry_out(const std::vector<Request>& batch) override {
    all_are_asked.wait();
    const auto is_locked = [](const Request& request) { return std::get<Reset>(request).id == "locked"; };
    if (batch.size() > 2 || (locked && std::ranges::any_of(batch, is_locked)))
      return {ErrorCode::refused, "no"};
    return std::vector<Answer>(batch.size());
  }
  std::string id() const override { return "picky"; }

  std::future<void> all_are_asked{};
  std::atomic<bool> locked{true};
};

/// Its second connection is refused.
struct OneConnection final : Backend {
  explicit OneConnection(bool first) : is_first(first) {}
  Result<std::vector<Answer>> carry_out(const std::vector<Request>& batch) override {
    if (!is_first) return {ErrorCode::unknown, "too many connections"};
    return std::vector<Answer>(batch.size());
  }
  std::unique_ptr<Backend> open_for_leases() const override {
    return is_first ? std::make_unique<OneConnection>(false) : nullptr;
  }
  std::string id() const override { return "one"; }

  const bool is_first;
};

}  // namespace

TEST_CASE("store thread: without a connection of its own, the lease uses the main one, and polls say so") {
  std::atomic<int> renewals{0};
  StoreThread store(std::make_unique<OneConnection>(true), [](const std::string&) {});
  const auto answer_to = [&](Request request) {
    const auto answer = std::make_shared<std::promise<Answer>>();
    auto future = answer->get_future();
    store.ask_any(std::move(request), [answer](Answer given) { answer->set_value(std::move(given)); });
    REQUIRE(future.wait_for(std::chrono::seconds(30)) == std::future_status::ready);
    return future.get();
  };
  store.ask(KeepLease{}, [&](const Answer&) { ++renewals; });
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds(30);
  for (Look::Answer look; look.findings.empty() || !look.findings[0].text.ends_with("too many connections");
       look = get<Look::Answer>(answer_to(Look{})))
    REQUIRE(std::chrono::steady_clock::now() < deadline);
  answer_to(KeepLease{});
  CHECK(renewals == 1);
}

TEST_CASE("store thread: a request that is refused holds up only later requests for the same child") {
  auto owned = std::make_unique<Picky>();
  auto& backend = *owned;
  std::promise<void> asked;
  backend.all_are_asked = asked.get_future();
  StoreThread store(std::move(owned), [](const std::string&) {});
  std::string answered;
  std::promise<void> done;
  const auto ask = [&](const char* id, char mark) {
    store.ask(Reset{id}, [&, mark](const Answer&) {
      answered += mark;
      if (mark == 'd') backend.locked = false;
      if (mark == '2') done.set_value();
    });
  };
  ask("a", 'a');
  ask("locked", '1');
  ask("b", 'b');
  ask("c", 'c');
  ask("locked", '2');
  ask("d", 'd');
  asked.set_value();
  done.get_future().wait();
  store.close();
  CHECK(answered == "abcd12");
}

TEST_CASE("store thread: a server has the next batch while answers are given, a file takes all that came") {
  CHECK(history(true) == "write a, send b, a, write b, send c, b, write c, ");
  CHECK(history(false) == "write a, a, write b c, b, ");
}

}  // namespace processhub::store::store_thread_test
