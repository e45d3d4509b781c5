// OfferTable: what the members offer at present: their worker types and their store, without what a member
// has lost while another one has it. Loop thread.
#pragma once

#include <vector>

#include "core/protocol/membership/member_table.hpp"
#include "processhub/strategy/view.hpp"

namespace processhub::protocol {

class OfferTable {
 public:
  OfferTable(const MemberRecord& self, const MemberTable& members) : self_(self), members_(members) {}

  /// Of the members of an eligible view.
  TypeOffers of(const HubView& view) const;
  /// The nodes that have lost the store while another one reaches it.
  std::vector<NodeId> without_store() const;
  /// True if the losses differ from those at the last call, so that owners may differ.
  bool refresh();
  /// Of the withdrawn types at the last refresh(); 0: there are none.
  std::uint64_t withdrawn_digest() const;

 private:
  std::vector<WithdrawnType> withdrawn_types() const;

  const MemberRecord& self_;
  const MemberTable& members_;
  std::vector<NodeId> without_store_{};
  std::vector<WithdrawnType> withdrawn_{};
};

}  // namespace processhub::protocol
