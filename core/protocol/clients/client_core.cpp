#include "core/protocol/clients/client_core.hpp"

#include <algorithm>
#include <utility>

#include "core/api/error_text.hpp"
#include "core/base/hash.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kNoConnection = std::chrono::seconds(2);      // until that address is tried again
constexpr Duration kDrainAgain = std::chrono::milliseconds(50);  // after its question has failed
constexpr Duration kLostAgain = std::chrono::milliseconds(10);  // until a call whose node is lost is repeated

bool is_too_old(const ClientSession& session, const ChildMessage& message) {
  return !session.takes_keys_and_queries() &&
         (message.key || message.kind() == MessageKind::keyed || message.kind() == MessageKind::find);
}

/// A node without a store may pass a call to a durable child, so a call that will be retried has a number
/// there too, unless the node may be too old to decode it.
bool needs_number(const ClientSession& session, const ClientRequest& request) {
  if (request.kind != ClientRequest::Kind::call) return false;
  if (request.retry) return session.has_store() || session.takes_keys_and_queries();
  return session.has_store() && !request.to;
}
}  // namespace

Result<void> check_size(std::size_t bytes, const Gateway& to) {
  constexpr std::uint64_t kHeader = 512;
  const auto size = kHeader + bytes;
  if (size <= to.longest) return {};
  return {ErrorCode::invalid, "the request has " + std::to_string(size) + " bytes, and " + to.node.str() +
                                  " accepts at most " + std::to_string(to.longest) +
                                  " (max_message_size, plus the header)"};
}

ClientCore::ClientCore(NodeId self, std::vector<std::string> nodes, ClientPort& port, bool one_node)
    : self_(self), port_(port), one_node_(one_node), addresses_(std::move(nodes)) {}

void ClientCore::turn(Time now, std::deque<ClientRequest> fresh) {
  now_ = now;
  began_ = std::min(began_, now);
  if (!fresh.empty()) last_used_ = now;
  expire();
  look_at_silence();
  leave_silent();
  keep_connected();
  choose_gateway();
  send_publications();
  if (any_usable() != 0) {
    for (auto& request : std::exchange(waiting_, {})) route(std::move(request));
  }
  for (auto& request : fresh) request.batch ? send_batch(*request.batch) : route(std::move(request));
  while (!later_.empty() && later_.begin()->first <= now_)
    route(std::move(later_.extract(later_.begin()).mapped()));
  ask_for_members();
  ask_leaving_nodes_again();
  flush();
  retire_links();
}

std::size_t ClientCore::open_requests() const {
  return calls_.size() + waiting_.size() + later_.size() + ways_.held() +
         (gateway_ == 0 ? publications_.waiting() : 0);
}

bool ClientCore::has_unconfirmed() const {
  const auto one_way = [](const ClientRequest& request) { return !request.answer; };
  bool held = false;
  ways_.each_held([&](const ClientRequest& request) { held = held || one_way(request); });
  return held || (!over_ && (publications_.waiting() > 0 || std::ranges::any_of(waiting_, one_way))) ||
         std::ranges::any_of(links_, [](const auto& link) { return link.second.one_way; });
}

/// False: the message has to take route().
bool ClientCore::find_way(std::string_view child, LastWay& last) {
  if (last.way != nullptr && last.child == child) return true;
  auto* way = ways_.find(child);
  if (over_ || way == nullptr || way->drain != 0 || !usable(way->link)) return false;
  last = {child, way, &links_.at(way->link), LaneQueue::flow_of(hash64(child))};
  return true;
}

/// The data path. In a cluster with a store, a call needs a number and a copy for retries, so it takes
/// route().
void ClientCore::send_batch(MessageBatch& batch) {
  LastWay last;
  batch.each([&](const CallView& message, std::string_view part, CallAnswer& answer) {
    const auto deadline = now_ + message.timeout;
    const bool goes = deadline > now_ && find_way(message.id, last) &&
                      !(answer && (last.link->session.has_store() || has_system_prefix(message.message)));
    char* const copy = goes ? last.link->session.send_part(last.flow, part) : nullptr;
    if (copy == nullptr) {
      last = {};
      const auto kind = answer ? ClientRequest::Kind::call : ClientRequest::Kind::cast;
      return route({kind, std::string(message.id), message.owned(), deadline, std::move(answer)});
    }
    last.way->last = ++last_number_;
    if (!answer) return static_cast<void>(last.link->one_way = true);
    WrittenCall(copy).set_token(last_number_);
    calls_.add({last.way->link, deadline, std::string(message.id), last_number_, std::move(answer)});
  });
}

