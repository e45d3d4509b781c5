// ReminderBook: the reminders of one durable child. A reminder stays in the book, and so in the record, until
// its handler has ended. Meanwhile it has a private name, so that the handler can set a successor under the
// old one. Turns of the worker only.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/worker/durable/record.hpp"

namespace processhub::runtime {

class ReminderBook {
 public:
  /// A handler that fails is tried again after 1, 2, 4, 8 and 16 seconds.
  static constexpr std::uint32_t kMostFailures = 6;
  /// When a reminder is due, and its name. No two reminders in the book have the same key.
  using Key = std::pair<std::uint64_t, std::string>;

  /// The book would mistake a worker's reminder of this name for a running one.
  static bool is_reserved(std::string_view name);

  /// Handlers that were running when the record was saved will run again.
  void load(std::vector<Reminder> stored);
  const Reminders& all() const { return all_; }
  /// Writes them as the field of a record.
  void put(protocol::Writer& w) const;
  /// About what put() writes, if that is much.
  std::size_t encoded_size() const;
  /// It is due a microsecond later if a predecessor or successor has its key.
  Key set(Reminder reminder);
  /// False: there is none of this name.
  bool forget(const std::string& name);

  /// By the wall clock, in µs. Running reminders do not count.
  std::optional<std::uint64_t> next() const;
  /// The same with running ones, for the store; 0: there is none.
  std::uint64_t earliest() const;
  /// At most so many, the earliest first.
  std::vector<Key> due(std::uint64_t now, std::size_t most = SIZE_MAX) const;
  /// Null: it has been replaced or forgotten since due().
  const Reminder* find(const Key& key) const;
  void begin(const Key& key);
  void end(const Key& key);
  /// Another reminder has taken its name while its handler ran. Ask before begin().
  bool has_successor(const Key& key) const;
  std::vector<Key> running() const { return {running_.begin(), running_.end()}; }

  /// Counts a failed attempt, and returns their number. After the last one the reminder is due at once, to
  /// become a dead letter.
  std::uint32_t fail(const Key& key, std::uint64_t now, const std::string& why);
  /// This class cannot handle it. It stays due for the next activation, and this one skips it for a while.
  void skip(const Key& key, std::uint64_t now);
  bool has_skipped() const;
  /// The same reminder has failed, and setting this one would cut its pause short. Each failure recreates the
  /// worker, so an on_start that sets it would otherwise spin.
  bool is_retried(const Reminder& reminder, std::uint64_t now) const;

 private:
  /// When a reminder is tried next, and its key.
  using Attempt = std::pair<std::uint64_t, Key>;

  Attempt attempt_of(Key key) const;
  void insert(Reminder reminder);
  const Bytes* encoded() const;
  Reminder remove(Reminders::const_iterator at);
  void put_back(Reminder reminder, const std::string& name);
  std::optional<Reminder> take(const Key& key);

  Reminders all_{};
  // Each reminder is in one of these two, so that no turn has to visit all reminders.
  std::set<Attempt> waiting_{};
  std::set<Key> running_{};
  std::map<Key, std::uint64_t> skipped_until_{};
  mutable Bytes encoded_{};  ///< of a large book, for the saves until it changes; else empty
};

}  // namespace processhub::runtime
