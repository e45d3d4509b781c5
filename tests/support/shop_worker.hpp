// A durable worker with one handler of each kind, for the tests of handlers in the test kit and in hosts.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "processhub/processhub.hpp"

namespace shop_test {

namespace ph = processhub;
using Texts = std::vector<std::string>;
using std::chrono::milliseconds;

// clang-format off
struct Note   { using ph_answer = void;  std::string text{}; PROCESSHUB_FIELDS(text) };
struct Read   { using ph_answer = Texts; PROCESSHUB_FIELDS() };
struct Sell   { using ph_answer = void;  milliseconds time{}; bool fails = false; PROCESSHUB_FIELDS(time, fails) };
struct Slow   { using ph_answer = void;  milliseconds time{}; bool throws = false; PROCESSHUB_FIELDS(time, throws) };
struct Watch  { using ph_answer = int;   PROCESSHUB_FIELDS() };
struct Keys   { using ph_answer = Texts; PROCESSHUB_FIELDS() };
struct Relay  { using ph_answer = void;  std::string to{}; std::string then{}; PROCESSHUB_FIELDS(to, then) };
struct Pass   { using ph_answer = void;  std::string to{}; PROCESSHUB_FIELDS(to) };
// clang-format on

class Shop : public ph::Worker {
 public:
  struct State {
    Texts notes{};
    std::map<std::string, int> counts{};
    ph::Table<int, int> sales{};
    PROCESSHUB_FIELDS(notes, counts, sales)
  };
  template <class Derived>
  static void handlers(ph::Handlers<Derived>& h) {
    h.template on<&Shop::note>()
        .template on<&Shop::read>()
        .template on<&Shop::slow>()
        .template on<&Shop::pass>();
    h.template on<&Shop::sell>(ph::transactional).template on<&Shop::relay>(ph::transactional);
    h.template on<&Shop::watch>(ph::reentrant).template on<&Shop::keys>(ph::reentrant);
  }
  State& state() { return state_; }

 private:
  ph::Result<void> note(const Note& m) {
    state_.notes.push_back(m.text);
    if (m.text == "fail") return ph::Error::of("broken", "the pen is broken");
    if (m.text == "close") ctx().erase_self();
    if (m.text == "later") ctx().after(milliseconds(1'000), [this] { state_.notes.emplace_back("timer"); });
    if (m.text == "finish") ctx().finish();
    if (m.text == "remind") ctx().remind("note", ctx().now(), Note{"reminded"});
    return {};
  }
  Texts read(Read /*m*/) const { return state_.notes; }
  void pass(const Pass& m) const { ctx().send(m.to, Note{"passed"}); }

  ph::Task<ph::Result<void>> sell(Sell m) {
    ++state_.counts["sold"];
    state_.sales.update(0, [](int& sales) { ++sales; });
    ctx().send(ctx().id(), Note{"sent"});
    ctx().remind("sale", ctx().now(), Note{"reminded"});
    ctx().cast(ctx().id(), Note{"cast"});
    co_await ctx().sleep(m.time);
    if (m.fails) ctx().after({}, [this] { state_.notes.emplace_back("undone timer"); });
    if (m.fails && state_.notes == Texts(1, "watching")) spawn(note_after_blocking());
    co_return m.fails ? ph::Result<void>(ph::Error::of("declined", "no credit")) : ph::Result<void>();
  }
  ph::Task<> note_after_blocking() {
    static_cast<void>(co_await ctx().blocking([] {}));
    state_.notes.emplace_back("undone coroutine");
  }
  ph::Task<> slow(Slow m) {
    state_.notes.emplace_back("begun");
    co_await ctx().sleep(m.time);
    if (m.throws) throw std::runtime_error("the bank is unavailable");
    state_.notes.emplace_back("ended");
  }
  /// Waits for a sale, with references into the state. Answers with both counts of sales as digits.
  ph::Task<int> watch(Watch /*m*/) {
    state_.notes.emplace_back("watching");
    state_.sales.update(0, [](int& /*sales*/) {});
    const int& sold = state_.counts["sold"];
    const int& sales = state_.sales.at(0);
    while (sold == 0) {
      static_cast<void>(co_await ctx().blocking([] {}));
      if (sold == 0) co_await ctx().sleep(milliseconds(1));
    }
    co_return 10 * sold + sales;
  }
  /// Its call_id() after each kind of wait.
  ph::Task<Texts> keys(Keys /*m*/) {
    Texts ids(1, ctx().call_id());
    co_await ctx().sleep(milliseconds(1));
    ids.push_back(ctx().call_id());
    static_cast<void>(co_await ctx().blocking([] {}));
    ids.push_back(ctx().call_id());
    static_cast<void>(co_await ctx().call(ctx().id(), Read{}));
    ids.push_back(ctx().call_id());
    static_cast<void>(co_await ctx().completion([](const auto& done) { done(); }));
    state_.notes.emplace_back("keys");
    co_await ctx().saved();
    ids.push_back(ctx().call_id());
    co_return ids;
  }
  ph::Task<ph::Result<void>> relay(Relay m) {
    static_cast<void>(co_await ctx().blocking([] {}));
    if (m.to.empty()) co_return ph::Result<void>();
    const Relay next{m.then};
    co_return co_await ctx().call(m.to, next);
  }

  State state_{};
};

}  // namespace shop_test
