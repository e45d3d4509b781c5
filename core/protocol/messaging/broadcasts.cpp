#include "core/protocol/messaging/broadcasts.hpp"

#include <utility>

#include "processhub/message.hpp"

namespace processhub::protocol {

bool Broadcasts::on_client(std::uint64_t client, const AdminRequest& request) {
  const bool everyone = request.verb == "broadcast-all";
  if (!everyone && request.verb != "broadcast") return false;
  auto args = decode<BroadcastArgs>(request.args);
  const auto may =
      args ? clients_.authorize(client, MessageVerb::broadcast, args->tag, args->message) : args.error();
  if (may)
    begin({std::move(args->tag), std::move(args->message), std::move(args->body), everyone,
           clients_.caller_of(client)},
          FromClient{client, reply_to(request, may)});
  else
    clients_.send(client, reply_to(request, may));
  return true;
}

void Broadcasts::begin(event::Broadcast&& broadcast, std::optional<FromClient> from) {
  One one{.broadcast = std::move(broadcast), .from = std::move(from)};
  one.body = std::make_shared<const TopicMessage>(TopicMessage{.body = std::move(one.broadcast.body)});
  one.receivers = registry_.tagged(one.broadcast.tag);
  if (is_idle() && advance(one)) return;
  if (one.from)
    clients_.pause(one.from->client);
  else
    ++own_;
  unfinished_.push_back(std::move(one));
}

/// Since an earlier turn, a slot may have lost its child, or got another.
bool Broadcasts::advance(One& one) {
  auto& share = ctx_.shares.broadcasts;
  for (; one.next < one.receivers.size(); ++one.next, share.spend(1)) {
    if (share.is_spent()) return false;
    const auto* child = registry_.at(one.receivers[one.next]);
    if (child == nullptr || !child->spec || child->spec->spec.kind->tag != one.broadcast.tag) continue;
    if (child->loses) continue;  // its copy would go to the winner, because messages are routed by id
    send_(one.broadcast, one.body, *child);
  }
  if (one.from) clients_.send(one.from->client, one.from->reply);
  return true;
}

bool Broadcasts::work() {
  while (!is_idle() && advance(unfinished_.front())) {
    const auto from = std::move(unfinished_.front().from);
    unfinished_.pop_front();
    if (from)
      clients_.resume(from->client);
    else
      --own_;
  }
  return !is_idle();
}

}  // namespace processhub::protocol
