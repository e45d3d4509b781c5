// LockedRows: finds the requests of a batch whose rows another session has locked, in one round trip that
// waits for none of them. The search locks every free row once more, so it runs only after a statement has
// met a lock, and for as long as locks are found. The thread of the connection.
#pragma once

#include <chrono>
#include <cstdint>
#include <string>

#include "core/store/postgresql/connection.hpp"
#include "core/store/postgresql/task.hpp"

namespace processhub::store {

class LockedRows {
 public:
  bool are_likely() const { return std::chrono::steady_clock::now() < likely_until_; }
  /// Answers the writes of each child or entity with a locked row, and removes them. False: there are none.
  bool set_aside(Connection& db, std::uint32_t format, Tasks& tasks);
  /// For a poll in format 3. A delivery skips a locked delayed message, so no refused request reports it.
  void queue_overdue(Connection& db, Look::Answer& answer);

 private:
  std::uint64_t overdue_ = 0;  ///< the number of the first overdue message at the last poll
  std::chrono::steady_clock::time_point likely_until_{};
};

/// A node that is paused or cut off in the middle of a batch keeps its locks, and no timeout of the server
/// covers that. This ends such sessions after 10 s, if they have this role.
void end_stalled_sessions(Connection& db);

/// Names the sessions of other programs that hold locks, if it can.
std::string describe_lock(Connection& db);

}  // namespace processhub::store
