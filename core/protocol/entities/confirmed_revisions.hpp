// ConfirmedRevisions: the last saves that the store has confirmed to recent activations on this node. After a
// failover or a restore they are compared with the store, which shows whether answered changes are lost.
// Loop thread.
#pragma once

#include <cstdint>
#include <deque>
#include <set>
#include <string>
#include <utility>

#include "core/protocol/context.hpp"

namespace processhub::protocol {

class ConfirmedRevisions {
 public:
  explicit ConfirmedRevisions(Context& context) : ctx_(context) {}

  /// `is_suspect`: the activation has lost its row. The read precedes the next activation on this node.
  void on_ended(const std::string& id, std::uint64_t revision, bool is_suspect) {
    if (revision == 0) return;
    if (is_suspect) return ctx_.emit(effect::AskStore{store::ReadRevision{id, revision}});
    if (dormant_.size() == kMostDormant) dormant_.pop_front();
    dormant_.emplace_back(ctx_.now, store::ReadRevision{id, revision});
  }

  void on_store_rewound() {
    std::set<std::string> asked;
    for (; !dormant_.empty(); dormant_.pop_back())
      if (auto& [ended, read] = dormant_.back(); ctx_.now - ended < kKept && asked.insert(read.id).second)
        ctx_.emit(effect::AskStore{std::move(read)});
  }

 private:
  static constexpr std::size_t kMostDormant = 1'000;
  /// Less than the time after which the row of a stopped entity is purged.
  static constexpr Duration kKept = Duration(store::kRetention / 2);

  Context& ctx_;
  std::deque<std::pair<Time, store::ReadRevision>> dormant_{};
};

}  // namespace processhub::protocol
