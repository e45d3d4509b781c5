// Transactions: the rules for the requests of formats 2 and 3, applied to any Tables. It has no state of its
// own.
#pragma once

#include <cstdint>
#include <optional>

#include "core/store/tables.hpp"

namespace processhub::store {

class Transactions {
 public:
  /// `now`: the store's wall clock in µs, above 0. `node_now`: that of the node that asks.
  Transactions(Tables& tables, std::uint64_t now, std::uint64_t node_now)
      : tables_(tables), now_(now), node_now_(node_now) {}

  Totals totals();
  Commit::Answer on(const Commit& commit);
  Activate::Answer on(const Activate& activate);
  Release::Answer on(const Release& release);
  ReadRevision::Answer on(const ReadRevision& read);
  KeepLease::Answer on(const KeepLease& keep);
  ReadInbox::Answer on(const ReadInbox& read);
  ReadEntries::Answer on(const ReadEntries& read);
  Send::Answer on(const Send& send);
  Postpone::Answer on(const Postpone& postpone);
  FindReceivers::Answer on(const FindReceivers& find);
  FindDue::Answer on(const FindDue& find);
  Purge::Answer on(const Purge& purge);
  KeepTombstone::Answer on(const KeepTombstone& keep);
  ListEntities::Answer on(const ListEntities& list);
  ListMessages::Answer on(const ListMessages& list);
  ListEntries::Answer on(const ListEntries& list);
  Resolve::Answer on(const Resolve& resolve);
  Import::Answer on(const Import& import);
  DeliverDue::Answer on(const DeliverDue& deliver);
  MarkStrays::Answer on(const MarkStrays& mark);
  // transactions_format_3.cpp
  ReadKeys::Answer on(const ReadKeys& read);
  ListKeys::Answer on(const ListKeys& list);
  ListViews::Answer on(const ListViews& list) { return page_of_views(list); }
  FindViews::Answer on(const FindViews& find) { return page_of_views(find); }
  FindOutdated::Answer on(const FindOutdated& find);
  Expire::Answer on(const Expire& expire);
  EraseEnded::Answer on(const EraseEnded& erase);

 private:
  Commit::Answer save(const Commit& commit);
  void clear(EntityRow& row);
  KeyUse check_key(const Message& message);
  void send_with_commit(Message message);
  void write_keys_and_view(const Commit& commit);
  std::vector<EntityRow> examine(const EntityRange& range, std::string& next);
  bool is_awaited(const EntityRow& row);
  template <class Read>
  ListViews::Answer page_of_views(const Read& read) {
    if (!has_format_3()) return {};
    PageLimit page(read.most);
    return {.views = tables_.views(read, page), .more = page.more()};
  }

  void expire_leases(const std::vector<NodeId>& vouched);
  bool passes_fence(const Writer& by);
  std::optional<EntityRow> held_row(const Writer& by);
  void save_entity(EntityRow row, std::uint64_t revision, const Changes& changes, std::uint64_t saved = 0);
  void write_entries(const std::string& owner, bool of_entity, const std::vector<TableEntry>& entries);
  std::optional<Message> message_at(Box box, const std::string& receiver, const TakenMessage& which);
  void append(Box box, Message message);
  void enqueue(Message message);
  bool has_format_3() const { return tables_.format() >= 3; }
  std::uint64_t& forgotten_calls();
  void forget_calls(std::uint64_t up_to);
  std::uint64_t draw() { return ++tables_.counter(Counter::last_number); }
  std::uint64_t ago(std::uint64_t age) const { return now_ > age ? now_ - age : 0; }

  Tables& tables_;
  const std::uint64_t now_;
  const std::uint64_t node_now_;
};

/// Carries out any request. The memory store and SQLite share this, so the simulator runs SQLite's rules.
Answer apply_rules(Tables& tables, const Request& request, std::uint64_t now, std::uint64_t node_now);

}  // namespace processhub::store
