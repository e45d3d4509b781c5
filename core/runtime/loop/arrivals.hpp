// Arrivals: what the network brought and the core has not seen yet. Loop thread only: the transport tells of
// it while the loop polls.
#pragma once

#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/rights.hpp"
#include "core/node/turn_budget.hpp"
#include "core/protocol/event.hpp"
#include "core/runtime/operate/logging.hpp"
#include "processhub/time.hpp"
#include "processhub/transport.hpp"

namespace processhub::runtime {

/// Tells the log of addresses that do not let this node in. A handshake that fails is no event
/// for the core; whoever reads the log of a node that is alone looks for it. Loop thread only.
class RefusedLinks {
 public:
  /// Every turn; looks at the connections now and then.
  void look(Time now, const Transport& transport, const Logger& log);

 private:
  Time due_{};
  std::set<std::string> told_{};  ///< addresses
};

class Arrivals final : public TransportEvents {
 public:
  /// `lag` is notified that the wait has ended.
  Arrivals(LoopLag& lag, const Logger& log) : lag_(lag), log_(log) {}

  bool empty() const { return events_.empty(); }
  protocol::Event& front() { return events_[next_]; }
  void pop_front() {
    if (++next_ < events_.size()) return;
    events_.clear();
    next_ = 0;
  }

  /// The node winds down: what arrives from now on is ignored, and the core receives nothing more.
  void close() { closed_ = true; }
  bool closed() const { return closed_; }

  void on_link_frame(LinkId link, std::string_view frame) override;
  void on_route_frame(RouteId route, std::string_view frame) override;
  void on_frame_from(RouteId route, const PrincipalPtr& who, std::string_view frame) override;
  void on_publication(std::string_view frame) override;
  void on_link_up(LinkId link) override;
  void on_link_down(LinkId link, bool refused) override;
  void on_key_refused(LinkId link) override;
  void on_note(const std::string& text) override;

 private:
  void arrived(protocol::Event&& event);

  LoopLag& lag_;
  const Logger& log_;
  std::vector<protocol::Event> events_{};  ///< of one poll; a deque would allocate for each
  std::size_t next_ = 0;
  bool closed_ = false;
};

}  // namespace processhub::runtime
