// Caller: calls and casts through a Hub or a Client, for files that do nothing else. It is the light header:
// no msgpack, no clocks, no threads, no workers. One other file of the program says PROCESSHUB_ENCODING(T)
// for each message and answer (message.hpp).
//
// A small value that refers to its hub or client, which must outlive it and not be moved. Any thread.
#pragma once

#include <string_view>
#include <type_traits>

#include "processhub/detail/answer.hpp"
#include "processhub/export.hpp"
#include "processhub/fwd.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"
#include "processhub/same_build.hpp"

namespace processhub {

class PROCESSHUB_API Caller {
 public:
  // NOLINTNEXTLINE(google-explicit-constructor): a function that takes a Caller takes either
  Caller(Hub& hub) : hub_(&hub) {}
  // NOLINTNEXTLINE(google-explicit-constructor)
  Caller(Client& client) : client_(&client) {}

  /// Waits for the answer. Inside a worker it sends nothing and says `would_block`.
  template <class R = detail::DeducedAnswer, class M>
  Result<detail::AnswerTo<R, M>> call(std::string_view id, const M& message) const {
    return read<detail::AnswerTo<R, M>>(call_raw(id, message_name<M>(), processhub::encode(message)));
  }
  /// With another timeout than 5 s, say: `{.timeout = 1s}`. The options come with trace.hpp.
  template <class R = detail::DeducedAnswer, class M>
  Result<detail::AnswerTo<R, M>> call(std::string_view id, const M& message,
                                      const CallOptions& options) const {
    return read<detail::AnswerTo<R, M>>(
        call_raw(id, message_name<M>(), processhub::encode(message), options));
  }
  template <class M>
  Result<void> cast(std::string_view id, const M& message) const {
    return cast_raw(id, message_name<M>(), processhub::encode(message));
  }

 private:
  template <class R>
  static Result<R> read(const Result<Bytes>& answer) {
    if constexpr (std::is_void_v<R>)
      return answer ? Result<void>() : answer.error();
    else
      return detail::decode_answer<R>(answer);
  }
  Result<Bytes> call_raw(std::string_view id, std::string_view message, Bytes body) const;
  Result<Bytes> call_raw(std::string_view id, std::string_view message, Bytes body,
                         const CallOptions& options) const;
  Result<void> cast_raw(std::string_view id, std::string_view message, Bytes body) const;

  Hub* hub_ = nullptr;  // one of the two
  Client* client_ = nullptr;
};

}  // namespace processhub
