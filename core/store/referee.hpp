// Referee: the rules of a store, on rows in memory. The simulated store is made of it, and every other one
// must answer as it does.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <vector>

#include "core/store/memory_tables.hpp"
#include "core/store/store.hpp"
#include "core/store/transactions.hpp"
#include "processhub/time.hpp"

namespace processhub::store {

class Referee final : public MemoryTables {
 public:
  /// A node that has not asked for so long is taken to be gone.
  static constexpr Duration kAlive = std::chrono::seconds(5);
  static constexpr std::size_t kRowsOfALook = 1'000;

  /// `clock_lead`: how far the store's clock is ahead of the nodes' clocks.
  explicit Referee(std::uint32_t format = kLatestFormat, Duration clock_lead = {})
      : format_(format), clock_lead_(clock_lead) {}

  /// `now`: by the nodes' wall clock.
  Answer judge(const Request& request, Time now);
  std::uint32_t format() const override { return format_; }

  struct Held {
    std::string id{};
    std::shared_ptr<const Bytes> spec{};
    Generation generation{};
    std::uint64_t revision = 0;
    std::shared_ptr<const Bytes> record{};
    std::uint64_t saved = 0;
    std::uint64_t changed = 0;
    bool erased = false;
    std::uint64_t erased_at = 0;  ///< 0: its tombstone is kept
  };
  const std::map<Uid, Held>& rows() const { return rows_; }

 private:
  Answer judge(const Claim& claim);
  Answer judge(const Save& save);
  Answer judge(const Erase& erase);
  Answer judge(const Look& look, Time now);
  Answer judge(const Read& read) const;
  Answer judge(const Edit& edit);
  Answer judge(const Reset& reset);
  Answer judge(const Renew& renew);
  Answer judge(const ReadNotes& read) const;
  Answer judge(const PutNote& put);
  Answer judge(const Upgrade& upgrade);
  Transactions transactions() { return {*this, now_, node_now_}; }
  void touch(const Uid& uid, Held& row);
  bool is_purged(const Uid& uid) const;

  // -- Tables
  std::optional<ChildHead> child(const Uid& uid) override;
  void save_child(const Uid& uid, std::uint64_t revision,
                  const std::shared_ptr<const Bytes>& record) override;
  bool has_living_child(const std::string& id) override { return living_.contains(id); }
  void add_child(const Claim& claim) override { judge(claim); }
  std::uint64_t purge_tombstones(std::uint64_t erased_by) override;
  void keep_tombstone(const Uid& uid) override;

  std::map<Uid, Held> rows_{};
  std::map<std::string, Uid> living_{};
  std::map<std::uint64_t, Uid> changes_{};
  std::uint64_t last_change_ = 0;
  std::map<NodeId, Time> heard_{};
  Notes notes_{};
  std::map<NodeId, std::uint64_t> purged_{};  ///< by origin: the highest counter of a purged uid
  std::uint32_t format_;
  Duration clock_lead_;
  std::uint64_t now_ = 1;
  std::uint64_t node_now_ = 1;
};

}  // namespace processhub::store
