// Exchange: one HTTP request and its response. While it waits for the response, or for the next piece of a
// stream, its connection is suspended and holds no thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/api/rights.hpp"
#include "core/base/mutex.hpp"
#include "transport/gateway/connection_shares.hpp"
#include "transport/http/daemon.hpp"

namespace processhub::gateway {

struct Response {
  unsigned status = 200;
  const char* type = nullptr;  ///< null: there is no body
  std::string body{};
  std::vector<std::pair<const char*, std::string>> headers{};
  bool is_stream = false;  ///< Exchange::write() supplies the body
  bool closes = false;     ///< the connection
  std::string cause{};     ///< of a failure, without anything of the request
};

/// The suspended connections of a server. Its lock also guards their exchanges, which may outlive the server.
struct Suspended {
  Mutex mutex{};
  std::map<int, http::Connection> connections PH_GUARDED_BY(mutex){};  ///< by socket
  std::set<int> abandoned PH_GUARDED_BY(mutex){};  ///< sockets that were resumed in order to be closed
  std::set<int> with_stream PH_GUARDED_BY(mutex){};
  std::set<int> without_stream PH_GUARDED_BY(mutex){};  ///< the sockets of all other open connections
  std::uint64_t streamed_bytes PH_GUARDED_BY(mutex) = 0;
  bool is_closed PH_GUARDED_BY(mutex) = false;    ///< only streams wait
  bool has_stopped PH_GUARDED_BY(mutex) = false;  ///< nothing waits any more

  /// Resumes all.
  void close(bool with_streams);
  /// Ends the connections that their clients have closed. Returns how many such connections are still open.
  std::size_t end_abandoned();
};

class Exchange : public http::Incoming {
 public:
  /// A stream's reader may be this far behind. Beyond that, pieces are refused.
  static constexpr std::size_t kMostUnread = 1U << 20;

  Exchange(std::shared_ptr<Suspended> suspended, http::Connection from, std::string_view raw_target)
      : Incoming(from, raw_target), suspended_(std::move(suspended)), socket_(from.socket()) {}

  // -- the request: the server's thread, until the response
  const std::string_view path = target.path();
  PrincipalPtr who{};              ///< null: it has shown no valid token
  std::uint32_t token_serial = 0;  ///< of the token of `who`
  ConnectionShares::Holder holder{};
  bool is_stream = false;  ///< of its response
  std::string origin{};    ///< of a web page that may read the response

  // -- any thread
  /// Once.
  void respond(Response response);
  enum class Written : std::uint8_t { yes, reader_is_behind, reader_is_gone };
  Written write(std::string_view piece, bool exceeds_limit = false);
  /// Bytes.
  std::size_t unread() const;
  /// How often the text is in the unread bytes.
  std::size_t count_unread(std::string_view text) const;
  void end_stream();

  // -- for the server
  int socket() const { return socket_; }
  bool is_abandoned() const;
  /// Suspends the connection if there is none yet. `if_closed` is the response when the server ends first.
  std::optional<Response> take_response(const Response& if_closed);
  /// Returns the size. 0: the connection is suspended. None: the stream has ended.
  std::optional<std::size_t> read_stream(char* into, std::size_t room);
  /// The connection must not be touched any more.
  void complete();

 private:
  void suspend() PH_REQUIRES(suspended_->mutex);
  void resume() PH_REQUIRES(suspended_->mutex);

  const std::shared_ptr<Suspended> suspended_;
  const int socket_;
  std::optional<Response> response_ PH_GUARDED_BY(suspended_->mutex){};
  std::string unread_ PH_GUARDED_BY(suspended_->mutex){};
  bool is_suspended_ PH_GUARDED_BY(suspended_->mutex) = false;
  bool has_ended_ PH_GUARDED_BY(suspended_->mutex) = false;
};

using ExchangePtr = std::shared_ptr<Exchange>;

}  // namespace processhub::gateway
