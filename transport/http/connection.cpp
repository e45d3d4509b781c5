#include "transport/http/connection.hpp"

#include <arpa/inet.h>

#include <array>
#include <cstdint>
#include <new>

#include "core/base/text/strings.hpp"
#include "transport/http/epoll_loop.hpp"
#include "transport/http/microhttpd.hpp"

namespace processhub::http {

namespace {

using Form = std::multimap<std::string, std::string>;

std::string_view request_value(MHD_Connection* connection, MHD_ValueKind kind, std::string_view name) {
  const char* value = nullptr;
  std::size_t size = 0;
  mhd().MHD_lookup_connection_value_n(connection, kind, name.data(), name.size(), &value, &size);
  return {value, size};
}

std::vector<Field> request_values(MHD_Connection* connection, MHD_ValueKind kind) {
  std::vector<Field> all;
  const auto add = [](void* to, MHD_ValueKind, const char* name, std::size_t name_size, const char* value,
                      std::size_t value_size) {
    auto& added = static_cast<decltype(all)*>(to)->emplace_back(Field{{name, name_size}});
    if (value != nullptr) added.value.emplace(value, value_size);
    return MHD_YES;
  };
  mhd().MHD_get_connection_values_n(connection, kind, add, &all);
  return all;
}

/// A value may come in parts.
MHD_Result add_posted(void* fields, MHD_ValueKind, const char* name, const char*, const char*, const char*,
                      const char* part, std::uint64_t at, std::size_t size) {
  auto& form = *static_cast<Form*>(fields);
  if (name == nullptr) return MHD_NO;
  if (at == 0 || !form.contains(name)) form.emplace(name, "");
  std::prev(form.upper_bound(name))->second.append(part, size);
  return MHD_YES;
}

MHD_Response* stream_response(Outgoing::Source stream) {
  constexpr std::size_t kBuffer = 16U << 10;
  const auto read = [](void* source, std::uint64_t, char* into, std::size_t room) -> ssize_t {
    const auto size = (*static_cast<Outgoing::Source*>(source))(into, room);
    return size ? static_cast<ssize_t>(*size) : MHD_CONTENT_READER_END_OF_STREAM;
  };
  const auto release = [](void* source) { delete static_cast<Outgoing::Source*>(source); };
  auto* source = new Outgoing::Source(std::move(stream));
  auto* made = mhd().MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, kBuffer, read, source, release);
  if (made == nullptr) release(source);
  return made;
}

}  // namespace

int Connection::socket() const {
  return mhd().MHD_get_connection_info(handle_, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

std::string Connection::peer() const {
  const auto* address =
      mhd().MHD_get_connection_info(handle_, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
  std::array<char, INET6_ADDRSTRLEN> text{};
  const void* bytes = &reinterpret_cast<const sockaddr_in*>(address)->sin_addr;
  if (address->sa_family == AF_INET6) bytes = &reinterpret_cast<const sockaddr_in6*>(address)->sin6_addr;
  ::inet_ntop(address->sa_family, bytes, text.data(), text.size());
  return text.data();
}

void* Connection::tls_session() const {
  return mhd().MHD_get_connection_info(handle_, MHD_CONNECTION_INFO_GNUTLS_SESSION)->tls_session;
}

std::string_view Connection::header(std::string_view name) const {
  return request_value(handle_, MHD_HEADER_KIND, name);
}

std::string_view Connection::parameter(std::string_view name) const {
  return request_value(handle_, MHD_GET_ARGUMENT_KIND, name);
}

std::vector<std::string_view> Connection::header_values(std::string_view name) const {
  const auto wanted = lower(name);
  std::vector<std::string_view> values;
  for (const auto& field : headers())
    if (field.name.size() == name.size() && lower(field.name) == wanted)
      values.push_back(field.value.value_or(""));
  return values;
}

std::vector<Field> Connection::headers() const { return request_values(handle_, MHD_HEADER_KIND); }
std::vector<Field> Connection::parameters() const { return request_values(handle_, MHD_GET_ARGUMENT_KIND); }

Form Connection::parse_form(std::string_view body) const {
  constexpr std::size_t kSmallestBuffer = 256;
  Form form;
  if (auto* parser =
          mhd().MHD_create_post_processor(handle_, body.size() + kSmallestBuffer, add_posted, &form)) {
    mhd().MHD_post_process(parser, body.data(), body.size());
    mhd().MHD_destroy_post_processor(parser);
  }
  return form;
}

void Connection::suspend() const { mhd().MHD_suspend_connection(handle_); }

void Connection::resume() const {
  auto* const shard = shard_;  // the request may be complete, and this object gone, right after the resume
  mhd().MHD_resume_connection(handle_);
  if (shard != nullptr) shard->wake();
}

Outgoing::Outgoing(MHD_Response* handle) : handle_(handle, mhd().MHD_destroy_response) {
  if (!handle_) throw std::bad_alloc();
}

Outgoing::Outgoing(std::string_view body)
    : Outgoing(mhd().MHD_create_response_from_buffer(body.size(), const_cast<char*>(body.data()),
                                                     MHD_RESPMEM_MUST_COPY)) {}

Outgoing::Outgoing(Source stream) : Outgoing(stream_response(std::move(stream))) {}

void Outgoing::add_header(const char* name, const char* value) {
  mhd().MHD_add_response_header(handle_.get(), name, value);
}

void Outgoing::use_http_1_0() {
  mhd().MHD_set_response_options(handle_.get(), MHD_RF_HTTP_VERSION_1_0_ONLY, MHD_RO_END);
}

bool Outgoing::send(Connection to, unsigned status) {
  return mhd().MHD_queue_response(to.handle_, status, handle_.get()) == MHD_YES;
}

const char* reason_phrase(unsigned status) { return mhd().MHD_get_reason_phrase_for(status); }

}  // namespace processhub::http
