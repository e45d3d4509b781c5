// StopOperation: selects the children of one stop, and removes them and their descendants, the deepest first.
// docs/internals/children.md has the waits of each child. Loop thread.
#pragma once

#include <string>
#include <vector>

#include "core/protocol/requests/durable_search.hpp"
#include "core/protocol/requests/operation.hpp"
#include "core/protocol/requests/stop_family.hpp"
#include "core/protocol/requests/stop_rules.hpp"

namespace processhub::protocol {

enum class StopOrigin : std::uint8_t {
  user,          ///< the only origin that gets an answer
  finished,      ///< the child has ended for good
  with_parent,   ///< its parent has crashed or is gone; a static child may start again
  config_files,  ///< it differs from its section, or has none any more
};

/// Removes a child without descendants whose parent has crashed or is gone.
void remove_with_parent(RequestServices& hub, const Child& child, Ending ending);

class StopOperation : public Operation {
 public:
  /// Unless the request erases, a user's stop refuses each family with a durable child, and in any other stop
  /// the durable descendants keep running.
  StopOperation(RequestServices& hub, RequestId id, event::StopChildren&& stop, StopOrigin origin);

  /// Selects this child and all its descendants at once, because its parent may ensure them in this turn.
  void begin_with(Child& child);
  Progress advance(std::size_t& budget);
  StopOrigin origin() const { return origin_; }
  bool has_begun() const { return has_begun_; }
  /// For a stop by prefix, tag or parent that has not begun.
  bool matches(const std::string& id, const ChildSpec& kind) const;
  /// The stop that has removed the child has ended, so this one keeps it in the registry.
  void take_over(const Uid& uid) { items_[items_.find(uid)].followed = false; }
  void on_child_changed(const Child& child);
  void on_view_changed() { items_.recheck_all(); }
  void on_looked_for();
  Time next_deadline() const;
  void give_up(const Error& error);

 private:
  struct Item : ChildItem {
    StopWait wait = StopWait::descendants;
    bool is_behind = false;   ///< it is in `behind_others_`
    bool in_transit = false;  ///< a node may run the child without a row here
    bool is_durable = false;
    bool has_run = false;
  };

  bool is_by_user() const { return origin_ == StopOrigin::user; }
  bool is_spared(const Child& child) const { return ending_ == Ending::stop && child.durable(); }
  /// False: it waits for an earlier request.
  bool begin(std::size_t& budget);
  bool select_ids(std::size_t& budget);
  void end_selection();
  bool awaits_earlier_start();
  void select_children_of(const std::string& parent, std::size_t& budget);
  void select_matching(std::size_t& budget);
  /// False: the budget is used up, and the call has to be repeated.
  bool select(const std::string& id, std::size_t& budget);
  void refuse(const std::string& id, const std::string& durable);
  void stop_entity(const std::string& id);
  std::size_t add(Child& child);
  void gather_family(std::size_t& budget);
  Uid blocker_of(std::size_t at) {
    return hub_->stopping.blocker_of(items_.id_of(at), items_[at].is_durable);
  }
  void check_removed_children();
  void check_witnesses();
  void check_poll();
  void remove_ready();
  void remove(std::size_t at, Child& child);
  bool awaits_witnesses(const Uid& uid) const;
  bool asks_store(std::size_t at) const;
  bool needs_poll(std::size_t at) const {
    return asks_store(at) && !hub_->durables.feed().has_polled_since(began_);
  }
  void check_family(std::size_t at);
  bool may_end_unknown(std::size_t at) const;
  void check_unknown(std::size_t at);
  void check(std::size_t at, const Child& child);
  void set_wait(std::size_t at, const StopFacts& facts);
  void end_item(std::size_t at);
  std::string wait_of(std::size_t at) const;
  bool time_out(std::size_t& budget);
  void answer();

  StopOrigin origin_;
  Ending ending_;
  event::Select select_;
  std::vector<std::string> ids_;  ///< or the prefix, the tag, the parent
  Time began_;
  TextSet seen_{};             ///< of `ids_`
  std::size_t next_ = 0;       ///< of `ids_`, or the next slot of the registry
  bool is_selecting_ = false;  ///< select() is not done with the id at `next_`
  bool has_begun_ = false;     ///< all items exist
  ChildItems<Item, ChildStopped> items_{};
  StopFamily family_{};
  DurableSearch durable_search_{};
  std::vector<std::size_t> behind_others_{};  ///< StopWait::removed_children, also while descendants stop
  std::vector<std::size_t> unsure_{};         ///< StopWait::lookup
  std::vector<std::size_t> unpolled_{};       ///< StopWait::poll
  SmallVector<NodeId, 2> witnesses_{};        ///< whose rows the items in transit wait for
};

}  // namespace processhub::protocol
