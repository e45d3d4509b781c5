// CallerInfo: who has sent the message that a handler runs for. A plain value; any thread.
#pragma once

#include <cstdint>
#include <string>

namespace processhub {

/// Set by the node at which the message has entered the cluster, so a caller cannot choose it.
struct CallerInfo {
  enum class Kind : std::uint8_t {
    none,   ///< not identified: a worker, a node's own program, or a client or gateway without credentials
    key,    ///< a client with a key from allow_dir
    token,  ///< a request to the gateway
  };
  Kind kind = Kind::none;
  std::string name{};  ///< of the key's file without `.pub`, or of the token's section
  std::string user{};  ///< from the token's `user_header`; empty if it has none

  explicit operator bool() const { return kind != Kind::none; }
  friend bool operator==(const CallerInfo&, const CallerInfo&) = default;
};

}  // namespace processhub