void ClientCore::route(ClientRequest request) {
  if (ClientPublications::takes(request)) {
    publications_.add(std::move(request.content.body));
    return send_publications();
  }
  if (request.deadline <= now_)
    return fail(std::move(request),
                {ErrorCode::refused, "no route to the child was found in time; nothing was sent"});
  if (over_)
    return fail(std::move(request), {ErrorCode::node_down, failure().message + "; nothing was sent"});
  // One that is being drained is not drained anew: under load the answer would always come to an older
  // question.
  const auto kind = request.content.kind();
  const auto id = kind == MessageKind::find || kind == MessageKind::publish
                      ? any_usable()  // they concern no child
                  : ways_.draining(request.child) ? 0
                                                  : way_of(request.child);
  if (ways_.draining(request.child)) return ways_.hold(std::move(request));
  if (id == 0) return waiting_.push_back(std::move(request));
  send(id, links_.at(id), std::move(request));
}

void ClientCore::send(LinkId id, Link& link, ClientRequest request) {
  if (auto fits = check_size(request.size(), {link.session.node(), link.session.longest()}); !fits)
    return fail(std::move(request), fits.error());
  // That node may know nothing of numbers, and would hand it to any child.
  if (request.lost && !link.session.has_store()) return give_up(request, *request.lost);
  open_envelope(request.content);  // a program may have written it, with call_raw
  if (request.content.kind() == MessageKind::publish && !link.session.confirms_publications())
    return give_up(
        request, {ErrorCode::refused, "publish_confirmed: the node " +
                                          std::string(link.session.node().name()) + " has an older version"});
  if (is_too_old(link.session, request.content))
    return give_up(request, refusal_by_older_node(link.session.node(), request.content.key != nullptr));
  const auto number = ++last_number_;
  if (needs_number(link.session, request)) this->number(request);
  auto again = request.retry || request.number ? std::make_unique<ClientRequest>(request) : nullptr;
  bool sent = false;
  if (request.kind == ClientRequest::Kind::subscribe) {
    sent = subscribe(id, number);
  } else if (request.kind == ClientRequest::Kind::admin) {
    sent = link.session.request({number, std::move(request.content.message), std::move(request.content.body),
                                 link.session.clock().convert(request.deadline)});
  } else {
    CallRequest call{request.content.take()};
    call.token = request.kind == ClientRequest::Kind::call ? number : 0;
    call.id = request.child;
    call.timeout = std::max(request.deadline - now_, Duration::zero());
    call.to = std::move(request.to);
    if (request.number) call.number = boxed(*request.number);
    if (!link.session.takes_keys_and_queries()) drop_extension(call);
    sent = link.session.call(call);
  }
  if (!sent)
    return fail(again ? std::move(*again) : std::move(request),
                {ErrorCode::overloaded, "the request is too large, or too many requests are queued"});
  if (!request.child.empty()) {
    if (auto* way = ways_.find(request.child)) way->last = number;
  }
  if (!request.answer) {
    link.one_way = true;
    return;
  }
  calls_.add({id, request.deadline, std::move(request.child), number, std::move(request.answer), false,
              std::move(again)});
}

void ClientCore::number(ClientRequest& request) {
  if (request.number) return;
  request.number = numbers_.next(self_, now_ - began_);
  request.number->idempotent = request.retry.has_value();
}

void ClientCore::settle(const ClientRequest* request) {
  if (request != nullptr && request->number) numbers_.settle(*request->number);
}

/// The link that messages to the child take; 0: there is none to any node, or they wait.
ClientCore::LinkId ClientCore::way_of(const std::string& child) {
  if (child.empty()) return any_usable();
  auto* way = ways_.find(child);
  if (way != nullptr && usable(way->link)) return way->link;
  if (way != nullptr && open_session(way->link) && way->under_way()) {
    drain(child, *way, 0);
    return 0;
  }
  const auto link = any_usable();
  if (link == 0) return 0;
  if (way != nullptr)
    change_link(child, *way, link);
  else
    ways_.add(child, link);
  return link;
}

/// An answer told where the child is. Its messages go there once nothing is under way on the old link: then
/// none can overtake another.
void ClientCore::follow(LinkId from, const Open& call, NodeId at) {
  auto* way = ways_.find(call.child);
  const auto link = links_.find(from);
  if (way == nullptr || link == links_.end() || way->link != from) return;
  if (way->drain != 0 || link->second.session.node() == at) return;
  for (const auto& [id, other] : links_) {
    if (other.session.node() != at || !usable(id)) continue;
    if (way->under_way())
      drain(call.child, *way, id);
    else
      way->link = id;
    return;
  }
  const auto member = members_.find(at);
  if (member == members_.end()) {
    members_due_ = {};
  } else if (member->second.stays && !linked(member->second.endpoint) &&
             !addresses_.barred(member->second.endpoint, now_)) {
    connect(member->second.endpoint);
  }
}

