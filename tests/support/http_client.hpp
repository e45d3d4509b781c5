// Just enough HTTP to see what a server says, byte by byte, on 127.0.0.1. One thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

namespace http_client {

/// A connection with one request; what comes back is read until the server closes, or as a stream.
class Exchange {
 public:
  /// Says nothing yet.
  explicit Exchange(std::uint16_t port);
  /// `headers`: lines without line ends; "Host: 127.0.0.1" is added unless there is one.
  Exchange(std::uint16_t port, const std::string& request_line, std::vector<std::string> headers = {},
           const std::string& body = {});
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;
  ~Exchange();

  void send(const std::string& text) const;
  /// Everything up to the end; what came so far if that takes longer than `limit`.
  std::string all(std::chrono::milliseconds limit = std::chrono::seconds(20));
  /// The next server-sent event of this kind (empty: any), its data; nothing at the end or after `limit`.
  std::optional<std::string> next(const std::string& kind,
                                  std::chrono::milliseconds limit = std::chrono::seconds(20));
  /// Waits for the interim response "100 Continue", and removes it from what all() returns.
  bool may_continue(std::chrono::milliseconds limit = std::chrono::seconds(20));
  bool ended() const { return ended_; }
  /// Of the latest event with an id that next() has returned.
  const std::string& last_event_id() const { return last_event_id_; }

 private:
  bool read_more(std::chrono::steady_clock::time_point deadline);

  int socket_ = -1;
  bool ended_ = false;
  std::string buffer_{};
  std::string last_event_id_{};
};

/// Each ends in the middle of the header "Host".
std::deque<Exchange> half_requests(std::uint16_t port, std::size_t count);
/// The number in the first line of an answer; 0 if it is none.
int status_of(const std::string& answer);
/// GET of a path; the whole answer.
std::string get(std::uint16_t port, const std::string& path, std::vector<std::string> headers = {});
/// What is behind the headers.
std::string body_of(const std::string& answer);

}  // namespace http_client
