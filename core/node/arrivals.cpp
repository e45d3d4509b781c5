#include "core/node/arrivals.hpp"

#include <memory>
#include <utility>

namespace processhub::runtime {

namespace event = protocol::event;

void Arrivals::arrived(protocol::Event&& event) {
  if (lag_.waits()) lag_.wake_up(process_.now());
  events_.push_back(std::move(event));
}

void Arrivals::on_link_frame(LinkId link, std::string_view frame) {
  arrived(event::LinkFrame{link, Bytes(frame)});
}

void Arrivals::on_route_frame(RouteId route, std::string_view frame) {
  on_frame_from(route, anonymous_principal(), frame);
}

void Arrivals::on_frame_from(RouteId route, const PrincipalPtr& who, std::string_view frame) {
  arrived(event::RouteFrame{route, Bytes(frame), who});
}

void Arrivals::on_route_closed(RouteId route) { arrived(event::RouteClosed{route}); }

void Arrivals::on_publication(std::string_view frame) {
  arrived(event::Publication{std::make_shared<const Bytes>(frame)});
}

void Arrivals::on_link_up(LinkId link) { arrived(event::LinkUp{link}); }

void Arrivals::on_link_down(LinkId link, bool refused) { arrived(event::LinkDown{link, refused, false}); }

void Arrivals::on_key_refused(LinkId link) { arrived(event::LinkDown{link, false, true}); }

void Arrivals::on_note(const std::string& text) { process_.log({LogPart::links, LogLevel::warn, text}); }

}  // namespace processhub::runtime
