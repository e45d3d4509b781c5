// SendAnswer: the outcome of WorkerContext::send_for_answer(), which comes back as a sent message. Plain
// values; any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "processhub/message.hpp"

namespace processhub {

namespace detail {

/// A msgpack value of any type. It is embedded as it is, so that tools show and mask its fields.
struct EncodedValue {
  Bytes bytes{};  ///< empty: nil
  std::string_view packed() const { return bytes.empty() ? std::string_view("\xc0") : bytes; }
};
template <>
struct Form<EncodedValue> {
  static void put(auto& out, const EncodedValue& value) {
    if (value.bytes.empty()) out.pack_nil();
    out.pack_bin_body(value.bytes.data(), static_cast<std::uint32_t>(value.bytes.size()));
  }
  static void take(const msgpack::object& from, EncodedValue& value) {
    value.bytes = from.is_nil() ? Bytes() : processhub::encode(from);
  }
};

struct StoredError {
  ErrorCode code = ErrorCode::unknown;
  std::string message{};
  bool answered = false;
  std::string reason{};
  PROCESSHUB_FIELDS(code, message, answered, reason)

  static StoredError of(const Error& error) {
    return {error.code, error.message, error.answered, error.reason};
  }
  Error error() const { return {code, message, answered, reason}; }
};

/// The value may come from another version of its type, so unknown fields are skipped.
template <class R>
Result<R> decode_stored(const EncodedValue& value) {
  return processhub::decode_state<R>(value.packed());
}

}  // namespace detail

/// A message: handle it with `void f(const ph::SendAnswer&)`. Only the store delivers it.
struct SendAnswer {
  static constexpr std::string_view ph_name = "ph.answer";

  std::string label{};  ///< as given to send_for_answer()
  detail::EncodedValue value{};
  std::optional<detail::StoredError> error{};
  PROCESSHUB_FIELDS(label, value, error)

  /// What the handler has returned. The reason "dropped": an operator has dropped the message, and it was not
  /// handled. `no_reply`: it was handled, and the answer is no R. Its `string_view` fields are as in
  /// TopicMessage::as().
  template <class R = void>
  Result<R> result() const {
    if (error) return error->error();
    const detail::ReadsState any_version;
    auto decoded = detail::decode_owned<R>(value.packed());
    if (decoded.ok()) return decoded;
    return {ErrorCode::no_reply,
            "the message was handled, but its answer has an unexpected type: " + decoded.error().message};
  }
};

}  // namespace processhub
