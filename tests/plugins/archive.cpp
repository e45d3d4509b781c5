// The classes whose data each release has stored in tests/compat/0.*. Their fields and steps must not change.
// tests/compat/record.py compiles this file against a release, and sets RECORDING to its minor version.
#include <processhub/plugin.hpp>
#include <processhub/processhub.hpp>

#include <chrono>
#include <cstdint>
#include <deque>
#include <stdexcept>
#include <string>
#include <vector>

#ifndef RECORDING
#define RECORDING 999
#endif

#if RECORDING >= 3
#include <processhub/workflow.hpp>
#endif

namespace {

namespace ph = processhub;

// clang-format off
struct Page   { std::int64_t number = 0; std::string text{}; PROCESSHUB_FIELDS(number, text) };
struct Cover  { std::string owner{}; Page motto{}; PROCESSHUB_FIELDS(owner, motto) };
struct Pages  { Page latest{}; std::deque<Page> all{}; PROCESSHUB_FIELDS(latest, all) };
struct Write  { Page page{}; PROCESSHUB_FIELDS(page) };
struct Remind { std::int64_t hours = 0; Page page{}; PROCESSHUB_FIELDS(hours, page) };
struct Branch { std::string id{}; Cover cover{}; PROCESSHUB_FIELDS(id, cover) };
struct Read   { PROCESSHUB_FIELDS() };
struct Text   { Cover cover{}; Page latest{}; std::vector<Page> pages{}; PROCESSHUB_FIELDS(cover, latest, pages) };
// clang-format on

/// Release 0.1 has stored the structs in its args, reminders and deque without field names.
class Diary : public ph::Worker {
 public:
  using Args = Cover;
  static void handlers(ph::Handlers<Diary>& h) {
    h.on<&Diary::write>().on<&Diary::remind>().on<&Diary::branch>().on<&Diary::read>();
  }
  explicit Diary(Args args) : cover_(std::move(args)) {}
  Pages& state() { return pages_; }

 private:
  void write(const Write& m) { pages_.all.push_back(pages_.latest = m.page); }
  void remind(const Remind& m) {
    ctx().remind(m.page.text, ctx().now() + std::chrono::hours(m.hours), Write{m.page});
  }
  ph::Task<bool> branch(Branch m) {
    const ph::ChildSpec spec{
        .id = m.id, .type = "diary", .args = m.cover, .parent = std::string(ctx().id()), .durable = true};
    co_return static_cast<bool>(co_await ctx().start_child(spec));
  }
  Text read(const Read& /*unused*/) const {
    return {cover_, pages_.latest, {pages_.all.begin(), pages_.all.end()}};
  }

  Cover cover_;
  Pages pages_{};
};

#if RECORDING >= 2
// clang-format off
struct Book    { std::string item{}; std::int64_t cents = 0; std::string copy_to{}; PROCESSHUB_FIELDS(item, cents, copy_to) };
struct Items   { std::int64_t bookings = 0; ph::Table<std::string, std::int64_t> cents{}; PROCESSHUB_FIELDS(bookings, cents) };
struct Balance { std::int64_t bookings = 0; std::int64_t cents = 0; PROCESSHUB_FIELDS(bookings, cents) };
// clang-format on

/// Has a table and a view, and sends messages. A message without an item becomes a dead letter.
class Account : public ph::Worker {
 public:
  static void handlers(ph::Handlers<Account>& h) {
    h.on<&Account::book>().on<&Account::read>();
#if RECORDING >= 3
    h.view<&Account::balance>();
#endif
  }
  Items& state() { return items_; }

 private:
  Balance book(const Book& m) {
    if (m.item.empty()) throw std::invalid_argument("the item is empty");
    ++items_.bookings;
    items_.cents.put(m.item, m.cents);
    if (!m.copy_to.empty()) ctx().send(m.copy_to, Book{m.item, m.cents});
    return balance();
  }
  Balance read(const Read& /*unused*/) const { return balance(); }
  Balance balance() const {
    Balance sum{items_.bookings};
    for (const auto& [item, cents] : items_.cents) sum.cents += cents;
    return sum;
  }

  Items items_{};
};
#endif

#if RECORDING >= 3
// clang-format off
struct Plan    { std::int64_t rest_hours = 0; std::string guide{}; bool races = false; PROCESSHUB_FIELDS(rest_hours, guide, races) };
struct Approve { using ph_answer = void; std::string by{}; PROCESSHUB_FIELDS(by) };
struct Report  { int booked_in = 0; std::string rest{}; std::string approval{}; PROCESSHUB_FIELDS(booked_in, rest, approval) };
// clang-format on

/// Has a step of each kind. Its report shows which release has run the first step.
struct Trip {
  ph::Flow<ph::Result<Report>> run(ph::Steps& steps, Plan plan) const {
    const Book fee{steps.key(), 10};
    const auto book = [] { return RECORDING; };
    Report report;
    report.booked_in = (co_await steps.run("book", book)).value();
    if (const auto paid = co_await steps.call<Balance>("pay", "account/fees", fee); !paid)
      co_return paid.error();
    steps.send("tip", "account/tips", fee);
    static_cast<void>(co_await steps.now("departure"));
    static_cast<void>(co_await steps.random("seat"));
    report.rest = co_await rest(steps, plan);
    if (!plan.guide.empty())
      if (const auto hired = co_await steps.call<Balance>("hire", plan.guide, fee); !hired)
        co_return hired.error();
    const auto approval = co_await steps.receive<Approve>("approval");
    report.approval = approval ? approval->by : approval.error().reason;
    co_return report;
  }

  static ph::Flow<std::string> rest(ph::Steps& steps, const Plan& plan) {
    const auto sleep = steps.sleep("rest", std::chrono::hours(plan.rest_hours));
#if RECORDING >= 4
    if (plan.races && steps.patched("race")) {
      const auto limit = steps.sleep("limit", std::chrono::hours(plan.rest_hours + 1));
      const auto winner = co_await steps.first_of("race", sleep, limit);
#if RECORDING >= 6
      (co_await (winner == 0 ? sleep : limit)).ignore();
#endif
      co_return "winner " + std::to_string(winner);
    }
#endif
    const auto slept = co_await sleep;
    co_return slept ? "slept" : slept.error().reason;
  }
};
#endif

void register_plugin(ph::PluginRegistry& registry) {
  registry.types.add<Diary>("diary");
#if RECORDING >= 2
  registry.types.entity<Account>("account", {.durable = true});
#endif
#if RECORDING >= 3
  registry.types.workflow<Trip, Approve>("trip", {.keep = std::chrono::years(100)});
#endif
}

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
