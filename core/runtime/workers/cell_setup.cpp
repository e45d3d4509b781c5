#include "core/runtime/workers/cell_setup.hpp"

#include <algorithm>
#include <utility>

namespace processhub::runtime {

void DedicatedSignal::raise() {
  std::lock_guard lock(mutex_);
  raised_ = true;
  changed_.notify_one();
}

void DedicatedSignal::close() {
  std::lock_guard lock(mutex_);
  closed_ = true;
  changed_.notify_one();
}

bool DedicatedSignal::wait() {
  std::unique_lock lock(mutex_);
  changed_.wait(lock, [this] { return raised_ || closed_; });
  raised_ = false;
  return !closed_;
}

CellSetup::CellSetup(std::shared_ptr<WorkerEngine> of, const WorkerClass* type, const ChildSpec& kind)
    : has_inline_handlers(type != nullptr && std::ranges::any_of(type->handlers, &HandlerEntry::run_inline)),
      dedicated(kind.executor == Executor::dedicated),
      engine(std::move(of)),
      worker_class(type) {
  if (kind.passivate_after) passivation.after = *kind.passivate_after;
}

}  // namespace processhub::runtime
