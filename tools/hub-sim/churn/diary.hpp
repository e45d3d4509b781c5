// The workers of a churn: their state is the set of entries that they have been given.
#pragma once

#include <cstdint>
#include <set>

#include "processhub/worker.hpp"

namespace processhub::sim::churn {

using Entries = std::set<std::uint32_t>;

struct Write {
  std::uint32_t entry = 0;
  PROCESSHUB_FIELDS(entry)
};
struct Read {
  PROCESSHUB_FIELDS()
};

/// What the workers of a cluster have heard.
struct Stops {
  std::size_t by_user = 0;
};

class Diary : public Worker {
 public:
  explicit Diary(Stops& stops) : stops_(stops) {}
  static void handlers(Handlers<Diary>& h) { h.on<&Diary::write>().on<&Diary::read>(); }
  void on_stop(StopReason reason) override { stops_.by_user += reason == StopReason::user ? 1 : 0; }
  void write(const Write& m) { entries_.insert(m.entry); }
  Entries read(const Read& /*request*/) const { return entries_; }
  Entries& state() { return entries_; }

 private:
  Stops& stops_;
  Entries entries_{};
};

struct MergingDiary : Diary {
  using Diary::Diary;
  void merge_state(const Entries& other) { state().insert(other.begin(), other.end()); }
};

}  // namespace processhub::sim::churn
