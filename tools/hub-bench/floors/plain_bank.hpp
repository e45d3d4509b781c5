// The floor of entities: the reads and writes of transfers and activations in plain SQL, on one connection.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

namespace processhub::hub_bench {

inline constexpr std::uint64_t kEntityCalls = 1'000;  ///< in flight, and in one transaction of the floor
inline constexpr std::uint64_t kScatter = 7'919;      ///< a prime: the step from one account to the next

class PlainBank {
 public:
  using Ids = std::vector<std::string>;

  virtual ~PlainBank() = default;
  /// Gives the store in this database the accounts from 1 to `count` - 1, as copies of account 0.
  virtual void fill_store(std::uint64_t count) = 0;
  /// The same for the floor's own table.
  virtual void fill(std::uint64_t count) = 0;
  /// One transaction updates the payers and inserts their messages. Another reads those, updates the payees
  /// and deletes the messages.
  virtual void transfer(const Ids& from, const Ids& to) = 0;
  /// One transaction writes the holder into each row, reads its record, and looks into its inbox.
  virtual void activate(const Ids& ids) = 0;
};

/// `folder` has store.db.
std::unique_ptr<PlainBank> sqlite_bank(const std::string& folder);
std::unique_ptr<PlainBank> postgresql_bank(const std::string& where);

}  // namespace processhub::hub_bench
