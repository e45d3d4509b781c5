// PendingCalls: the calls that were opened at this node, by itself or by its clients, until they end. Every
// one ends exactly once: with its answer, at its deadline, or with the link that it went over.
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "core/protocol/context.hpp"
#include "core/protocol/links/links.hpp"
#include "core/protocol/messaging/call_limits.hpp"
#include "core/protocol/messaging/call_numbers.hpp"
#include "core/protocol/messaging/token_table.hpp"
#include "core/protocol/placement/owners/partition_owners.hpp"
#include "core/protocol/registry/registry.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

class PendingCalls {
 public:
  PendingCalls(Context& context, Registry& registry, Links& links, const PartitionOwners& partitions)
      : ctx_(context), registry_(registry), links_(links), partitions_(partitions) {}

  void open(Token token, Time since, Time deadline, const std::string& id);
  /// A call of a client, which calls it `client_token`. Its number here.
  Token open_for(std::uint64_t client, Token client_token, Time deadline, const std::string& id);
  /// A call of the core itself.
  Token open_own(Time deadline, const std::string& id, std::function<void(Result<Bytes>)> then);
  /// It keeps its number, but is not sent again by this node.
  void give_up_retries(Token token);
  /// It may be sent more than once: `surely`, or if the child turns out to be a durable one.
  void repeat(Token token, const CallRequest& request, bool surely);
  /// For a call that this node opens; over when the call is.
  CallNumberPtr new_number();
  /// The request is at that node now.
  void sent(Token token, NodeId to);
  void complete(Token token, Result<Bytes>&& result);

  /// The calls at `peer` end with that code; not if it `left`: then it has passed on what it had. Those to
  /// durable children that may have been passed on, by it or to it, are sent again.
  void on_session_end(NodeId peer, ErrorCode code, bool left);
  void on_session_up();
  /// Ends those whose time is over. `silence`: what is known of the store; empty: it answers.
  void expire(const std::string& silence);
  bool is_durable(const std::string& id) const;
  bool is_durable_child(const std::string& id) const;
  /// While the store is away, a node may not know the children that are in it.
  bool may_be_durable(const std::string& id) const;
  /// Calls route(request, until) for each that is to be sent again now.
  template <class Route>
  void send_again(Route route) {
    while (!again_.empty() && again_.begin()->first <= ctx_.now) {
      const auto token = again_.extract(again_.begin()).mapped();
      const auto* call = pending_.find(token);
      if (call == nullptr) continue;  // an earlier attempt was answered after all
      const auto until = call->due->first;
      auto request = call->again->request;
      request.timeout = until - ctx_.now;
      request.number = repeated(request.number);
      route(std::move(request), until);
    }
  }
  Time next_deadline() const;
  /// None is sent again any more.
  void give_up_retries();
  void end_all(const Error& error);
  std::size_t size() const { return pending_.size(); }

 private:
  /// Calls of clients are numbered from here, out of the way of this node's own.
  static constexpr Token kClientTokens = 1ULL << 63;
  /// Of a call that may be sent more than once.
  struct Again {
    CallRequest request{};
    CallRetry retry{};
    bool surely = false;
    CallDeaths deaths{};
  };
  struct Pending {
    CallDeadlines::Place due{};
    NodeId at{};  ///< where the request is; no node: here
    std::string id{};
    std::uint64_t client = 0;        ///< whose call it is; 0: of this node
    std::uint64_t client_token = 0;  ///< what the client calls it
    Time since{};
    std::unique_ptr<Again> again{};  ///< null: one attempt is all
  };

  bool goes_on(Token token, Pending& call, const Error& error);
  void find_again(Token token, Pending& call, const Error& lost);
  Error after_death(Pending& call, Error lost);
  void answer_client(const Pending& call, Result<Bytes>&& result);
  std::vector<Token> open_tokens();

  Context& ctx_;
  Registry& registry_;
  Links& links_;
  const PartitionOwners& partitions_;
  std::map<Token, std::function<void(Result<Bytes>)>> own_{};
  TokenTable<Pending> pending_{};
  CallDeadlines deadlines_{};
  std::multimap<Time, Token> again_{};  ///< calls that are sent again then
  Token last_client_token_ = kClientTokens;
  CallNumbers numbers_{};
  RepeatedTimeouts timeouts_{};
};

}  // namespace processhub::protocol
