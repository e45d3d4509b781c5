// testing::Cluster: what a program asks of a Hub, asked of a simulated node.
#include <utility>

#include "core/api/idempotency.hpp"
#include "core/api/longest_leave.hpp"
#include "core/api/sending.hpp"
#include "transport/sim/testkit/testing_impl.hpp"

namespace processhub::testing {
namespace {

using sim::Operation;

Error node_lost() { return {ErrorCode::node_down, "the node ended before it answered"}; }

/// What becomes of an answered operation: its error, or what `keep` takes out of it.
template <class T, class Keep>
std::function<void(const Operation*)> into(std::shared_ptr<std::optional<Result<T>>> answer, Keep keep) {
  return [answer = std::move(answer), keep](const Operation* op) {
    if (op == nullptr) {
      answer->emplace(node_lost());
    } else if (op->error) {
      answer->emplace(*op->error);
    } else {
      answer->emplace(keep(*op));
    }
  };
}

Result<void> without_value(const Result<bool>& result) {
  return result.ok() ? Result<void>() : Result<void>(result.error());
}

bool done(const Operation&) { return true; }

}  // namespace

Pending<StartResult> Cluster::begin_start(std::string_view node, std::vector<ChildSpec> specs,
                                          StartOptions options) {
  Pending<StartResult> pending;
  if (auto why = impl_->cannot_ask(node)) {
    pending.answer_->emplace(std::move(*why));
  } else {
    const auto& op = impl_->cluster.start(node, std::move(specs), std::move(options));
    impl_->expect(op, into(pending.answer_, [](const Operation& o) { return o.started; }));
  }
  return pending;
}

Result<StartResult> Cluster::start(std::string_view node, std::vector<ChildSpec> specs,
                                   StartOptions options) {
  const auto timeout = in_range(options.timeout);
  const auto pending = begin_start(node, std::move(specs), std::move(options));
  wait([&pending] { return pending.ready(); }, timeout);
  return pending.ready() ? pending.result() : Result<StartResult>(unanswered("start", node));
}

Result<StartResult> Cluster::ensure(std::string_view node, std::vector<ChildSpec> specs,
                                    StartOptions options) {
  options.ensure = true;
  return all_or_error(start(node, std::move(specs), std::move(options)));
}

Pending<StopResult> Cluster::begin_end(std::string_view node, std::vector<std::string> ids,
                                       StopOptions options, bool erases) {
  Pending<StopResult> pending;
  if (auto why = impl_->cannot_ask(node)) {
    pending.answer_->emplace(std::move(*why));
  } else {
    const auto& op = impl_->cluster.stop(node, protocol::event::Select::ids, std::move(ids), options, erases);
    impl_->expect(op, into(pending.answer_, [](const Operation& o) { return o.stopped; }));
  }
  return pending;
}

Pending<StopResult> Cluster::begin_stop(std::string_view node, std::vector<std::string> ids,
                                        StopOptions options) {
  return begin_end(node, std::move(ids), options, false);
}

Pending<StopResult> Cluster::begin_erase(std::string_view node, std::vector<std::string> ids,
                                         StopOptions options) {
  return begin_end(node, std::move(ids), options, true);
}

Result<StopResult> Cluster::stop(std::string_view node, std::vector<std::string> ids, StopOptions options) {
  const auto pending = begin_stop(node, std::move(ids), options);
  wait([&pending] { return pending.ready(); }, in_range(options.timeout));
  return pending.ready() ? pending.result() : Result<StopResult>(unanswered("stop", node));
}

Result<StopResult> Cluster::erase(std::string_view node, std::vector<std::string> ids, StopOptions options) {
  const auto pending = begin_erase(node, std::move(ids), options);
  wait([&pending] { return pending.ready(); }, in_range(options.timeout));
  return pending.ready() ? pending.result() : Result<StopResult>(unanswered("erase", node));
}

Result<void> Cluster::Impl::await(Cluster& owner, const char* what, std::string_view name,
                                  const Operation& op) {
  Pending<bool> pending;
  expect(op, into(pending.answer_, done));
  const Duration limit = op.timeout != Duration() ? op.timeout : sim::SafetyChecks::kUntimedLimit;
  owner.wait([&pending] { return pending.ready(); }, limit);
  return pending.ready() ? without_value(pending.result()) : owner.unanswered(what, name);
}

Result<void> Cluster::update_metadata(std::string_view node, const std::string& id, Metadata metadata) {
  if (auto why = impl_->cannot_ask(node)) return *why;
  return impl_->await(*this, "update_metadata", node, impl_->cluster.metadata(node, id, std::move(metadata)));
}

Result<void> Cluster::restart_child(std::string_view node, const std::string& id) {
  if (auto why = impl_->cannot_ask(node)) return *why;
  return impl_->await(*this, "restart_child", node, impl_->cluster.restart_child(node, id));
}

Result<void> Cluster::migrate(std::string_view node, const std::string& id, const std::string& target) {
  if (auto why = impl_->cannot_ask(node)) return *why;
  return impl_->await(*this, "migrate", node, impl_->cluster.migrate(node, id, target));
}

Result<void> Cluster::join(std::string_view node, std::string_view other) {
  if (auto why = impl_->cannot_ask(node)) return *why;
  impl_->node(other);
  return impl_->await(*this, "join", node, impl_->cluster.join(node, other));
}

Pending<bool> Cluster::begin_leave(std::string_view node) {
  Pending<bool> pending;
  if (auto why = impl_->cannot_ask(node)) {
    pending.answer_->emplace(std::move(*why));
  } else {
    impl_->expect(impl_->cluster.leave(node), into(pending.answer_, done));
  }
  return pending;
}

Result<void> Cluster::leave(std::string_view node) {
  const auto pending = begin_leave(node);
  // The last words are said when the request has been answered.
  wait([&] { return pending.ready() && !runs(node); },
       longest_leave(impl_->node(node).config()) + sim::SafetyChecks::kFarewell);
  return pending.ready() ? without_value(pending.result()) : unanswered("leave", node);
}

void Cluster::set_caller(CallerInfo caller) {
  if (!caller && caller != CallerInfo())
    throw std::invalid_argument("processhub::testing: a caller with a name or user needs a kind");
  impl_->cluster.caller = caller ? counted(std::move(caller)) : nullptr;
}

void Cluster::begin_call_raw(std::string_view node, std::string_view id, std::string_view message, Bytes body,
                             const CallOptions& options, Answer answer) {
  if (auto why = impl_->cannot_ask(node)) return answer(*why);
  const auto& caller = impl_->cluster.caller;
  KeyPtr key;
  if (!options.idempotency_key.empty())
    key = make_key(options.idempotency_key,
                   caller ? Principal{caller->name, {}, {}, caller->kind, caller->user}.key_scope() : "");
  const auto& op = impl_->cluster.call(node, std::string(id), std::string(message), std::move(body),
                                       in_range(options.timeout), options.retry, options.to, key);
  impl_->expect(op, [answer = std::move(answer)](const Operation* answered) {
    if (answered == nullptr) return answer(node_lost());
    if (answered->error) return answer(*answered->error);
    answer(answered->answer);
  });
}

Pending<void> Cluster::begin_send_raw(std::string_view node, std::string_view id, std::string_view message,
                                      Bytes body, SendOptions options) {
  Pending<void> pending;
  begin_call_raw(node, id, kSendMessage, encode(envelope_of(message, std::move(body), options)),
                 call_options_of(options), [to = pending.answer_](const Result<Bytes>& stored) {
                   to->emplace(stored ? Result<void>() : Result<void>(stored.error()));
                 });
  return pending;
}

Result<Bytes> Cluster::call_raw(std::string_view node, std::string_view id, std::string_view message,
                                Bytes body, std::chrono::milliseconds timeout) {
  Pending<Bytes> pending;
  begin_call_raw(node, id, message, std::move(body), CallOptions{timeout},
                 [to = pending.answer_](Result<Bytes> answer) { to->emplace(std::move(answer)); });
  wait([&pending] { return pending.ready(); }, in_range(timeout));
  return pending.ready() ? pending.result() : Result<Bytes>(unanswered("call", node));
}

Result<void> Cluster::cast_raw(std::string_view node, std::string_view id, std::string_view message,
                               Bytes body, To to) {
  if (auto why = impl_->cannot_ask(node)) return *why;
  const auto& sent = impl_->cluster.cast(node, std::string(id), std::string(message), std::move(body), to);
  return sent.error ? Result<void>(*sent.error) : Result<void>();
}

Result<void> Cluster::broadcast_raw(std::string_view node, std::string_view tag, std::string_view message,
                                    Bytes body) {
  if (auto why = impl_->cannot_ask(node)) return *why;
  const auto& sent = impl_->cluster.broadcast(node, std::string(tag), std::string(message), std::move(body));
  return sent.error ? Result<void>(*sent.error) : Result<void>();
}

}  // namespace processhub::testing
