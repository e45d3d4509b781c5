// TopicReader: one reader of a pattern, which may have come from another node with an EventId. It then
// catches up with pages of a replay, and only afterwards takes the publications of this node's subscription.
// Each reliable publication reaches it once. It does no I/O; its owner locks.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "core/api/topic_position.hpp"

namespace processhub::protocol {

class TopicReader {
 public:
  /// Gets a publication, and the id behind it.
  using Output = std::function<void(const TopicMessage&, const EventId&)>;

  TopicReader() = default;
  explicit TopicReader(EventId last) : own_(std::move(last)), is_catching_up_(true) {}

  bool is_catching_up() const { return is_catching_up_; }
  /// While it catches up, once the subscription is in place. `now`: as EventId::issued. on_page() must
  /// follow.
  ReplayRequest next_request(std::string pattern, std::uint64_t now);
  void on_page(ReplayPage page, const Output& output);

  /// For each publication of the subscription. False: it has had it, or gets it later.
  bool takes(const TopicMessage& publication);
  /// `of_node`: all that the subscription has been offered. Nothing: the reader's id is that one.
  std::optional<EventId> id_beside(const EventId& of_node);

 private:
  static constexpr std::size_t kMostEarlyBytes = 1U << 20;

  EventId own_{};  ///< when it has caught up: where it may be ahead of this node, and since when
  bool is_catching_up_ = false;
  bool may_forward_ = true;
  std::uint64_t asked_at_ = 0;
  /// What the subscription has brought since the last request. The page may end before these.
  std::vector<TopicMessage> early_{};
  std::size_t early_bytes_ = 0;
};

}  // namespace processhub::protocol
