#include "processhub/caller.hpp"

#include <utility>

#include "processhub/client.hpp"
#include "processhub/hub.hpp"

namespace processhub {

Result<Bytes> Caller::call_raw(std::string_view id, std::string_view message, Bytes body) const {
  return call_raw(id, message, std::move(body), CallOptions{});
}

Result<Bytes> Caller::call_raw(std::string_view id, std::string_view message, Bytes body,
                               const CallOptions& options) const {
  if (detail::inside_worker())
    return {ErrorCode::would_block, "a worker must not wait for an answer: use ctx().call"};
  if (hub_ != nullptr) return hub_->call_raw(id, message, std::move(body), options).get();
  return client_->call_raw(id, message, std::move(body), options, false).get();
}

Result<void> Caller::cast_raw(std::string_view id, std::string_view message, Bytes body) const {
  if (hub_ != nullptr) return hub_->cast_raw(id, message, std::move(body));
  return client_->cast_raw(id, message, std::move(body));
}

}  // namespace processhub
