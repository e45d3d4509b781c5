// ChildItems: the children of one request, and the outcome of each. A request may have a million, so each
// pass over them goes in slices. Loop thread.
#pragma once

#include <algorithm>
#include <cstddef>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/base/check.hpp"
#include "core/base/indexes.hpp"

namespace processhub::protocol {

struct ChildItem {
  Uid uid{};
  bool done = false;
  bool followed = false;  ///< another request has started the child, or is stopping it
};

/// Calls visit(next++) while `next` is below `end` and the budget lasts. True: the pass is complete.
template <class Visit>
bool in_slices(std::size_t& next, std::size_t end, std::size_t& budget, Visit visit) {
  for (; budget > 0 && next < end; --budget) visit(next++);
  return next >= end;
}

template <class Item, class Outcome>
class ChildItems {
 public:
  /// `outcomes` may have been allocated by the thread that asks.
  explicit ChildItems(std::vector<Outcome> outcomes = {}) : outcomes_(std::move(outcomes)) {}

  void reserve(std::size_t count) {
    items_.reserve(count);
    outcomes_.reserve(count);
  }
  bool is_full() const { return items_.size() == items_.capacity(); }
  std::size_t add(std::string id) {  // NOLINT(performance-unnecessary-value-param): it is moved
    if (outcomes_.size() == items_.size()) outcomes_.emplace_back();
    outcomes_[items_.size()].id = std::move(id);
    items_.emplace_back();
    ++open_;
    return items_.size() - 1;
  }
  void bind(std::size_t at, const Uid& uid) {
    items_[at].uid = uid;
    index_.set(uid, static_cast<std::uint32_t>(at));
  }
  void unbind(std::size_t at) { index_.erase(items_[at].uid); }
  /// kNoNumber: the child has no item, or for find_open() one that is done.
  std::size_t find(const Uid& uid) const { return index_.find(uid); }
  std::size_t find_open(const Uid& uid) const {
    const auto at = find(uid);
    return at != kNoNumber && items_[at].done ? kNoNumber : at;
  }
  Item& operator[](std::size_t at) { return items_[at]; }
  const Item& operator[](std::size_t at) const { return items_[at]; }
  const std::vector<Item>& all() const { return items_; }
  Outcome& outcome(std::size_t at) { return outcomes_[at]; }
  const std::string& id_of(std::size_t at) const { return outcomes_[at].id; }
  std::size_t size() const { return items_.size(); }
  std::size_t open() const { return open_; }
  std::size_t failed() const { return failed_; }

  /// Only the first end of an item counts.
  void end(std::size_t at, std::optional<Error> error = {}) {
    if (std::exchange(items_[at].done, true)) return;
    PH_CHECK(open_ > 0);
    --open_;
    if (error) fail(at, std::move(*error));
  }
  /// Also an item that has succeeded. The first error stays.
  void fail(std::size_t at, Error error) {  // NOLINT(performance-unnecessary-value-param): it is moved
    end(at);
    if (outcomes_[at].error) return;
    outcomes_[at].error = std::move(error);
    ++failed_;
  }

  void recheck_all() { rechecked_ = 0; }
  bool is_rechecked() const { return rechecked_ >= size(); }
  /// Calls check(uid) for the items that are not done.
  template <class Check>
  void recheck(std::size_t& budget, Check check) {
    for (; budget > 0 && rechecked_ < size(); --budget, ++rechecked_)
      if (!items_[rechecked_].done) check(items_[rechecked_].uid);
  }
  /// Calls time_out(at) for each item that is open, or has succeeded although is_confirmed(at) is false.
  template <class IsConfirmed, class TimeOut>
  bool time_out(std::size_t& budget, IsConfirmed is_confirmed, TimeOut time_out) {
    return in_slices(timed_out_, size(), budget, [&](std::size_t at) {
      if (!items_[at].done || (items_[at].uid && !outcomes_[at].error && !is_confirmed(at))) time_out(at);
    });
  }
  /// The last pass, which lets go of the children.
  template <class Release>
  bool release(std::size_t& budget, Release release) {
    return in_slices(released_, size(), budget, release);
  }
  std::size_t released() const { return released_; }
  std::vector<Outcome> take_outcomes() {
    PH_CHECK(open_ == 0 && released_ == size());
    PH_CHECK_COSTLY(std::ranges::all_of(items_, &Item::done));
    return std::move(outcomes_);
  }

 private:
  std::vector<Item> items_{};
  std::vector<Outcome> outcomes_;
  UidIndex index_{};
  std::size_t open_ = 0;
  std::size_t failed_ = 0;
  std::size_t rechecked_ = ~std::size_t{0};
  std::size_t timed_out_ = 0;
  std::size_t released_ = 0;
};

}  // namespace processhub::protocol
