// BinaryList: an array in the binary form of PostgreSQL, whose lengths and numbers are big-endian.
#pragma once

#include <array>
#include <cstdint>
#include <initializer_list>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "processhub/payload.hpp"

namespace processhub::store {

template <class Number>
std::array<char, sizeof(Number)> big_endian(Number number) {
  std::array<char, sizeof(Number)> bytes{};
  auto shift = 8 * sizeof(number);
  for (auto& byte : bytes) byte = static_cast<char>(number >> (shift -= 8));
  return bytes;
}

class BinaryList {
 public:
  enum Kind : std::uint32_t { bytea = 17, int8 = 20, text = 25 };  // as the server numbers its types
  explicit BinaryList(Kind kind) : kind_(kind), values_(kHead, '\0') {}
  /// For so many values of so many bytes together.
  void reserve(std::size_t count, std::size_t bytes) {
    values_.reserve(kHead + count * sizeof(count_) + bytes);
  }
  void add(std::uint64_t number) {
    begin(sizeof(number));
    put(values_, number);
  }
  void add(std::string_view bytes) {
    begin(bytes.size());
    values_ += bytes;
  }
  void add(const std::shared_ptr<const Bytes>& bytes) {
    if (bytes) return add(std::string_view(*bytes));
    begin(~std::uint32_t{0});
    any_null_ = true;
  }
  void add(const std::string& bytes) { add(std::string_view(bytes)); }
  void add(const std::optional<Bytes>& bytes) { bytes ? add(*bytes) : add(std::shared_ptr<const Bytes>()); }
  /// Once.
  std::string take() {
    std::string head;
    for (const std::uint32_t word : {1U, any_null_ ? 1U : 0U, std::uint32_t{kind_}, count_, 1U})
      put(head, word);
    return std::move(values_.replace(0, kHead, head));
  }

 private:
  void begin(std::size_t size) {
    ++count_;
    put(values_, static_cast<std::uint32_t>(size));
  }
  template <class Number>
  static void put(std::string& to, Number number) {
    to.append(big_endian(number).data(), sizeof(number));
  }
  static constexpr std::size_t kHead = 5 * sizeof(std::uint32_t);  ///< written when all is there
  Kind kind_;
  std::uint32_t count_ = 0;
  bool any_null_ = false;
  std::string values_;
};

/// Rows, as one list for each column.
class BinaryRows {
 public:
  BinaryRows(std::initializer_list<BinaryList::Kind> kinds) : columns_(kinds.begin(), kinds.end()) {}
  template <class... Values>
  void add(const Values&... values) {
    auto column = columns_.begin();
    ((column++)->add(values), ...);
  }
  /// Appends the lists to the values of a statement. Once.
  void move_to(std::vector<std::string>& values) {
    for (auto& column : columns_) values.push_back(column.take());
  }

 private:
  std::vector<BinaryList> columns_;
};

/// A bigint beside such lists.
inline std::string binary_number(std::uint64_t number) { return {big_endian(number).data(), sizeof(number)}; }

inline std::string binary_value(std::uint64_t number) { return binary_number(number); }
inline std::string binary_value(std::string_view bytes) { return std::string(bytes); }

/// The values of a statement, which must use numbers as bigint. BinaryRows are consumed, and give a list for
/// each column.
template <class... Values>
std::vector<std::string> binary_values(Values&&... values) {
  std::vector<std::string> all;
  const auto add = [&all](auto& value) {
    if constexpr (requires { value.move_to(all); })
      value.move_to(all);
    else
      all.push_back(binary_value(value));
  };
  (add(values), ...);
  return all;
}

}  // namespace processhub::store
