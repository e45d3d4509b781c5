#include "core/protocol/links/handshake.hpp"

#include <algorithm>
#include <utility>

#include "core/base/hash.hpp"
#include "core/base/text/strings.hpp"
#include "core/protocol/cluster_options.hpp"

namespace processhub::protocol {

namespace {

constexpr std::uint64_t kEnvelope = 64 * 1024;  // around the longest body: ids, names

}  // namespace

Handshake::Handshake(Context& context, LinkEvents& events, std::string options)
    : ctx_(context),
      events_(events),
      options_digest_(hash64(options)),
      options_(std::move(options)),
      last_nonce_(ctx_.rng.next() >> 16) {}

void Handshake::set_options(std::string options) {
  options_digest_ = hash64(options);
  options_ = std::move(options);
}

SessionLimits Handshake::limits() const {
  SessionLimits l;
  l.ring_bytes = ctx_.config.link_ring_bytes;
  l.max_message = ctx_.config.max_message_size + kEnvelope;
  return l;
}

Hello Handshake::own_hello() {
  Hello h;
  h.hub_id = ctx_.config.hub_id;
  h.self = events_.self_record();
  h.options_digest = options_digest_;
  h.options = options_;
  h.longest_message = limits().max_message;
  h.options_rank = events_.options_rank();
  h.reports_losses = h.paces_topics = true;
  h.age = std::max(ctx_.now - ctx_.began, Duration(1));
  return h;
}

void Handshake::bad_frame(std::string_view why) {
  // One line for the first and then for each power of two: a flood of garbage must not become a flood of log
  // lines.
  auto n = ++ctx_.stats.bad_frames;
  if ((n & (n - 1)) == 0)
    ctx_.log(LogPart::links, LogLevel::warn,
             "ignored a frame: " + std::string(why) + " (" + std::to_string(n) + " so far)");
}

void Handshake::refuse(std::optional<RouteId> route, const Refusal& refusal) {
  if (route) ctx_.emit(effect::SendRoute{*route, frame_of(FrameType::refusal, refusal)});
}

bool Handshake::acceptable(const Hello& h, std::optional<RouteId> route) {
  bool client = h.role == PeerRole::client;
  if (h.hub_id != ctx_.config.hub_id && !(client && h.hub_id.empty())) {
    bad_frame("hello from another hub: the hub.id of " + h.self.id.str() + " is '" + h.hub_id.substr(0, 64) +
              "', here it is '" + ctx_.config.hub_id + "'");
    refuse(route, {h.hub_id, h.self.id, ctx_.self(),
                   "this is hub '" + ctx_.config.hub_id + "', not '" + h.hub_id + "'", 0, false});
    return false;
  }
  if (h.version_min > kProtocolVersion || h.version_max < kProtocolVersion) {
    refuse(route, {ctx_.config.hub_id, h.self.id, ctx_.self(),
                   "this node supports protocol version " + std::to_string(kProtocolVersion) + ", not " +
                       std::to_string(h.version_min) + ".." + std::to_string(h.version_max),
                   0});
    bad_frame("hello with an unsupported protocol version");
    return false;
  }
  if (!is_utf8(h.self.id.name())) {
    refuse(route, {ctx_.config.hub_id, h.self.id, ctx_.self(), "a name must be text in UTF-8", 0});
    bad_frame("hello with a name that is not UTF-8");
    return false;
  }
  bool for_us = h.target_name.empty() ||
                (h.target_name == ctx_.self().name() && h.target_incarnation == ctx_.self().incarnation());
  // It was meant for whoever was at this address before: nothing is wrong with it.
  return for_us && h.self.id;
}

void Handshake::offer_options(std::optional<RouteId> route, const Hello& h) {
  const OptionHold own{events_.options_rank(), true, ctx_.self()};
  const auto why = options_difference(ctx_.self(), options_, h.self.id, h.options);
  refuse(route, {ctx_.config.hub_id, h.self.id, ctx_.self(), why, 0, true, options_, own.rank});
  const bool takes_them = gives_way({h.options_rank, h.self.status != MemberStatus::joining, h.self.id}, own);
  if (!takes_them) ctx_.log(LogPart::links, LogLevel::error, "refused " + h.self.id.str() + ": " + why);
}

}  // namespace processhub::protocol
