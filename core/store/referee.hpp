// Referee: the rules of a store, on rows in memory. The simulated store is made of it, and every other one
// must answer as it does.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <string>

#include "core/store/store.hpp"
#include "processhub/time.hpp"

namespace processhub::store {

class Referee {
 public:
  /// A node that has not asked for so long is taken to be gone.
  static constexpr Duration kAlive = std::chrono::seconds(5);
  static constexpr std::size_t kRowsOfALook = 1'000;

  Answer judge(const Request& request, Time now);

  struct Held {
    std::string id{};
    std::shared_ptr<const Bytes> spec{};
    Generation generation{};
    std::uint64_t revision = 0;
    std::shared_ptr<const Bytes> record{};
    std::uint64_t saved = 0;
    std::uint64_t changed = 0;
    bool erased = false;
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
  void touch(const Uid& uid, Held& row);

  std::map<Uid, Held> rows_{};
  std::map<std::string, Uid> living_{};
  std::map<std::uint64_t, Uid> changes_{};
  std::uint64_t last_change_ = 0;
  std::map<NodeId, Time> heard_{};
  Notes notes_{};
};

}  // namespace processhub::store
