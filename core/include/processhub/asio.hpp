// async_wait: a Future as an asynchronous operation of Boost.Asio. Optional: only this header needs Asio.
//
//   const auto total = co_await ph::async_wait(hub.call("c1", Get{}), asio::use_awaitable);
#pragma once

#include <memory>
#include <utility>  // before Asio: Boost 1.74 uses std::exchange without it

#include "processhub/future.hpp"

#include <boost/asio/associated_executor.hpp>
#include <boost/asio/async_result.hpp>
#include <boost/asio/executor_work_guard.hpp>
#include <boost/asio/post.hpp>

namespace processhub {

namespace detail {
template <class T>
struct StartAsioWait {
  template <class Handler>
  void operator()(Handler&& handler, const Future<T>& future) const {
    auto work = boost::asio::make_work_guard(boost::asio::get_associated_executor(handler));
    // Shared, because a handler can only be moved.
    using Waiting = std::pair<std::decay_t<Handler>, decltype(work)>;
    future.then([waiting = std::make_shared<Waiting>(std::forward<Handler>(handler), std::move(work))](
                    const Result<T>& result) {
      const auto guard = std::move(waiting->second);
      boost::asio::post(guard.get_executor(),
                        [handler = std::move(waiting->first), result = result]() mutable {
                          std::move(handler)(std::move(result));
                        });
    });
  }
};
}  // namespace detail

/// Completes with `void(Result<T>)` on the executor of `token`, whose run() does not return before. It cannot
/// be cancelled: the request's own timeout ends it. Destroy the hub or client before the io_context.
template <class T, class Token>
auto async_wait(Future<T> future, Token&& token) {
  return boost::asio::async_initiate<Token, void(Result<T>)>(detail::StartAsioWait<T>(), token,
                                                             std::move(future));
}

}  // namespace processhub
