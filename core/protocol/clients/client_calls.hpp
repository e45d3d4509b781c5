// ClientCalls: what a client has sent and that is still to be answered, with its deadlines.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/messaging/call_limits.hpp"
#include "core/protocol/wire/call_messages.hpp"
#include "processhub/payload.hpp"
#include "processhub/time.hpp"
#include "processhub/trace.hpp"

namespace processhub::detail {
class CallSink;
}

namespace processhub::protocol {

using ClientAnswer = std::shared_ptr<processhub::detail::CallSink>;

/// What is asked of a client's core: a call, a cast, a verb or the subscriptions.
struct ClientRequest {
  enum class Kind : std::uint8_t { call, cast, admin, subscribe };
  Kind kind = Kind::call;
  std::string child{};  ///< empty: any node will do
  std::string name{};   ///< of the message, or the verb
  Bytes body{};
  bool named = false;
  Time deadline{};
  ClientAnswer answer{};             ///< none for a cast
  TracePtr trace{};                  ///< mostly none
  std::optional<CallRetry> retry{};  ///< of a call that may be handled more than once
  TargetPtr to{};                    ///< which instance; null: the active one
  /// Of a call, in a cluster with a store: a durable child handles it once, and so it is sent again by
  /// itself.
  std::optional<CallNumber> number{};
  std::optional<Error> lost{};  ///< how the attempt ended after which it was
  CallDeaths deaths{};

  /// The last error, for all attempts.
  Error truth(Error last) const {
    if (retry) return retry->truth(std::move(last));
    if (!lost || delivered(last) != Delivered::no) return last;
    if (last.code == ErrorCode::refused) return *lost;  // only a durable child takes it again
    return {lost->code, lost->message + "; then: " + last.message};
  }
};

class ClientCalls {
 public:
  struct Open {
    std::uint64_t link = 0;
    Time deadline{};
    std::string child{};
    std::uint64_t number = 0;
    ClientAnswer answer{};
    bool drain = false;                      ///< a question of the client's own: see ChildRoutes
    std::unique_ptr<ClientRequest> again{};  ///< to be sent if this ends badly
  };

  void add(Open&& call) {
    deadlines_.emplace(call.deadline, call.number);
    const auto number = call.number;
    open_.emplace(number, std::move(call));
  }
  /// It is over, if `ends` says so of it. Nothing: it does not, or it was over before.
  template <class Ends>
  std::optional<Open> take_if(std::uint64_t number, Ends ends) {
    const auto found = open_.find(number);
    if (found == open_.end() || !ends(found->second)) return std::nullopt;
    std::optional<Open> call(std::move(found->second));
    open_.erase(found);
    deadlines_.erase({call->deadline, number});
    return call;
  }
  std::optional<Open> take(std::uint64_t number) {
    return take_if(number, [](const Open&) { return true; });
  }
  /// One whose time is over.
  std::optional<Open> take_late(Time now) {
    if (deadlines_.empty() || deadlines_.begin()->first > now) return std::nullopt;
    return take(deadlines_.begin()->second);
  }

  Time next_deadline() const { return deadlines_.empty() ? kNever : deadlines_.begin()->first; }
  std::size_t size() const { return open_.size(); }
  const std::map<std::uint64_t, Open>& all() const { return open_; }
  bool any_on(std::uint64_t link) const {
    return std::any_of(open_.begin(), open_.end(),
                       [link](const auto& call) { return call.second.link == link; });
  }
  /// Their numbers.
  std::vector<std::uint64_t> all_on(std::uint64_t link) const {
    std::vector<std::uint64_t> numbers;
    for (const auto& [number, call] : open_)
      if (call.link == link) numbers.push_back(number);
    return numbers;
  }

 private:
  std::map<std::uint64_t, Open> open_{};
  std::set<std::pair<Time, std::uint64_t>> deadlines_{};
};

}  // namespace processhub::protocol
