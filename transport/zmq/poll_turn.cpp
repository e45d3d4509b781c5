// One turn of ZmqTransport::poll(): see what is ready, deliver frames fairly, follow what connections go
// through.
#include <fmt/format.h>
#include <zmq.h>

#include <algorithm>
#include <utility>

#include "transport/zmq/capacity.hpp"
#include "transport/zmq/sockets/socket_io.hpp"
#include "transport/zmq/zmq_transport_impl.hpp"

namespace processhub::zmq_detail {
namespace {

using std::chrono::microseconds;
using std::chrono::steady_clock;

// How often an address that refuses connections, and never did otherwise, is at most asked again and
// reported.
constexpr std::chrono::milliseconds kRefusalInterval{200};

// Opening a socket costs some 0.1 ms: a hundred links that broke at once must not hold up the frames of the
// others.
constexpr int kReopeningsPerTurn = 10;

constexpr const char* kFewFiles =
    "nearly all file descriptors are in use: when they run out, this node refuses new connections and cannot "
    "connect to other nodes; raise the limit of open files (LimitNOFILE, ulimit -n)";

}  // namespace

bool ZmqTransport::poll(microseconds timeout, TransportEvents& events, int budget) {
  if (closed_) return false;
  Turn turn{events, std::max(budget, 1)};
  const bool reported = connections_.any_unusable();
  report_unusable_links(events);
  serve_readers(turn);
  const bool look_only = reported || turn.delivered || !readers_.empty();
  wait_for_events(look_only ? microseconds::zero() : sleep_limit(timeout), turn);
  serve_readers(turn);
  if (!timers_.empty()) fire_timers(turn);
  if (zap_ && zap_->has_news()) take_key_news();
  if (router_.socket && spare_.is_needed()) notes_.add("open files", kFewFiles);
  if (!notes_.empty()) tell_notes(events);
  connections_.free_retired();
  return !readers_.empty();
}

microseconds ZmqTransport::sleep_limit(microseconds timeout) const {
  if (timers_.empty()) return timeout;
  const auto left = std::chrono::ceil<microseconds>(timers_.begin()->first - steady_clock::now());
  return std::clamp(left, microseconds::zero(), std::max(timeout, microseconds::zero()));
}

void ZmqTransport::report_unusable_links(TransportEvents& events) {
  for (const LinkId link : connections_.take_unusable()) events.on_link_down(link, false);
}

void ZmqTransport::tell_notes(TransportEvents& events) {
  for (const auto& text : notes_.take()) events.on_note(text);
}

void ZmqTransport::wait_for_events(microseconds timeout, Turn& turn) {
  // A look without sleep needs no waker.
  if (timeout > microseconds::zero() && !wake_up_.fall_asleep()) timeout = microseconds::zero();
  const auto ready = poll_.wait(timeout);
  wake_up_.woke_up();
  for (const epoll_event& event : ready) {
    on_ready(static_cast<Source>(event.data.u64 & 0xFFU), event.data.u64 >> 8U, turn);
  }
}

void ZmqTransport::on_ready(Source source, ConnectionId id, Turn& turn) {
  switch (source) {
    case Source::wake_up:
      return wake_up_.drain();
    case Source::router:
      return queue_router();
    case Source::router_monitor:
      return read_server_monitor(router_);
    // Nothing to read, but new subscriptions must take effect before the next publication.
    case Source::publisher: {
      const CrashHandoff::Use use(publisher_handoff_);
      return process_mailbox(publisher_.socket);
    }
    case Source::publisher_monitor:
      return read_server_monitor(publisher_);
    case Source::connection:
    case Source::connection_monitor:
    case Source::probe:
      break;
  }
  PeerConnection* connection = connections_.find(id);
  if (connection == nullptr) return;
  if (source == Source::probe) {
    if (connection->probe.running()) finish_probe(*connection, connection->probe.outcome(), turn);
    return;
  }
  (source == Source::connection ? connection->data_ready : connection->monitor_ready) = true;
  queue(*connection);
}

void ZmqTransport::read_server_monitor(Server& server) {
  while (const auto event = server.monitor.next()) {
    if (event->what == ZMQ_EVENT_ACCEPTED) {
      server.accepted.insert(event->value);
      if (is_among_the_last(event->value)) notes_.add("open files", kFewFiles);
      if (spare_.refuses(event->value)) end_connections(server, {event->value});
    }
    if (event->what == ZMQ_EVENT_DISCONNECTED) {
      server.accepted.erase(event->value);
      if (&server == &router_) keys_.forget(event->value);
    }
    // A connection whose identity another one takes over ends without an event, until its descriptor is
    // reused.
    if (&server == &router_ && (event->what & kComings) != 0) routes_.close_descriptor(event->value);
    if (!is_handshake_failure(event->what)) continue;
    ++counters_.failed_handshakes;
    const std::string why = describe_handshake_failure(*event);
    if (event->what == ZMQ_EVENT_HANDSHAKE_FAILED_NO_DETAIL)
      server.history.note_break_off(why);
    else
      server.history.note_failure(why);
    note_problem(fmt::format("a peer connecting to {}: {}", event->endpoint, why));
    // Who only looks whether somebody listens breaks off, as nodes do; of a refused key the ZAP handler knows
    // more.
    if (event->what == ZMQ_EVENT_HANDSHAKE_FAILED_PROTOCOL)
      notes_.add(server.endpoint + why,
                 "a peer connecting to " + server.endpoint + " failed the handshake: " + why);
  }
  if (routes_.any_closed()) queue_router();
}

// A reader counts as queued until its input is found empty: a send from a callback is covered by the look
// that follows.
void ZmqTransport::serve_readers(Turn& turn) {
  while (turn.budget > 0 && !readers_.empty()) {
    const int share = std::max(1, turn.budget / static_cast<int>(readers_.size()));
    const Reader reader = readers_.front();
    readers_.pop_front();
    const bool more =
        reader == kRouterReader ? serve_router(turn, share) : serve_connection(reader, turn, share);
    if (more) {
      readers_.push_back(reader);
    } else if (reader == kRouterReader) {
      router_.queued = false;
    } else if (PeerConnection* connection = connections_.find(reader)) {
      connection->queued = false;
    }
  }
}

/// True if its share ended before its input.
bool ZmqTransport::serve_router(Turn& turn, int share) {
  const bool has_more = read_router(turn, share);
  if (!routes_.any_closed()) return has_more;
  for (const auto route : routes_.take_ended(!has_more)) turn.events.on_route_closed(route);
  turn.delivered = true;
  return true;  // a callback may have sent something, which can hide the signal of new input
}

bool ZmqTransport::read_router(Turn& turn, int share) {
  for (; share > 0; --share) {
    if (!router_.socket || !receive_part(router_.socket, identity_)) return false;
    const bool has_body = identity_.more() && receive_part(router_.socket, body_);
    if (!has_body || body_.more()) {
      skip_parts(router_.socket, body_);
      ++counters_.bad_messages;
      continue;
    }
    --turn.budget;
    turn.delivered = true;
    if (const auto& route = route_of_frame(); route.who)
      turn.events.on_frame_from(route.id, route.who, view_of(body_));
    else
      ++counters_.bad_messages;
  }
  return true;
}

/// Of the frame in `identity_` and `body_`.
RouteTable::Route& ZmqTransport::route_of_frame() {
  const char* user_id = zap_ ? zmq_msg_gets(body_.handle(), "User-Id") : nullptr;
  const std::string_view user = user_id != nullptr ? user_id : "";
  if (auto* open = routes_.on_frame_of_open(view_of(identity_), user); open != nullptr && open->who)
    return *open;
  const RouteTable::Sender sender{view_of(identity_), user, zmq_msg_get(body_.handle(), ZMQ_SRCFD)};
  auto* route = routes_.on_frame(sender);
  if (route == nullptr) {
    // The events of earlier connections with this descriptor come first, so that none ends this route.
    read_server_monitor(router_);
    route = &routes_.add(sender);
    if (!router_.accepted.contains(sender.fd)) routes_.close(route->id);
  }
  if (!route->who) route->who = who_sent(body_, sender);
  return *route;
}

/// Identifies a connection by its first frame. Null: this node has keys, and the sender has none that counts.
PrincipalPtr ZmqTransport::who_sent(zmq::message_t& frame, const RouteTable::Sender& sender) {
  const auto key = ZapHandler::key_in(sender.user_id);
  auto who = zap_ ? zap_->owner_of(key) : Principal();
  if (!who) return nullptr;
  if (const char* from = zmq_msg_gets(frame.handle(), "Peer-Address")) who->from = from;
  if (zap_) {
    if (sender.fd < 0) return nullptr;  // its key could not be revoked
    if (!keys_.prove(sender.fd, key)) return end_connections(router_, {sender.fd}), nullptr;
  }
  return std::make_shared<const Principal>(std::move(*who));
}

/// In the order things happened: up, frames, down. True if its share ended before its input.
bool ZmqTransport::serve_connection(ConnectionId id, Turn& turn, int share) {
  for (;;) {
    PeerConnection* connection = connections_.find(id);
    if (connection == nullptr || !connection->is_open()) return false;
    if (take_monitor_event(*connection) && connection->held->what == ZMQ_EVENT_HANDSHAKE_SUCCEEDED) {
      act_on_held_event(*connection, turn);
      continue;
    }
    if (deliver_frames(*connection, turn, share)) return true;
    // A callback may have ended the connection; it stays in memory until the end of the poll.
    if (!connection->is_open() || !connection->held) return false;
    act_on_held_event(*connection, turn);
  }
}

/// Makes sure that `held` has the next event, if there is one. Frames that came before an event are in the
/// socket by then.
bool ZmqTransport::take_monitor_event(PeerConnection& connection) {
  if (connection.held) return true;
  if (!connection.monitor_ready) return false;
  connection.held = connection.monitor().next();
  if (!connection.held) connection.monitor_ready = false;
  connection.data_ready = true;
  return connection.held.has_value();
}

/// True if the share ended before the input.
bool ZmqTransport::deliver_frames(PeerConnection& connection, Turn& turn, int& share) {
  while (connection.data_ready && connection.is_open()) {
    if (share <= 0) return true;
    if (!receive_part(connection.socket(), body_)) {
      connection.data_ready = false;
      return false;
    }
    if (body_.more()) {
      skip_parts(connection.socket(), body_);
      ++counters_.bad_messages;
      continue;
    }
    --share;
    --turn.budget;
    turn.delivered = true;
    if (connection.kind == PeerConnection::Kind::link) {
      turn.events.on_link_frame(connection.link, view_of(body_));
    } else {
      turn.events.on_publication(view_of(body_));
    }
  }
  return false;
}

void ZmqTransport::act_on_held_event(PeerConnection& connection, Turn& turn) {
  const MonitorEvent event = *std::exchange(connection.held, std::nullopt);
  if (event.what == ZMQ_EVENT_HANDSHAKE_SUCCEEDED) return on_up(connection, turn);
  if (event.what == ZMQ_EVENT_CONNECT_RETRIED) return on_retry(connection, turn);
  if (!connection.up) {  // also when the other side is a socket of the wrong kind: a plain DISCONNECTED
    ++counters_.failed_handshakes;
    connection.history.note_failure(describe_handshake_failure(event));
    note_problem(fmt::format("{}: {}", connection.address.str(), describe_handshake_failure(event)));
    connection.try_next_key();
    if (event.what == ZMQ_EVENT_HANDSHAKE_FAILED_AUTH && connection.kind == PeerConnection::Kind::link)
      turn.events.on_key_refused(connection.link);
    if (!connection.is_open()) return;
  }
  on_broken(connection, turn);
}

void ZmqTransport::on_up(PeerConnection& connection, Turn& turn) {
  process_mailbox(connection.socket());  // the new pipe: send() works from here on
  connection.data_ready = true;
  connection.came_up();
  connection.up_since = steady_clock::now();
  ++connection.history.connected;
  connection.probe.cancel();
  if (connection.kind != PeerConnection::Kind::link) return;
  if (connection.outage.untold()) report_down(connection, false, turn);
  if (connection.is_open()) turn.events.on_link_up(connection.link);
}

void ZmqTransport::on_broken(PeerConnection& connection, Turn& turn) {
  const bool was_up = connection.up;
  detach(connection, PeerConnection::Unsent::drop);
  if (was_up) {
    ++counters_.connections_lost;
    ++connection.history.lost;
    connection.backoff.was_up_for(steady_clock::now() - connection.up_since);
  }
  reopen_later(connection);
  if (!was_up || connection.kind != PeerConnection::Kind::link) return;
  connection.outage.went_down();
  start_probe(connection, turn);
}

/// A first connect failed and libzmq tries again: find out whether the peer refuses. A name may lead
/// elsewhere by now.
void ZmqTransport::on_retry(PeerConnection& connection, Turn& turn) {
  ask_why(connection, turn);
  if (!connection.has_name() || !connection.is_open()) return static_cast<void>(++connection.history.retried);
  detach(connection, PeerConnection::Unsent::drop);
  reopen_later(connection);
}

void ZmqTransport::ask_why(PeerConnection& connection, Turn& turn) {
  if (connection.kind != PeerConnection::Kind::link || connection.probe.running()) return;
  if (!connection.outage.refusal_is_news()) return;
  // Until it was refused, libzmq's own back-off paces the probes: the listener of a killed process may close
  // a moment after its connections, and the first refusal is news that must not wait.
  if (connection.outage.refused_within(kRefusalInterval)) return;
  start_probe(connection, turn);
}

void ZmqTransport::start_probe(PeerConnection& connection, Turn& turn) {
  const auto now = steady_clock::now();
  connection.probe_until = now + ReachabilityProbe::kPatience;
  const auto outcome = connection.probe.start(connection.target());
  if (outcome) return finish_probe(connection, *outcome, turn);
  if (!watch(connection.probe.fd(), Source::probe, connection.id)) {
    return finish_probe(connection, ProbeOutcome::inconclusive, turn);
  }
  timers_.emplace(connection.probe_until, Timer{connection.id, TimerKind::probe});
}

void ZmqTransport::finish_probe(PeerConnection& connection, ProbeOutcome outcome, Turn& turn) {
  connection.probe.cancel();  // closing its descriptor takes it out of the poll set
  const bool refused = outcome == ProbeOutcome::refused && connection.refused_everywhere();
  const bool news = refused && !connection.up && connection.outage.refusal_is_news();
  if (connection.outage.untold() || news) report_down(connection, refused, turn);
}

void ZmqTransport::report_down(PeerConnection& connection, bool refused, Turn& turn) {
  connection.outage.tell(refused);
  turn.events.on_link_down(connection.link, refused);
}

void ZmqTransport::fire_timers(Turn& turn) {
  const auto now = steady_clock::now();
  int reopened = 0;
  while (!timers_.empty() && timers_.begin()->first <= now && reopened < kReopeningsPerTurn) {
    const auto [due, timer] = *timers_.begin();
    timers_.erase(timers_.begin());
    PeerConnection* connection = connections_.find(timer.connection);
    if (connection == nullptr) continue;
    if (timer.kind == TimerKind::probe) {
      if (connection->probe.running() && connection->probe_until == due) {
        finish_probe(*connection, ProbeOutcome::inconclusive, turn);
      }
    } else if (connection->reconnect_at == due) {
      open(*connection);
      ++reopened;
    }
  }
}

}  // namespace processhub::zmq_detail
