// Tables: the rows of formats 2 and 3, without any rules. Transactions applies the rules to them. The tables
// in memory and those of SQLite implement this; PostgreSQL runs the rules in the server.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/store/child_tables.hpp"

namespace processhub::store {

struct EntityRow {
  std::string id{};
  std::uint64_t lease = 0;       ///< 0: released
  std::uint64_t activation = 0;  ///< the counter of its uid
  bool lost = false;             ///< the activation before did not release it
  std::uint64_t revision = 0;
  std::shared_ptr<const Bytes> record{};  ///< null: never saved, or not read
  std::uint64_t saved = 0;
  std::uint64_t due = 0;          ///< of its next reminder; 0: none
  std::uint64_t empty_since = 0;  ///< 0: it has a state
  std::uint64_t newest_call = 0;  ///< of an empty row
};

enum class Counter : std::uint8_t {
  last_number,  ///< of a message, a lease or a set of entries
  entities,     ///< that have a state
  forgotten,    ///< the highest call number that has been purged
  import,       ///< Contents::name of the last one
};
inline constexpr std::size_t kCounters = 4;

/// The tables of messages. `delayed` needs format 3.
enum class Box : std::uint8_t { waiting, dead, delayed };

/// Where a delayed message is, and when it is due.
struct DueMessage {
  std::uint64_t due = 0;
  std::uint64_t number = 0;
  std::string receiver{};

  auto operator<=>(const DueMessage&) const = default;
};

/// A message from a row of either database. `text` and `number` read the column at an index; 4 is the body.
Message message_of_columns(const auto& text, const auto& number, Bytes body) {
  Message message{text(0), number(1), text(2), text(3), std::move(body), number(5), number(6)};
  message.attempts = static_cast<std::uint32_t>(number(7));
  message.retry_at = number(8);
  message.error = text(9);
  message.origin = text(10);
  return message;
}

/// Collects a page of messages or entries.
class PageLimit {
 public:
  explicit PageLimit(std::uint64_t rows) : rows_(rows) {}
  /// False: the page is full, and this row is the first of the next one.
  bool takes(std::uint64_t bytes) {
    if (rows_ == 0 || bytes_ >= kPageBytes) return !(more_ = true);
    --rows_;
    bytes_ += bytes;
    return true;
  }
  bool more() const { return more_; }

 private:
  std::uint64_t rows_;
  std::uint64_t bytes_ = 0;
  bool more_ = false;
};

class Tables : public ChildTables {
 public:
  using Leases = std::map<std::uint64_t, Lease>;
  using Place = std::pair<std::uint32_t, std::string>;  ///< a partition and a receiver
  // These two are written back when the transaction ends.
  virtual std::uint64_t& counter(Counter which) = 0;
  virtual Leases& leases() = 0;

  virtual std::optional<EntityRow> entity(const std::string& id, bool with_record) = 0;
  /// A null record leaves the stored one.
  virtual void put_entity(const EntityRow& row) = 0;
  virtual void erase_entity(const std::string& id) = 0;
  /// Deletes the record and `due`, and writes `empty_since` and `newest_call`.
  virtual void clear_entity(const EntityRow& row) = 0;
  /// Those with a state, from this id on.
  virtual std::vector<EntityRow> entities(const std::string& from, const ListEntities& list,
                                          PageLimit& page) = 0;
  virtual std::vector<EntityRow> due_entities(const FindDue& find, std::uint64_t until) = 0;
  /// Those that have been empty since then, and that no lease holds.
  virtual std::vector<EntityRow> empty_entities(std::uint64_t since, std::uint32_t most) = 0;
  virtual bool has_entities() = 0;

