// Idempotency keys: their names, the hash of their request, and their errors. Any thread.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <string>
#include <string_view>

#include "core/api/system_messages.hpp"
#include "core/base/counted.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"

namespace processhub {

inline constexpr std::size_t kMaxIdempotencyKey = 255;
inline constexpr std::size_t kMaxKeptAnswer = 64U << 10;

// The reasons of errors.
inline constexpr std::string_view kKeyReused = "key_reused";
inline constexpr std::string_view kKeyUnsupported = "key_unsupported";

/// A key among those of one receiver.
struct KeyName {
  std::string caller{};  ///< Principal::key_scope(); a node overwrites what a client has sent
  Bytes key{};
  auto operator<=>(const KeyName&) const = default;
};

/// Null: the message has no key.
using KeyPtr = BoxedPtr<KeyName>;
inline KeyPtr make_key(std::string_view key, std::string_view caller = {}) {
  return boxed(KeyName{std::string(caller), Bytes(key)});
}

/// The key of a call that has reached its worker.
struct CallKey {
  KeyPtr name{};
  std::uint64_t request = 0;  ///< request_hash()
};

/// What a receiver has made of a key.
enum class KeyUse : std::uint8_t { first, repeated, reused };
template <class Count = std::uint64_t>
struct KeyCounts {
  std::array<Count, 3> by_use{};
  void note(KeyUse use) { ++by_use.at(static_cast<std::size_t>(use)); }
};

Result<void> check_idempotency_key(std::string_view key);
/// False: no client of this library sends such a request.
bool is_well_formed(const KeyName* key, MessageKind kind);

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
