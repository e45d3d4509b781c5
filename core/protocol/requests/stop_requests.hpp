// StopRequests: selects the children of a stop, and removes them and their descendants, the deepest first.
// Requests drives it and sends the answer. Loop thread.
#pragma once

#include <cstdint>
#include <string>

#include "core/protocol/children/quarantine.hpp"
#include "core/protocol/durable/durables.hpp"
#include "core/protocol/placement/placement.hpp"
#include "core/protocol/requests/operation.hpp"

namespace processhub::protocol {

class StopRequests {
 public:
  using Op = Operation;

  StopRequests(Context& context, Registry& registry, const Membership& membership, Placement& placement,
               Durables& durables, Quarantine& quarantine, OpenOperations& open)
      : ctx_(context),
        registry_(registry),
        membership_(membership),
        placement_(placement),
        durables_(durables),
        quarantine_(quarantine),
        open_(open) {}

  /// Selects the next slice of children.
  void begin(std::uint32_t id, Op& op, std::size_t& budget);
  /// Removes the children that have no descendants left.
  void stop_ready(Op& op);
  void on_child_changed(Op& op, std::size_t item, const Child& child);
  void on_looked_for();

 private:
  void begin_stops_of(std::uint32_t id, Op& op, std::size_t& budget);
  void begin_stop(std::uint32_t id, Op& op, const std::string& child_id);
  std::size_t add_stop(std::uint32_t id, Op& op, Child& child);
  void stop_missing(Op& op, std::size_t item);
  void gather_family(std::uint32_t id, Op& op, std::size_t& budget);
  bool stopped_everywhere(const Child& child) const;

  Context& ctx_;
  Registry& registry_;
  const Membership& membership_;
  Placement& placement_;
  Durables& durables_;
  Quarantine& quarantine_;
  OpenOperations& open_;
};

}  // namespace processhub::protocol
