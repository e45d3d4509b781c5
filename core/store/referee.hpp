// Referee: a store in memory, for the simulator and as the reference in tests of the databases. One thread.
#pragma once

#include <cstdint>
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
  /// `clock_lead`: how far the store's clock is ahead of the nodes' clocks.
  explicit Referee(std::uint32_t format = kLatestFormat, Duration clock_lead = {})
      : format_(format), clock_lead_(clock_lead) {}

  /// `now`: by the nodes' wall clock.
  Answer judge(const Request& request, Time now);
  template <class R>
  AnswerTo<R> judge(const R& request, Time now) {
    return answer_to<R>(judge(Request(request), now));
  }
  std::uint32_t format() const override { return format_; }

  const std::map<Uid, ChildRow>& rows() const { return rows_; }

 private:
  void upgrade() override { format_ = kLatestFormat; }
  bool has_living_child(const std::string& id) override { return living_.contains(id); }
  std::uint64_t next_change() override { return ++last_change_; }
  std::optional<ChildRow> child(const Uid& uid) override;
  std::optional<ChildHead> child_head(const Uid& uid) override;
  std::vector<Row> living_children(const std::string& from, std::uint64_t most) override;
  std::vector<ChildRow> changed_children(std::uint64_t since, std::uint64_t most) override;
  std::uint64_t put_child(const Row& row, std::uint64_t change) override;
  void set_generation(const Uid& uid, const Generation& generation, std::uint64_t change) override;
  void save_child(const Uid& uid, std::uint64_t revision,
                  const std::shared_ptr<const Bytes>& record) override;
  std::uint64_t purge_tombstones(std::uint64_t erased_by, std::uint32_t most) override;
  void keep_tombstone(const Uid& uid) override;
  bool is_purged(const Uid& uid) override;
  void note_poll(NodeId node) override;
  std::vector<NodeId> polled_since(std::uint64_t time) override;
  Notes notes(const std::string& prefix) override;
  void put_note(const std::string& name, const std::string& value) override;

  std::map<Uid, ChildRow> rows_{};
  std::map<std::string, Uid> living_{};
  std::map<std::uint64_t, Uid> changes_{};
  std::uint64_t last_change_ = 0;
  std::map<NodeId, std::uint64_t> polls_{};
  Notes notes_{};
  std::map<NodeId, std::uint64_t> purged_{};  ///< by origin: the highest counter of a purged uid
  std::uint32_t format_;
  Duration clock_lead_;
  std::uint64_t now_ = 1;
};

}  // namespace processhub::store
