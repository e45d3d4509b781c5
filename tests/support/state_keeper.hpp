// Kept: a worker that has loaded a state, as its node would do it.
#pragma once

#include <memory>

#include "processhub/worker.hpp"

namespace processhub::test {

template <class State>
class Kept {
 public:
  explicit Kept(const Bytes& stored) { type_->load(keeper_, stored); }

  State& state() { return keeper_.kept; }
  Bytes record() { return type_->record(keeper_); }
  Bytes handed_over() { return type_->save(keeper_); }

 private:
  struct Keeper : Worker {
    State& state() { return kept; }
    State kept{};
  };

  std::shared_ptr<const WorkerClass> type_ = WorkerTypes().template add<Keeper>("keeper").find("keeper");
  Keeper keeper_{};
};

}  // namespace processhub::test
