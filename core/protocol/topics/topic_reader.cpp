#include "core/protocol/topics/topic_reader.hpp"

#include <utility>

#include "core/protocol/topics/replay.hpp"

namespace processhub::protocol {

ReplayRequest TopicReader::next_request(std::string pattern, std::uint64_t now) {
  asked_at_ = now;
  early_.clear();  // they are in the logs
  early_bytes_ = 0;
  return {std::move(pattern), own_.position, static_cast<std::int64_t>(now - own_.issued), may_forward_};
}

/// The last page must be this node's, because another node may lag behind the start of the subscription.
void TopicReader::on_page(ReplayPage page, const Output& output) {
  for (auto& one : page.publications) {
    own_.position.nodes[one.node].reliable = one.order;
    output({std::move(one.topic), std::move(one.message), std::move(one.body)}, own_);
  }
  own_.position = std::move(page.end);
  if (page.more) return;
  own_.issued = asked_at_;
  if (page.is_forwarded) may_forward_ = false;
  if (page.is_forwarded || early_bytes_ > kMostEarlyBytes) return;
  is_catching_up_ = false;
  for (const auto& one : std::exchange(early_, {})) {
    if (own_.position.has(one)) continue;
    own_.position.advance(one);
    output(one, own_);
  }
}

bool TopicReader::takes(const TopicMessage& publication) {
  if (!is_catching_up_) return !own_.position.has(publication);
  early_bytes_ += TopicLog::size_of(publication);
  if (early_bytes_ <= kMostEarlyBytes) early_.push_back(publication);
  return false;
}

std::optional<EventId> TopicReader::id_beside(const EventId& of_node) {
  if (is_catching_up_) return own_;
  const bool is_old = Duration(std::chrono::milliseconds(of_node.issued)) >
                      std::chrono::milliseconds(own_.issued) + Replay::kListed;
  std::erase_if(own_.position.nodes, [&](const auto& own) {
    const auto found = of_node.position.nodes.find(own.first);
    if (found == of_node.position.nodes.end()) return is_old;
    return own.second.reliable <= found->second.reliable &&
           (is_old || own.second.lossy <= found->second.lossy);
  });
  if (own_.position.nodes.empty()) return std::nullopt;
  auto id = of_node;
  id.position.merge(own_.position);
  return id;
}

}  // namespace processhub::protocol
