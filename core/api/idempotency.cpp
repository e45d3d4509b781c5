#include "core/api/idempotency.hpp"

#include <fmt/format.h>

#include <array>
#include <bit>

#include "core/api/msgpack_reader.hpp"
#include "core/api/sending.hpp"
#include "core/base/hash.hpp"
#include "processhub/message.hpp"

namespace processhub {

namespace {

std::uint64_t hash_of_pair(std::uint64_t first, std::uint64_t second) {
  static_assert(std::endian::native == std::endian::little);
  const auto bytes = std::bit_cast<std::array<char, 16>>(std::array{first, second});
  return hash64({bytes.data(), bytes.size()});
}

/// Of the reader's next value. It builds no objects, because a body may have millions of values.
std::uint64_t hash_of_value(MsgpackReader& reader, std::size_t depth) {
  msgpack::object value;
  reader.next(value);
  const auto& via = value.via;
  std::uint64_t parts = 0;
  switch (value.type) {
    case msgpack::type::NIL:
      break;
    case msgpack::type::BOOLEAN:
      return hash_of_pair('b', via.boolean ? 1 : 0);
    case msgpack::type::POSITIVE_INTEGER:
      return hash_of_pair('+', via.u64);
    case msgpack::type::NEGATIVE_INTEGER:
      return hash_of_pair('-', static_cast<std::uint64_t>(via.i64));
    case msgpack::type::FLOAT32:
    case msgpack::type::FLOAT64:
      return hash_of_pair('f', std::bit_cast<std::uint64_t>(via.f64));
    case msgpack::type::STR:
      return hash_of_pair('s', hash64({via.str.ptr, via.str.size}));
    case msgpack::type::BIN:
      return hash_of_pair('s', hash64({via.bin.ptr, via.bin.size}));
    case msgpack::type::EXT:
      return hash_of_pair('e', hash64({via.ext.ptr, via.ext.size + std::size_t{1}}));  // with its type
    case msgpack::type::ARRAY:
      MsgpackReader::check_depth(depth);
      for (auto left = via.array.size; left > 0; --left)
        parts = hash_of_pair(parts, hash_of_value(reader, depth + 1));
      return hash_of_pair('a', parts);
    case msgpack::type::MAP:
      MsgpackReader::check_depth(depth);
      for (auto left = via.map.size; left > 0; --left) {
        const auto key = hash_of_value(reader, depth + 1);
        parts += hash_of_pair(key, hash_of_value(reader, depth + 1));
      }
      return hash_of_pair('m', parts);
  }
  return hash_of_pair('n', 0);
}

std::uint64_t hash_of_body(std::string_view body) try {
  MsgpackReader reader(body);
  const auto hash = hash_of_value(reader, 0);
  reader.expect_end();
  return hash;
} catch (const std::exception&) {  // a raw handler takes any bytes
  return hash64(body);
}

}  // namespace

Result<void> check_idempotency_key(std::string_view key) {
  if (!key.empty() && key.size() <= kMaxIdempotencyKey) return {};
  return {ErrorCode::invalid, std::string("an idempotency key has 1 to 255 bytes, and this one is ") +
                                  (key.empty() ? "empty" : "longer")};
}

bool is_well_formed(const KeyName* key, MessageKind kind) {
  return key != nullptr && (kind <= MessageKind::send || kind == MessageKind::publish) &&
         storable_text(key->caller) == key->caller;
}

std::uint64_t request_hash(std::string_view message, std::string_view body) {
  return hash_of_pair(hash64(message), hash_of_body(body)) >> 1U;
}

/// It has 128 bits, because another service deduplicates by it among all receivers.
std::string call_id_of_key(std::string_view receiver, const KeyName& name) {
  const auto all = encode(std::array<std::string_view, 3>{receiver, name.caller, name.key});
  return fmt::format("key-{:016x}{:016x}", hash64(all), hash64('k' + all));
}

Error key_reused() {
  return Error::of(std::string(kKeyReused),
                   "the idempotency key was used before, with another message or body");
}

Error key_unsupported(std::string_view why) {
  return Error::of(std::string(kKeyUnsupported), "the idempotency key cannot be stored: " + std::string(why),
                   ErrorCode::refused);
}

}  // namespace processhub
