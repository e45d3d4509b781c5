// StartOperation: one call of start_children or ensure_children, from validation to the answer. At its
// deadline it undoes the children that do not run yet. Loop thread.
#pragma once

#include <algorithm>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/requests/operation.hpp"

namespace processhub::protocol {

class StartOperation : public Operation {
 public:
  StartOperation(RequestServices& hub, RequestId id, event::StartChildren&& start);

  Progress advance(std::size_t& budget);
  /// One of the specs that have no item yet.
  template <class Accepts>
  bool has_spec(Accepts accepts) const {
    return std::any_of(specs_.begin() + static_cast<std::ptrdiff_t>(items_.size()), specs_.end(), accepts);
  }
  void on_child_changed(const Child& child);
  /// The owner could not start the child. False: this request does not wait for it.
  bool on_start_failed(const Child& child, const std::string& why);
  void on_stopped_first(const Uid& uid);
  void on_view_changed() { items_.recheck_all(); }
  void on_looked_for();
  /// The leader has reported how busy the nodes are.
  void on_load_reported();
  Time next_deadline() const { return std::min(Operation::next_deadline(), load_until_); }
  void give_up(const Error& error);

 private:
  struct Item : ChildItem {
    bool announced = false;  ///< pre_children_start has named it
    bool is_durable = false;
    std::uint64_t type = 0;  ///< a hash; only an `ensure` has these two
  };

  Progress begin(std::size_t& budget);
  Result<void> check_specs(std::size_t& budget);
  bool awaits_load();
  void announce(std::size_t budget);
  Progress block();
  bool is_next_blocked();
  std::size_t add_item();
  void begin_item();
  void create(std::size_t at, ChildSpec&& spec);
  std::optional<Error> parent_problem(const ChildSpec& spec) const;
  void follow(std::size_t at, Child& child);
  void ensure_again();
  void remove_failed();
  void check(std::size_t at, const Child& child);
  void on_removed(std::size_t at);
  bool time_out(std::size_t& budget);
  bool roll_back(std::size_t& budget);
  bool release(std::size_t& budget);
  void discard_specs();

  std::vector<ChildSpec> specs_;
  StartOptions options_;  ///< each spec takes them over when it is validated
  bool is_valid_;         ///< the thread that asks has validated the specs
  std::map<std::string, event::Brought> brought_{};
  ChildItems<Item, ChildStarted> items_;
  TextSet ids_{};  ///< of the specs that are validated
  std::size_t checked_ = 0;
  std::size_t announced_ = 0;
  std::size_t rolled_back_ = 0;
  bool has_begun_ = false;  ///< all items exist
  bool has_asked_for_load_ = false;
  Time load_until_ = kNever;
  std::map<std::size_t, ChildSpec> kept_{};        ///< of followed items: started again if that child ends
  std::vector<std::size_t> again_{};               ///< items whose child has ended before it ran
  std::map<std::size_t, std::string> failures_{};  ///< why the first starts of durable children failed
  std::vector<Uid> marked_failed_{};               ///< before they ran; they are removed in the next slice
  /// For each slice: the number of items so far, and the publication that has them.
  std::vector<std::pair<std::size_t, std::uint64_t>> published_{};
};

}  // namespace processhub::protocol