void ClientCore::flush() {
  std::vector<Bytes> frames;
  for (auto& [id, link] : links_) {
    frames.clear();
    link.session.flush(now_, frames);
    for (const auto& frame : frames) port_.send(id, frame);
  }
}

void ClientCore::on_down(Time now, LinkId id, const std::string& why, ErrorCode code) {
  now_ = now;
  const auto found = links_.find(id);
  if (found != links_.end()) drop(id, {code, found->second.endpoint + ": " + why});
}

void ClientCore::on_frame(Time now, LinkId id, std::string_view frame) {
  now_ = now;
  const auto found = links_.find(id);
  if (found == links_.end()) return;
  auto& session = found->second.session;
  const bool greeted = session.state() != ClientSession::State::greeting;
  session.on_frame(now_, frame);
  if (!greeted && session.state() == ClientSession::State::open) {
    if (!hub_id_) hub_id_ = session.hub_id();
    // A node of another cluster may have got the address of ours. Nothing has been sent to it yet.
    if (session.hub_id() != *hub_id_)
      return drop(id, {ErrorCode::refused, found->second.endpoint + ": this is hub '" + session.hub_id() +
                                               "', not '" + *hub_id_ + "'"});
  }
  if (!greeted) found->second.greeted = now_;
  found->second.silence.heard();
  if (session.idle()) found->second.one_way = false;
  if (open_session(id) && session.idle()) publications_.on_acknowledged(id, last_number_);
  take_replies(id);
  if (session.leaving() && !one_node_) retire(id);
  if (session.state() == ClientSession::State::ended)
    drop(id,
         {greeted ? ErrorCode::unknown : ErrorCode::refused, found->second.endpoint + ": " + session.why()});
}

void ClientCore::take_replies(LinkId id) {
  auto& link = links_.at(id);
  auto& session = link.session;
  while (auto reply = session.take_call_reply()) on_call_reply(id, std::move(*reply));
  while (auto reply = session.take_reply()) on_admin_reply(std::move(*reply));
  take_news(link);
}

void ClientCore::on_call_reply(LinkId id, CallReply reply) {
  auto call = calls_.take_if(reply.token, [&](const Open& open) { return open.link == id; });
  if (!call) return;
  if (call->drain) return on_drain_reply(std::move(*call), reply);
  if (reply.code != ErrorCode{})
    return fail(*call, error_from_text(reply.code, std::move(reply.body), reply.answered), reply.at);
  if (auto* way = ways_.find(call->child); way != nullptr && way->link == id)
    way->answered = std::max(way->answered, call->number);
  if (reply.at) follow(id, *call, reply.at);
  settle(call->again.get());
  finish(call->answer, std::move(reply.body));
}

/// Other errors say nothing of what was sent before.
void ClientCore::on_drain_reply(Open question, const CallReply& reply) {
  const auto code = reply.code;
  if (auto* way = ways_.drained_by(question.child, question.number); way != nullptr && code == ErrorCode{})
    way->mailbox = reply.at;
  if (code == ErrorCode{} || code == ErrorCode::no_such_child || code == ErrorCode::stopped)
    return end_drain(question.child, question.number);
  question.deadline = std::min(question.deadline, now_ + kDrainAgain);
  calls_.add(std::move(question));
}

/// The answer keeps its code as first byte: a start that was done in part has both a code and a value.
void ClientCore::on_admin_reply(AdminReply reply) {
  if (publications_.on_reply(reply.request)) return;
  if (reply.request == members_request_ && members_request_ != 0) {
    members_request_ = 0;
    if (reply.code == 0) on_members(reply.body);
    if (!std::exchange(members_answered_, true)) tell_gateway();
    return;
  }
  told_.on_reply(reply);
  if (reply.request == subscribing_) {
    subscribing_ = 0;
    for (const auto& loss : heard_.take_losses_of_move()) port_.on_missed(loss);
    const bool cannot_resume = static_cast<ErrorCode>(reply.code) == ErrorCode::no_such_message;
    if (cannot_resume && gateway_ != 0) subscribe(gateway_, ++last_number_);
  }
  const auto call = calls_.take(reply.request);
  if (!call) return;
  reply.body.insert(reply.body.begin(), static_cast<char>(reply.code));
  finish(call->answer, std::move(reply.body));
}

/// Whatever went over this link ends here; nothing of it is sent again.
void ClientCore::drop(LinkId id, const Error& why) {
  port_.disconnect(id);
  const auto found = links_.find(id);
  addresses_.bar(found->second.endpoint, now_ + std::chrono::milliseconds(500));
  addresses_.failed(found->second.endpoint, why);
  if (found->second.session.state() != ClientSession::State::greeting)
    addresses_.answered(found->second.endpoint);
  const auto died = why.code == ErrorCode::node_down ? found->second.session.node() : NodeId();
  links_.erase(found);
  publications_.on_link_end(id);
  if (gateway_ == id) {
    gateway_ = 0;
    over_ = one_node_;
  }
  for (const auto number : calls_.all_on(id)) {
    auto call = calls_.take(number);
    if (call->drain)
      end_drain(call->child, number);
    else
      fail(*call, Error{why.code, why.message + ", with the request in flight"}, died);
  }
  tell_gateway();
}

