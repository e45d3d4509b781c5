#include "core/protocol/links/client_links.hpp"

#include <algorithm>
#include <string_view>
#include <vector>

#include "core/api/system_messages.hpp"
#include "core/api/views.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {
constexpr std::size_t kMaxClients = 1024;
constexpr std::size_t kPlacesOfTools = 64;  // beyond those: whoever is on call gets into a full node
constexpr Duration kClientIdle = std::chrono::minutes(2);
constexpr Duration kQuietClient = std::chrono::seconds(3);  // one that is there asks for the nodes more often

std::optional<Error> refusal_of_call(const Principal& who, const CallRequest& call) {
  const std::string_view id = call.id;
  if (call.flush && call.message.empty()) return refusal(who, Right::call, "a message", {&id, 1});
  const auto verb = call.token != 0 ? MessageVerb::call : MessageVerb::cast;
  return authorize(who, verb, id, call.message, call.body);
}

/// Replaces what a client has said of itself. CallRouter refuses a body that cannot be decoded.
void identify_caller(CallRequest& call, const Principal& who, const HubConfig& config) {
  if (call.key && call.key->caller != who.key_scope()) call.key = make_key(call.key->key, who.key_scope());
  if (call.kind() == MessageKind::find) {
    auto find = decode<FindRequest>(call.body);
    if (!find) return;
    find->restrict_to(who.rights, config.masked);
    call.body = encode(*find);
  }
}

/// To whoever has a tag or a subscription.
bool carries_message(const AdminRequest& request) {
  return request.verb == "broadcast" || request.verb == "broadcast-all" || request.verb == "publish";
}
}  // namespace

void ClientLinks::on_hello(RouteId route, const PrincipalPtr& who, const Hello& h) {
  if (closed_)
    return handshake_.refuse(
        route, {ctx_.config.hub_id, h.self.id, ctx_.self(), "this node has left the cluster", 0});
  if (!make_room(h)) return refuse_one_too_many(route, h);
  auto nonce = handshake_.fresh_nonce();
  auto id = session_id(nonce, h.nonce, ctx_.self().hash(), h.self.id.hash());
  if (contains(id)) return;  // it repeats its hello, which then gets another id
  by_route_.emplace(route, id);
  by_key_[id] = clients_.insert(clients_.end(), Client{route, LinkSession(id, handshake_.limits()), ctx_.now,
                                                       ctx_.now, false, who, h.reports_losses});
  auto answer = handshake_.own_hello();
  answer.nonce = nonce;
  answer.clock = ctx_.now;
  answer.echo_nonce = h.nonce;
  answer.link_token = id;  // a client in another language need not know how it is made
  ctx_.emit(effect::SendRoute{route, frame_of(FrameType::hello, answer)});
  if (leaving_) send(id, Leaving{ctx_.self(), 0});
}

Time ClientLinks::greeted(std::uint64_t client) const {
  const auto found = by_key_.find(client);
  return found == by_key_.end() ? ctx_.now : found->second->greeted;
}

bool ClientLinks::announce_leave(const std::function<bool(std::uint64_t)>& keeps) {
  if (!std::exchange(leaving_, true))
    for (const auto& client : clients_) kept_.push_back(client.session.id());
  std::erase_if(kept_, [&](std::uint64_t client) {
    if (contains(client) && keeps(client)) return false;
    send(client, Leaving{ctx_.self(), 0});
    return true;
  });
  return !kept_.empty();
}

/// A leaving node asks in each turn, so the client that it waited for last is tried first.
bool ClientLinks::all_gone() {
  const auto is_heard = [this](const Client& one) { return ctx_.now - one.last_heard < kQuietClient; };
  const auto may_call = [](const Client& one) {
    return one.calls || one.session.has_gap() || one.session.queued_bytes(Lane::control) > 0;
  };
  const auto last = by_key_.find(waited_for_);
  if (last != by_key_.end() && is_heard(*last->second) && may_call(*last->second)) return false;
  for (auto client = clients_.rbegin(); client != clients_.rend() && is_heard(*client); ++client)
    if (may_call(*client)) return waited_for_ = client->session.id(), false;
  return true;
}

