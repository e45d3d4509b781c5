#include "core/workflow/waits.hpp"

#include <algorithm>

namespace processhub::workflow {

void Waits::watch(std::uint32_t position) {
  const auto& step = journal_.steps.at(position);
  if (step.ended || !step.is_wait()) return;
  (step.kind == StepKind::sleep ? sleeps_ : receives_).insert(position);
  if (step.due) deadlines_.emplace(*step.due, position);
}

void Waits::unwatch(std::uint32_t position) {
  if (const auto due = journal_.steps.at(position).due) deadlines_.erase({*due, position});
  sleeps_.erase(position);
  receives_.erase(position);
}

void Waits::end(std::uint32_t position, Result<Bytes> result) {
  unwatch(position);
  recorder_.end_step(position, std::move(result));
}

// -- the function

void Waits::on_created(std::uint32_t position, std::span<const std::uint32_t> members) {
  const auto& step = journal_.steps.at(position);
  watch(position);
  if (step.arrival && step.arrival->signal != 0) unread_.insert(position);
  if (step.kind != StepKind::first_of) return;
  if (const auto winner = decode<std::size_t>(step.value.bytes); winner && *winner < members.size())
    winners_[position] = members[*winner];
  if (step.ended) return set_aside(members);
  races_[position].assign(members.begin(), members.end());
  for (const auto member : members) watch(member);
}

void Waits::on_awaited(std::uint32_t position) { watch(position); }

/// A function may act on the index of the winner alone, so that reads its signal too.
std::uint32_t Waits::on_read(std::uint32_t position) {
  if (const auto race = winners_.extract(position)) position = race.mapped();
  unread_.erase(position);
  return position;
}

void Waits::on_released(std::uint32_t position) {
  give_back_signal(position);
  const auto race = races_.extract(position);
  if (race) set_aside(race.mapped());
  if (const auto& step = journal_.steps.at(position); race || (step.is_wait() && !step.ended))
    end(position, Error::of("abandoned", "the workflow has not awaited it"));
}

void Waits::on_function_ended() {
  while (!unread_.empty()) on_released(*unread_.begin());
}

// -- signals

/// The first of its type that arrived before its deadline.
std::optional<Waits::Signal> Waits::signal_for(const StepRecord& receive) const {
  for (auto signal = journal_.signals.lower_bound(std::pair(receive.peer, std::uint64_t{0}));
       signal != journal_.signals.end() && signal->first.first == receive.peer; ++signal)
    if (!receive.due || signal->second.arrived <= *receive.due) return signal;
  return std::nullopt;
}

void Waits::take_signal(std::uint32_t position) {
  const auto found = signal_for(journal_.steps.at(position));
  if (!found) return;
  const auto [key, signal] = **found;
  journal_.steps.update(position, [arrival = Arrival{signal.arrived, key.second, signal.caller}](
                                      StepRecord& step) { step.arrival = arrival; });
  journal_.signals.erase(key);
  unread_.insert(position);
  end(position, signal.value.bytes);
}

/// The receive is open again.
void Waits::give_back_signal(std::uint32_t position) {
  if (unread_.erase(position) == 0) return;
  journal_.steps.update(position, [this](StepRecord& step) {
    const auto arrival = *std::exchange(step.arrival, std::nullopt);
    journal_.signals.put({step.peer, arrival.signal},
                         {std::exchange(step.value, {}), arrival.at, arrival.caller});
    step.ended.reset();
  });
}

// -- first_of

bool Waits::is_contested(std::uint32_t position) const {
  return std::ranges::any_of(
      races_, [&](const auto& race) { return std::ranges::count(race.second, position) != 0; });
}

std::optional<Waits::Ending> Waits::ending_of(std::uint32_t member) const {
  const auto& step = journal_.steps.at(member);
  if (step.arrival) return Ending{step.arrival->at, step.arrival->signal};
  if (step.ended && step.is_wait() && step.cancel) return Ending{.is_cancelled = true};
  if (step.ended) return Ending{std::min(*step.ended, step.due.value_or(WallTime::max()))};
  if (const auto signal = step.kind == StepKind::receive ? signal_for(step) : std::nullopt)
    return Ending{(*signal)->second.arrived, (*signal)->first.second};
  if (step.due) return Ending{*step.due, 0, true};
  return std::nullopt;
}

void Waits::decide(std::uint32_t race, WallTime inbox_taken_until) {
  const auto members = races_.at(race);
  // The times of two signals may come from different clocks. A cancel ends all waits at once, after
  // whatever else has arrived, and before the deadline of a wait that has begun since.
  const auto is_earlier = [](const Ending& a, const Ending& b) {
    if (a.is_cancelled || b.is_cancelled) return a.is_cancelled ? b.needs_deadline : !a.needs_deadline;
    return a.signal != 0 && b.signal != 0 ? a.signal < b.signal : a.at < b.at;
  };
  std::optional<Ending> first;
  std::size_t winner = 0;
  for (std::size_t index = 0; index < members.size(); ++index)
    if (const auto ending = ending_of(members[index]); ending && (!first || is_earlier(*ending, *first)))
      first = ending, winner = index;
  if (!first || (first->needs_deadline && first->at > inbox_taken_until)) return;
  if (!journal_.steps.at(members[winner]).ended)
    first->needs_deadline ? end_at_deadline(members[winner]) : take_signal(members[winner]);
  for (const auto member : members)
    if (member != members[winner]) give_back_signal(member);
  races_.erase(race);
  winners_[race] = members[winner];
  set_aside(members);
  recorder_.end_step(race, encode(winner));
}

/// Until it is awaited again, a receive that has lost neither takes a signal nor times out.
void Waits::set_aside(std::span<const std::uint32_t> members) {
  for (const auto member : members)
    if (receives_.contains(member) && !is_contested(member)) unwatch(member);
}

// -- time

void Waits::cancel_all() {
  for (auto* open : {&sleeps_, &receives_})
    for (const auto position : std::set(*open)) unwatch(position), recorder_.cancel_step(position);
}

void Waits::end_at_deadline(std::uint32_t position) {
  const auto& step = journal_.steps.at(position);
  if (step.kind == StepKind::sleep) return end(position, Bytes());
  end(position, Error{ErrorCode::timeout, "the signal '" + step.peer + "' did not arrive in time"});
}

void Waits::end_due(WallTime inbox_taken_until) {
  for (auto at = receives_.begin(); at != receives_.end() && !journal_.signals.empty();)
    if (const auto position = *at++; !is_contested(position)) take_signal(position);
  for (auto at = races_.begin(); at != races_.end();) decide((at++)->first, inbox_taken_until);
  while (!deadlines_.empty() && deadlines_.begin()->first <= inbox_taken_until)
    end_at_deadline(deadlines_.begin()->second);
}

std::optional<WallTime> Waits::next_deadline() const {
  return deadlines_.empty() ? std::nullopt : std::optional(deadlines_.begin()->first);
}

}  // namespace processhub::workflow
