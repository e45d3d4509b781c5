// Connection and Outgoing: a connection of libmicrohttpd, and a response to it. They are used on the thread
// that serves the connection; only resume() may be called from any thread.
#pragma once

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

struct MHD_Connection;
struct MHD_Response;

namespace processhub::http {

class EpollShard;

/// A header, or a parameter of the query.
struct Field {
  std::string_view name{};
  std::optional<std::string_view> value{};  ///< none: the parameter has no `=`
};

class Connection {
 public:
  /// `shard`: null if a thread of the library serves it.
  Connection(MHD_Connection* handle, EpollShard* shard) : handle_(handle), shard_(shard) {}

  int socket() const;
  /// The client's address, without the port.
  std::string peer() const;
  /// A gnutls_session_t. Only with TLS.
  void* tls_session() const;

  /// Of the current request. Empty, with null data(), if there is none.
  std::string_view header(std::string_view name) const;
  std::string_view parameter(std::string_view name) const;
  /// Of all headers with this name.
  std::vector<std::string_view> header_values(std::string_view name) const;
  std::vector<Field> headers() const;
  std::vector<Field> parameters() const;
  /// Empty unless the request's Content-Type is that of a form.
  std::multimap<std::string, std::string> parse_form(std::string_view body) const;

  /// The event loop ignores a suspended connection, even if its client closes it.
  void suspend() const;
  void resume() const;

 private:
  friend class Outgoing;
  MHD_Connection* handle_;
  EpollShard* shard_;
};

class Outgoing {
 public:
  /// Returns how much it has written. None: the stream has ended.
  using Source = std::function<std::optional<std::size_t>(char* into, std::size_t room)>;

  /// Both throw std::bad_alloc.
  explicit Outgoing(std::string_view body);
  explicit Outgoing(Source stream);

  void add_header(const char* name, const char* value);
  /// The body has no chunks, and the connection ends with it.
  void use_http_1_0();
  bool send(Connection to, unsigned status);

 private:
  explicit Outgoing(MHD_Response* handle);
  std::unique_ptr<MHD_Response, void (*)(MHD_Response*)> handle_;
};

const char* reason_phrase(unsigned status);

}  // namespace processhub::http
