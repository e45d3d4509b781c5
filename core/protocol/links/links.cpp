#include "core/protocol/links/links.hpp"

#include <algorithm>
#include <utility>

namespace processhub::protocol {

namespace {

constexpr Duration kHelloFirst = std::chrono::milliseconds(50);
constexpr Duration kHelloMax = std::chrono::seconds(1);
constexpr std::size_t kMaxHello = 1U << 20;                    // a member record with many static children
constexpr std::size_t kMaxSessionFrame = kFrameTarget + 1024;  // sessions cut what is longer
constexpr std::size_t kMaxStrangers = 128;                     // hellos of unknown nodes that lead nowhere
constexpr Duration kStrangerPatience = std::chrono::seconds(10);
constexpr int kSilentTries = 5;  // of these without an answer
constexpr int kSeedTries = 40;   // hellos on one seed connection before the next discover round takes over

}  // namespace

Links::Links(Context& context, LinkEvents& events, std::string options)
    : ctx_(context), events_(events), handshake_(context, events, std::move(options)) {}

void Links::set_options(std::string options) {
  handshake_.set_options(std::move(options));
  for (auto& [endpoint, seed] : seeds_) {
    seed.tries = 0;
    seed.hello_due = ctx_.now;
  }
  for (auto& [id, peer] : peers_) {
    if (peer.session) continue;
    peer.hello_due = ctx_.now;
    touch(id, peer);
  }
}

LinkSession* Links::session_for_sending(NodeId peer) {
  auto it = peers_.find(peer);
  if (it == peers_.end() || !it->second.session) return nullptr;
  touch(peer, it->second);
  return it->second.session.get();
}

bool Links::has_session(NodeId peer) const {
  auto it = peers_.find(peer);
  return it != peers_.end() && it->second.session;
}

bool Links::refused(NodeId peer) const {
  auto it = peers_.find(peer);
  return it != peers_.end() && it->second.refused;
}

void Links::try_endpoint(const std::string& endpoint) {
  auto [it, fresh] = seeds_.try_emplace(endpoint);
  auto& seed = it->second;
  if (fresh) {
    seed.link = ++last_link_;
    seed.token = handshake_.fresh_nonce();
    ctx_.emit(effect::Connect{seed.link, endpoint});
  }
  // A name that led to somebody who says nothing may lead to another one.
  if (std::exchange(seed.up, false) && seed.tries >= kSilentTries && has_name(endpoint)) {
    ctx_.emit(effect::Disconnect{seed.link});
    seed.link = ++last_link_;
    ctx_.emit(effect::Connect{seed.link, endpoint});
  }
  seed.tries = 0;
  seed.hello_due = ctx_.now;
}

void Links::forget_endpoint(const std::string& endpoint) {
  const auto seed = seeds_.find(endpoint);
  if (seed == seeds_.end()) return;
  if (seed->second.link != 0) ctx_.emit(effect::Disconnect{seed->second.link});
  seeds_.erase(seed);
}

void Links::open(NodeId id, const std::string& endpoint) {
  auto& peer = peers_[id];
  if (peer.link != 0 && peer.endpoint != endpoint && !endpoint.empty()) {
    ctx_.emit(effect::Disconnect{peer.link});
    links_.erase(peer.link);
    peer.link = 0;
  }
  if (peer.link == 0) {
    peer.endpoint = endpoint;
    peer.link = ++last_link_;
    links_[peer.link] = id;
    ctx_.emit(effect::Connect{peer.link, endpoint});
  }
  touch(id, peer);
  if (peer.nonce == 0) peer.nonce = handshake_.fresh_nonce();
  if (!peer.wanted || peer.hello_wait == Duration::zero()) {
    peer.hello_wait = kHelloFirst;
    peer.hello_due = ctx_.now;
  }
  peer.wanted = true;
  expect(id, peer);
}

void Links::end_session(NodeId id) {
  auto it = peers_.find(id);
  if (it == peers_.end()) return;
  auto& peer = it->second;
  peer.wanted = false;
  peer.nonce = handshake_.fresh_nonce();
  expect(id, peer);
  if (!peer.session) return;
  PH_CHECK(sessions_.contains(peer.session->id()));
  sessions_.erase(peer.session->id());
  ctx_.stats.resends += peer.session->resends();
  peer.session->drain(Lane::data, [&](const Part& part) { count_if_cast(id, part); });
  peer.session.reset();
  touch(id, peer);
  peer.without_session = ctx_.now;
  relays_.drop(id);
  events_.on_session_end(id);
}

void Links::close(NodeId id) {
  end_session(id);
  auto it = peers_.find(id);
  if (it == peers_.end()) return;
  if (it->second.link != 0) {
    ctx_.emit(effect::Disconnect{it->second.link});
    links_.erase(it->second.link);
  }
  PH_CHECK(!it->second.session);
  due_.erase({it->second.due, id});
  expected_.erase(it->second.expected);
  peers_.erase(it);
  strangers_.erase(id);
}

NodeId Links::peer_at(LinkId link) const {
  auto it = links_.find(link);
  return it == links_.end() ? NodeId{} : it->second;
}

/// The end of the session fails the calls; a lost cast would go unnoticed. A poll makes up for a doorbell.
void Links::count_if_cast(NodeId to, const Part& part) {
  const auto request =
      part.kind == message_kind<CallRequest>() ? decode_body<CallRequest>(part.body) : std::nullopt;
  if (!request || request->token != 0 || traits_of(request->kind()).may_be_lost) return;
  ctx_.count_dead_letter(ErrorCode::unknown);
  ctx_.hook(hook::DeadLetter{
      request->id, request->message,
      "the link to " + to.str() + " ended before the cast was acknowledged; it may have been delivered"});
}

void Links::say_hello(NodeId id, Peer& peer) {
  auto h = handshake_.own_hello();
  h.target_name = std::string(id.name());
  h.target_incarnation = id.incarnation();
  h.nonce = peer.nonce;
  h.echo_nonce = peer.their_nonce;
  h.echo_token = peer.echo_token;
  auto frame = frame_of(FrameType::hello, h);
  // An address may come within reach again: a hello takes both ways.
  if (relayed(id)) ctx_.emit(effect::SendLink{peer.link, frame});
  send_frame(id, peer, std::move(frame));
  peer.hello_wait = std::min(std::max(peer.hello_wait * 2, kHelloFirst), kHelloMax);
  peer.hello_due = ctx_.now + peer.hello_wait;
}

void Links::say_hello_to_seed(Seed& seed) {
  auto h = handshake_.own_hello();
  h.link_token = seed.token;
  ctx_.emit(effect::SendLink{seed.link, frame_of(FrameType::hello, h)});
  seed.hello_due = ++seed.tries < kSeedTries ? ctx_.now + kHelloFirst * std::min(seed.tries, 10) : kNever;
}

void Links::on_hello(RouteId route, const PrincipalPtr& who, std::string_view body) {
  if (body.size() > kMaxHello) return handshake_.bad_frame("hello that is too long");
  auto h = decode_front<Hello>(body);
  if (!h) return handshake_.bad_frame("hello that does not parse");
  if (h->self.id == ctx_.self()) {
    const auto own = std::find_if(seeds_.begin(), seeds_.end(),
                                  [&](const auto& seed) { return seed.second.token == h->link_token; });
    if (own == seeds_.end()) return;
    const auto endpoint = own->first;
    forget_endpoint(endpoint);
    return events_.on_own_endpoint(endpoint);
  }
  if (!handshake_.acceptable(*h, route)) return;
  if (h->role == PeerRole::client) return clients_.on_hello(route, who, *h);
  if (const auto no = node_refusal(*who, h->self.id.name())) {
    handshake_.refuse(route, {ctx_.config.hub_id, h->self.id, ctx_.self(), no->message, 0});
    return handshake_.bad_frame("hello of " + h->self.id.str() + ": " + no->message);
  }
  on_node_hello(route, *h);
}

void Links::adopt_seed(NodeId id, Peer& peer, std::uint64_t token) {
  if (token == 0) return;
  for (auto it = seeds_.begin(); it != seeds_.end(); ++it) {
    if (it->second.token != token) continue;
    if (peer.link == 0) {
      peer.link = it->second.link;
      peer.endpoint = it->first;
      links_[peer.link] = id;
    } else if (it->second.link != 0) {
      ctx_.emit(effect::Disconnect{it->second.link});
    }
    const auto endpoint = it->first;
    seeds_.erase(it);
    return events_.on_seed_answered(endpoint, id);
  }
}

void Links::on_node_hello(std::optional<RouteId> route, const Hello& h) {
  if (!handshake_.has_same_options(h) && !events_.on_other_options(h.self.id, h.options, h.options_rank))
    return handshake_.offer_options(route, h);
  auto admission = events_.on_hello(h);
  if (admission.refusal) handshake_.refuse(route, *admission.refusal);
  if (!admission.accept) return;
  if (!peers_.contains(h.self.id) && strangers_.size() >= kMaxStrangers)
    return handshake_.bad_frame("hello while too many unknown nodes are connecting");
  auto [at, stranger] = peers_.try_emplace(h.self.id);
  auto& peer = at->second;
  if (stranger) strangers_[h.self.id] = ctx_.now;
  learn(peer.facts, h);
  adopt_seed(h.self.id, peer, h.echo_token);
  if (peer.link == 0) open(h.self.id, h.self.router);
  if (h.link_token != 0) peer.echo_token = h.link_token;
  if (peer.nonce == 0) peer.nonce = handshake_.fresh_nonce();
  // Only who has seen our latest hello can end a session: a late copy of a hello has not, nor has a stranger.
  const bool proven = h.nonce != 0 && h.echo_nonce == peer.nonce;
  if (peer.session && h.nonce != 0 && h.nonce != peer.their_nonce) {
    // If it has really forgotten the session, it answers a frame of it with a reset.
    if (!proven) return ctx_.emit(effect::SendLink{peer.link, peer.session->bare_ack()});
    end_session(h.self.id);
  }
  if (h.nonce != 0) peer.their_nonce = h.nonce;
  peer.wanted = true;
  expect(h.self.id, peer);
  touch(h.self.id, peer);
  bool fresh = false;
  if (h.nonce != 0 && h.echo_nonce == peer.nonce && !peer.session) {
    establish(h.self.id, peer);
    fresh = true;
  }
  if (h.echo_nonce != peer.nonce || fresh || h.link_token != 0) say_hello(h.self.id, peer);
}

/// An older node does not say its age. Its incarnation is the wall clock's time of its start, like ours.
void Links::learn(PeerFacts& facts, const Hello& h) const {
  const auto later_by = static_cast<std::int64_t>(h.self.id.incarnation() - ctx_.self().incarnation());
  const Duration longest = std::chrono::hours(24 * 365 * 100);
  const auto started = h.age > Duration::zero()
                           ? ctx_.now - std::min(h.age, longest)
                           : ctx_.began + std::clamp(Duration(later_by), -longest, longest);
  const auto own_limit = handshake_.limits().max_message;
  facts = {std::min(facts.started, started),
           h.longest_message != 0 ? std::min(h.longest_message, own_limit) : own_limit, h.reports_losses,
           h.paces_topics};
}

void Links::forget_strangers() {
  std::vector<NodeId> gone;
  for (const auto& [id, since] : strangers_)
    if (ctx_.now - since > kStrangerPatience) gone.push_back(id);
  for (auto id : gone) {
    close(id);
    events_.on_stranger_gone(id);
  }
}

void Links::establish(NodeId id, Peer& peer) {
  PH_CHECK(!peer.session && peer.nonce != 0 && peer.their_nonce != 0);
  auto sid = session_id(peer.nonce, peer.their_nonce, ctx_.self().hash(), id.hash());
  peer.session = std::make_shared<LinkSession>(sid, handshake_.limits());
  peer.refused = false;
  peer.without_session = kNever;
  strangers_.erase(id);
  sessions_[sid] = id;
  expect(id, peer);
  touch(id, peer);
  events_.on_session_up(id);
}

NodeId Links::peer_for_session(std::uint64_t session) {
  if (auto it = sessions_.find(session); it != sessions_.end()) return it->second;
  const auto it = expected_.find(session);
  if (it == expected_.end()) return {};
  const auto id = it->second;
  establish(id, peers_.at(id));
  return id;
}

/// The peer may complete the handshake first: its frame then carries the id that our nonces give.
void Links::expect(NodeId id, Peer& peer) {
  const bool waits = !peer.session && peer.their_nonce != 0 && peer.wanted;
  const auto session =
      waits ? session_id(peer.nonce, peer.their_nonce, ctx_.self().hash(), id.hash()) : std::uint64_t{0};
  if (session == peer.expected) return;
  expected_.erase(std::exchange(peer.expected, session));
  if (session != 0) expected_[session] = id;
}

void Links::on_session_frame(RouteId route, const Principal& who, std::string_view rest) {
  auto header = rest.size() <= kMaxSessionFrame ? take_session_header(rest) : std::nullopt;
  if (!header) return handshake_.bad_frame("session frame that does not parse");
  if (clients_.on_frame(who, *header, rest)) return;
  if (auto id = who.rights.has(Right::node) ? peer_for_session(header->session) : NodeId()) {
    on_heard_directly(id, *header);
    return on_peer_frame(id, *header, rest);
  }
  // The last words of a session that is over, or the first ones of a peer that takes it for alive.
  Bytes reset;
  put_preamble(reset, FrameType::reset);
  put_u64(reset, header->session);
  put_u64(reset, ctx_.self().hash());
  ctx_.emit(effect::SendRoute{route, std::move(reset)});
}

void Links::on_peer_frame(NodeId id, const SessionHeader& header, std::string_view rest) {
  const auto found = peers_.find(id);
  if (found == peers_.end() || !found->second.session) return;
  const auto session = found->second.session;  // what a part says may end it
  touch(id, found->second);
  const auto deliver = [this, id](const Part& part) { on_part(id, part); };
  const auto skim = [this, id](std::string_view parts) { return events_.on_peer_parts(id, parts); };
  if (session->on_frame(ctx_.now, header, rest, deliver, skim)) return;
  handshake_.bad_frame("session frame with malformed contents");
  end_session(id);
  open(id, peers_[id].endpoint);
}

void Links::on_part(NodeId id, const Part& part) {
  ++ctx_.stats.messages_in;
  ctx_.housekeeping.request();
  if (auto message = decode_message(part.kind, part.body, part.owner)) {
    if (ctx_.tap != nullptr) ctx_.tap->note(tapped(Hop::received, id, *message));
    return events_.on_peer_message(id, std::move(*message));
  }
  if (part.kind < kMessageKinds) return handshake_.bad_frame("message that does not parse");
  ++ctx_.stats.bad_frames;  // a kind of a later version: tolerated
}

void Links::on(const event::RouteFrame& f) {
  if (!f.who) return handshake_.bad_frame("frame of an unidentified sender");
  std::string_view in = f.frame;
  auto type = take_preamble(in);
  if (!type) return handshake_.bad_frame("not a frame of this protocol version");
  switch (*type) {
    case FrameType::hello:
      return on_hello(f.route, f.who, in);
    case FrameType::session:
      return on_session_frame(f.route, *f.who, in);
    case FrameType::reset:
      if (auto session = take_u64(in)) clients_.on_goodbye(*session);  // its goodbye
      return;
    default:
      return handshake_.bad_frame("unexpected frame type");
  }
}

void Links::on(const event::LinkFrame& f) {
  std::string_view in = f.frame;
  auto type = take_preamble(in);
  if (!type) return handshake_.bad_frame("not a frame of this protocol version");
  switch (*type) {
    case FrameType::refusal:
      return on_refusal(f.link, in);
    case FrameType::reset:
      return on_reset(f.link, in);
    default:
      return handshake_.bad_frame("unexpected frame type");
  }
}

void Links::on_refusal(LinkId link, std::string_view body) {
  auto refusal = decode_front<Refusal>(body);
  if (!refusal || refusal->hub_id != ctx_.config.hub_id || refusal->to != ctx_.self())
    return handshake_.bad_frame("refusal that is malformed or addressed to another node");
  const auto seed =
      std::find_if(seeds_.begin(), seeds_.end(), [link](const auto& one) { return one.second.link == link; });
  // Each hello is refused. The first refusal of a join by hand closes the link; a second must not end the
  // node.
  if (seed == seeds_.end() && !peer_at(link)) return;
  if (!refusal->options.empty() &&
      events_.on_other_options(refusal->from, refusal->options, refusal->options_rank))
    return;
  events_.on_refused(*refusal, seed == seeds_.end() ? std::string() : std::string(seed->first));
}

void Links::on_reset(LinkId link, std::string_view body) {
  auto session = take_u64(body);
  auto id = peer_at(link);
  if (!session || !id) return;
  auto& peer = peers_[id];
  if (!peer.session || peer.session->id() != *session) return;
  end_session(id);
  open(id, peer.endpoint);
  // A node that restarts at once never refuses a connection, but its successor answers at its address.
  if (const auto sender = take_u64(body); sender && *sender != id.hash()) on(event::LinkDown{link, true});
}

void Links::on(const event::LinkUp& e) {
  for (auto& [endpoint, seed] : seeds_) {
    if (seed.link != e.link) continue;
    seed.tries = 0;
    seed.up = true;
    seed.hello_due = ctx_.now;
  }
  auto id = peer_at(e.link);
  if (!id) return;
  auto& peer = peers_[id];
  peer.refused = false;
  touch(id, peer);
  if (peer.session) peer.session->reconnected();
  peer.hello_due = ctx_.now;
  peer.hello_wait = kHelloFirst;
}

void Links::on(const event::LinkDown& e) {
  for (const auto& [endpoint, seed] : seeds_)
    if (seed.link == e.link && (e.refused || e.barred)) return events_.on_seed_down(endpoint, e.barred);
  if (e.barred) return;  // of a member it says no more than that there is no session
  auto id = peer_at(e.link);
  if (!id) return;
  peers_[id].refused = e.refused;
  events_.on_link_lost(id, e.refused);
}

void Links::on(const event::SendRefused& e) {
  if (e.status == SendStatus::full) ++ctx_.stats.send_refusals;
  auto id = peer_at(e.link);
  if (!id || !peers_[id].session) return;
  touch(id, peers_[id]);
  peers_[id].session->refused(ctx_.now);
}

}  // namespace processhub::protocol
