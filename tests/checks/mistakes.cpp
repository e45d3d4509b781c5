// Common mistakes in a worker class, each behind a macro. mistakes.py checks what the compiler says about
// them.
#include <processhub/message.hpp>
#include <processhub/worker.hpp>
#include <vector>

#if defined(FLOW_AWAITS_A_TASK) || defined(FLOW_AWAITS_A_FUTURE) || defined(WORKFLOW_RETURNS_A_TASK) || \
    defined(RUNS_BORROW_A_LOOP_VARIABLE)
#define HAS_WORKFLOW
#include <processhub/future.hpp>
#include <processhub/workflow.hpp>
#elif defined(FIELD_IS_JSON)
#include <nlohmann/json.hpp>
#elif defined(FIELD_IS_UUID)
#include <boost/uuid/uuid.hpp>
#endif

namespace mistakes {

struct Part {
  int value = 0;
};
struct Money {
  explicit Money(int amount) : cents(amount) {}
  int cents;
  PROCESSHUB_FIELDS(cents)
};
enum Colour { red, green };
struct Bank {};

}  // namespace mistakes

#ifdef CODEC_IS_HALF
template <>
struct processhub::Codec<mistakes::Part> {
  static int encode(const mistakes::Part& part) { return part.value; }
};
#endif

namespace mistakes {

struct Count {
  int value = 0;
#ifdef FIELD_IS_POINTER
  int* other = nullptr;
#elif defined(FIELD_IS_REFERENCE)
  int& other;
#elif defined(FIELD_IS_UNKNOWN) || defined(CODEC_IS_HALF)
  std::vector<Part> other{};
#elif defined(FIELD_IS_JSON)
  nlohmann::json other{};
#elif defined(FIELD_IS_UUID)
  boost::uuids::uuid other{};
#elif defined(FIELD_HAS_NO_DEFAULT)
  Money other;
#elif defined(ELEMENT_HAS_NO_DEFAULT)
  std::vector<Money> other{};
#elif defined(ENUM_HAS_NO_TYPE)
  Colour other{};
#else
  int other = 0;
#endif
#ifdef RENAMED_TO_NOTHING
  static constexpr processhub::Renamed ph_renamed[] = {{.was = "old", .is = "valeu"}};
#endif
#ifndef FIELDS_FORGOTTEN
  PROCESSHUB_FIELDS(value, other)
#endif
};

struct Get {
  using ph_answer = long;
  PROCESSHUB_FIELDS()
};

class Counter : public processhub::Worker {
 public:
#ifdef ARGS_FORGOTTEN
  explicit Counter(const Count& first) : total_(first.value) {}
#elif defined(FACTORY_FORGOTTEN)
  using Args = Count;
  Counter(const Args&, Bank&) {}
#elif defined(ARGS_HAVE_NO_DEFAULT)
  using Args = Money;
  explicit Counter(const Args&) {}
#endif
  static void handlers(processhub::Handlers<Counter>& h) { h.on<&Counter::get>().on<&Counter::add>(); }
#ifdef STATE_IS_PRIVATE
 private:
#endif
#ifdef STATE_IS_CONST
  const long& state() const { return total_; }
#elif defined(STATE_IS_A_COPY)
  long state() { return total_; }
#else
  long& state() { return total_; }
#endif

 private:
#ifdef MESSAGE_HAS_NO_DEFAULT
  void add(const Money&) {}
#elif defined(HANDLER_HAS_TWO_MESSAGES)
  void add(const Count&, const Count&) {}
#else
  Count add(const Count& m) {
    total_ += m.value;
    return m;
  }
#endif
#ifdef HANDLER_IS_OVERLOADED
  void add(const Get&) {}
#endif
#ifdef HANDLER_ANSWERS_OTHERWISE
  double get(const Get&) { return 0; }
#else
  long get(const Get&) {
#ifdef CALLER_ASKS_OTHERWISE
    ctx().call<double>("other", Get{});
#elif defined(ANSWER_IS_UNKNOWN)
    ctx().call("other", Count{});
#elif defined(BLOCKING_ONLY_FAILS)
    const auto failed = ctx().blocking([] { return processhub::Error::of("no", "never"); });
#endif
    return total_;
  }
#endif
  long total_ = 0;
};

#ifdef HAS_WORKFLOW
processhub::Task<int> helper();

struct Trip {
#ifdef WORKFLOW_RETURNS_A_TASK
  processhub::Task<> run(processhub::Steps&, Count);
#else
  processhub::Flow<> run([[maybe_unused]] processhub::Steps& steps, Count) {
#ifdef RUNS_BORROW_A_LOOP_VARIABLE
    std::vector<processhub::Step<processhub::Result<int>>> open;
    for (int leg = 0; leg < 3; ++leg) open.push_back(steps.run("book", [&] { return leg; }));
    for (const auto& step : open) co_await step;
#elif defined(FLOW_AWAITS_A_TASK)
    const int value = co_await helper();
#else
    const processhub::Future<int> future;
    co_await future;
#endif
  }
#endif
};
#endif

/// As a released program may have it. It must not warn.
const char* name_of(processhub::Executor executor) {
#pragma GCC diagnostic error "-Wswitch"
  switch (executor) {
    case processhub::Executor::pooled:
      return "pooled";
    case processhub::Executor::dedicated:
      return "dedicated";
  }
  return "";
}

#ifdef HANDLER_OF_ANOTHER_CLASS
struct Copied : processhub::Worker {
  struct Other : processhub::Worker {
    long get(const Get&) { return 0; }
  };
  static void handlers(processhub::Handlers<Copied>& h) { h.on<&Other::get>(); }
};
#endif

void add_to(processhub::WorkerTypes& types) {
#ifdef HAS_WORKFLOW
  types.workflow<Trip>("trip");
#endif
#ifdef FACTORY_RETURNS_A_VALUE
  types.add<Counter>("counter", [] { return Counter(); });
#else
  types.add<Counter>("counter");
#endif
}

}  // namespace mistakes
