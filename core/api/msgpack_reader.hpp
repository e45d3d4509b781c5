// MsgpackReader: reads the values of a msgpack text one by one, and allocates nothing. It throws
// std::invalid_argument for what is wrong with the text. For one thread.
#pragma once

#include <bit>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <stdexcept>
#include <string_view>

#include "processhub/message.hpp"

namespace processhub {

class MsgpackReader {
 public:
  static constexpr std::size_t kMaxDepth = 64;  ///< lists and maps inside each other

  explicit MsgpackReader(std::string_view bytes) : bytes_(bytes) {}

  /// Strings and binaries point into the text. An array or map gets only the size that it claims: its
  /// elements are the next values, and a map's keys and values take turns.
  void next(msgpack::object& to) {
    const auto tag = static_cast<unsigned char>(take(1).front());
    if (tag <= 0x7f) return positive(to, tag);
    if (tag >= 0xe0) return integer(to, static_cast<std::int8_t>(tag));
    if (tag <= 0x8f) return map(to, tag & 0x0fU);
    if (tag <= 0x9f) return array(to, tag & 0x0fU);
    if (tag <= 0xbf) return text(to, tag & 0x1fU);
    sized_item(to, tag);
  }

  std::size_t left() const { return bytes_.size() - at_; }
  void expect_end() const {
    if (left() != 0) throw std::invalid_argument("bytes after the end of the value");
  }
  /// Before the elements of an array or map are read. `outer`: how many are around it.
  static void check_depth(std::size_t outer) {
    if (outer >= kMaxDepth) throw std::invalid_argument("nested too deep");
  }

 private:
  void sized_item(msgpack::object& to, unsigned char tag) {
    switch (tag) {
      case 0xc0:
        to.type = msgpack::type::NIL;
        return;
      case 0xc2:
      case 0xc3:
        to.type = msgpack::type::BOOLEAN;
        to.via.boolean = tag == 0xc3;
        return;
      case 0xc4:
      case 0xc5:
      case 0xc6:
        return binary(to, number(1U << (tag - 0xc4U)));
      case 0xca:
        return real(to, msgpack::type::FLOAT32, std::bit_cast<float>(static_cast<std::uint32_t>(number(4))));
      case 0xcb:
        return real(to, msgpack::type::FLOAT64, std::bit_cast<double>(number(8)));
      case 0xcc:
      case 0xcd:
      case 0xce:
      case 0xcf:
        return positive(to, number(1U << (tag - 0xccU)));
      case 0xd0:
        return integer(to, static_cast<std::int8_t>(number(1)));
      case 0xd1:
        return integer(to, static_cast<std::int16_t>(number(2)));
      case 0xd2:
        return integer(to, static_cast<std::int32_t>(number(4)));
      case 0xd3:
        return integer(to, static_cast<std::int64_t>(number(8)));
      case 0xd9:
      case 0xda:
      case 0xdb:
        return text(to, number(1U << (tag - 0xd9U)));
      default:
        rare_item(to, tag);
    }
  }
  void rare_item(msgpack::object& to, unsigned char tag) {
    switch (tag) {
      case 0xc7:
      case 0xc8:
      case 0xc9:
        return extension(to, number(1U << (tag - 0xc7U)));
      case 0xd4:
      case 0xd5:
      case 0xd6:
      case 0xd7:
      case 0xd8:
        return extension(to, 1ULL << (tag - 0xd4U));
      case 0xdc:
      case 0xdd:
        return array(to, number(2U << (tag - 0xdcU)));
      case 0xde:
      case 0xdf:
        return map(to, number(2U << (tag - 0xdeU)));
      default:
        throw std::invalid_argument("not valid msgpack");
    }
  }

  static void positive(msgpack::object& to, std::uint64_t value) {
    to.type = msgpack::type::POSITIVE_INTEGER;
    to.via.u64 = value;
  }
  static void integer(msgpack::object& to, std::int64_t value) {
    if (value >= 0) return positive(to, static_cast<std::uint64_t>(value));
    to.type = msgpack::type::NEGATIVE_INTEGER;
    to.via.i64 = value;
  }
  /// Some languages have no other numbers: a whole one is one, however it is written.
  static void real(msgpack::object& to, msgpack::type::object_type type, double value) {
    constexpr double kEndOfUnsigned = 0x1p64;
    constexpr double kBeginOfSigned = -0x1p63;
    if (value >= 0 && value < kEndOfUnsigned && value == std::floor(value) && !std::signbit(value))
      return positive(to, static_cast<std::uint64_t>(value));
    if (value < 0 && value >= kBeginOfSigned && value == std::floor(value))
      return integer(to, static_cast<std::int64_t>(value));
    to.type = type;
    to.via.f64 = value;
  }
  void text(msgpack::object& to, std::uint64_t size) {
    to.type = msgpack::type::STR;
    to.via.str.ptr = take(size).data();
    to.via.str.size = static_cast<std::uint32_t>(size);
  }
  void binary(msgpack::object& to, std::uint64_t size) {
    to.type = msgpack::type::BIN;
    to.via.bin.ptr = take(size).data();
    to.via.bin.size = static_cast<std::uint32_t>(size);
  }
  /// Its type byte is a part of what `ptr` points to, and not of the size.
  void extension(msgpack::object& to, std::uint64_t size) {
    to.type = msgpack::type::EXT;
    to.via.ext.ptr = take(size + 1).data();
    to.via.ext.size = static_cast<std::uint32_t>(size);
  }
  static void array(msgpack::object& to, std::uint64_t count) {
    to.type = msgpack::type::ARRAY;
    to.via.array = {static_cast<std::uint32_t>(count), nullptr};
  }
  static void map(msgpack::object& to, std::uint64_t count) {
    to.type = msgpack::type::MAP;
    to.via.map = {static_cast<std::uint32_t>(count), nullptr};
  }

  std::string_view take(std::uint64_t count) {
    if (count > left()) throw std::invalid_argument("truncated");
    auto part = bytes_.substr(at_, count);
    at_ += count;
    return part;
  }
  std::uint64_t number(std::size_t width) {
    std::uint64_t value = 0;
    for (char c : take(width)) value = value << 8 | static_cast<unsigned char>(c);
    return value;
  }

  std::string_view bytes_;
  std::size_t at_ = 0;
};

}  // namespace processhub
