// Transactions: the rules for the requests of format 2, applied to any Tables. It has no state of its own.
#pragma once

#include <cstdint>
#include <optional>

#include "core/store/tables.hpp"

namespace processhub::store {

class Transactions {
 public:
  /// `now`: the store's wall clock in µs, above 0.
  Transactions(Tables& tables, std::uint64_t now) : tables_(tables), now_(now) {}

  /// Only if needs_format_2(request).
  Answer judge(const Request& request);
  Totals totals();

 private:
  Answer on(const Commit& commit);
  Answer on(const Activate& activate);
  Answer on(const Release& release);
  Answer on(const ReadRevision& read);
  Answer on(const KeepLease& keep);
  Answer on(const ReadInbox& read);
  Answer on(const ReadEntries& read);
  Answer on(const Send& send);
  Answer on(const Postpone& postpone);
  Answer on(const FindReceivers& find);
  Answer on(const FindDue& find);
  Answer on(const Purge& purge);
  Answer on(const KeepTombstone& keep);
  Answer on(const ListEntities& list);
  Answer on(const ListMessages& list);
  Answer on(const ListEntries& list);
  Answer on(const Resolve& resolve);
  Answer on(const Import& import);

  void expire_leases(const std::vector<NodeId>& vouched);
  bool passes_fence(const Writer& by);
  std::optional<EntityRow> held_row(const Writer& by);
  Answer check_child(const Writer& by);
  void save_entity(EntityRow row, std::uint64_t revision, const Changes& changes);
  void write_entries(const std::string& owner, bool of_entity, const std::vector<TableEntry>& entries);
  std::optional<Message> message_at(bool dead, const std::string& receiver, const TakenMessage& which);
  void enqueue(Message message);
  void forget_calls(std::uint64_t up_to);
  std::uint64_t draw() { return ++tables_.counter(Counter::last_number); }
  std::uint64_t ago(std::uint64_t age) const { return now_ > age ? now_ - age : 0; }

  Tables& tables_;
  const std::uint64_t now_;
};

}  // namespace processhub::store