/// Clients may go without a goodbye, so the one that is silent longest makes room. One that is heard stays.
bool ClientLinks::make_room(const Hello& newcomer) {
  if (clients_.size() < kMaxClients) return true;
  if (const auto& idle = clients_.front(); ctx_.now - idle.last_heard >= kQuietClient) {
    on_goodbye(idle.session.id());
    return true;
  }
  return newcomer.one_node && clients_.size() < kMaxClients + kPlacesOfTools;
}

void ClientLinks::refuse_one_too_many(RouteId route, const Hello& h) {
  const auto why = "this node has " + std::to_string(kMaxClients) + " clients, which is the limit";
  if (const auto n = ++ctx_.meters.clients_refused; (n & (n - 1)) == 0)
    ctx_.log(LogPart::clients, LogLevel::warn,
             "refused a client: " + why + " (" + std::to_string(n) + " so far)");
  handshake_.refuse(route, {ctx_.config.hub_id, h.self.id, ctx_.self(), why, 0, false});
}

/// `take(deliver, skim)` is false if the session has to end.
template <class Take>
void ClientLinks::take_parts(Client& client, Take take) {
  touch(client);
  const auto deliver = [this, &client](const Part& part) { on_part(client.session.id(), client, part); };
  const auto skim = [this, &client](std::string_view parts) {
    const auto rest_of_parts = events_.on_client_parts(client.session.id(), *client.who, parts);
    if (rest_of_parts.size() != parts.size()) client.calls = true;
    return rest_of_parts;
  };
  if (!take(deliver, skim)) on_goodbye(client.session.id());
}

void ClientLinks::resume(std::uint64_t key) {
  const auto found = by_key_.find(key);
  if (found == by_key_.end()) return;
  auto& client = *found->second;
  take_parts(client, [&](const auto& deliver, const auto& skim) {
    return client.session.resume(ctx_.now, deliver, skim);
  });
}

bool ClientLinks::on_frame(const Principal& sender, const SessionHeader& header, std::string_view rest) {
  const auto found = by_key_.find(header.session);
  if (found == by_key_.end()) return false;
  auto& client = *found->second;
  // A session has the rights of its hello. A connection with another key, or with changed rights, needs its
  // own.
  if (&sender != client.who.get() && (sender.key != client.who->key || sender.rights != client.who->rights))
    return false;
  client.last_heard = ctx_.now;
  clients_.splice(clients_.end(), clients_, found->second);
  take_parts(client, [&](const auto& deliver, const auto& skim) {
    return client.session.on_frame(ctx_.now, header, rest, deliver, skim);
  });
  return true;
}

void ClientLinks::on_part(std::uint64_t key, Client& client, const Part& part) {
  ++ctx_.stats.messages_in;
  ctx_.housekeeping.request();
  if (part.kind != message_kind<AdminRequest>() && part.kind != message_kind<CallRequest>())
    return handshake_.bad_frame("client message that is not a request");
  auto message = decode_message(part.kind, part.body, part.owner);
  if (!message) return handshake_.bad_frame("client request that does not parse");
  if (ctx_.tap != nullptr) ctx_.tap->note(tapped(Hop::received, {}, *message));
  if (auto* call = get_if<CallRequest>(&*message)) {
    client.calls = true;
    if (!may_send(client, *call)) return;
    call->caller = client.caller;
    identify_caller(*call, *client.who, ctx_.config);
    events_.on_client_call(key, std::move(*call));
  } else {
    auto& request = get<AdminRequest>(*message);
    client.calls = client.calls || carries_message(request);
    events_.on_client_request(key, client.who, std::move(request));
  }
}

