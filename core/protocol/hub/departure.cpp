#include "core/protocol/hub/departure.hpp"

#include <algorithm>

#include "core/api/longest_leave.hpp"
#include "core/base/mutation.hpp"

namespace processhub::protocol {

namespace {

/// For its last workers, and then for its last words.
constexpr Duration kLastWait = std::chrono::seconds(1);

}  // namespace

Departure::Departure(Context& context, Links& links, Membership& membership, RegistrySync& registry_sync,
                     Supervisor& supervisor, Quorum& quorum, Placement& placement, Requests& requests,
                     CallRouter& calls, Topics& topics, Commands& commands)
    : ctx_(context),
      links_(links),
      membership_(membership),
      registry_sync_(registry_sync),
      supervisor_(supervisor),
      quorum_(quorum),
      placement_(placement),
      requests_(requests),
      calls_(calls),
      topics_(topics),
      commands_(commands) {}

void Departure::on(const event::LeaveCluster& e) {
  if (leaving()) return ctx_.emit(effect::CompleteVoid{e.token, {}});
  token_ = e.token;
  placement_.facts().keep_without_heir(false);
  until_ = ctx_.now + ctx_.config.drain_timeout;
  latest_ = ctx_.now + longest_leave(ctx_.config);
  supervisor_.on_exiting(until_);
  began_ = ctx_.now;
  topics_.lag().give_up_at(until_ - time_for_moves(ctx_.config));
  topics_.subscriptions().on_exiting();
  ctx_.hook(hook::HubShutdown{});
  ctx_.log(LogPart::hub, LogLevel::info,
           "leaving: handing over " + std::to_string(supervisor_.count()) + " children");
  notify_clients();
  if (!must_join_first()) membership_.set_status(MemberStatus::leaving);
}

/// A client that is notified stops listening here. So a subscriber first gets its backlog, and, if it has no
/// other node, what the workers publish as they stop.
void Departure::notify_clients() {
  constexpr Duration kPoll = std::chrono::milliseconds(10);
  const auto& feeds = topics_.clients();
  const bool is_last = nobody_stays();
  const bool has_more = (is_last && (supervisor_.count() != 0 || topics_.is_passing_on())) ||
                        !topics_.lag().has_caught_up(began_);
  const bool keeps_some = links_.clients().announce_leave([&](std::uint64_t client) {
    return !said_ && feeds.subscribes(client) && (has_more || feeds.is_reading_backlog(client));
  });
  clients_due_ = keeps_some ? ctx_.now + kPoll : kNever;
  if (keeps_some && is_last && supervisor_.count() == 0) topics_.sender().close_gate();
}

/// A client may have chosen this node for its messages, and only a member can forward them. The same holds
/// for reliable publications.
bool Departure::must_join_first() const {
  return !membership_.joined() && (!links_.clients().all_gone() || topics_.sender().owes_strangers()) &&
         ctx_.now < until_;
}

void Departure::terminate(const std::string& why) {
  if (terminated_) return;
  terminated_ = true;
  supervisor_.stop_all(StopReason::conflict);
  ctx_.emit(effect::Terminate{why});
}

Time Departure::next_deadline() const {
  return std::min(
      {until_, clients_due_, drop_at_, said_ || ctx_.now >= farewell_until_ ? kNever : farewell_until_});
}

void Departure::check() {
  answer_farewells();
  if (!token_) return;
  if (ctx_.now >= clients_due_) notify_clients();
  if (ctx_.now >= drop_at_) drop_unsent();
  if (membership_.status() != MemberStatus::leaving) {
    if (must_join_first()) return;
    membership_.set_status(MemberStatus::leaving);
  }
  await_verdict();
  const bool late = ctx_.now >= until_;
  if (!said_) {
    if (supervisor_.count() == 0 && calls_.held() != 0 && nobody_stays())
      calls_.fail_held({ErrorCode::stopped, "all nodes are leaving"});
    if (is_ready() && quorum_.retire()) say_leave();
    return;
  }
  if (late || (links_.all_idle() && supervisor_.count() == 0 && !unsent_.is_awaited())) end();
}

/// No child moves while a member is silent. So the time for moves is kept until that member is back, or down.
void Departure::await_verdict() {
  const auto needed = std::min(latest_, ctx_.now + time_for_moves(ctx_.config));
  if (said_ || rest_ends_ || needed <= until_ || supervisor_.count() == 0 || membership_.agreed()) return;
  until_ = std::min(latest_, needed + kLastWait);
  supervisor_.on_exiting(until_);
}

bool Departure::nobody_stays() const {
  return std::ranges::all_of(membership_.up_peers(),
                             [this](NodeId peer) { return membership_.is_leaving(peer); });
}

/// To say that it leaves.
bool Departure::is_ready() {
  const bool passed_on = calls_.held() == 0 || membership_.up_peers().empty();  // or there is nobody for it
  const bool drained = (supervisor_.count() == 0 && !placement_.busy() && requests_.idle() && passed_on &&
                        calls_.broadcasts().is_idle() && links_.clients().all_gone() && has_stored_sends() &&
                        has_passed_events()) ||
                       mutated(Mutation::leaves_at_once);
  if (ctx_.now >= until_ && !rest_ends_) end_rest();
  if (!rest_ends_) return drained && said_farewell();
  return ctx_.now >= until_ || (supervisor_.count() == 0 && passed_on && said_farewell());
}

/// Those up to the end of its last worker. The program may go on sending for ever.
bool Departure::has_stored_sends() {
  if (!last_send_) last_send_ = calls_.sends().last();
  return topics_.copies().backlog().has_ended_earlier_copies() && calls_.sends().has_ended_up_to(*last_send_);
}

/// The same for events. Those that a lock holds back become dead letters, because nobody need release it.
bool Departure::has_passed_events() {
  if (last_event_ == kNever) last_event_ = ctx_.now;
  return !commands_.has_unlocked_event(last_event_);
}

/// What could not be handed over in time ends before the node says that it leaves: then others start it.
void Departure::end_rest() {
  rest_ends_ = true;
  until_ = ctx_.now + kLastWait;
  drop_at_ = ctx_.now + kLastWait / 2;
  if (supervisor_.count() == 0 && has_stored_sends()) return;
  if (supervisor_.count() == 0) {
    left_as_ = Error{ErrorCode::timeout, "sent messages could not be stored within drain_timeout"};
    return ctx_.log(LogPart::hub, LogLevel::warn,
                    "drain_timeout passed with sent messages that are not stored");
  }
  const auto left = children_text(supervisor_.count());
  left_as_ = Error{ErrorCode::timeout, left + " could not be handed over within drain_timeout"};
  ctx_.log(LogPart::hub, LogLevel::warn, "drain_timeout passed with " + left + " left");
  supervisor_.stop_all(StopReason::shutdown);
}

/// Only a receiver that makes progress would have got its publications with more time.
void Departure::drop_unsent() {
  drop_at_ = kNever;
  const bool lacks_time = unsent_.is_awaited();
  unsent_.drop(nobody_stays());
  if (const auto dropped = unsent_.dropped_text(); lacks_time && left_as_ && !dropped.empty())
    left_as_ = Error{ErrorCode::timeout, dropped + " could not be sent within drain_timeout"};
}

/// This node has nothing any more. True when nobody will send it anything, and all is where it belongs.
bool Departure::said_farewell() {
  if (farewell_until_ == kNever) {
    farewell_until_ = ctx_.now + kSilentReceiver;
    if (!membership_.up_peers().empty() || topics_.clients().owe_all_so_far()) topics_.sender().close_gate();
    for (auto peer : membership_.up_peers()) {
      topics_.sender().tell_mark(peer);
      if (links_.send(peer, Lane::control, Farewell{})) farewells_.insert(peer);
    }
  }
  const auto awaited_until = unsent_.awaited_until();
  farewell_until_ = std::max(farewell_until_, awaited_until.value_or(Time::min()));
  std::erase_if(farewells_, [&](NodeId peer) { return !membership_.is_up(peer); });
  const bool answered = rest_ends_ || calls_.open_calls().size() == 0 || membership_.up_peers().empty();
  const bool has_sent_all = awaited_until <= ctx_.now && !topics_.sender().owes_strangers() &&
                            topics_.subscriptions().has_stored_leave();
  return (farewells_.empty() && has_sent_all && answered && !quorum_.owes_admission()) ||
         ctx_.now >= farewell_until_;
}

void Departure::on(NodeId from, const Farewell& m) {
  if (m.answer) return static_cast<void>(farewells_.erase(from));
  calls_.avoid(from);
  leavers_.insert(from);
  answer_farewells();
}

/// A publisher has to stay until all its publications are here. Pending ones are, and it waits
/// for their acknowledgement anyway.
void Departure::answer_farewells() {
  if (topics_.workers().has_cursors_to_send()) return;  // maybe to a leaver, which must pass them on
  std::erase_if(leavers_, [this](NodeId leaver) {
    if (!topics_.receiver().has_all_of(leaver) && !topics_.is_passing_on() && membership_.is_up(leaver))
      return false;
    links_.send(leaver, Lane::data, Farewell{true});
    return true;
  });
}

void Departure::say_leave() {
  commands_.refuse_all(
      {ErrorCode::stopped, "the hub has stopped"});  // no member would learn of their effects
  supervisor_.stop_all(StopReason::shutdown);
  registry_sync_.flush_specs();
  registry_sync_.flush_rows();
  quorum_.leave();
  links_.clients().close();
  drop_unsent();
  for (const auto peer : membership_.up_peers()) topics_.sender().tell_mark(peer);
  membership_.say_leave(registry_sync_.own_version());
  for (auto& line : ctx_.tally.take_all(ctx_.now))
    ctx_.emit(std::move(line));  // nobody would tell them later
  ctx_.log(LogPart::hub, LogLevel::info, "drained: leaving the cluster");
  said_ = true;
  notify_clients();
  until_ = ctx_.now + kLastWait;
}

void Departure::end() {
  left_ = true;
  until_ = drop_at_ = kNever;
  const Error stopped{ErrorCode::stopped, "the hub has stopped"};
  if (rest_ends_ && left_as_ && unsent_.is_awaited())
    left_as_ =
        Error{ErrorCode::timeout, "the receivers did not confirm all that was sent within drain_timeout"};
  topics_.stop_pacing();
  unsent_.drop(false);
  unsent_.log_remainder();
  topics_.on_end();
  requests_.fail_all(stopped);
  calls_.fail_all(stopped);
  ctx_.emit(effect::CompleteVoid{*token_, left_as_});
  token_.reset();
}

}  // namespace processhub::protocol
