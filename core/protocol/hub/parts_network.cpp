// HubCore::Parts, continued: what comes from other nodes and from clients.
#include "core/base/hash.hpp"
#include "core/protocol/hub/parts.hpp"

namespace processhub::protocol {

void HubCore::Parts::take_publication(std::string_view in, NodeId by) {
  auto type = take_preamble(in);
  auto header = type == FrameType::publish ? take_publish_header(in) : std::nullopt;
  auto from = header ? membership.find_hash(header->node) : std::nullopt;
  if (!header || header->hub != hash64(ctx.config.hub_id) || (by && from != by)) {
    ++ctx.stats.bad_frames;
    return;
  }
  // Before the handshake, which brings what is in it, or after the end of its node.
  if (!from || !membership.is_up(*from) || *from == ctx.self()) return;
  if (!by) {
    membership.on_published(*from);
    hearing.on_published(*from, header->seq);
  }
  // Seen before, or a repair was quicker. That brings all but topics, which have numbers of their own.
  const bool only_topics = !publications.received(*from, header->seq);
  std::vector<Message> messages;
  bool wants_ack = false;
  bool has_heartbeat = false;
  while (!in.empty()) {
    auto part = take_part(in);
    if (!part) {
      ++ctx.stats.bad_frames;
      break;
    }
    ++ctx.stats.messages_in;
    wants_ack = wants_ack || part->kind == message_kind<SpecDelta>();
    has_heartbeat = has_heartbeat || part->kind == message_kind<Heartbeat>();
    if (only_topics && part->kind != message_kind<TopicNews>()) continue;
    if (part->kind == message_kind<PublicationCopy>()) continue;  // nobody publishes one
    if (auto m = decode_message(part->kind, part->body))
      messages.push_back(std::move(*m));
    else
      ++ctx.stats.bad_frames;
  }
  if (!only_topics) registry_sync.on_publication(*from, wants_ack, has_heartbeat);
  for (auto& m : messages) {
    if (ctx.tap != nullptr) ctx.tap->note(tapped(Hop::received, *from, m));
    visit([&](auto& message) { on(*from, message); }, m);
  }
}

void HubCore::Parts::on_peer_message(NodeId peer, Message message) {
  visit([&](auto& m) { on(peer, m); }, message);
}

/// Not left to the callback pool like other requests: users' callbacks may block that, and the reporter has a
/// second.
Result<void> HubCore::Parts::take_crash_report(const Principal* who, std::string_view report) {
  auto mark = decode_body<CrashMark>(report);
  if (!mark || mark->released) return {ErrorCode::invalid, "crashed: the argument is no crash mark"};
  if (auto refused = node_refusal(who, mark->node.name())) return std::move(*refused);
  if (!membership.members().contains(mark->node))
    return {ErrorCode::invalid, "crashed: " + mark->node.str() + " is not a member of this cluster"};
  handle(event::CrashReported{std::move(*mark)});
  return {};
}

void HubCore::Parts::on_client_request(std::uint64_t client, const PrincipalPtr& who, AdminRequest request) {
  if (request.verb == kCrashedVerb) {
    links.send_client(client, reply_to(request, take_crash_report(who.get(), request.args)));
    return;
  }
  if (topics.on_client(client, request) || calls.on_client(client, request)) return;
  effect::AdminQuery query{client, request.request, std::move(request.verb), std::move(request.args), {}};
  query.who = who;
  if (request.deadline != Time{}) query.deadline = request.deadline;
  if (query.verb == "inspect") return own.census.ask(std::move(query));
  // "explain/ID": the core does not look into arguments.
  constexpr std::string_view kExplain = "explain/";
  const bool explains = query.verb.starts_with(kExplain);
  if (explains || query.verb == "moves" || query.verb == "apply-files")
    query.report = report(explains ? query.verb.substr(kExplain.size()) : std::string());
  ctx.emit(std::move(query));
}

void HubCore::Parts::on(event::AdminAnswered& e) {
  if (links.give_client(e.client, AdminReply{e.request, e.code, std::move(e.body), ctx.now}) ||
      e.too_long.empty())
    return;
  links.send_client(e.client, AdminReply{e.request, e.too_long_code, std::move(e.too_long)});
}

}  // namespace processhub::protocol
