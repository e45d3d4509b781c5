#include "transport/gateway/problems.hpp"

#include "core/api/idempotency.hpp"
#include "core/api/msgpack_json.hpp"
#include "core/base/text/strings.hpp"
#include "transport/http/connection.hpp"

namespace processhub::gateway {

unsigned status_of(const Error& error) {
  using enum ErrorCode;
  switch (error.code) {
    case invalid:
      return error.answered || error.reason == kKeyReused ? 422 : 400;
    case no_such_message:
      return 400;
    case refused:
      return 403;
    case no_such_child:
      return 404;
    case already_started:
      return 409;
    case node_down:
    case unknown:
    case no_reply:
      return 502;
    case overloaded:
    case partitioned:
    case moved:
    case stopped:
    case start_failed:
    case discarded:
      return 503;
    case timeout:
      return 504;
    case worker_crashed:
    case would_block:
    case rolled_back:
    case system:
      break;
  }
  return 500;
}

/// Without `type`, the title is the phrase of the status.
Response problem(unsigned status, const Error& error) {
  const auto how = delivered(error);
  Json document{{"title", http::reason_phrase(status)},
                {"status", status},
                {"detail", shortened(error.message, kLongestError)},
                {"code", to_string(error.code)},
                {"delivered", how == Delivered::no    ? "no"
                              : how == Delivered::yes ? "yes"
                                                      : "unknown"}};
  if (!error.reason.empty()) document["reason"] = error.reason;
  Response response{status, "application/problem+json", json_line(document) + '\n'};
  response.cause = status == 401          ? error.message
                   : error.reason.empty() ? std::string(to_string(error.code))
                                          : storable_text(error.reason);
  if ((status == 429 || status == 503) && how == Delivered::no)
    response.headers.emplace_back("Retry-After", "1");
  return response;
}

}  // namespace processhub::gateway
