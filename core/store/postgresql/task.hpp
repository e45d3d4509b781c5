// Task: a request of a batch that is still to be carried out, and the place for its answer.
#pragma once

#include <vector>

#include "core/store/store.hpp"

namespace processhub::store {

struct Task {
  const Request* request = nullptr;
  Answer* answer = nullptr;
};
using Tasks = std::vector<Task>;

}  // namespace processhub::store
