// OpenCalls: follows the calls that the loop owns, of this process and of its clients, until they end. Every
// one ends exactly once: with its answer, at its deadline, or with the link that it went over. Loop thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/messaging/call_table.hpp"
#include "core/protocol/messaging/direct_calls.hpp"
#include "core/protocol/placement/owners/partition_owners.hpp"
#include "core/protocol/registry/registry.hpp"

namespace processhub::protocol {

class OpenCalls {
 public:
  OpenCalls(Context& context, Registry& registry, Links& links, const PartitionOwners& partitions)
      : ctx_(context), registry_(registry), links_(links), partitions_(partitions) {}

  /// For any thread.
  DirectCalls& direct() { return direct_; }

  /// Of this process. `at`: the node to which the request has been sent, if it has.
  CallToken open(std::string_view id, Time deadline, CallAnswer&& answer, NodeId at = {});
  /// Of a client, which calls it `client_token`.
  CallToken open_for(std::uint64_t client, Token client_token, std::string_view id, Time deadline,
                     NodeId at = {});
  /// Of the core itself, whose `answer` gets the result at once, and not by an effect.
  CallToken open_own(std::string_view id, Time deadline, CallAnswer&& answer);
  /// A direct call is the loop's from now on. Null: the call has ended.
  OpenCall* own(CallToken token) {
    auto* call = table_.find(token);
    return call != nullptr || !token.is_direct() ? call : adopt(token);
  }

  /// It may be sent more than once: `surely`, or if the child turns out to be a durable one.
  void repeat(const CallRequest& request, bool surely);
  /// It keeps its number, but is not sent again by this node.
  void give_up_retries(CallToken token);
  /// For a call that this node opens; over when the call is.
  CallNumberPtr new_number(bool idempotent = false);
  /// The request is at that node now.
  void sent(CallToken token, NodeId to);
  void complete(CallToken token, Result<Bytes>&& result);
  /// The data path's complete(), for a short answer. False: nothing was done, and it needs complete().
  bool complete_in_place(CallToken token, std::string_view answer);

  /// The calls at `peer` end with that code; not if it `left`: then it has passed on what it had. Those to
  /// durable children that may have been passed on, by it or to it, are sent again.
  void on_session_end(NodeId peer, ErrorCode code, bool left);
  /// Ends those whose time is over. `silence`: what is known of the store; empty: it answers.
  void expire(const std::string& silence);
  bool is_durable(const std::string& id) const;
  bool is_durable_child(const std::string& id) const;
  /// While the store is unavailable, a node may not know the children that are in it.
  bool may_be_durable(const std::string& id) const;
  /// Calls route(request, until) for each that is to be sent again now.
  template <class Route>
  void send_again(Route route) {
    while (!again_.empty() && again_.begin()->first <= ctx_.now) {
      const auto* call = table_.find(again_.extract(again_.begin()).mapped());
      if (call == nullptr) continue;  // an earlier attempt was answered after all
      auto request = call->again->request;
      request.timeout = call->deadline - ctx_.now;
      request.number = repeated(request.number, call->again->retry.may_be_handled() && !request.key &&
                                                    request.kind() == MessageKind::user);
      route(std::move(request), call->deadline);
    }
  }
  Time next_deadline() const;
  /// The same without retries.
  Time next_timeout() const { return std::min(deadlines_.earliest(), table_.earliest_shared()); }
  /// Not later than the first deadline of a direct call. Any thread.
  Time direct_deadline() const { return table_.earliest_shared(); }
  /// None is sent again any more.
  void give_up_retries();
  /// Those that the loop owns.
  void end_all(const Error& error);
  /// The node has ended: returns who waits in this process, for direct calls too.
  std::vector<CallAnswer> abandon_all();
  /// Of those that the loop owns.
  std::size_t size() const { return size_; }

 private:
  CallTable::Added add(CallToken::Kind kind, std::string_view id, Time deadline, NodeId at);
  OpenCall* adopt(CallToken token);
  void erase(CallToken token, OpenCall& call, ErrorCode code);
  bool goes_on(CallToken token, OpenCall& call, const Error& error);
  void find_again(CallToken token, OpenCall& call, const Error& lost);
  Error after_death(CallToken token, OpenCall& call, Error lost);
  void answer_client(const OpenCall& call, Result<Bytes>&& result);
  bool answer_client_in_place(const OpenCall& call, std::string_view answer);
  NodeId place_of(const OpenCall& call) const;
  std::vector<CallToken> open_tokens();

  Context& ctx_;
  Registry& registry_;
  Links& links_;
  const PartitionOwners& partitions_;
  CallTable table_{};
  DirectCalls direct_{table_, ctx_.self()};
  std::size_t size_ = 0;
  CallDeadlines deadlines_{};
  std::multimap<Time, CallToken> again_{};  ///< calls that are sent again then
  CallNumbers numbers_{};
  RepeatedTimeouts timeouts_{};
  PartBuffer reply_{};   ///< to a client, while it is written
  NodeId place_{};       ///< named in the last of those, and …
  Bytes place_bytes_{};  ///< … its wire form
};

}  // namespace processhub::protocol
