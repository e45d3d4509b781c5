// How the votes of a quorum travel, and how they are stored first. See quorum.hpp.
#include <utility>

#include "core/protocol/quorum/quorum.hpp"

namespace processhub::protocol {

void Quorum::start() {
  const auto record = storage_.stored();
  if (!record) return;
  vote_.inherit(*record);
  take_record(*record);
  roll_is_stored_ = roll_.formed();
}

void Quorum::take_record(const VoteRecord& record) {
  const bool continues = roll_.formed() ? record.roll.root == roll_.root && record.roll.epoch > roll_.epoch
                                        : plan_.by_vote && record.has_seat();
  if (continues) {
    roll_ = record.roll;
    vote_.follow(roll_);
  } else if (!roll_.formed()) {
    remembered_ = record.roll;
  }
  vote_.merge(record);
}

/// Not before the node has joined: a second process of a name is refused by then.
void Quorum::save_votes() {
  if (!storage_.on() || !plan_.by_vote || !membership_.joined()) return;
  auto record = vote_.record();
  if (!record.roll.formed()) record.roll = remembered_;
  storage_.save(record);
}

void Quorum::on_stored(const store::PutNote& put, const store::Answer& answer) {
  if (put.name != vote_note(ctx_.self().name())) return;
  const auto written = storage_.on_stored(put, answer);
  if (written.conflict) take_record(*written.conflict);
  save_votes();
  if (retired_at_ != kNever && storage_.is_current()) retirement_stored_ = true;
  for (const auto& [proposer, held] : written.answers) deliver_answer(proposer, held);
  look_again();
}

void Quorum::send_vote(NodeId voter, const SeatMessage& m) {
  const auto heir = heir_of(voter);
  std::visit([&](const auto& message) { links_.send(heir ? heir : voter, Lane::control, message); }, m);
}

void Quorum::answer_vote(NodeId proposer, const SeatMessage& m) {
  if (storage_.on() && !membership_.joined()) return;  // it could not be stored; the proposer asks again
  save_votes();
  storage_.is_current() ? deliver_answer(proposer, m) : storage_.hold(proposer, m);
}

void Quorum::deliver_answer(NodeId proposer, const SeatMessage& m) {
  std::visit(
      [&](const auto& message) {
        if (proposer == ctx_.self()) return vote_.on(proposer, message);
        links_.send(proposer, Lane::control, message);
      },
      m);
}

bool Quorum::retire() {
  constexpr Duration kPatience = std::chrono::milliseconds(500);
  if (!plan_.by_vote || !storage_.on()) return true;
  if (retired_at_ == kNever) {
    retired_at_ = ctx_.now;
    vote_.retire();
    save_votes();
  }
  return retirement_stored_ || ctx_.now >= retired_at_ + kPatience;
}

}  // namespace processhub::protocol
