// FlatReader: reads a struct of numbers and texts straight into its fields, if it is written as encode()
// writes it. It has no errors: what it does not read, decode() reads or refuses by way of msgpack's objects.
#pragma once

#include <bit>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <string>
#include <string_view>
#include <type_traits>

#include "processhub/payload.hpp"

namespace processhub::detail {

template <class T, class... Any>
concept SameAsAny = (std::is_same_v<T, Any> || ...);

template <class T>
concept WholeNumber = SameAsAny<T, signed char, short, int, long, long long, unsigned char, unsigned short,
                                unsigned, unsigned long, unsigned long long>;

template <class T>
concept FlatField = WholeNumber<T> || SameAsAny<T, bool, double, std::string>;

/// Fields of a message, as their types say.
struct AreFlat {
  template <class... F>
  auto operator()(const F&...) const {
    constexpr std::size_t kMost = 15;  // of an array that says its size in its first byte
    constexpr bool kFlat = sizeof...(F) <= kMost && (FlatField<F> && ...);
    return std::bool_constant<kFlat>{};
  }
};

template <class T>
concept Flat = HasFields<T> && decltype(fields_of(std::declval<T&>())(AreFlat{}))::value;

class FlatReader {
 public:
  explicit FlatReader(std::string_view bytes) : left_(bytes) {}

  /// False: the bytes are something else, and `value` may have a part of them.
  template <Flat T>
  [[gnu::flatten]] bool read(T& value) {
    const auto all = [this](auto&... field) {
      return tag() == kArray + sizeof...(field) && (get(field) && ...);
    };
    return detail::fields_of(value)(all) && left_.empty();
  }

 private:
  static constexpr unsigned kArray = 0x90;
  static constexpr unsigned kNoTag = 0xc1;  // msgpack never uses it

  unsigned tag() {
    if (left_.empty()) return kNoTag;
    const auto first = static_cast<unsigned char>(left_.front());
    left_.remove_prefix(1);
    return first;
  }
  bool number(std::size_t width, std::uint64_t& to) {
    if (width > left_.size()) return false;
    to = 0;
    for (std::size_t i = 0; i < width; ++i) to = to << 8 | static_cast<unsigned char>(left_[i]);
    left_.remove_prefix(width);
    return true;
  }

  bool get(bool& to) {
    const auto first = tag();
    to = first == 0xc3;
    return to || first == 0xc2;
  }
  template <WholeNumber F>
  bool get(F& to) {
    const auto first = tag();
    std::uint64_t bits = first;
    if (first <= 0x7f || (first >= 0xcc && first <= 0xcf && number(1U << (first - 0xcc), bits))) {
      to = static_cast<F>(bits);
      return bits <= static_cast<std::uint64_t>(std::numeric_limits<F>::max());
    }
    const std::size_t width = first >= 0xd0 && first <= 0xd3 ? 1U << (first - 0xd0) : 0;
    if (width == 0 ? first < 0xe0 : !number(width, bits)) return false;
    const auto unused = width == 0 ? 56 : 64 - 8 * width;
    const auto negative = static_cast<std::int64_t>(bits << unused) >> unused;
    to = static_cast<F>(negative);
    return negative < 0 && negative >= static_cast<std::int64_t>(std::numeric_limits<F>::min());
  }
  /// msgpack writes a whole one as an integer.
  bool get(double& to) {
    if (!left_.starts_with('\xcb')) {
      std::int64_t whole = 0;
      const bool fits = get(whole);
      to = static_cast<double>(whole);
      return fits;
    }
    std::uint64_t bits = 0;
    left_.remove_prefix(1);
    const bool fits = number(sizeof bits, bits);
    to = std::bit_cast<double>(bits);
    return fits;
  }
  bool get(std::string& to) {
    const auto first = tag();
    std::uint64_t size = first & 0x1fU;
    const bool is_text = (first >= 0xa0 && first <= 0xbf) ||
                         (first >= 0xd9 && first <= 0xdb && number(1U << (first - 0xd9), size));
    if (!is_text || size > left_.size()) return false;
    to.assign(left_.data(), size);
    left_.remove_prefix(size);
    return true;
  }

  std::string_view left_;
};

}  // namespace processhub::detail
