// WorkerConcerns: the lasting problems that workers have found with themselves, for `doctor`. Any thread.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/protocol/report.hpp"

namespace processhub::runtime {

class WorkerConcerns {
 public:
  enum Kind : std::uint8_t { handler_blocks, message_waits, reminder_waits, step_ignores_stop, kKinds };

  /// False: the worker had one of this kind already.
  bool raise(Kind kind, std::uint64_t serial, protocol::Concern concern) {
    const LockGuard lock(mutex_);
    const bool is_new = by_kind_.at(kind).insert_or_assign(serial, std::move(concern)).second;
    count_ += is_new ? 1 : 0;
    return is_new;
  }
  void clear(Kind kind, std::uint64_t serial) {
    if (count_.load(std::memory_order_relaxed) == 0) return;
    const LockGuard lock(mutex_);
    count_ -= by_kind_.at(kind).erase(serial);
  }
  void clear(std::uint64_t serial) {
    for (const auto kind : {handler_blocks, message_waits, reminder_waits, step_ignores_stop})
      clear(kind, serial);
  }
  /// A node gives some warnings only once for each type. `topic` names the warning and the type.
  bool is_first_warning(const std::string& topic) {
    const LockGuard lock(mutex_);
    return warned_.insert(topic).second;
  }
  /// One of each kind.
  std::vector<protocol::Concern> list() const {
    std::vector<protocol::Concern> out;
    const LockGuard lock(mutex_);
    for (const auto& all : by_kind_) {
      if (!all.empty()) out.push_back(all.begin()->second);
      if (all.size() > 1) out.back().text += " (and " + std::to_string(all.size() - 1) + " more workers)";
    }
    return out;
  }

 private:
  mutable Mutex mutex_{};
  std::array<std::map<std::uint64_t, protocol::Concern>, kKinds> by_kind_ PH_GUARDED_BY(mutex_){};
  std::set<std::string> warned_ PH_GUARDED_BY(mutex_){};
  std::atomic<std::size_t> count_{0};
};

}  // namespace processhub::runtime
