// Queries: the requests of find() that this node runs, until the store has answered. A node needs the class
// for that, because a filter and masks depend on the types of the view's fields. Loop thread.
#pragma once

#include <functional>
#include <map>

#include "core/api/views.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/durable/change_feed.hpp"
#include "core/protocol/placement/owners/partition_owners.hpp"

namespace processhub::protocol {

class Queries {
 public:
  using Then = std::function<void(Result<Bytes>)>;

  Queries(Context& context, const Membership& membership, const PartitionOwners& partitions,
          const ChangeFeed& feed)
      : ctx_(context), membership_(membership), partitions_(partitions), feed_(feed) {}

  /// A node that can run it; this one, if it can.
  Result<NodeId> node_for(const FindRequest& request) const;
  /// Only if this node can run it. `then` is called once, perhaps at once.
  void find(FindRequest request, Time until, Then then);
  void on(const store::Query& query, const store::Query::Answer& answer);

 private:
  struct Open {
    Then then{};
    Time since{};
    bool is_measured = false;
  };

  bool is_declared(const std::string& type, TypeTrait trait) const;
  bool lists_entities(const FindRequest& request) const;

  Context& ctx_;
  const Membership& membership_;
  const PartitionOwners& partitions_;
  const ChangeFeed& feed_;
  std::map<std::uint64_t, Open> open_{};
  std::uint64_t last_ = 0;
};

}  // namespace processhub::protocol
