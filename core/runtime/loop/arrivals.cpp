#include "core/runtime/loop/arrivals.hpp"

#include <cstdint>
#include <memory>
#include <utility>

#include "core/base/clock.hpp"

namespace processhub::runtime {

void RefusedLinks::look(Time now, const Transport& transport, const Logger& log) {
  constexpr auto kEvery = std::chrono::seconds(5);
  constexpr std::uint64_t kNoAccident = 5;  // one or two fail where a node starts or ends
  if (now < due_) return;
  due_ = now + kEvery;
  for (const auto& one : transport.connections()) {
    if (one.kind != ConnectionInfo::Kind::link) continue;
    if (one.up)
      told_.erase(one.endpoint);
    else if (one.failed >= kNoAccident && told_.insert(one.endpoint).second)
      log.warn(LogPart::links, one.endpoint + " does not let this node in: " + one.problem +
                                   "; do the keys and allow_dir of both sides fit?");
  }
}

namespace event = protocol::event;

void Arrivals::arrived(protocol::Event&& event) {
  if (lag_.waits()) lag_.wake_up(boot_now());
  if (!closed_) events_.push_back(std::move(event));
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

void Arrivals::on_publication(std::string_view frame) {
  arrived(event::Publication{std::make_shared<const Bytes>(frame)});
}

void Arrivals::on_link_up(LinkId link) { arrived(event::LinkUp{link}); }

void Arrivals::on_link_down(LinkId link, bool refused) { arrived(event::LinkDown{link, refused, false}); }

void Arrivals::on_key_refused(LinkId link) { arrived(event::LinkDown{link, false, true}); }

void Arrivals::on_note(const std::string& text) { log_.warn(LogPart::links, text); }

}  // namespace processhub::runtime
