#include "transport/sim/node/sim_transport.hpp"

#include <utility>

#include "transport/sim/node/next_version.hpp"

namespace processhub::sim {

namespace {

void report_arrival(const protocol::Event& event, TransportEvents& to) {
  if (const auto* frame = get_if<protocol::event::LinkFrame>(&event))
    return to.on_link_frame(frame->link, frame->frame);
  if (const auto* frame = get_if<protocol::event::RouteFrame>(&event))
    return to.on_frame_from(frame->route, frame->who, frame->frame);
  if (const auto* closed = get_if<protocol::event::RouteClosed>(&event))
    return to.on_route_closed(closed->route);
  if (const auto* publication = get_if<protocol::event::Publication>(&event))
    return to.on_publication(*publication->frame);
  if (const auto* up = get_if<protocol::event::LinkUp>(&event)) return to.on_link_up(up->link);
  const auto& down = get<protocol::event::LinkDown>(event);
  to.on_link_down(down.link, down.refused);
}

}  // namespace

SimTransport::SimTransport(SimNetwork& network, HostId host, SimLoop& loop, bool speaks_next_version)
    : network_(network), host_(host), loop_(loop), speaks_next_version_(speaks_next_version) {
  network.attach(host, [this](protocol::Event event) {
    inbox_.push_back(std::move(event));
    loop_.wake();
  });
}

Bytes SimTransport::on_wire(std::string_view frame) const {
  return speaks_next_version_ ? next_version_frame(Bytes(frame)) : Bytes(frame);
}

SendStatus SimTransport::send(LinkId link, std::string_view frame) {
  return network_.send_link(host_, link, on_wire(frame));
}

SendStatus SimTransport::reply(RouteId route, std::string_view frame) {
  network_.send_route(host_, route, on_wire(frame));
  return SendStatus::ok;
}

SendStatus SimTransport::publish(std::string_view frame) {
  network_.publish(host_, on_wire(frame));
  return SendStatus::ok;
}

/// The loop's budget assumes that the next turn begins at once. Here it can be late, so the budget is fixed.
bool SimTransport::poll(std::chrono::microseconds /*timeout*/, TransportEvents& events, int /*budget*/) {
  constexpr int kBudget = 256;
  for (int taken = 0; taken < kBudget && !inbox_.empty(); ++taken, inbox_.pop_front())
    report_arrival(inbox_.front(), events);
  return !inbox_.empty();
}

}  // namespace processhub::sim
