// Topics: what is published under a name reaches every subscriber of a matching pattern on all nodes. A name
// is tokens between dots, `orders.eu.new`; in a pattern `*` stands for one token and `>`, at the end, for one
// or more: `orders.*.new`, `orders.>`.
//
// A subscriber gets each publication of a node once and in order, or learns that it has missed it. Reliable
// and lossy publications are each ordered among themselves. Plain values; any thread.
#pragma once

#include <chrono>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "processhub/detail/answer.hpp"
#include "processhub/export.hpp"
#include "processhub/ids.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"
#include "processhub/short_text.hpp"

namespace processhub {

struct PublishOptions {
  bool reliable = false;
};

/// Of publish_confirmed().
struct ConfirmOptions {
  bool reliable = false;
  std::chrono::milliseconds timeout{5'000};  ///< for the store to take every copy
  /// Up to 255 bytes. Each durable receiver gets one message for each key, for key_retention. Empty: no key.
  ShortText idempotency_key{};
};

/// The largest body that is published; what is larger belongs into a call.
inline constexpr std::size_t kMaxTopicBody = 1U << 20;

struct TopicMessage {
  std::string topic{};
  std::string message{};  ///< wire name of its type
  Bytes body{};
  NodeId publisher{};        ///< the node it was published on; of a client, the node it talks to
  std::uint64_t number = 0;  ///< counts what this node published under this topic, from 1
  std::uint64_t missed = 0;  ///< how many of those were lost right before this one
  bool reliable = false;
  std::uint64_t order = 0;  ///< counts what this node published under any topic; reliable ones separately

  /// Errors: no_such_message, if it is of another type or does not fit it. The `string_view` fields of M
  /// point into the Result.
  template <class M>
  Result<M> as() const {
    if (message != message_name<M>())
      return {ErrorCode::no_such_message,
              "'" + message + "' is not a '" + std::string(message_name<M>()) + "'"};
    return detail::decode_owned<M>(body);
  }
};

/// Publications that a subscriber will never get. A worker handles it with `void f(const ph::Missed&)`, and a
/// program passes such a function to subscribe().
struct Missed {
  static constexpr std::string_view ph_name = "ph.missed";

  std::string topic{};      ///< empty unless it is exact
  NodeId publisher{};       ///< none: it may be any node
  std::uint64_t count = 0;  ///< unless it is exact: an upper bound, or 0 for unknown
  bool reliable = false;
  bool exact = false;  ///< false: the topics are unknown, so the subscriber may have missed nothing

  friend bool operator==(const Missed&, const Missed&) = default;
};

namespace detail {
struct MissedFields {
  std::string topic{};
  std::string publisher{};
  std::uint64_t incarnation = 0;
  std::uint64_t count = 0;
  bool reliable = false;
  bool exact = false;
  PROCESSHUB_FIELDS(topic, publisher, incarnation, count, reliable, exact)
};

/// Encodes a published message for the store, which only a durable subscription needs. It refers to the
/// message, and is valid during one call.
class LabelledBody {
 public:
  LabelledBody() = default;
  template <class M>
  static LabelledBody of(const M& message) {
    return {std::addressof(message),
            [](const void* m) { return detail::encode_labelled(*static_cast<const M*>(m)); }};
  }
  static LabelledBody of_encoded(const Bytes& body) {
    return {&body, [](const void* bytes) { return *static_cast<const Bytes*>(bytes); }};
  }
  /// Empty: the type of the message is unknown.
  Bytes encode() const { return encode_ != nullptr ? encode_(message_) : Bytes(); }

 private:
  LabelledBody(const void* message, Bytes (*function)(const void*)) : message_(message), encode_(function) {}

  const void* message_ = nullptr;
  Bytes (*encode_)(const void*) = nullptr;
};
}  // namespace detail

template <>
struct Codec<Missed> {
  static detail::MissedFields encode(const Missed& m) {
    return {m.topic, std::string(m.publisher.name()), m.publisher.incarnation(), m.count, m.reliable,
            m.exact};
  }
  static Missed decode(const detail::MissedFields& m) {
    const auto publisher = m.publisher.empty() ? NodeId() : NodeId::of(m.publisher, m.incarnation);
    return {m.topic, publisher, m.count, m.reliable, m.exact};
  }
};

/// Names one subscription of a hub or client.
using SubscriptionId = std::uint64_t;

/// Any text as one token of a topic or pattern: `"chirps." + escape_topic_part("ada@example.org")` is
/// "chirps.ada@example%2Eorg". Different texts give different tokens, in every version.
[[nodiscard]] PROCESSHUB_API std::string escape_topic_part(std::string_view text);
/// The text that escape_topic_part() has made this token from.
[[nodiscard]] PROCESSHUB_API std::string unescape_topic_part(std::string_view part);

/// Tokens without spaces, `*` and `>`; none is empty, 255 bytes at most.
PROCESSHUB_API Result<void> check_topic(std::string_view topic);
PROCESSHUB_API Result<void> check_topic_pattern(std::string_view pattern);
/// Whether it can be published.
PROCESSHUB_API Result<void> check_publication(std::string_view topic, std::string_view body);
PROCESSHUB_API Result<void> check_publication(std::string_view topic, std::string_view message,
                                              std::string_view body);
/// Both well-formed.
PROCESSHUB_API bool topic_matches(std::string_view pattern, std::string_view topic);

}  // namespace processhub
