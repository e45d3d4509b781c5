// Backend: one connection to SQLite or PostgreSQL, which carries out batches of requests.
#pragma once

#include <cstdint>
#include <memory>
#include <stdexcept>
#include <string>
#include <utility>
#include <vector>

#include "core/store/store.hpp"

namespace processhub::store {

/// How often a store has gone back behind what this node wrote, as when a copy is restored while
/// nodes run. Each look leaves its time in the row of its node, and the next one expects it there.
class Rewinds {
 public:
  /// What a look found and what it leaves, by the store's calendar, in µs.
  struct Times {
    std::uint64_t own = 0;     ///< 0: the node has no row
    std::uint64_t newest = 0;  ///< of all nodes
    std::uint64_t now = 0;
  };

  /// `node`: whose row it is. A node that may run no children polls without its name.
  std::uint64_t count(NodeId node, const Times& times) {
    if (std::exchange(node_, node) != node) left_ = 0;
    const bool forgotten =
        times.own == 0 && times.newest >= left_ + kAliveTime;  // by another node, as silent
    if (times.own < left_ && !forgotten) ++count_;
    left_ = times.now;
    return count_;
  }

 private:
  NodeId node_{};
  std::uint64_t left_ = 0;
  std::uint64_t count_ = 0;
};

/// A connection for queries. Each read is a transaction of its own; after one has thrown, it is useless.
class Reader : public Snapshot {
 public:
  /// By boot_now(). A read that takes longer throws.
  Time deadline = kNever;
  /// Any thread: reads throw soon, from now on.
  virtual void interrupt() = 0;
};

/// Such a request may be too large for the disk, or too long for a timeout, and its retries would hold up all
/// others. So it gets a batch of its own, and a backend gives it up and answers with the cause.
inline bool is_bulk(const Request& request) { return is_one_of<Import, Upgrade>(request); }

/// One thread uses it.
class Backend {
 public:
  virtual ~Backend() = default;
  /// All of the batch or nothing; the answers in its order. An error: it may have been done or not.
  /// `refused`: the store is there, and the cause may lie in one request or in the size of the batch.
  /// `invalid`: the same, but the cause is a value, so a retry would fail too.
  virtual Result<std::vector<Answer>> carry_out(const std::vector<Request>& batch) = 0;
  /// True: a server works on the batch from now on, which stays as it is and is carried out next.
  virtual bool send_ahead(const std::vector<Request>& /*batch*/) { return false; }
  virtual std::string id() const = 0;
  /// See Store::keeps_notes(). Any thread.
  virtual bool keeps_notes() const { return false; }
  /// As last seen. Any thread.
  virtual std::uint32_t format() const { return 1; }
  /// On a connection of its own. Any thread.
  virtual Result<std::unique_ptr<Snapshot>> open_snapshot() const {
    return {ErrorCode::invalid, "this store has no snapshots"};
  }
  /// Any thread. Throws what goes wrong.
  virtual std::unique_ptr<Reader> open_reader() const {
    throw std::logic_error("this store does not support queries");
  }
  /// A backend with a connection of its own, which gets only KeepLease. Null: the store has a single writer.
  virtual std::unique_ptr<Backend> open_for_leases() const { return nullptr; }
  /// Any thread: carry_out() returns soon, with an error, from now on.
  virtual void interrupt() {}
};

}  // namespace processhub::store
