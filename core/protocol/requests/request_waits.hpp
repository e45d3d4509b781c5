// RequestWaits: which open request is woken by which event, so that no turn visits all of them. A wait ends
// with its first wake-up. A woken request checks for itself what has changed, and waits again. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <utility>

#include "core/protocol/requests/confirmation.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

/// Counts up from 1, in the order of arrival. `Child::op` has the request that starts, stops or moves a
/// child.
using RequestId = std::uint32_t;

class RequestWaits {
 public:
  void wake(RequestId id) { woken_.insert(woken_.end(), id); }
  bool has_woken() const { return !woken_.empty(); }
  /// The next woken request after this one; 0: there is none.
  RequestId take_woken(RequestId after) {
    const auto next = woken_.upper_bound(after);
    return next == woken_.end() ? 0 : woken_.extract(next).value();
  }

  /// Each request has one deadline; kNever: none.
  void move_deadline(RequestId id, Time before, Time after) {
    if (before == after) return;
    deadlines_.erase({before, id});
    if (after != kNever) deadlines_.emplace(after, id);
  }
  Time next_deadline() const { return deadlines_.empty() ? kNever : deadlines_.begin()->first; }
  void on_time(Time now) {
    wake_while(deadlines_, [now](Time due) { return due <= now; });
  }

  void await_child(RequestId id, const Uid& uid) { children_.emplace(uid, id); }
  bool awaits_child(const Uid& uid) const { return !children_.empty() && first_of(uid) != children_.end(); }
  void on_child(const Uid& uid) {
    for (auto next = first_of(uid); next != children_.end(); next = first_of(uid))
      wake(children_.extract(next).value().second);
  }

  void await_confirmation(RequestId id, const Confirmation& confirmation, const Acknowledged& now) {
    (confirmation.has_copies(now) ? members_ : copies_).emplace(confirmation.publication(), id);
  }
  bool awaits_confirmations() const { return !copies_.empty() || !members_.empty(); }
  void on_acknowledged(const Acknowledged& now) {
    wake_while(copies_, [&](std::uint64_t publication) { return publication <= now.by_copies; });
    wake_while(members_, [&](std::uint64_t publication) { return publication <= now.by_all; });
  }

  /// For the rows that `node` had when it got the publication.
  void await_rows(RequestId id, NodeId node, std::uint64_t publication) {
    rows_[node].emplace(publication, id);
  }
  template <class HasReported>
  void check_rows(HasReported has_reported) {
    for (auto node = rows_.begin(); node != rows_.end();) {
      wake_while(node->second,
                 [&](std::uint64_t publication) { return has_reported(node->first, publication); });
      node = node->second.empty() ? rows_.erase(node) : std::next(node);
    }
  }

  /// For a poll of the store that begins at this time or later.
  void await_poll(RequestId id, Time since) { polls_.emplace(since, id); }
  /// True: some request still waits.
  template <class HasPolledSince>
  bool check_polls(HasPolledSince has_polled_since) {
    wake_while(polls_, has_polled_since);
    return !polls_.empty();
  }

 private:
  template <class Key>
  using Queue = std::set<std::pair<Key, RequestId>>;

  template <class Key, class IsOver>
  void wake_while(Queue<Key>& queue, IsOver is_over) {
    while (!queue.empty() && is_over(queue.begin()->first)) wake(queue.extract(queue.begin()).value().second);
  }
  Queue<Uid>::const_iterator first_of(const Uid& uid) const {
    const auto first = children_.lower_bound({uid, 0});
    return first != children_.end() && first->first == uid ? first : children_.end();
  }

  std::set<RequestId> woken_{};
  Queue<Time> deadlines_{};
  Queue<Uid> children_{};
  Queue<std::uint64_t> copies_{};
  Queue<std::uint64_t> members_{};
  std::map<NodeId, Queue<std::uint64_t>> rows_{};
  Queue<Time> polls_{};
};

}  // namespace processhub::protocol
