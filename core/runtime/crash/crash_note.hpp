// CrashNote: the description of a crash, in fixed buffers. The faulting thread writes it inside a signal
// handler, so nothing here allocates or locks.
#pragma once

#include <algorithm>
#include <array>
#include <charconv>
#include <csignal>
#include <cstddef>
#include <cstdint>
#include <string_view>

#include "core/worker/running_code.hpp"

namespace processhub::runtime {

/// A C string that drops what does not fit.
template <std::size_t kSize>
class FixedText {
 public:
  FixedText& add(std::string_view text) {
    const auto part = text.substr(0, kSize - 1 - size_);
    std::ranges::copy(part, chars_.begin() + static_cast<std::ptrdiff_t>(size_));
    size_ += part.size();
    return *this;
  }
  template <class Number>
  FixedText& add_number(Number number, int base = 10) {
    std::array<char, 24> digits{};
    return add({digits.data(), std::to_chars(digits.begin(), digits.end(), number, base).ptr});
  }
  std::string_view view() const { return {chars_.data(), size_}; }
  char* c_str() { return chars_.data(); }

 private:
  std::array<char, kSize> chars_{};
  std::size_t size_ = 0;
};

struct CrashNote {
  static constexpr std::size_t kMostFrames = 24;

  FixedText<256> child{};  ///< empty: nobody is blamed
  FixedText<256> type{};
  FixedText<320> uid{};
  FixedText<24> fingerprint{};
  FixedText<96> cause{};
  FixedText<320> place{};
  FixedText<24> time{};
  FixedText<8192> stack{};
  Uid uid_value{};
  std::uint64_t fingerprint_value = 0;
  std::uint64_t time_us = 0;                    ///< wall clock
  std::array<void*, kMostFrames + 8> frames{};  ///< return addresses, beginning with those of the handler

  /// Loads what the other members need. Once, outside of any signal handler.
  static void prepare();

  void describe_signal(int signal, const siginfo_t& info);
  void describe_exit(int status);
  // These read memory that may be corrupt. What they have written when they fault is usable.
  void blame(const RunningCode& code);
  void walk_stack();
  /// `handler_return`: the return address of the handler; it and the frames before it are left out.
  void name_frames(const void* handler_return);
};

}  // namespace processhub::runtime
