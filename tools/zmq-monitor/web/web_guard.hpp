// Who may read the page: the address it listens on, the names it may be called by, and the token. Pure.
#pragma once

#include <chrono>
#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include <processhub/result.hpp>

#include "transport/http/guard.hpp"

namespace processhub::monitor {

using http::host_allowed;
using http::is_loopback;
using http::same_secret;

struct ListenAddress {
  std::string host{};  ///< an address or a name, without brackets
  std::uint16_t port = 0;
};

/// "127.0.0.1:8080", "[::1]:8080", "localhost:0"; the port 0 takes a free one. Errors: invalid.
Result<ListenAddress> parse_listen(std::string_view text);

/// The value of a cookie; empty if there is none.
std::string cookie(std::string_view header, std::string_view name);

/// Slows down who guesses: a few mistakes are free, then each costs its address a wait twice as long as the
/// one before, up to a minute. Others do not wait for it. One thread.
class WrongTokens {
 public:
  using Time = std::chrono::steady_clock::time_point;
  static constexpr std::uint32_t kFree = 5;

  /// Until then no token from there is looked at; zero: it may try.
  std::chrono::seconds wait(const std::string& address, Time now) const;
  /// The number of mistakes from there with this one.
  std::uint32_t note(const std::string& address, Time now);

 private:
  struct Guesser {
    std::uint32_t mistakes = 0;
    Time last{};
    Time until{};
  };
  std::map<std::string, Guesser> guessers_{};
};

}  // namespace processhub::monitor
