// CellPtr: owns a WorkerCell together with others, in one word. Any thread.
#pragma once

#include "core/base/counted.hpp"

namespace processhub::runtime {

class WorkerCell;
void intrusive_ptr_add_ref(const WorkerCell* cell);
void intrusive_ptr_release(const WorkerCell* cell);

using CellPtr = IntrusivePtr<WorkerCell>;

}  // namespace processhub::runtime
