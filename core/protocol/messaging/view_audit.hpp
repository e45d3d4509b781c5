// ViewAudit: counts the entities whose view is outdated or missing, for `doctor`. One node for each type
// walks through its rows with queries, which delay no save. Loop thread.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "core/protocol/messaging/queries.hpp"
#include "core/protocol/report.hpp"

namespace processhub::protocol {

class ViewAudit {
 public:
  ViewAudit(Context& context, const Membership& membership, const PartitionOwners& partitions,
            Queries& queries)
      : ctx_(context), membership_(membership), partitions_(partitions), queries_(queries) {}

  /// About once a second.
  void on_polled(std::uint32_t format);
  /// Both kinds together.
  std::uint64_t count() const;
  void list(std::vector<Concern>& out) const;

 private:
  struct Counts {
    std::uint64_t outdated = 0;
    std::uint64_t missing = 0;
    std::uint64_t all() const { return outdated + missing; }
  };
  struct Pass {
    Counts found{};  ///< by the last whole pass
    Time began{};
    Time ended{};               ///< kNever while it runs
    std::uint64_t members = 0;  ///< their digest when it began; 0: it has failed
  };

  bool is_own(const std::string& type) const;
  bool is_due(const Pass& pass) const;
  void examine(const std::string& type, std::string after, Counts so_far);

  Context& ctx_;
  const Membership& membership_;
  const PartitionOwners& partitions_;
  Queries& queries_;
  std::map<std::string, Pass> passes_{};  ///< by type
  bool lacks_format_ = false;
};

}  // namespace processhub::protocol
