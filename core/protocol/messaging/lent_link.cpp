#include "core/protocol/messaging/lent_link.hpp"

#include <array>
#include <utility>

namespace processhub::protocol {

namespace {
constexpr int kData = static_cast<int>(Lane::data);
}  // namespace

bool LentLink::lend(Time now) {
  PH_CHECK(!loan_);
  const auto peer = std::exchange(candidate_, {});
  if (!peer || now < paused_until_ || ctx_.tap != nullptr) return false;
  const auto idle = links_.idle_link(peer);
  if (idle) loan_ = Loan{peer, idle->link, idle->next, now + kLongest};
  return idle.has_value();
}

std::string_view LentLink::send(Time now, CallView call, CallAnswer& answer) {
  auto& loan = *loan_;
  // The loop must be awake again before the call's deadline.
  if (loan.open || now >= loan.until || call.timeout <= kLongest) return {};
  if (!call.is_usual() || !router_.is_settled_at(call.id, loan.peer)) return {};
  loan.open = calls_.open_lent(call.id, now, call.deadline(now), std::move(answer));
  loan.sent_at = now;
  call.token = loan.open->value();
  call.hops = 1;
  std::array<char, kSessionHeaderSize> header{};
  write_session_header(header.data(), loan.next);
  ++loan.next.seq;
  frame_.clear();
  frame_.add({header.data(), header.size()});
  frame_.add(call);
  return frame_.view();
}

std::optional<LentLink::Answered> LentLink::receive(Time now, std::string_view frame) {
  auto& loan = *loan_;
  if (!loan.open || now >= loan.until || take_preamble(frame) != FrameType::session) return std::nullopt;
  const auto header = take_session_header(frame);
  const bool is_next = header && header->session == loan.next.session && header->lane == Lane::data &&
                       header->flags == 0 && header->seq == loan.next.ack[kData] + 1 &&
                       header->ack[kData] + 1 == loan.next.seq;
  ReplyView reply;
  if (!is_next || frame.empty() || read_first(frame, reply).size() != frame.size()) return std::nullopt;
  if (reply.token != loan.open->value() || !AnswerBatch::takes(reply)) return std::nullopt;
  ++loan.next.ack[kData];
  ++loan.answers;
  loan.call_time.note(now - loan.sent_at);
  return Answered{calls_.end_lent(*std::exchange(loan.open, std::nullopt)), reply.body};
}

void LentLink::take_back() {
  const auto loan = *std::exchange(loan_, std::nullopt);
  if (loan.answers != 0)
    candidate_ = loan.peer;
  else  // Beside other traffic, or for calls that it does not take, a loan only adds work.
    paused_until_ = ctx_.now + kLongest;
  if (!loan.open && loan.answers == 0) return;
  auto* session = links_.session_for_sending(loan.peer);
  PH_CHECK(session != nullptr && session->id() == loan.next.session);
  session->resume(ctx_.now, loan.next, loan.open ? frame_.view() : std::string_view(), loan.sent_at);
  // Later messages must not overtake this one if the child moves, so the router has to know of it.
  if (loan.open) router_.open_route(calls_.adopt_lent(*loan.open, loan.peer).id, 0);
  ctx_.stats.messages_out += loan.answers + (loan.open ? 1 : 0);
  ctx_.stats.messages_in += loan.answers;
  ctx_.meters.call_time += loan.call_time;
  ctx_.meters.calls_ended.counts.front() += loan.answers;
  ctx_.housekeeping.defer();
}

}  // namespace processhub::protocol
