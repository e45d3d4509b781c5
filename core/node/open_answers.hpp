// The requests other than calls that the core has not answered yet, and how each ends. Loop thread only, but
// for end(). Users' callbacks never run on the loop: a promise that has any is completed on the callback
// pool.
#pragma once

#include <cstddef>
#include <cstdint>
#include <utility>
#include <variant>

#include "core/api/hub_port.hpp"
#include "core/node/environment.hpp"
#include "core/protocol/effect.hpp"
#include "core/protocol/event.hpp"
#include "core/protocol/messaging/token_table.hpp"
#include "processhub/child.hpp"
#include "processhub/future.hpp"

namespace processhub::runtime {

/// A call whose answer is handed over as it is.
class RawCall final : public processhub::detail::FutureState<Bytes>, public processhub::detail::CallSink {
 public:
  bool finish(Result<Bytes>& answer, bool may_run_callbacks) override {
    if (!may_run_callbacks) return complete_quietly(answer);
    complete(std::move(answer));
    return true;
  }
};

class OpenAnswers {
 public:
  explicit OpenAnswers(CallbackRunner& callbacks) : callbacks_(callbacks) {}

  void open(protocol::Token token, Answer&& answer) { open_.add(token, std::move(answer)); }
  /// An unknown token is ignored: the request has ended already.
  template <class T>
  void complete(protocol::Token token, Result<T>&& result) {
    auto* found = open_.find(token);
    if (found == nullptr) return;
    const auto* place = std::get_if<Promise<T>>(found);
    if (place == nullptr) return;
    const auto promise = *place;
    open_.erase(token);
    end_promise(callbacks_, promise, std::move(result));
  }
  /// Frees on the callback pool what a request needs no more.
  void discard(protocol::effect::Discard asked);
  /// Ends every open request with the error.
  void end_all(const Error& error);

  /// Any thread: ends a request that did not get as far as the loop.
  static void end(CallbackRunner& callbacks, Answer answer, const Error& error);
  /// Any thread.
  static void end_call(CallbackRunner& callbacks, const CallAnswer& call, Result<Bytes>&& result) {
    // Decoding a large answer is work for the pool, too.
    constexpr std::size_t kSmall = 64U << 10;
    if ((result && result->size() > kSmall) || !call->finish(result, false))
      end_on_pool(callbacks, call, std::move(result));
  }
  static void end_on_pool(CallbackRunner& callbacks, const CallAnswer& call, Result<Bytes>&& result);

 private:
  template <class T>
  static void end_promise(CallbackRunner& callbacks, const Promise<T>& promise, Result<T>&& result) {
    if (promise.complete_quietly(result)) return;
    callbacks.post([promise, result = std::move(result)]() mutable { promise.complete(std::move(result)); });
  }

  CallbackRunner& callbacks_;
  protocol::TokenTable<Answer> open_{};
};

}  // namespace processhub::runtime
