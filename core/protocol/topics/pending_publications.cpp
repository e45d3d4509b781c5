#include "core/protocol/topics/pending_publications.hpp"

#include <utility>
#include <vector>

namespace processhub::protocol {

namespace {

// Bytes of one source. A peer goes on at half of its limit, which is work for a round trip.
constexpr std::size_t kClientLimit = 256 << 10;
constexpr std::size_t kPeerLimit = 1 << 20;
constexpr std::size_t kOwnLimit = 16 << 20;
/// What a peer has sent before the hold arrives fits. ROLLS_WITH_0_5: only such a node exceeds it.
constexpr std::size_t kMostOfPeer = 256 << 20;

constexpr Duration kHold = std::chrono::seconds(1);
constexpr Duration kRenewAfter = std::chrono::milliseconds(250);

std::size_t pending_size(const PendingPublications::Content& content) {
  return sizeof(PendingPublications::Entry) + std::visit(
                                                  [](const auto& one) -> std::size_t {
                                                    if constexpr (requires { one.body; })
                                                      return one.topic.size() + one.message.size() +
                                                             one.body.size();
                                                    return 0;
                                                  },
                                                  content);
}

}  // namespace

std::size_t PendingPublications::push(Source source, Content content) {
  const auto bytes = pending_size(content);
  if (std::holds_alternative<event::PublishTopic>(content)) own_came_.push_back(ctx_.now);
  entries_.push_back({source, ctx_.now, std::move(content), bytes});
  auto& account = accounts_[source];
  account.bytes += bytes;
  const bool is_peer = source.node != ctx_.self();
  if (!is_peer && source.client == 0) return account.bytes > kOwnLimit ? bytes : 0;
  if (!account.is_held() && account.bytes >= (is_peer ? kPeerLimit : kClientLimit)) hold(source, account);
  return is_peer && account.bytes > kMostOfPeer ? bytes : 0;
}

PendingPublications::Entry PendingPublications::pop() {
  auto entry = std::move(entries_.front());
  entries_.pop_front();
  if (std::holds_alternative<event::PublishTopic>(entry.content)) own_came_.pop_front();
  const auto account = accounts_.find(entry.source);
  account->second.bytes -= entry.bytes;
  if (account->second.bytes == 0 && !account->second.is_held()) accounts_.erase(account);
  return entry;
}

void PendingPublications::hold(const Source& source, Account& account) {
  account.held_since = ctx_.now;
  source.client != 0 ? links_.clients().pause(source.client) : notify(source.node, kHold);
}

/// ROLLS_WITH_0_5: such a node would count the message as a bad frame.
void PendingPublications::notify(NodeId peer, Duration hold) {
  if (links_.has_session(peer) && links_.facts_of(peer).paces_topics)
    links_.send(peer, Lane::control, TopicHold{hold});
}

void PendingPublications::release_sources() {
  std::vector<std::uint64_t> clients;
  for (auto next = accounts_.begin(); next != accounts_.end();) {
    auto& [source, account] = *next;
    const bool is_client = source.client != 0;
    if (account.is_held() && account.bytes < (is_client ? kClientLimit : kPeerLimit / 2)) {
      account.held_since = kNever;
      is_client ? clients.push_back(source.client) : notify(source.node, {});
    } else if (account.is_held() && !is_client && ctx_.now >= account.held_since + kRenewAfter) {
      hold(source, account);
    }
    next = account.bytes == 0 ? accounts_.erase(next) : std::next(next);
  }
  for (const auto client : clients) links_.clients().resume(client);
}

}  // namespace processhub::protocol
