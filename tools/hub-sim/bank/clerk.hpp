// The worker of the bank's office, in two versions. The second adds a message, and a field to a table's
// entries.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>
#include <utility>

#include "processhub/table.hpp"
#include "processhub/worker.hpp"

namespace processhub::sim::bank {

// clang-format off
struct Close   { PROCESSHUB_FIELDS() };
struct Promise { PROCESSHUB_FIELDS() };
struct Bonus   { PROCESSHUB_FIELDS() };
struct Count   { PROCESSHUB_FIELDS() };

struct OldFile { int visits = 0; PROCESSHUB_FIELDS(visits) };
struct NewFile { int visits = 0; int bonuses = 0; PROCESSHUB_FIELDS(visits, bonuses) };
struct Bonuses { int promised = 0; int paid = 0; PROCESSHUB_FIELDS(promised, paid) };
// clang-format on

template <class File>
class Clerk : public Worker {
 public:
  struct State {
    bool has_begun = false;
    int promised = 0;
    processhub::Table<int, File> files{};
    PROCESSHUB_FIELDS(has_begun, promised, files)
  };
  static void handlers(Handlers<Clerk>& h) {
    h.template on<&Clerk::close>().template on<&Clerk::promise>();
    if constexpr (kIsNew) h.template on<&Clerk::bonus>(transactional).template on<&Clerk::count>();
  }
  State& state() { return state_; }
  void on_start(StartReason /*reason*/) override { state_.has_begun = true; }

 private:
  static constexpr bool kIsNew = std::is_same_v<File, NewFile>;

  void close(Close /*unused*/) { ctx().erase_self(); }

  void promise(Promise /*unused*/) {
    state_.files.update(0, [](File& file) { ++file.visits; });
    if (!kIsNew) return;
    const std::chrono::milliseconds delay(state_.promised % 14 * 200);
    ctx().send(ctx().id(), Bonus{}, {.after = delay});
    ctx().remind(std::to_string(state_.promised), ctx().now() + delay, Bonus{});
    state_.promised += 2;
  }

  Task<> bonus(Bonus /*unused*/) {
    state_.files.update(0, [](File& file) { ++file.bonuses; });
    co_await ctx().sleep(std::chrono::milliseconds(20));
  }

  Task<Bonuses> count(Count /*unused*/) {
    co_await ctx().sleep(std::chrono::milliseconds(20));
    co_return Bonuses{state_.promised, state_.files.empty() ? 0 : state_.files.at(0).bonuses};
  }

  State state_{};
};

}  // namespace processhub::sim::bank
