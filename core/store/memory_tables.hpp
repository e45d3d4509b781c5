// MemoryTables: the tables of formats 2 and 3 in memory, except for the children, which Referee adds.
#pragma once

#include <array>
#include <map>
#include <set>
#include <tuple>

#include "core/store/tables.hpp"

namespace processhub::store {

class MemoryTables : public Tables {
 public:
  using MessageKey = std::tuple<std::uint32_t, std::string, std::uint64_t>;
  using Messages = std::map<MessageKey, Message>;

  // For checkers.
  const std::map<std::string, View>& all_views() const { return views_; }
  const std::map<std::string, EntityRow>& all_entities() const { return entities_; }
  const Messages& all_messages(Box box) const { return boxes_.at(static_cast<std::size_t>(box)); }

  std::uint64_t& counter(Counter which) override { return counters_.at(static_cast<std::size_t>(which)); }
  Leases& leases() override { return leases_; }

  std::optional<EntityRow> entity(const std::string& id, bool with_record) override;
  void put_entity(const EntityRow& row) override;
  void erase_entity(const std::string& id) override { entities_.erase(id); }
  void clear_entity(const EntityRow& row) override { entities_.at(row.id) = row; }
  std::vector<EntityRow> entities(const std::string& from, const ListEntities& list,
                                  PageLimit& page) override;
  std::vector<EntityRow> due_entities(const FindDue& find, std::uint64_t until) override;
  std::vector<EntityRow> empty_entities(std::uint64_t since, std::uint32_t most) override;
  bool has_entities() override;

  std::vector<Message> messages(Box box, const std::string& receiver, std::uint64_t number,
                                bool of_one_receiver, PageLimit& page) override;
  bool has_message(const std::string& receiver, const TakenMessage& which) override;
  std::optional<Message> find_message(Box box, const std::string& tag) override;
  void put_message(Box box, const Message& message) override;
  void erase_message(Box box, const std::string& receiver, std::uint64_t number) override;
  std::optional<Place> next_receiver(const Place& after, bool strays) override;
  bool inbox_has(const std::string& receiver, std::uint64_t at_least, bool with_delayed) override;
  std::pair<std::uint64_t, std::uint64_t> count_messages(Box box) override;
  std::vector<DueMessage> due_messages(const std::string& partitions, std::uint64_t until,
                                       std::uint32_t most) override;
  void erase_delayed(const std::string& receiver, std::uint64_t below) override;
  void put_delivered(const Message& message, std::uint64_t delayed_as) override;
  std::uint64_t first_number(const std::string& receiver, std::uint64_t number) override;
  void erase_delivered(const std::string& receiver, std::uint64_t behind, std::uint64_t below) override;
  bool mark_stray(const std::string& receiver, bool stray) override;

  std::uint64_t settled_of(std::uint64_t caller) override;
  bool has_send(const Send& send) override { return sends_.contains({send.caller, send.number}); }
  void add_send(const Send& send, std::uint64_t now) override;
  std::vector<std::uint64_t> purge_sends(std::uint64_t added_by, std::uint32_t most) override;

  std::uint64_t entry_set_of(const std::string& owner, bool of_entity) override;
  std::optional<EntrySet> next_entry_set(std::uint64_t from) override;
  void add_entry_set(const EntrySet& set) override { sets_[set.number] = set; }
  void drop_entry_set(const std::string& owner, bool of_entity) override;
  bool purge_entries() override { return false; }
  void put_entry(std::uint64_t set, const TableEntry& entry) override;
  void erase_table(std::uint64_t set, std::uint32_t table) override;
  std::vector<TableEntry> entries(const ListEntries& after, PageLimit& page) override;

  std::optional<KeyRow> key(const std::string& receiver, bool of_send, const KeyName& name) override;
  void put_key(const std::string& receiver, bool of_send, const Key& key, std::uint64_t expires) override;
  std::vector<KeyRow> keys(const KeyRow& after, PageLimit& page) override;
  std::vector<std::uint32_t> key_hashes(const std::string& receiver, std::uint32_t most) override;
  std::uint64_t purge_keys(std::uint64_t now, std::uint32_t most) override;

  std::uint64_t view_shape(const std::string& id) override {
    return views_.contains(id) ? views_.at(id).shape : 0;
  }
  std::string view_status(const std::string& id) override;
  void put_view(const View& view, std::uint64_t /*revision*/) override { views_[view.id] = view; }
  void erase_view(const std::string& id) override { views_.erase(id); }
  std::vector<View> views(const ListViews& list, PageLimit& page) override;
  std::vector<View> views(const FindViews& find, PageLimit& page) override;

 private:
  struct KnownSend {
    std::uint64_t settled = 0;
    std::uint64_t added = 0;
  };
  Messages& table(Box box) { return boxes_.at(static_cast<std::size_t>(box)); }

  std::array<std::uint64_t, kCounters> counters_{};
  Leases leases_{};
  std::map<std::string, EntityRow> entities_{};
  std::array<Messages, 3> boxes_{};
  std::set<DueMessage> due_{};                        ///< of the delayed messages
  std::map<MessageKey, std::uint64_t> delayed_as_{};  ///< of the waiting messages that were delayed
  std::set<std::string> strays_{};
  std::map<std::pair<std::uint64_t, std::uint64_t>, KnownSend> sends_{};  ///< by caller and number
  std::map<std::uint64_t, EntrySet> sets_{};
  std::map<std::tuple<std::uint64_t, std::uint32_t, Bytes>, Bytes> entries_{};
  std::map<std::pair<MessageKey, KeyName>, KeyRow> keys_{};  ///< the number is 1 for a send
  std::map<std::string, View> views_{};
};

}  // namespace processhub::store
