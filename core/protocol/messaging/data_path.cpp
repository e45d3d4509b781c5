#include "core/protocol/messaging/data_path.hpp"

#include <cstring>
#include <utility>

#include "core/base/hash.hpp"

namespace processhub::protocol {

/// False: the message takes the control path. So does every message while a tap is open.
inline bool DataPath::find_route(const CallView& message, LastRoute& last, bool with_key) {
  if (!message.is_usual(with_key) || ctx_.tap != nullptr) return false;
  // In a large unit, GCC does not inline the operator== of string_view here.
  if (last.route.node && last.id.size() == message.id.size() &&
      std::memcmp(last.id.data(), message.id.data(), last.id.size()) == 0)
    return true;
  const auto route = router_.open_route(message.id, message.hops);
  if (!route.node || route.local != nullptr) {
    last = {message.id, route};
  } else {
    auto* session = route.node == last.route.node ? last.session : links_.session_for_sending(route.node);
    last = {message.id, session != nullptr ? route : Route{}, session,
            LaneQueue::flow_of(hash64(message.id))};
  }
  return static_cast<bool>(last.route.node);
}

/// Returns the copy of the part in the link or on its way to the mailbox. Null: the link is full.
inline char* DataPath::pass_on(std::string_view part, NodeId origin, const LastRoute& to) {
  if (to.session != nullptr) return to.session->send_parts(to.flow, part);
  auto* posts = ctx_.last_effect<effect::PostMessages>();
  if (posts == nullptr || !posts->is_of(origin, ctx_.now))
    posts = &ctx_.emit_open(effect::PostMessages(origin, ctx_.now));
  return posts->add(to.route.local->serial, to.route.local->uid, part);
}

/// For a message that enters the cluster here. Returns its copy, which needs a token if it is a call. Null:
/// it takes the control path, as does a call to a durable child, of which this node has to keep a copy for
/// retries.
inline char* DataPath::enter(const CallView& message, std::string_view part, LastRoute& last) {
  if (!find_route(message, last) || (last.route.durable && message.token != 0)) return nullptr;
  char* const copy = pass_on(part, ctx_.self(), last);
  if (copy == nullptr) return nullptr;
  WrittenCall(copy).set_hops(1);
  ++handled_;
  return copy;
}

bool DataPath::knows_extension(NodeId node) {
  if (node == last_with_extension_ || node == ctx_.self()) return true;
  if (!router_.identifies_callers(node)) return false;
  last_with_extension_ = node;
  return true;
}

/// Like enter(), for a client whose key has a name.
char* DataPath::enter_as(CallView message, std::string_view extension, LastRoute& last) {
  if (!find_route(message, last) || !knows_extension(last.route.node)) return nullptr;
  message.flags |= CallView::kExtended;
  message.extension = extension;
  extended_.clear();
  extended_.add_whole(message);
  return enter(message, extended_.view(), last);
}

void DataPath::on(event::SendMessages& messages) {
  LastRoute last;
  messages.batch.each([&](const CallView& message, std::string_view part, CallAnswer& answer) {
    if (char* const copy = enter(message, part, last)) {
      if (!answer) return;
      const auto token =
          calls_.open(message.id, message.deadline(ctx_.now), std::move(answer), remote_node(last));
      return WrittenCall(copy).set_token(token.value());
    }
    last = {};
    ctx_.housekeeping.request();
    router_.on(event::message_of(message, std::move(answer)));
  });
}

std::string_view DataPath::on_client_parts(std::uint64_t client, const Principal& who,
                                           std::string_view parts) {
  const auto extension = links_.clients().extension_of(client);
  LastRoute last;
  for (CallView message;; ++ctx_.stats.messages_in) {
    const auto part = read_first(parts, message);
    // The control path corrects or refuses what a client may not ask for.
    if (part.empty() || message.hops != 0 || message.timeout > kLongestCall || message.is_strict() ||
        message.has(CallView::kExtended) || !allows_call(who.rights, message.id, message.message))
      return parts;
    char* const copy = extension.empty() ? enter(message, part, last) : enter_as(message, extension, last);
    if (copy == nullptr) return parts;
    parts.remove_prefix(part.size());
    if (message.token == 0) continue;
    const auto token =
        calls_.open_for(client, message.token, message.id, message.deadline(ctx_.now), remote_node(last));
    WrittenCall(copy).set_token(token.value());
  }
}

inline bool DataPath::take_reply(const ReplyView& reply) {
  return AnswerBatch::takes(reply) && ctx_.tap == nullptr &&
         calls_.complete_in_place(CallToken(reply.token), reply.body);
}

std::string_view DataPath::on_peer_parts(NodeId peer, std::string_view parts) {
  LastRoute last;
  CallView message;
  for (ReplyView reply;; ++handled_, ++ctx_.stats.messages_in) {
    auto part = read_first(parts, message);
    if (!part.empty()) {
      // A message that has to be forwarded needs its origin written into it.
      if (message.hops == 0 || !find_route(message, last, true) || last.route.local == nullptr) return parts;
      if (!last.route.durable && message.is_strict()) return parts;
      if (message.is_keyed() && !(last.route.durable && knows_extension(peer))) return parts;
      if (message.has(CallView::kExtended) && !knows_extension(peer)) return parts;
      pass_on(part, peer, last);
    } else {
      part = read_first(parts, reply);
      if (part.empty() || !take_reply(reply)) return parts;
    }
    parts.remove_prefix(part.size());
  }
}

void DataPath::on(const event::SendAnswers& answers) {
  answers.batch.each_run([this](NodeId origin, std::string_view parts) {
    const bool here = origin == ctx_.self();
    auto* session = here || ctx_.tap != nullptr ? nullptr : links_.session_for_sending(origin);
    if (session != nullptr && session->send_parts(LaneQueue::kShortAnswers, parts) != nullptr) {
      ++handled_;
      return;
    }
    each_reply(parts, [&](const ReplyView& reply) {
      if (here && take_reply(reply)) return static_cast<void>(++handled_);
      ctx_.housekeeping.request();
      router_.on(event::WorkerAnswer{{origin, reply.token}, Bytes(reply.body)});
    });
  });
}

}  // namespace processhub::protocol
