// SubscriptionNote: the durable subscriptions of a cluster, as one note in its store, and how a node changes
// it.
#pragma once

#include <functional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "core/protocol/wire/codec.hpp"
#include "core/store/store.hpp"
#include "processhub/config.hpp"

namespace processhub::protocol {

/// Its name. Unlike other notes, it is never in a crash_file.
inline constexpr std::string_view kSubscriptionNote = "subscriptions";
/// The request is for the place that keeps this node's own notes.
bool is_for_own_notes(const store::Request& request);

struct SubscriptionNote {
  struct Rule {
    std::string topic{};
    std::string message{};
    std::string to{};
    PROCESSHUB_FIELDS(topic, message, to)
    auto operator<=>(const Rule&) const = default;
  };
  /// All subscriptions of one name, or a single one without a name.
  struct Section {
    std::string name{};
    std::vector<Rule> rules{};      ///< sorted
    std::vector<NodeId> holders{};  ///< whose configuration has it; sorted
    PROCESSHUB_FIELDS(name, rules, holders)
    bool operator==(const Section&) const = default;
    std::vector<DurableSubscription> subscriptions() const;
  };
  std::vector<Section> sections{};
  std::vector<NodeId> writers{};  ///< have put their sections in, which a later one may have replaced; sorted
  std::vector<NodeId> left{};     ///< the writers that have begun to leave gracefully; sorted
  PROCESSHUB_FIELDS(sections, writers, left)
  bool operator==(const SubscriptionNote&) const = default;

  std::vector<DurableSubscription> subscriptions() const;
};

/// They have no holders.
std::vector<SubscriptionNote::Section> sections_of(std::span<const DurableSubscription> all);

struct NoteFacts {
  NodeId self{};
  std::span<const SubscriptionNote::Section> own{};
  bool is_leaving = false;
  bool is_alone = false;  ///< other nodes may run out of its sight
  std::function<bool(NodeId)> is_gone{};
  /// A later incarnation of this holder that has the section too; none: there is none.
  std::function<NodeId(NodeId, const SubscriptionNote::Section&)> successor_with{};
};
/// What the note should be. A section ends when all its holders are gone. An own section replaces another of
/// its name once, so the node that has started last decides.
SubscriptionNote reconciled(SubscriptionNote note, const NoteFacts& f);

}  // namespace processhub::protocol
