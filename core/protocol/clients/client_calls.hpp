// ClientCalls: what a client has sent and that is still to be answered, with its deadlines.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/messaging/call_limits.hpp"
#include "core/protocol/messaging/token_table.hpp"
#include "core/protocol/wire/call_batches.hpp"
#include "processhub/time.hpp"

namespace processhub::protocol {

/// What is asked of a client's core: a call, a cast, a batch of those, a verb or the subscriptions.
struct ClientRequest {
  enum class Kind : std::uint8_t { call, cast, admin, subscribe, batch };
  Kind kind = Kind::call;
  std::string child{};     ///< empty: any node will do
  ChildMessage content{};  ///< of an admin request: the verb and its arguments
  Time deadline{};
  CallAnswer answer{};               ///< none for a cast
  std::optional<CallRetry> retry{};  ///< of a call that may be handled more than once
  TargetPtr to{};                    ///< which instance; null: the active one
  /// Of a call, in a cluster with a store: a durable child handles it once, and so it is sent again by
  /// itself.
  std::optional<CallNumber> number{};
  std::optional<Error> lost{};  ///< how the attempt ended after which it was
  CallDeaths deaths{};
  std::shared_ptr<MessageBatch> batch{};  ///< of that kind, which has nothing else

  std::size_t size() const {
    return child.size() + content.message.size() + content.body.size() +
           (content.key ? content.key->key.size() : 0);
  }
  /// The last error, for all attempts.
  Error truth(Error last) const {
    if (retry) return retry->truth(std::move(last));
    if (!lost || delivered(last) != Delivered::no) return last;
    if (last.code == ErrorCode::refused) return *lost;  // only a durable child takes it again
    return {lost->code, lost->message + "; then: " + last.message};
  }
};

/// Adds a call or cast to the batch at the end of `requests`. `answer`: null for a cast.
inline void add_to_batch(std::deque<ClientRequest>& requests, const CallView& message, CallAnswer&& answer) {
  if (requests.empty() || !requests.back().batch || requests.back().batch->full())
    requests.push_back({.kind = ClientRequest::Kind::batch, .batch = std::make_shared<MessageBatch>()});
  requests.back().batch->add(message, std::move(answer));
}

class ClientCalls {
 public:
  struct Open {
    std::uint64_t link = 0;
    Time deadline{};
    std::string child{};
    std::uint64_t number = 0;
    CallAnswer answer{};
    bool drain = false;                      ///< a question of the client's own: see ChildRoutes
    std::unique_ptr<ClientRequest> again{};  ///< to be sent if this ends badly
  };

  void add(Open&& call) {
    const auto number = call.number;
    const auto due = deadlines_.add(number, call.deadline);
    open_.add(number, {std::move(call), due});
  }
  /// It is over, if `ends` says so of it. Nothing: it does not, or it was over before.
  template <class Ends>
  std::optional<Open> take_if(std::uint64_t number, Ends ends) {
    auto* found = open_.find(number);
    if (found == nullptr || !ends(found->call)) return std::nullopt;
    std::optional<Open> call(std::move(found->call));
    deadlines_.remove(found->due);
    open_.erase(number);
    return call;
  }
  std::optional<Open> take(std::uint64_t number) {
    return take_if(number, [](const Open&) { return true; });
  }
  /// Takes those whose time is over, and calls end(call) for each.
  template <class End>
  void expire(Time now, End end) {
    while (deadlines_.earliest() <= now)
      for (const auto number : deadlines_.first())
        if (const auto call = take_if(number, [&](const Open& open) { return open.deadline <= now; }))
          end(*call);
  }

  Time next_deadline() const { return deadlines_.earliest(); }
  std::size_t size() const { return open_.size(); }
  bool any_on(std::uint64_t link) const {
    return open_.any_of([link](const Entry& entry) { return entry.call.link == link; });
  }
  /// Their numbers, in order. Link 0: those of all links.
  std::vector<std::uint64_t> all_on(std::uint64_t link) {
    auto numbers = open_.tokens();
    std::erase_if(numbers,
                  [&](std::uint64_t number) { return link != 0 && open_.find(number)->call.link != link; });
    std::ranges::sort(numbers);
    return numbers;
  }

 private:
  struct Entry {
    Open call{};
    CallDeadlines::Place due{};
  };

  TokenTable<Entry> open_{};
  CallDeadlines deadlines_{};
};

}  // namespace processhub::protocol
