// Arrivals: the events from the last poll of the transport that the core has not seen yet. Loop thread.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "core/api/rights.hpp"
#include "core/node/environment.hpp"
#include "core/node/turn_budget.hpp"
#include "core/protocol/event.hpp"
#include "processhub/time.hpp"
#include "processhub/transport.hpp"

namespace processhub::runtime {

class Arrivals final : public TransportEvents {
 public:
  /// `lag` is notified that the wait has ended.
  Arrivals(LoopLag& lag, NodeProcess& process) : lag_(lag), process_(process) {}

  bool empty() const { return events_.empty(); }
  protocol::Event& front() { return events_[next_]; }
  void pop_front() {
    if (++next_ < events_.size()) return;
    events_.clear();
    next_ = 0;
  }

  void on_link_frame(LinkId link, std::string_view frame) override;
  void on_route_frame(RouteId route, std::string_view frame) override;
  void on_frame_from(RouteId route, const PrincipalPtr& who, std::string_view frame) override;
  void on_route_closed(RouteId route) override;
  void on_publication(std::string_view frame) override;
  void on_link_up(LinkId link) override;
  void on_link_down(LinkId link, bool refused) override;
  void on_key_refused(LinkId link) override;
  void on_note(const std::string& text) override;

 private:
  void arrived(protocol::Event&& event);

  LoopLag& lag_;
  NodeProcess& process_;
  std::vector<protocol::Event> events_{};  ///< of one poll; a deque would allocate for each
  std::size_t next_ = 0;
};

}  // namespace processhub::runtime