bool ClientLinks::may_send(Client& client, const CallRequest& call) {
  const auto no = refusal_of_call(*client.who, call);
  if (!no) return true;
  note_refused(client, *no);
  if (call.token != 0)
    client.session.send(Lane::control, CallReply{call.token, no->code, Bytes(no->message)});
  return false;
}

Result<void> ClientLinks::authorize(std::uint64_t key, MessageVerb verb, std::string_view to,
                                    std::string_view message) {
  auto& client = *by_key_.at(key);
  const auto no = processhub::authorize(*client.who, verb, to, message);
  return no ? note_refused(client, *no) : Result<void>();
}

Result<void> ClientLinks::authorize_subscription(std::uint64_t key, std::span<const std::string> patterns) {
  auto& client = *by_key_.at(key);
  auto no = refusal(*client.who, Right::subscribe, "subscribe");
  for (const auto& pattern : patterns)
    if (!no) no = topic_refusal(*client.who, Right::subscribe, "subscribe", pattern);
  return no ? note_refused(client, *no) : Result<void>();
}

const Error& ClientLinks::note_refused(Client& client, const Error& why) {
  ++ctx_.meters.messages_refused;
  const auto n = ++client.refused;
  if ((n & (n - 1)) == 0)
    ctx_.log(LogPart::clients, LogLevel::warn,
             "refused a message of " + client.who->str() + ": " + why.message + " (" + std::to_string(n) +
                 " so far)");
  return why;
}

void ClientLinks::on_goodbye(std::uint64_t key) {
  const auto known = by_key_.extract(key);
  if (!known) return;
  const auto client = known.mapped();
  by_route_.erase({client->route, key});
  due_.erase({client->due, key});
  clients_.erase(client);
  events_.on_client_gone(key);
}

/// A connection has several sessions if its hello was repeated.
void ClientLinks::on_route_closed(RouteId route) {
  for (auto next = by_route_.lower_bound({route, 0}); next != by_route_.end() && next->first == route;)
    on_goodbye((next++)->second);
}

void ClientLinks::tick() {
  while (!clients_.empty() && ctx_.now - clients_.front().last_heard > kClientIdle)
    on_goodbye(clients_.front().session.id());
}

std::span<const std::uint64_t> ClientLinks::touched() {
  for (auto due = due_.begin(); due != due_.end() && due->first <= ctx_.now; ++due)
    touch(*by_key_.at(due->second));
  return touched_;
}

/// A large publication is copied for each of its clients, so they take turns.
void ClientLinks::flush_touched() {
  constexpr std::size_t kBytesOfATurn = 8 << 20;
  const auto all = touched();
  std::size_t bytes = 0;
  auto next = all.begin();
  for (; next != all.end() && bytes < kBytesOfATurn; ++next) {
    const auto known = by_key_.find(*next);
    if (known == by_key_.end()) continue;
    auto& client = *known->second;
    const auto before = client.session.under_way(Lane::data);
    client.session.flush(ctx_.now, [&](Bytes frame) {
      ctx_.emit(effect::SendRoute{client.route, std::move(frame)});
    });
    bytes += client.session.under_way(Lane::data) - before;
    reschedule(client);
  }
  touched_.erase(touched_.begin(), touched_.begin() + (next - all.begin()));
  is_flush_cut_short_ = !touched_.empty();
}

/// Each frame of a busy client postpones its deadline. One needless wake-up is cheaper than following that.
void ClientLinks::reschedule(Client& client) {
  client.is_touched = false;
  const auto due = client.session.next_deadline();
  const bool is_postponed = due != kNever && due > client.due && client.due > ctx_.now;
  if (due == client.due || is_postponed) return;
  due_.erase({std::exchange(client.due, due), client.session.id()});
  if (due != kNever) due_.emplace(due, client.session.id());
  PH_CHECK(due_.size() <= clients_.size());
}

}  // namespace processhub::protocol