void ClientCore::expire() {
  calls_.expire(now_, [this](const Open& call) {
    if (call.drain) return drain_again(call.child, call.number);
    settle(call.again.get());
    finish(call.answer, Error{ErrorCode::timeout, "no answer in time"});
  });
  for (auto it = waiting_.begin(); it != waiting_.end();) {
    if (it->deadline > now_) {
      ++it;
      continue;
    }
    fail(std::move(*it), {ErrorCode::refused, "no node could be reached in time; nothing was sent"});
    it = waiting_.erase(it);
  }
  ways_.expire(now_, [this](const ClientRequest& request) {
    give_up(request, {ErrorCode::refused, "no route to the child was found in time; nothing was sent"});
  });
}

Time ClientCore::next_deadline() const {
  auto due = std::min(calls_.next_deadline(), ways_.next_deadline());
  for (const auto& request : waiting_) due = std::min(due, request.deadline);
  for (const auto& [id, link] : links_) {
    due = std::min(due, link.session.next_deadline());
    if (link.session.state() != ClientSession::State::open) due = std::min(due, link.give_up);
  }
  if (!links_.empty()) due = std::min(due, next_look_);
  if (!later_.empty()) due = std::min(due, later_.begin()->first);
  if (over_ || (one_node_ && gateway_ != 0)) return due;
  return std::min(due, any_usable() != 0 ? members_due_ : next_try_);
}

void ClientCore::close(Time now) {
  now_ = now;
  const Error closed{ErrorCode::unknown, "the client was closed with the request in flight"};
  const Error unsent{ErrorCode::stopped, "the client was closed; nothing was sent"};
  for (const auto number : calls_.all_on(0)) finish(calls_.take(number)->answer, closed);
  for (const auto& request : waiting_) give_up(request, unsent);
  ways_.each_held([&](const ClientRequest& request) { give_up(request, unsent); });
  for (const auto& [due, request] : later_) give_up(request, unsent);
  for (auto& [id, link] : links_)
    if (auto bye = link.session.goodbye()) port_.send(id, *bye);
}

void ClientCore::finish(const CallAnswer& answer, Result<Bytes> result) {
  if (answer) port_.finish(answer, std::move(result));
}

/// `died`: the node that had the call, if that is why.
void ClientCore::fail(Open& call, Error error, NodeId died) {
  if (!call.again) return finish(call.answer, std::move(error));
  auto last = call.again->number ? call.again->deaths.note(died) : std::nullopt;
  if (!last) return fail(std::move(*call.again), std::move(error));
  settle(call.again.get());
  finish(call.answer, std::move(*last));
}

/// One that nobody wished to be repeated is so all the same when its node is lost: a durable child does it
/// once, and for any other child the next node says no.
void ClientCore::fail(ClientRequest request, Error error) {
  if (request.retry) {
    if (!request.retry->again(error, now_, request.deadline)) return give_up(request, std::move(error));
    if (request.number) request.number->again = true;
    const auto due = request.retry->due();
    later_.emplace(due, std::move(request));
    return;
  }
  // A publication is also `unknown` if the store has refused some copies, and a retry would hide why.
  const bool may_be_lost = error.code == ErrorCode::unknown && request.content.kind() != MessageKind::publish;
  const bool lost = !error.answered && (error.code == ErrorCode::node_down || may_be_lost);
  const auto due = now_ + kLostAgain;
  if (!request.number || !lost || due >= request.deadline || over_) return give_up(request, std::move(error));
  request.lost = std::move(error);
  request.number->again = request.number->strict = true;
  later_.emplace(due, std::move(request));
}

void ClientCore::give_up(const ClientRequest& request, Error last) {
  settle(&request);
  finish(request.answer, request.truth(std::move(last)));
}

void ClientCore::connect(const std::string& endpoint) {
  const auto id = ++last_link_;
  if (auto connected = port_.connect(id, endpoint); !connected) {
    addresses_.bar(endpoint, now_ + kNoConnection);
    addresses_.failed(endpoint, {connected.error().code, endpoint + ": " + connected.error().message});
    return tell_gateway();
  }
  const auto give_up = now_ + addresses_.patience(endpoint);
  // A node keeps each NodeId that it decodes for ever, and tells sessions apart by their nonces.
  const auto anonymous = NodeId::of("client", 1);
  links_.emplace(id, Link{endpoint, ClientSession(anonymous, port_.fresh_nonce(), one_node_), give_up});
}

}  // namespace processhub::protocol
