// EntityExpiry: erases the entities of the types with expire_after. One node for each type walks through its
// rows in slices; an index on the time of the last save would slow down every save. Loop thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/durable/change_feed.hpp"
#include "core/protocol/placement/owners/partition_owners.hpp"
#include "core/protocol/report.hpp"

namespace processhub::protocol {

class EntityExpiry {
 public:
  EntityExpiry(Context& context, const Membership& membership, const PartitionOwners& partitions,
               const ChangeFeed& feed);

  /// About once a second.
  void on_polled(std::uint32_t format);
  void on(const store::Expire& expire, const store::Expire::Answer& answer);
  void list(std::vector<Concern>& out) const;

 private:
  struct Pass {
    std::chrono::milliseconds age{};
    std::uint64_t erased = 0;
    Time began{};
    Time due{};  ///< kNever while it runs
  };

  NodeId member_that_differs(const std::string& type, const Pass& pass) const;
  bool knows_all_users_of_store() const;
  bool is_own(const std::string& type, const Pass& pass) const;

  Context& ctx_;
  const Membership& membership_;
  const PartitionOwners& partitions_;
  const ChangeFeed& feed_;
  std::map<std::string, Pass> passes_{};  ///< by type
  bool lacks_format_ = false;
};

}  // namespace processhub::protocol
