// BlockedWorkflows: finds the workflows that are blocked, for `doctor` and the metrics. They are mostly
// dormant, so one node for each type queries their views. Loop thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/protocol/messaging/queries.hpp"
#include "core/protocol/report.hpp"

namespace processhub::protocol {

class BlockedWorkflows {
 public:
  BlockedWorkflows(Context& context, const PartitionOwners& partitions, Queries& queries)
      : ctx_(context), partitions_(partitions), queries_(queries) {}

  /// About once a second.
  void on_polled(std::uint32_t format);
  /// Up to kMaxFindLimit of each type.
  std::uint64_t count() const;
  void list(std::vector<Concern>& out) const;

 private:
  struct Found {
    Time next_query{};  ///< kNever while one is open
    std::uint64_t count = 0;
    std::string first{};
    std::string its_step{};
  };
  void query(const std::string& type);

  Context& ctx_;
  const PartitionOwners& partitions_;
  Queries& queries_;
  std::map<std::string, Found> by_type_{};
};

}  // namespace processhub::protocol
