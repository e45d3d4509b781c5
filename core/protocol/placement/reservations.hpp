// Reservations: before a child starts that may have run before, a later epoch than any is told to other
// nodes. One that knows of a later epoch, or still has the child, says so, and it does not start.
#pragma once

#include <cstdint>
#include <map>
#include <utility>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

struct ReservedBatch {
  std::vector<std::pair<Uid, std::uint64_t>> items{};  ///< with their epochs
  std::vector<NodeId> missing{};                       ///< peers that have not confirmed
  bool everywhere = false;                             ///< all members were asked
};

class ReservationEvents {
 public:
  virtual ~ReservationEvents() = default;
  /// A few nodes are not enough for it.
  virtual bool must_ask_all(const Child& child) const = 0;
  /// Who has to be among the few; may be no node.
  virtual NodeId must_ask(const Child& child) const = 0;
  virtual void on_reserved(ReservedBatch& batch) = 0;
  /// To be tried again later.
  virtual void on_not_reserved(Child& child) = 0;
};

class Reservations {
 public:
  Reservations(Context& context, Registry& registry, Links& links, const Membership& membership,
               ReservationEvents& events)
      : ctx_(context), registry_(registry), links_(links), membership_(membership), events_(events) {}

  /// Asked for with all others of this turn.
  void add(Child& child);
  bool contains(const Uid& uid) const { return open_.contains(uid); }
  void on(NodeId from, const ReserveReply& reply);
  void on_session_end(NodeId peer);
  void flush();
  /// Goes on with what is confirmed: one message may confirm tens of thousands.
  void work(std::size_t budget);
  bool has_work() const { return !confirmed_.empty(); }

 private:
  void reserve(std::vector<std::pair<Uid, std::uint64_t>> items, bool everywhere);
  std::vector<NodeId> few_of(std::vector<NodeId> peers, const ReservedBatch& batch) const;
  void give_back(std::uint64_t id);
  void confirm(std::uint64_t id);
  void use_some();

  Context& ctx_;
  Registry& registry_;
  Links& links_;
  const Membership& membership_;
  ReservationEvents& events_;
  std::vector<std::pair<Uid, std::uint64_t>> now_{};  ///< of this turn
  HashSet<Uid> open_{};
  std::map<std::uint64_t, ReservedBatch> batches_{};
  Fifo<std::uint64_t> confirmed_{};  ///< batches that are to be used
  std::size_t budget_ = kSlice;      ///< so many may still be used in this turn
  std::uint64_t last_batch_ = 0;
};

}  // namespace processhub::protocol
