// VoteStorage: keeps this node's VoteRecord as a note in the store or the crash file, and holds the node's
// answers to proposers back until the record behind them is stored. Every write is a compare-and-set, so that
// two processes of one name cannot overwrite each other's promises unnoticed. Loop thread.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <string_view>

#include "core/protocol/context.hpp"
#include "core/protocol/quorum/seat_vote.hpp"
#include "core/store/store.hpp"

namespace processhub::protocol {

/// The name of the note that has the votes of the node with this name.
inline std::string vote_note(std::string_view node) { return "votes/" + std::string(node); }

class VoteStorage {
 public:
  /// By proposer; only its latest ballot needs an answer.
  using Answers = std::map<NodeId, SeatMessage>;
  struct Written {
    Answers answers{};                     ///< may be sent now
    std::optional<VoteRecord> conflict{};  ///< was stored instead of the expected record; nothing was written
  };

  explicit VoteStorage(Context& context);

  bool on() const { return ctx_.identity.notes.has_value(); }
  /// What an earlier incarnation has stored, before the first save().
  std::optional<VoteRecord> stored() const;
  /// Writes the record, if it differs from the last one.
  void save(const VoteRecord& record);
  /// The last record that was saved is stored.
  bool is_current() const { return writing_since_ == kNever && wanted_ == stored_; }
  /// Until the last record that was saved is stored.
  void hold(NodeId proposer, const SeatMessage& answer) { held_.insert_or_assign(proposer, answer); }
  /// Call save() afterwards.
  Written on_stored(const store::PutNote& put, const store::PutNote::Answer& answer);

  /// For how long the write under way has had no answer.
  Duration waited() const { return writing_since_ == kNever ? Duration::zero() : ctx_.now - writing_since_; }
  Duration last_write_took() const { return last_write_took_; }

 private:
  Context& ctx_;
  std::string stored_{};
  std::string wanted_{};
  Time writing_since_ = kNever;
  Duration last_write_took_{};
  Answers held_{};
};

}  // namespace processhub::protocol
