// SqliteTables: the tables of formats 2 and 3 in an SQLite store, except for the children, which the backend
// adds. Only inside a transaction; errors are exceptions.
#pragma once

#include <array>
#include <map>
#include <optional>

#include "core/store/sqlite/sqlite.hpp"
#include "core/store/tables.hpp"

namespace processhub::store {

class SqliteTables : public Tables {
 public:
  explicit SqliteTables(Sqlite& db) : db_(db) {}

  /// Before the commit.
  void write_back();
  /// After the last request, whatever came of it.
  void end_transaction();

  std::uint64_t& counter(Counter which) override;
  Leases& leases() override;

  std::optional<EntityRow> entity(const std::string& id, bool with_record) override;
  void put_entity(const EntityRow& row) override;
  void erase_entity(const std::string& id) override;
  void clear_entity(const EntityRow& row) override;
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
  bool has_send(const Send& send) override;
  void add_send(const Send& send, std::uint64_t now) override;
  std::vector<std::uint64_t> purge_sends(std::uint64_t added_by, std::uint32_t most) override;

  std::uint64_t entry_set_of(const std::string& owner, bool of_entity) override;
  std::optional<EntrySet> next_entry_set(std::uint64_t from) override;
  void add_entry_set(const EntrySet& set) override;
  void drop_entry_set(const std::string& owner, bool of_entity) override;
  bool purge_entries() override;
  void put_entry(std::uint64_t set, const TableEntry& entry) override;
  void erase_table(std::uint64_t set, std::uint32_t table) override;
  std::vector<TableEntry> entries(const ListEntries& after, PageLimit& page) override;

  // sqlite_keys_and_views.cpp
  std::optional<KeyRow> key(const std::string& receiver, bool of_send, const KeyName& name) override;
  void put_key(const std::string& receiver, bool of_send, const Key& key, std::uint64_t expires) override;
  std::vector<KeyRow> keys(const KeyRow& after, PageLimit& page) override;
  std::vector<std::uint32_t> key_hashes(const std::string& receiver, std::uint32_t most) override;
  std::uint64_t purge_keys(std::uint64_t now, std::uint32_t most) override;
  std::uint64_t view_shape(const std::string& id) override;
  std::string view_status(const std::string& id) override;
  void put_view(const View& view, std::uint64_t revision) override;
  void erase_view(const std::string& id) override;
  std::vector<View> views(const ListViews& list, PageLimit& page) override;
  std::vector<View> views(const FindViews& find, PageLimit& page) override;

 protected:
  static std::uint64_t flag(bool set) { return set ? 1 : 0; }
  void reset_statements();
  /// `text`: a literal. It is prepared at its first use.
  template <class... Args>
  Statement& sql(const char* text, const Args&... args) {
    return statements_.try_emplace(text, db_, text).first->second.with(args...);
  }

  Sqlite& db_;

 private:
  using Counters = std::array<std::uint64_t, kCounters>;
  /// As it was read, and as it is now.
  template <class T>
  using Cached = std::optional<std::pair<T, T>>;

  static std::uint64_t part(const std::string& id) { return id.empty() ? 0 : partition_of(id); }

  std::map<const char*, Statement> statements_{};
  Cached<Counters> counters_{};
  Cached<Leases> leases_{};
};

}  // namespace processhub::store
