// The part of ClientCore that chooses the nodes it talks to.
#include <algorithm>
#include <utility>

#include "core/protocol/clients/client_core.hpp"

namespace processhub::protocol {

namespace {
constexpr Duration kNextAddressAfter =
    std::chrono::milliseconds(100);  // nobody answered yet: ask another, too
constexpr Duration kSweepPatience = std::chrono::seconds(2);
constexpr Duration kNothingUnderWay = std::chrono::seconds(10);     // of what was sent so long ago
constexpr Duration kMembersAgain = std::chrono::milliseconds(250);  // sees a node that begins to leave
// Who asks nothing only has to know addresses, for the day when its node goes. There may be hundreds.
constexpr Duration kMembersWhileIdle = std::chrono::seconds(2);
constexpr Duration kRetired = std::chrono::seconds(1);  // is kept for its topics, and not tried anew

CallRequest flush_of(const std::string& child, std::uint64_t number) {
  CallRequest question;
  question.token = number;
  question.id = child;
  question.flush = true;
  question.timeout = kSweepPatience;
  return question;
}
}  // namespace

bool ClientCore::usable(LinkId id) const {
  const auto found = links_.find(id);
  return found != links_.end() && !found->second.retiring &&
         found->second.session.state() == ClientSession::State::open;
}

ClientCore::LinkId ClientCore::any_usable() const {
  if (usable(gateway_)) return gateway_;
  for (const auto& [id, link] : links_)
    if (usable(id)) return id;
  return 0;
}

bool ClientCore::linked(const std::string& endpoint) const {
  return std::any_of(links_.begin(), links_.end(),
                     [&](const auto& link) { return link.second.endpoint == endpoint; });
}

void ClientCore::choose_gateway() {
  const auto chosen = over_ ? 0 : any_usable();
  if (chosen == gateway_) return;
  const auto former = std::exchange(gateway_, chosen);
  // A node that leaves may be the only one that knows who has just joined.
  members_request_ = 0;
  if (lacks_gateway() && open_session(former)) request_members(former);
  members_due_ = {};
  tell_gateway();
  subscribe_at_gateway();
}

void ClientCore::tell_gateway() {
  if (gateway_ == 0) return port_.on_gateway({});
  const auto& session = links_.at(gateway_).session;
  port_.on_gateway({session.node(), session.longest(), session.has_subscriptions()});
}

/// Without a node to talk to, one address after the other is tried, and those before go on for a while.
void ClientCore::keep_connected() {
  std::vector<LinkId> late;
  for (const auto& [id, link] : links_) {
    if (link.session.state() == ClientSession::State::greeting && link.give_up <= now_) late.push_back(id);
  }
  for (const auto id : late)
    drop(id, {ErrorCode::timeout, links_.at(id).endpoint + " did not answer in time"});
  if (any_usable() == 0 && !over_ && now_ >= next_try_) try_next();
}

/// Asks who has been quiet. If one is silent, it looks for another that is not.
void ClientCore::look_at_silence() {
  if (now_ < next_look_) return;
  next_look_ = now_ + NodeSilence::kLookEvery;
  bool silent = false;
  bool other = false;
  for (auto& [id, link] : links_) {
    if (!open_session(id)) continue;
    link.silence.look(!link.session.idle());
    silent = silent || link.silence.silent();
    other = other || (usable(id) && !link.silence.silent());
  }
  for (auto& [id, link] : links_) {
    if (!open_session(id) || !link.session.idle()) continue;
    if (link.silence.is_due(!one_node_ && (silent || calls_.any_on(id))))
      link.session.request({++last_number_, "nodes", {}});
  }
  if (silent && !other && !one_node_) try_next();
}

/// Only for one that speaks. If none does, the fault may be here, and what waits may still be answered.
void ClientCore::leave_silent() {
  const auto silent = [](const auto& link) { return link.second.silence.silent(); };
  const auto speaks = [this](const auto& link) { return usable(link.first) && link.second.silence.speaks(); };
  const auto link = std::ranges::find_if(links_, silent);
  if (link != links_.end() && !one_node_ && std::ranges::any_of(links_, speaks))
    drop(link->first, {ErrorCode::unknown, link->second.endpoint + " has stopped responding"});
}

void ClientCore::try_next() {
  next_try_ = now_ + kNextAddressAfter;
  const auto* endpoint = addresses_.next(now_, [this](const std::string& e) { return linked(e); });
  if (endpoint != nullptr) connect(*endpoint);
}

void ClientCore::ask_for_members() {
  const bool idle = now_ - last_used_ >= kMembersWhileIdle;
  if (!idle) members_due_ = std::min(members_due_, now_ + kMembersAgain);
  if (gateway_ == 0 || one_node_ || now_ < members_due_) return;
  members_due_ = now_ + (idle ? kMembersWhileIdle : kMembersAgain);
  if (members_request_ != 0) return;  // on a slow line each answer would be that of an older question
  request_members(gateway_);
}

void ClientCore::request_members(LinkId id) {
  members_request_ = ++last_number_;
  links_.at(id).session.request({members_request_, "nodes", {}});
}

void ClientCore::on_members(const Bytes& body) {
  auto fresh = port_.read_members(body);
  if (!fresh) return;  // what is known stays
  members_ = std::move(*fresh);
  addresses_.learn(members_);
  for (auto& [id, link] : links_) {
    const auto member = members_.find(link.session.node());
    if (member == members_.end() || member->second.stays) continue;
    if (id == gateway_ && subscribes_) continue;  // it sends `leaving` itself, when the backlog has arrived
    retire(id);
  }
  if (gateway_ != 0 && !usable(gateway_)) choose_gateway();
}

bool ClientCore::open_session(LinkId id) const {
  const auto found = links_.find(id);
  return found != links_.end() && found->second.session.state() == ClientSession::State::open;
}

/// Nothing new goes to its node. What went there may still be on its way to the children: no link that is
/// used instead may be quicker.
void ClientCore::retire(LinkId id) {
  auto& link = links_.at(id);
  if (std::exchange(link.retiring, true)) return;
  link.heard_until = now_ + kRetired;
  addresses_.bar(link.endpoint, link.heard_until);
  members_due_ = {};
  ways_.each_under_way(id, [this](const std::string& child, Way& way) { drain(child, way, 0); });
  link.has_last_calls = calls_.any_on(id);
}

void ClientCore::drain(const std::string& child, Way& way, LinkId next) {
  const auto question = flush_of(child, ++last_number_);
  if (!links_.at(way.link).session.call(question)) return;
  ways_.begin_drain(child, way, question.token, next, now_);
  calls_.add({way.link, now_ + kSweepPatience, child, question.token, {}, true});
}

/// A mailbox is forwarded if its child moves. The new node has to know of it, or it would not drain that
/// route.
void ClientCore::change_link(const std::string& child, Way& way, LinkId link) {
  way.link = link;
  auto& session = links_.at(link).session;
  if (!way.mailbox || way.mailbox == session.node() || now_ - way.since >= kNothingUnderWay) return;
  auto notice = flush_of(child, ++last_number_);  // nothing waits for its answer
  notice.origin = way.mailbox;
  session.call(notice);
}

/// No answer, or one that says nothing of what was sent before: the question is put again. Whichever is
/// answered came behind all messages.
void ClientCore::drain_again(const std::string& child, std::uint64_t number) {
  auto* way = ways_.drained_by(child, number);
  if (way == nullptr) return;
  if (now_ - way->since < kNothingUnderWay && open_session(way->link)) drain(child, *way, way->next);
  if (way->drain == number) end_drain(child, number);
}

void ClientCore::end_drain(const std::string& child, std::uint64_t number) {
  auto* way = ways_.drained_by(child, number);
  if (way == nullptr) return;
  ways_.end_drain(child, *way);
  if (usable(way->next)) change_link(child, *way, std::exchange(way->next, 0));
  for (auto& request : std::exchange(way->held, {})) route(std::move(request));
}

/// While a leaving node has answered the last calls, the other nodes that the client knows may have left too.
void ClientCore::ask_leaving_nodes_again() {
  for (auto& [id, link] : links_) {
    if (!link.has_last_calls || calls_.any_on(id)) continue;
    link.has_last_calls = false;
    if (!lacks_gateway()) continue;
    link.heard_until = now_ + kRetired;
    request_members(id);
  }
}

/// A link to a node that leaves is given up when all that went over it is answered.
void ClientCore::retire_links() {
  std::vector<LinkId> done;
  for (const auto& [id, link] : links_) {
    if (!link.retiring) continue;
    const bool busy =
        calls_.any_on(id) || (gateway_ == 0 && members_request_ != 0 && now_ < link.heard_until);
    // Until the next one tells what is published.
    const bool still_heard = gateway_ != 0 ? subscribing_ != 0 : subscribes_ && now_ < link.heard_until;
    if (!busy && !still_heard && link.session.idle()) done.push_back(id);
  }
  for (const auto id : done) {
    if (auto bye = links_.at(id).session.goodbye()) port_.send(id, *bye);
    drop(id, {ErrorCode::unknown, "the node is leaving"});
  }
}

}  // namespace processhub::protocol