  /// Those after this one, by partition, receiver and number.
  virtual std::vector<Message> messages(Box box, const std::string& receiver, std::uint64_t number,
                                        bool of_one_receiver, PageLimit& page) = 0;
  virtual bool has_message(const std::string& receiver, const TakenMessage& which) = 0;
  virtual std::optional<Message> find_message(Box box, const std::string& tag) = 0;
  /// Of a stored message, only the attempts, the time of the retry and the error change.
  virtual void put_message(Box box, const Message& message) = 0;
  virtual void erase_message(Box box, const std::string& receiver, std::uint64_t number) = 0;
  virtual std::optional<Place> next_receiver(const Place& after, bool strays) = 0;
  virtual bool inbox_has(const std::string& receiver, std::uint64_t at_least, bool with_delayed) = 0;
  /// How many, up to kMostCounted, and when the oldest was sent.
  virtual std::pair<std::uint64_t, std::uint64_t> count_messages(Box box) = 0;

  // These need format 3.
  virtual std::vector<DueMessage> due_messages(const std::string& partitions, std::uint64_t until,
                                               std::uint32_t most) = 0;
  virtual void erase_delayed(const std::string& receiver, std::uint64_t below) = 0;
  /// Adds a waiting message that had the number `delayed_as` until it was due.
  virtual void put_delivered(const Message& message, std::uint64_t delayed_as) = 0;
  /// The number that a waiting message had while it was delayed; otherwise `number`.
  virtual std::uint64_t first_number(const std::string& receiver, std::uint64_t number) = 0;
  /// The waiting messages after the number `behind` that were delayed with a number below `below`.
  virtual void erase_delivered(const std::string& receiver, std::uint64_t behind, std::uint64_t below) = 0;
  /// False: no message waits for the receiver, or its mark is unchanged.
  virtual bool mark_stray(const std::string& receiver, bool stray) = 0;

  /// Send::settled of the caller's highest number.
  virtual std::uint64_t settled_of(std::uint64_t caller) = 0;
  virtual bool has_send(const Send& send) = 0;
  /// Also forgets the caller's numbers below `send.settled`.
  virtual void add_send(const Send& send, std::uint64_t now) = 0;
  /// A slice of those that were added by then. Returns their numbers.
  virtual std::vector<std::uint64_t> purge_sends(std::uint64_t added_by, std::uint32_t most) = 0;

  /// 0: none.
  virtual std::uint64_t entry_set_of(const std::string& owner, bool of_entity) = 0;
  virtual std::optional<EntrySet> next_entry_set(std::uint64_t from) = 0;
  virtual void add_entry_set(const EntrySet& set) = 0;
  /// Its entries are purged later.
  virtual void drop_entry_set(const std::string& owner, bool of_entity) = 0;
  /// A slice. False: nothing is left.
  virtual bool purge_entries() = 0;
  virtual void put_entry(std::uint64_t set, const TableEntry& entry) = 0;
  virtual void erase_table(std::uint64_t set, std::uint32_t table) = 0;
  virtual std::vector<TableEntry> entries(const ListEntries& after, PageLimit& page) = 0;

  // These need format 3.
  virtual std::optional<KeyRow> key(const std::string& receiver, bool of_send, const KeyName& name) = 0;
  virtual void put_key(const std::string& receiver, bool of_send, const Key& key, std::uint64_t expires) = 0;
  virtual std::vector<KeyRow> keys(const KeyRow& after, PageLimit& page) = 0;
  /// As ReadKeys::Answer::hashes, of the first keys.
  virtual std::vector<std::uint32_t> key_hashes(const std::string& receiver, std::uint32_t most) = 0;
  /// Those that have expired by then. Returns how many.
  virtual std::uint64_t purge_keys(std::uint64_t now, std::uint32_t most) = 0;

  /// 0: it has no row.
  virtual std::uint64_t view_shape(const std::string& id) = 0;
  /// The text in the field `status`; empty: there is none.
  virtual std::string view_status(const std::string& id) = 0;
  virtual void put_view(const View& view, std::uint64_t revision) = 0;
  virtual void erase_view(const std::string& id) = 0;
  virtual std::vector<View> views(const ListViews& list, PageLimit& page) = 0;
  virtual std::vector<View> views(const FindViews& find, PageLimit& page) = 0;
};

}  // namespace processhub::store
