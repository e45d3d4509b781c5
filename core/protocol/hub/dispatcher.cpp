#include "core/protocol/hub/dispatcher.hpp"

#include <algorithm>

#include "core/api/system_messages.hpp"
#include "core/base/hash.hpp"

namespace processhub::protocol {

namespace {

using store::IsOneOf;

/// Gives an answer of the store to the part that has asked for it.
template <class R>
void route_answer(Parts& hub, const R& request, store::AnswerTo<R>& answer) {
  if constexpr (IsOneOf<R, store::Look, store::Claim, store::Renew>) {
    hub.durables.on(request, answer);
  } else if constexpr (IsOneOf<R, store::Erase>) {
    hub.durables.erasures().on(request, answer);
  } else if constexpr (IsOneOf<R, store::Edit>) {
    hub.durables.edits().on(request, answer);
  } else if constexpr (IsOneOf<R, store::KeepLease, store::ReadRevision>) {
    hub.activations.on(request, answer);
  } else if constexpr (IsOneOf<R, store::FindReceivers, store::FindDue, store::MarkStrays, store::DeliverDue,
                               store::EraseEnded>) {
    hub.store_poll.on(request, answer);
  } else if constexpr (IsOneOf<R, store::Expire>) {
    hub.store_poll.expiry().on(request, answer);
  } else if constexpr (IsOneOf<R, store::Purge>) {
    hub.store_poll.on_purged(answer);
  } else if constexpr (IsOneOf<R, store::Read>) {
    hub.followers.on_read(request, answer);
  } else if constexpr (IsOneOf<R, store::ReadNotes>) {
    request.prefix == kSubscriptionNote ? hub.topics.subscriptions().on_read(answer.notes)
                                        : hub.quarantine.on_read(answer.notes);
  } else if constexpr (IsOneOf<R, store::PutNote>) {
    request.name == kSubscriptionNote ? hub.topics.subscriptions().on_stored(request, answer)
                                      : hub.quorum.on_stored(request, answer);
  } else if constexpr (IsOneOf<R, store::Query>) {
    hub.calls.queries().on(request, answer);
  } else if constexpr (IsOneOf<R, store::Release>) {
    if (answer.has_messages) hub.calls.ring(request.by.id);
  } else if constexpr (IsOneOf<R, store::Send>) {
    hub.calls.on_stored(request, answer);
    if (answer.outcome != store::Outcome::done) return;
    if (request.message->delay == 0 || hub.durables.feed().format() < 3)
      hub.calls.ring(request.message->receiver);
    hub.store_poll.delayed().on_stored(*request.message);
  } else {
    PH_CHECK((IsOneOf<R, store::KeepTombstone>));  // only workers and tools make the other requests
  }
}

}  // namespace

void Dispatcher::handle_now(Event& event) {
  visit([&](auto& e) { on(e); }, event);
}

void Dispatcher::handle(NodeId from, Message& message) {
  visit([&](auto& m) { on(from, m); }, message);
}

void Dispatcher::handle(Event&& event) {
  if (!Commands::is_command(event)) return handle_now(event);
  if (hub_.own.departure.over())
    return hub_.own.commands.refuse(event, {ErrorCode::stopped, "the hub has stopped"});
  hub_.own.commands.take(std::move(event));
}

void Dispatcher::on(event::DispatchEvent& e) {
  if (e.scope == Scope::global) {
    // Over the sessions: an event is sent once, and nobody would notice that it was lost. In the data lane,
    // for it may be long; in one flow, for their order; a flood of casts leaves room for short ones.
    const auto how = Sending::in_flow(0, Sending::kSpare);
    const UserNews news{e.name, e.body, static_cast<std::uint32_t>(e.priority)};
    for (auto peer : hub_.membership.up_peers()) {
      if (hub_.links.send(peer, Lane::data, news, how)) continue;
      hub_.own.commands.count_lost(e.name, {ErrorCode::overloaded, "it was not sent to " + peer.str()});
      if (hub_.links.has_session(peer))
        hub_.ctx.log(LogPart::links, LogLevel::warn,
                     "the event '" + e.name + "' was not sent to " + peer.str() +
                         ": the send buffer for that node is full (link_ring_bytes)");
    }
  }
  hub_.own.commands.pass_to_handler(e);
}

void Dispatcher::on(event::LoadMeasured& e) {
  hub_.balancer.on(e);
  if (hub_.balancer.take_round()) hub_.placement.rebalance();
}

/// Messages that this turn has posted to the worker would come back only after it may have been resumed.
void Dispatcher::on(event::WorkerFrozen& e) {
  if (!e.frozen) return hub_.supervisor.on(e);
  std::vector<event::Undelivered> unposted;
  // A batch comes back by itself, and the calls and casts behind it must not overtake it.
  bool follows_batch = false;
  std::erase_if(*hub_.ctx.fx, [&](Effect& one) {
    follows_batch = follows_batch || holds_alternative<effect::PostMessages>(one);
    auto* post = get_if<effect::Post>(&one);
    if (post == nullptr || post->serial != e.serial || (follows_batch && !post->message.is_for_subscriber()))
      return false;
    unposted.push_back({post->serial, post->child, std::move(post->message)});
    return true;
  });
  for (auto& message : unposted) on(message);
  hub_.topics.workers().on_worker_frozen(e.serial, e.leftovers);
  hub_.supervisor.on(e);
  hub_.own.moving_senders.on_frozen(e.serial, e.has_sent);
}

/// While the end of a worker waits, its cursor holds its publications.
void Dispatcher::on(event::WorkerDown& e) {
  if (!hub_.own.moving_senders.must_wait(e)) return end_worker(e);
  hub_.topics.workers().on_worker_frozen(e.serial, e.leftovers);
  hub_.own.moving_senders.keep(std::move(e));
}

void Dispatcher::end_worker(event::WorkerDown& down) {
  hub_.own.moving_senders.forget(down.serial);
  hub_.topics.workers().on_worker_down(down.serial, down.leftovers);
  hub_.supervisor.on(down);
}

void Dispatcher::release_senders() {
  for (auto& [down, ready, target] : hub_.own.moving_senders.take_released()) {
    if (down) end_worker(*down);
    if (ready) hub_.handover.on(target, *ready);
  }
}

void Dispatcher::on(event::Undelivered& e) {
  if (!hub_.topics.workers().on_undelivered(e)) hub_.supervisor.on(e);
}

void Dispatcher::on(event::StoreAnswered& e) {
  std::visit([&]<class R>(const R& request) { route_answer(hub_, request, store::answer_to<R>(e.answer)); },
             e.request);
}

void Dispatcher::on(event::Saved& e) {
  if (e.record) hub_.followers.on_saved(e);
  if (e.with_short_delays)
    for (const auto& message : e.with_short_delays->sent) hub_.store_poll.delayed().on_stored(message);
}

void Dispatcher::on(event::CrashReported& e) {
  hub_.quarantine.merge(std::move(e.mark));
  hub_.quarantine.apply();
}

void Dispatcher::on(event::AdminAnswered& e) {
  if (hub_.links.clients().give(e.client, AdminReply{e.request, e.code, std::move(e.body), hub_.ctx.now}) ||
      e.too_long.empty())
    return;
  hub_.links.clients().send(e.client, AdminReply{e.request, e.too_long_code, std::move(e.too_long)});
}

void Dispatcher::on(NodeId from, SpecDelta& m) {
  for (auto& mark : m.crashes) hub_.quarantine.merge(std::move(mark), from);
  hub_.registry_sync.on(from, m);
  hub_.durables.edits().on_published(from, m);
  hub_.quarantine.apply();
}

/// The node that it failed on leaves the rest to this one. No request waits for a child of a file, nor
/// for a durable one that was late.
void Dispatcher::on(NodeId from, StartFailed& m) {
  const bool is_awaited = hub_.requests.on_start_failed(m.uid, m.why);
  const auto* child = hub_.registry.find(m.uid);
  if (child == nullptr || !child->spec) return;
  if (from == m.uid.origin) return hub_.durables.erasures().withdraw(*child);
  if (is_awaited && !hub_.durables.feed().has_store()) hub_.links.send(from, Lane::control, m);
  if (is_awaited || child->value->failed) return;
  const auto goes_on = [](const Entry& e) { return e.listed() && e.state != InstanceState::failed; };
  if (std::ranges::none_of(child->entries(), goes_on)) children_.on_start_unawaited(m.uid, m.why);
}

void Dispatcher::take_publication(std::string_view in, NodeId by) {
  auto type = take_preamble(in);
  auto header = type == FrameType::publish ? take_publish_header(in) : std::nullopt;
  auto from = header ? hub_.membership.find_hash(header->node) : std::nullopt;
  if (!header || header->hub != hash64(hub_.ctx.config.hub_id) || (by && from != by)) {
    ++hub_.ctx.stats.bad_frames;
    return;
  }
  // Before the handshake, which brings what is in it, or after the end of its node.
  if (!from || !hub_.membership.is_up(*from) || *from == hub_.ctx.self()) return;
  if (!by) {
    hub_.membership.on_published(*from);
    hub_.hearing.on_published(*from, header->seq);
  }
  // Seen before, or a repair was quicker. That brings all but an older node's topics.
  const bool only_topics = !hub_.publications.received(*from, header->seq);
  std::vector<Message> messages;
  bool wants_ack = false;
  bool has_heartbeat = false;
  while (!in.empty()) {
    auto part = take_part(in);
    if (!part) {
      ++hub_.ctx.stats.bad_frames;
      break;
    }
    ++hub_.ctx.stats.messages_in;
    wants_ack = wants_ack || part->kind == message_kind<SpecDelta>();
    has_heartbeat = has_heartbeat || part->kind == message_kind<Heartbeat>();
    if (only_topics && part->kind != message_kind<TopicNews>()) continue;
    if (part->kind == message_kind<PublicationCopy>()) continue;  // nobody publishes one
    if (auto m = decode_message(part->kind, part->body))
      messages.push_back(std::move(*m));
    else
      ++hub_.ctx.stats.bad_frames;
  }
  if (!only_topics) hub_.registry_sync.on_publication(*from, wants_ack, has_heartbeat);
  for (auto& m : messages) {
    if (hub_.ctx.tap != nullptr) hub_.ctx.tap->note(tapped(Hop::received, *from, m));
    handle(*from, m);
  }
}

}  // namespace processhub::protocol
