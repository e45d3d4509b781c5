// ServerWatch: what each poll finds out about the server: whether it has restarted or recovered from a crash,
// whether it can lose commits, and whether an old snapshot slows inboxes. The thread of the connection.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "core/store/postgresql/connection.hpp"

namespace processhub::store {

class ServerWatch {
 public:
  /// When the transaction finishes, the answer has `server`, `risk` and `findings`.
  void queue(Connection& db, Look::Answer& answer);
  bool sees_old_transaction() const { return horizon_.polls > 2; }

 private:
  void count_crashes(const Rows& rows);
  void check_horizon(const Rows& rows, Look::Answer& answer);

  /// The oldest transaction whose deleted rows the server must keep.
  struct Horizon {
    std::string xid{};
    std::uint64_t deleted = 0;  ///< messages, when a poll first saw it
    std::uint64_t polls = 0;    ///< since then
  };

  std::string statistics_reset_{};
  std::set<std::uint64_t> processes_{};  ///< in the background, such as the checkpointer
  std::uint64_t crashes_ = 0;
  Horizon horizon_{};
};

}  // namespace processhub::store
