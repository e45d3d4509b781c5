// A wire struct as the text of a note in the store: its msgpack form in hexadecimal digits.
#pragma once

#include <optional>
#include <string>

#include "core/base/hex.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

/// The counterpart of decode_body().
template <class T>
Bytes encode_body(const T& value) {
  Bytes bytes;
  Writer w(bytes);
  put(w, value);
  return bytes;
}

template <class T>
std::string note_text(const T& value) {
  std::string text;
  append_hex(text, encode_body(value));
  return text;
}

/// Nothing if the note is damaged.
template <class T>
std::optional<T> read_note(const std::string& text) {
  if (!is_hex(text)) return std::nullopt;
  return decode_body<T>(bytes_in_hex(text));
}

}  // namespace processhub::protocol
