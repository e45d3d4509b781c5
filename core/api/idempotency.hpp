// Idempotency keys on their way to the receiver. A call or send with a key travels inside the message
// `ph.keyed`, so no node that does not know keys can handle it as an ordinary one. Any thread.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "processhub/payload.hpp"
#include "processhub/result.hpp"

namespace processhub {

/// A call with a KeyedEnvelope. For a send, the message inside is kSendMessage.
inline constexpr std::string_view kKeyedMessage = "ph.keyed";
inline constexpr std::size_t kMaxIdempotencyKey = 255;
inline constexpr std::size_t kMaxKeptAnswer = 64U << 10;

// The reasons of errors.
inline constexpr std::string_view kKeyReused = "key_reused";
inline constexpr std::string_view kKeyUnsupported = "key_unsupported";

/// It points into the bytes that it was decoded from.
struct KeyedEnvelope {
  std::string_view message{};
  std::string_view body{};
  std::string_view key{};
  std::string_view caller{};  ///< Principal::key_scope(); a node overwrites what a client has sent
  PROCESSHUB_FIELDS(message, body, key, caller)
};

/// A key among those of one receiver.
struct KeyName {
  std::string caller{};
  Bytes key{};
  auto operator<=>(const KeyName&) const = default;
};

/// The key of a call that has reached its worker.
struct CallKey {
  KeyName name{};
  std::uint64_t request = 0;  ///< request_hash()
};

/// What a receiver has made of a key.
enum class KeyUse : std::uint8_t { first, repeated, reused };
template <class Count = std::uint64_t>
struct KeyCounts {
  std::array<Count, 3> by_use{};
  void note(KeyUse use) { ++by_use.at(static_cast<std::size_t>(use)); }
};

/// Replaces a message and its body with the envelope. `key` is not empty.
void wrap_with_key(std::string_view& message, Bytes& body, std::string_view key,
                   std::string_view caller = {});
/// The name of the message inside an envelope; for any other message, its own name.
std::string_view message_inside(std::string_view message, std::string_view body);
Result<void> check_idempotency_key(std::string_view key);

/// Part of the store format; it has 63 bits. The order of the entries of a map does not count, because JSON
/// objects and hash maps have none.
std::uint64_t request_hash(std::string_view message, std::string_view body);
/// As WorkerContext::call_id() shows it.
std::string call_id_of_key(std::string_view receiver, const KeyName& name);

Error key_reused();
/// Nothing was done, and the same request without its key may succeed.
Error key_unsupported(std::string_view why);
inline bool is_key_unsupported(const Error& error) {
  return !error.answered && error.reason == kKeyUnsupported;
}

}  // namespace processhub
