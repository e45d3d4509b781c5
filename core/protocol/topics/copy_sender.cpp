#include "core/protocol/topics/copy_sender.hpp"

#include "core/api/idempotency.hpp"
#include "core/api/publishing.hpp"
#include "core/base/hash.hpp"
#include "core/base/mutation.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {

constexpr std::uint64_t kMostWaitingBytes = 64U << 20;

/// The store deduplicates a send by its caller and number. A retry of the publication, at any node, must give
/// each receiver's copy the same pair, and other copies another one.
CallNumberPtr number_of_copy(CallNumber number, const std::string& receiver) {
  if (!mutated(Mutation::copies_share_a_number)) number.caller ^= hash64(receiver);
  return boxed(number);
}

}  // namespace

Result<event::PublishTopic> CopySender::admit(const CallRequest& request) {
  auto args = decode<PublishArgs>(request.body);
  if (!args) return {ErrorCode::invalid, "publish: the request is malformed"};
  if (kind_of_message(args->message) != MessageKind::user) return reserved_message(args->message);
  if (auto good = check_publication(args->topic, args->message, args->body); !good) return good.error();
  if (auto complete = parts_.subscriptions.check_complete(); !complete) return complete.error();
  auto copies = parts_.subscriptions.current().copies_of(
      args->topic, args->message, args->body, processhub::detail::LabelledBody::of_encoded(args->labelled));
  if (!copies) return copies.error();
  if (*copies && !request.number) return {ErrorCode::invalid, "publish: the request has no number"};
  if (auto admitted = parts_.gate.admit(args->reliable); !admitted) return admitted.error();
  return event::PublishTopic{std::move(args->topic), std::move(args->message), std::move(args->body),
                             args->reliable, std::move(*copies)};
}

/// It waits until this node knows which subscriptions the members have.
void CopySender::confirm(CallRequest&& request, Time until) {
  const ReplyRef caller{request.origin, request.token};
  if (!knows_subscriptions() || !waiting_.empty()) {
    if (waiting_bytes_ >= kMostWaitingBytes)
      return parts_.calls.end_call(
          caller, Error{ErrorCode::overloaded,
                        "64 MiB of publications wait until this node knows all subscriptions"});
    waiting_bytes_ += sizeof(CallRequest) + request.body.size();
    waiting_.emplace_back(std::move(request), until);
    return;
  }
  auto publication = admit(request);
  if (!publication) return parts_.calls.end_call(caller, publication.error());
  const auto copies = std::exchange(publication->copies, nullptr);
  const auto confirmation = std::make_shared<Confirmation>(Confirmation{caller, std::move(*publication)});
  if (!copies) return finish(*confirmation);
  confirmation->open = copies->receivers.size();
  for (const auto& receiver : copies->receivers) {
    auto copy = send_of_copy(parts_.ctx.self(), *copies, receiver);
    copy.number = number_of_copy(*request.number, receiver);
    copy.trace = request.trace;
    copy.caller = request.caller;
    copy.key = request.key;
    parts_.calls.call_own(std::move(copy), until, [this, confirmation](const Result<Bytes>& stored) {
      on_copy_ended(*confirmation, stored);
    });
  }
}

void CopySender::on_copy_ended(Confirmation& confirmation, const Result<Bytes>& stored) {
  if (stored || delivered(stored.error()) != Delivered::no) confirmation.may_be_stored = true;
  if (!stored && (!confirmation.failure || stored.error().reason == kKeyReused))
    confirmation.failure = stored.error();
  if (--confirmation.open == 0) finish(confirmation);
}

void CopySender::finish(Confirmation& confirmation) {
  auto& failure = confirmation.failure;
  if (!failure && parts_.gate.state() == PublishGate::State::closed)
    failure = parts_.gate.admit(false).error();
  if (!failure) {
    publish_(std::move(confirmation.publication));
    return parts_.calls.end_call(confirmation.caller, Bytes("\xc0", 1));  // msgpack nil
  }
  if (confirmation.may_be_stored && delivered(*failure) == Delivered::no) {
    failure->message += "; some durable receivers may get the publication";
    // `unknown` invites a retry, which can never succeed with a reused key.
    if (failure->reason != kKeyReused) failure = Error{ErrorCode::unknown, std::move(failure->message)};
  }
  parts_.calls.end_call(confirmation.caller, std::move(*failure));
}

void CopySender::tick() {
  backlog_.tick();
  if (waiting_.empty() || !knows_subscriptions()) return;
  waiting_bytes_ = 0;
  for (auto& [request, until] : std::exchange(waiting_, {}))
    if (until > parts_.ctx.now) confirm(std::move(request), until);
}

}  // namespace processhub::protocol
