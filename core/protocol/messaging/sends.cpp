#include "core/protocol/messaging/sends.hpp"

#include <algorithm>
#include <iterator>
#include <limits>

#include "core/api/overload.hpp"
#include "core/api/sending.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {
constexpr std::size_t kMostOpenSends = 100'000;
constexpr std::uint64_t kMostOpenSendBytes = 256ULL << 20;
}  // namespace

void Sends::store(const CallRequest& request, Time until) {
  if (ctx_.identity.store.empty()) return ends_.fail(request, ErrorCode::refused, kSendNeedsStore);
  auto envelope = decode<SendEnvelope>(request.body);
  const auto& number = request.number;
  if (!envelope || !number || request.origin != ctx_.self() ||
      number->number > std::numeric_limits<std::int64_t>::max())
    return ends_.fail(request, ErrorCode::invalid, "send: the request is malformed");
  if (const auto good = check_send(request.id, *envelope); !good) return ends_.fail(request, good.error());
  if (kind_of_message(envelope->message) != MessageKind::user)
    return ends_.fail(request, reserved_message(envelope->message));
  if (open_.size() >= kMostOpenSends || bytes_ >= kMostOpenSendBytes)
    return ends_.fail(request, ErrorCode::overloaded,
                      "too many sends wait for the store (100,000, or 256 MiB)");
  if (const auto admitted = ctx_.admit_to_store(store::Work::send, until - ctx_.now); !admitted)
    return ends_.fail(request, admitted.error().code, admitted.error().message);
  bytes_ += envelope->body.size();
  open_[++last_] = {request.token, number};
  const auto trace = request.trace ? *request.trace : Trace();
  auto tag = tag_with_trace(call_id_of(*number), trace);
  auto message = std::make_shared<store::Message>(
      store::Message{request.id, 0, std::move(tag), std::move(envelope->message), std::move(envelope->body),
                     envelope->after_us});
  message->origin = SentOrigin::of(request.caller, trace).text();
  if (const auto& key = request.key)
    message->set_key(key->caller, key->key, in_range(ctx_.config.key_retention));
  ctx_.emit(
      effect::AskStore{store::Send{number->caller, number->number, std::min(number->settled, number->number),
                                   std::move(message), ctx_.config.inbox_limit, last_, until - ctx_.now}});
}

bool Sends::holds_flush(CallRequest& flush, Time until) {
  if (open_.empty() || open_.rbegin()->second.flushes.size() >= kMostOpenSends) return false;
  open_.rbegin()->second.flushes.emplace_back(std::move(flush), until);
  return true;
}

Sends::Flushes Sends::on_stored(const store::Send& send, const store::Send::Answer& answer) {
  const auto outcome = answer.outcome;
  auto open = std::move(open_.extract(send.token).mapped());
  bytes_ -= send.message->body.size();
  Result<Bytes> result = Bytes("\xc0", 1);  // msgpack nil
  if (outcome == store::Outcome::conflict)
    result = send.message->key ? key_unsupported(store::kNeedsFormat3)
                               : Error{ErrorCode::refused, std::string("send: ") + store::kNeedsFormat2};
  if (outcome == store::Outcome::taken) result = key_reused();
  if (send.message->key && (result || outcome == store::Outcome::taken))
    ctx_.meters.keyed_sends.note(!result            ? KeyUse::reused
                                 : answer.is_repeat ? KeyUse::repeated
                                                    : KeyUse::first);
  if (outcome == store::Outcome::full)
    result = Error{ErrorCode::overloaded, "the inbox of '" + send.message->receiver +
                                              "' is full (inbox_limit is " +
                                              std::to_string(send.inbox_limit) + ")"};
  if (outcome == store::Outcome::overloaded)
    result = error_after_retry(open.number, store_overload("it would not have stored the message in time"));
  if (outcome == store::Outcome::rejected)
    result = Error{ErrorCode::invalid, "the database rejects this message; zmq-monitor doctor says why"};
  if (outcome == store::Outcome::unknown)
    result = Error{ErrorCode::unknown,
                   "the message may have been stored: the store has forgotten sends that came later. If this "
                   "repeats, check the sender's clock",
                   true};
  ends_.end_here(CallToken(open.call), std::move(result));
  // Sends can end out of order, and a flush waits for all that came before it.
  const auto later = open_.lower_bound(send.token);
  if (later == open_.begin()) return std::move(open.flushes);
  std::ranges::move(open.flushes, std::back_inserter(std::prev(later)->second.flushes));
  return {};
}

}  // namespace processhub::protocol
