#include "core/protocol/quorum/vote_storage.hpp"

#include <utility>

#include "core/base/check.hpp"
#include "core/protocol/wire/note_text.hpp"

namespace processhub::protocol {

VoteStorage::VoteStorage(Context& context) : ctx_(context) {
  if (!on()) return;
  const auto& notes = *ctx_.identity.notes;
  if (const auto own = notes.find(vote_note(ctx_.self().name())); own != notes.end())
    wanted_ = stored_ = own->second;
}

std::optional<VoteRecord> VoteStorage::stored() const {
  auto record = read_note<VoteRecord>(stored_);
  if (record && record->roll.formed() && !record->roll.is_well_formed()) record.reset();
  return record;
}

void VoteStorage::save(const VoteRecord& record) {
  PH_CHECK(on());
  wanted_ = note_text(record);
  if (writing_since_ != kNever || wanted_ == stored_) return;
  writing_since_ = ctx_.now;
  ctx_.emit(effect::AskStore{store::PutNote{vote_note(ctx_.self().name()), wanted_, stored_}});
}

VoteStorage::Written VoteStorage::on_stored(const store::PutNote& put, const store::PutNote::Answer& answer) {
  PH_CHECK(writing_since_ != kNever);  // exactly one write is in flight
  PH_CHECK_COSTLY(put.expected == stored_);
  last_write_took_ = waited();
  writing_since_ = kNever;
  if (answer.outcome == store::Outcome::done) {
    stored_ = put.value;
    return {is_current() ? std::exchange(held_, {}) : Answers(), {}};
  }
  stored_ = answer.stored;
  held_.clear();  // they may contradict the stored promises; proposers ask again
  return {{}, stored()};
}

}  // namespace processhub::protocol
