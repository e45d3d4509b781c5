#include "transport/gateway/exchange.hpp"

#include <arpa/inet.h>

#include <array>

#include "transport/http/microhttpd.hpp"

namespace processhub::gateway {

void Suspended::close() {
  const LockGuard lock(mutex);
  is_closed = true;
  for (auto* connection : std::exchange(connections, {})) mhd().MHD_resume_connection(connection);
}

std::string_view Exchange::header(const char* name) const {
  return request_value(connection_, MHD_HEADER_KIND, name);
}

std::string_view Exchange::parameter(const char* name) const {
  return request_value(connection_, MHD_GET_ARGUMENT_KIND, name);
}

std::vector<Exchange::Parameter> Exchange::parameters() const {
  std::vector<Parameter> all;
  const auto add = [](void* to, MHD_ValueKind, const char* name, std::size_t name_size, const char* value,
                      std::size_t value_size) {
    auto& added = static_cast<decltype(all)*>(to)->emplace_back(Parameter{{name, name_size}});
    if (value != nullptr) added.value.emplace(value, value_size);
    return MHD_YES;
  };
  mhd().MHD_get_connection_values_n(connection_, MHD_GET_ARGUMENT_KIND, add, &all);
  return all;
}

std::string Exchange::peer() const {
  const auto* address =
      mhd().MHD_get_connection_info(connection_, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
  std::array<char, INET6_ADDRSTRLEN> text{};
  const void* bytes = &reinterpret_cast<const sockaddr_in*>(address)->sin_addr;
  if (address->sa_family == AF_INET6) bytes = &reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr;
  ::inet_ntop(address->sa_family, bytes, text.data(), text.size());
  return text.data();
}

void Exchange::suspend() {
  mhd().MHD_suspend_connection(connection_);
  suspended_->connections.insert(connection_);
  is_suspended_ = true;
}

void Exchange::resume() {
  if (std::exchange(is_suspended_, false) && suspended_->connections.erase(connection_) != 0)
    mhd().MHD_resume_connection(connection_);
}

void Exchange::respond(Response response) {
  const LockGuard lock(suspended_->mutex);
  response_ = std::move(response);
  resume();
}

std::optional<Response> Exchange::take_response(const Response& if_closed) {
  const LockGuard lock(suspended_->mutex);
  if (response_) return std::exchange(response_, std::nullopt);
  if (suspended_->is_closed) return if_closed;
  suspend();
  return std::nullopt;
}

Exchange::Written Exchange::write(std::string_view piece) {
  const LockGuard lock(suspended_->mutex);
  if (has_ended_) return Written::reader_is_gone;
  if (unread_.size() >= kMostUnread) return Written::reader_is_behind;
  unread_ += piece;
  resume();
  return Written::yes;
}

void Exchange::end_stream() {
  const LockGuard lock(suspended_->mutex);
  has_ended_ = true;
  resume();
}

std::optional<std::size_t> Exchange::read_stream(char* into, std::size_t room) {
  const LockGuard lock(suspended_->mutex);
  if (unread_.empty() && (has_ended_ || suspended_->is_closed)) return std::nullopt;
  if (unread_.empty()) suspend();
  const auto size = unread_.copy(into, room);
  unread_.erase(0, size);
  return size;
}

void Exchange::complete() {
  const LockGuard lock(suspended_->mutex);
  has_ended_ = true;
  if (std::exchange(is_suspended_, false)) suspended_->connections.erase(connection_);
}

}  // namespace processhub::gateway
