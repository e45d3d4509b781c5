#include "core/protocol/topics/loss_meter.hpp"

#include <fmt/format.h>

namespace processhub::protocol {

namespace {

constexpr Duration kBetweenLines = std::chrono::seconds(5);

struct Words {
  const char* who;
  const char* cause;
  const char* cause_of_gap;
};
constexpr std::array<Words, kLossPlaces> kWords{{
    {"from",
     "its buffer for this node (topic_buffer_bytes) or its command queue was full, the link was down, or its "
     "drain_timeout passed",
     "it has left, or did not say which it has dropped"},
    {"for the worker",
     "its mailbox was full (mailbox_limit, mailbox_bytes), it has ended, or it could not read them",
     "it has moved, or was taken over"},
    {"for the program's subscription to", "its handler is too slow", "its handler is too slow"},
    {"for the client", "it reads too slowly", "it has come from another node, or has lost its connection"},
    {"for an event stream of", "it reads too slowly", "it has come from another node"},
    {"for the durable receiver", "the store has not taken it",
     "this node cannot read that node's subscription, so it sends no copies"},
}};

}  // namespace

LossMeter::Unlogged& LossMeter::note(LossPlace place, std::string_view who) {
  auto& losses = unlogged_.at(static_cast<std::size_t>(place));
  if (!losses.any()) losses.who = who;
  return losses;
}

void LossMeter::count(LossPlace place, std::uint64_t count, std::string_view who) {
  if (count == 0) return;
  ctx_.stats.topics_missed += count;
  ctx_.meters.publications_missed.at(static_cast<std::size_t>(place)) += count;
  note(place, who).count += count;
}

void LossMeter::count(LossPlace place, const Missed& loss, std::string_view who) {
  if (loss.exact) return count(place, loss.count, who);
  ++ctx_.meters.topic_gaps.at(static_cast<std::size_t>(place));
  ++note(place, who).gaps;
}

void LossMeter::log(LossPlace place, Unlogged& losses) {
  const auto& words = kWords.at(static_cast<std::size_t>(place));
  const auto part = place == LossPlace::link                                  ? LogPart::links
                    : place == LossPlace::worker || place == LossPlace::store ? LogPart::workers
                                                                              : LogPart::clients;
  if (losses.count != 0)
    ctx_.log(part, LogLevel::warn,
             fmt::format("{} publications were lost, the first {} {}: {}", losses.count, words.who,
                         losses.who, words.cause));
  if (losses.gaps != 0)
    ctx_.log(part, LogLevel::info,
             fmt::format("publications may have been lost in {} cases, the first {} {}: {}", losses.gaps,
                         words.who, losses.who, words.cause_of_gap));
  losses = {.quiet_until = ctx_.now + kBetweenLines};
}

void LossMeter::tick() {
  for (std::size_t place = 0; place < kLossPlaces; ++place)
    if (auto& losses = unlogged_.at(place); losses.any() && ctx_.now >= losses.quiet_until)
      log(static_cast<LossPlace>(place), losses);
}

void LossMeter::flush() {
  for (auto& losses : unlogged_) losses.quiet_until = {};
  tick();
}

Time LossMeter::next_deadline() const {
  Time due = kNever;
  for (const auto& losses : unlogged_)
    if (losses.any()) due = std::min(due, losses.quiet_until);
  return due;
}

}  // namespace processhub::protocol
