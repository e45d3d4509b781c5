// StoreConcerns: what a node has noticed about its store, for the log and for `doctor`. Loop thread.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/membership/membership.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/report.hpp"

namespace processhub::protocol {

class StoreConcerns {
 public:
  StoreConcerns(Context& context, Registry& registry, const Membership& membership)
      : ctx_(context), registry_(registry), membership_(membership) {}

  void on_polled(const store::Look::Answer& answer, Duration took);
  /// Compares the members with the nodes that have polled the store lately.
  void see_strangers(const std::vector<NodeId>& alive, bool has_quorum);
  /// The store has refused a save of this child or entity, because it has lost an earlier one.
  void note_conflict(const std::string& id);
  void note_unreadable(const Uid& uid, const std::string& id);
  void forget_unreadable(const Uid& uid) { unreadable_.erase(uid); }
  /// `silence`: as ChangeFeed::silence().
  void list(const std::string& silence, std::vector<Concern>& out) const;

 private:
  /// A node that uses the store and is not up here, or a member that does not use it.
  struct Stranger {
    Time since{};
    bool member = false;
    bool is_logged = false;
  };

  void note_refused(const std::vector<store::Refused>& refused);
  Concern refusal() const;

  Context& ctx_;
  Registry& registry_;
  const Membership& membership_;
  Duration slowest_{};  ///< of the recent answers
  Time slowest_at_{};
  std::uint64_t conflicts_ = 0;
  std::string last_conflict_{};
  Time conflicts_shown_until_{};
  std::vector<store::Finding> findings_{};
  std::vector<store::Refused> refused_{};
  std::map<NodeId, Stranger> strangers_{};
  std::map<Uid, std::string> unreadable_{};  ///< the ids of rows that are not erased
};

}  // namespace processhub::protocol
