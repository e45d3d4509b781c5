#include "tools/http/connection.hpp"

#include <netdb.h>
#include <netinet/in.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <memory>

#include "core/base/text/strings.hpp"

namespace processhub::http {

namespace {

constexpr std::size_t kStreamBuffer = 65'536;

MHD_Result add_field(void* fields, MHD_ValueKind kind, const char* key, std::size_t key_size,
                     const char* value, std::size_t size) {
  const std::string name(key, key_size);
  static_cast<Fields*>(fields)->emplace(kind == MHD_HEADER_KIND ? lower(name) : name,
                                        std::string_view(value, size));
  return MHD_YES;
}

/// A value may come in parts.
MHD_Result add_posted(void* fields, MHD_ValueKind, const char* name, const char*, const char*, const char*,
                      const char* part, std::uint64_t at, std::size_t size) {
  auto& form = *static_cast<Fields*>(fields);
  if (name == nullptr) return MHD_NO;
  if (at == 0 || !form.contains(name)) form.emplace(name, "");
  std::prev(form.upper_bound(name))->second.append(part, size);
  return MHD_YES;
}

void add_form(MHD_Connection* connection, std::string_view body, Fields& fields) {
  auto* form =
      mhd().MHD_create_post_processor(connection, body.size() + 256, add_posted, &fields);  // its least
  if (form == nullptr) return;
  mhd().MHD_post_process(form, body.data(), body.size());
  mhd().MHD_destroy_post_processor(form);
}

std::string peer_of(MHD_Connection* connection) {
  const auto* address =
      mhd().MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CLIENT_ADDRESS)->client_addr;
  const socklen_t size = address->sa_family == AF_INET6 ? sizeof(sockaddr_in6) : sizeof(sockaddr_in);
  std::array<char, NI_MAXHOST> text{};
  ::getnameinfo(address, size, text.data(), text.size(), nullptr, 0, NI_NUMERICHOST);
  return text.data();
}

/// The pieces of a stream, cut to the room that the library has.
class Pieces {
 public:
  explicit Pieces(Response::Stream next) : next_(std::move(next)) {}

  static ssize_t read(void* pieces, std::uint64_t, char* into, std::size_t room) {
    auto& self = *static_cast<Pieces*>(pieces);
    while (self.sent_ == self.piece_.size()) {
      auto piece = self.next_();
      if (!piece) return MHD_CONTENT_READER_END_OF_STREAM;
      self.piece_ = std::move(*piece);
      self.sent_ = 0;
    }
    const auto size = self.piece_.copy(into, room, self.sent_);
    self.sent_ += size;
    return static_cast<ssize_t>(size);
  }
  static void end(void* pieces) { delete static_cast<Pieces*>(pieces); }

 private:
  const Response::Stream next_;
  std::string piece_{};
  std::size_t sent_ = 0;
};

MHD_Response* content_of(Response& response) {
  if (!response.stream)
    return mhd().MHD_create_response_from_buffer(response.body.size(), response.body.data(),
                                                 MHD_RESPMEM_MUST_COPY);
  auto* pieces = new Pieces(std::move(response.stream));
  auto* made = mhd().MHD_create_response_from_callback(MHD_SIZE_UNKNOWN, kStreamBuffer, Pieces::read, pieces,
                                                       Pieces::end);
  if (made == nullptr) Pieces::end(pieces);
  return made;
}

}  // namespace

int socket_of(MHD_Connection* connection) {
  return mhd().MHD_get_connection_info(connection, MHD_CONNECTION_INFO_CONNECTION_FD)->connect_fd;
}

Request request_of(MHD_Connection* connection, const char* method, std::string_view path,
                   std::string_view body) {
  Request request{method, std::string(path), peer_of(connection)};
  mhd().MHD_get_connection_values_n(connection, MHD_HEADER_KIND, add_field, &request.headers);
  mhd().MHD_get_connection_values_n(connection, MHD_GET_ARGUMENT_KIND, add_field, &request.parameters);
  if (!body.empty()) add_form(connection, body, request.parameters);
  return request;
}

MHD_Result respond(MHD_Connection* connection, Response response) {
  const std::unique_ptr<MHD_Response, void (*)(MHD_Response*)> made(content_of(response),
                                                                    mhd().MHD_destroy_response);
  if (!made) return MHD_NO;
  // The connection ends with it: it must not live on as somebody's who has not shown a token.
  mhd().MHD_set_response_options(made.get(), MHD_RF_HTTP_VERSION_1_0_ONLY, MHD_RO_END);
  mhd().MHD_add_response_header(made.get(), "Cache-Control", "no-store");
  if (!response.type.empty())
    mhd().MHD_add_response_header(made.get(), "Content-Type", response.type.c_str());
  for (const auto& [name, value] : response.headers)
    mhd().MHD_add_response_header(made.get(), name.c_str(), value.c_str());
  return mhd().MHD_queue_response(connection, response.status, made.get());
}

}  // namespace processhub::http
