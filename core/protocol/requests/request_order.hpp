// RequestOrder: requests for one child take effect in the order of their arrival. Requests begins them in
// that order, so only a request that has to wait needs an entry: it reserves the ids that it has not reached
// yet. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/hash.hpp"
#include "core/protocol/requests/request_waits.hpp"

namespace processhub::protocol {

class RequestOrder {
 public:
  explicit RequestOrder(RequestWaits& waits) : waits_(waits) {}

  /// True: an earlier request has reserved the child. `id` is woken when that one has begun.
  bool is_behind(RequestId id, std::string_view child) {
    if (holders_.empty()) return false;
    return awaits(id, last_before(id, kAll)) || awaits(id, last_before(id, local_hash(child)));
  }
  /// The same for each earlier request that concerns(request) accepts.
  template <class Concerns>
  bool is_behind_any(RequestId id, Concerns concerns) {
    for (auto holder = holders_.begin(); holder != holders_.end() && holder->first < id; ++holder)
      if (concerns(holder->first)) return awaits(id, holder->first);
    return false;
  }
  template <class Concerns>
  bool is_behind_selection(RequestId id, Concerns concerns) {
    for (auto stop = selections_.begin(); stop != selections_.end() && *stop < id; ++stop)
      if (concerns(*stop)) return awaits(id, *stop);
    return false;
  }

  /// Reserves id_of(at) from `next` to `end`. Only the first call for a request counts.
  template <class IdOf>
  void reserve(RequestId id, std::size_t next, std::size_t end, IdOf id_of) {
    constexpr std::size_t kMostInOneTurn = 10'000;
    if (!holders_.try_emplace(id).second) return;
    if (end - next > kMostInOneTurn) return add(id, kAll);
    for (; next < end; ++next) add(id, local_hash(std::string_view(id_of(next))));
  }
  void reserve(RequestId id, std::string_view child) {
    reserve(id, 0, 1, [child](std::size_t) { return child; });
  }
  /// For a stop by prefix, tag or parent, whose ids are not known.
  void reserve_selection(RequestId id) {
    holders_.try_emplace(id);
    selections_.insert(id);
  }
  bool has_reserved(RequestId id) const { return holders_.contains(id); }
  /// The request has begun, or has ended.
  void release(RequestId id) {
    const auto holder = holders_.extract(id);
    if (!holder) return;
    selections_.erase(id);
    for (const auto child : holder.mapped().children) reserved_.erase({child, id});
    for (const auto next : holder.mapped().waiting) waits_.wake(next);
  }

 private:
  static constexpr std::uint64_t kAll = 0;
  struct Holder {
    std::vector<std::uint64_t> children{};
    std::set<RequestId> waiting{};
  };

  void add(RequestId id, std::uint64_t child) {
    holders_[id].children.push_back(child);
    reserved_.emplace(child, id);
  }
  /// The last one, so that many requests for one child form a chain, and each is woken once. 0: there is
  /// none.
  RequestId last_before(RequestId id, std::uint64_t child) const {
    auto found = reserved_.lower_bound({child, id});
    return found != reserved_.begin() && (--found)->first == child ? found->second : 0;
  }
  bool awaits(RequestId id, RequestId earlier) {
    if (earlier != 0) holders_.at(earlier).waiting.insert(id);
    return earlier != 0;
  }

  RequestWaits& waits_;
  std::map<RequestId, Holder> holders_{};
  std::set<RequestId> selections_{};
  std::set<std::pair<std::uint64_t, RequestId>> reserved_{};  ///< by the hash of the child's id
};

}  // namespace processhub::protocol
