// Text of others as people see it: on a terminal, in a line of a log, in a command that they paste. Ids,
// metadata, reasons and messages of exceptions may hold anything; JSON and metrics carry them as they are.
// Any thread.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <cstdio>
#include <string>
#include <string_view>

#include "core/base/text/strings.hpp"

namespace processhub {

namespace shown_detail {

/// A character, or a byte that belongs to none.
struct Piece {
  std::string_view bytes{};
  char32_t code = 0;
  bool valid = false;
};

/// The first one of a text that is not empty.
inline Piece first_of(std::string_view text) {
  const auto lead = static_cast<unsigned char>(text[0]);
  const auto length = utf8_length(text);
  if (length < 2) return {text.substr(0, 1), lead, length == 1};
  char32_t code = lead & (0xFFU >> (length + 1));
  for (const char c : text.substr(1, length - 1))
    code = (code << 6U) | (static_cast<unsigned char>(c) & 0x3FU);
  return {text.substr(0, length), code, true};
}

struct Range {
  char32_t first;
  char32_t last;
};

template <std::size_t N>
inline bool within(const std::array<Range, N>& ranges, char32_t code) {
  return std::any_of(ranges.begin(), ranges.end(),
                     [code](const Range& r) { return r.first <= code && code <= r.last; });
}

/// Nobody sees them, but for what they do to others.
inline bool is_hidden(char32_t code) {
  static constexpr std::array<Range, 23> kHidden = {
      {{0, 0x1F},          {0x7F, 0x9F},       {0xAD, 0xAD},       {0x34F, 0x34F},     {0x61C, 0x61C},
       {0x115F, 0x1160},   {0x17B4, 0x17B5},   {0x180B, 0x180F},   {0x200B, 0x200F},   {0x2028, 0x202E},
       {0x2060, 0x206F},   {0x3164, 0x3164},   {0xFE00, 0xFE0F},   {0xFEFF, 0xFEFF},   {0xFFA0, 0xFFA0},
       {0xFFF0, 0xFFFB},   {0x110BD, 0x110BD}, {0x110CD, 0x110CD}, {0x13430, 0x13440}, {0x1BCA0, 0x1BCA3},
       {0x1D173, 0x1D17A}, {0xE0000, 0xE00FF}, {0xE0100, 0xE0FFF}}};
  return within(kHidden, code);
}

/// Between letters that join or not, and between the parts of an emoji.
inline bool is_joiner(char32_t code) { return code == 0x200C || code == 0x200D; }

/// Chooses among the shapes of the sign before it.
inline bool is_selector(char32_t code) {
  static constexpr std::array<Range, 3> kSelectors = {
      {{0x180B, 0x180D}, {0xFE00, 0xFE0F}, {0xE0100, 0xE01EF}}};
  return within(kSelectors, code);
}

/// Scripts that join letters, and signs that have several shapes, are beyond the Latin and Greek ones.
inline bool may_be_shaped(char32_t code) { return code >= 0x590 && !is_hidden(code); }

/// What silences the vowel of an Indic letter: a joiner behind it shows, also at the end of a word.
inline bool is_virama(char32_t code) {
  return (code >= 0x900 && code < 0xE00 && code % 0x80 == 0x4D) || code == 0xDCA;
}

/// Whether what is hidden is a part of writing between these two characters (0: there is none).
inline bool belongs(char32_t before, char32_t code, char32_t after) {
  constexpr char32_t kKeycap = 0x20E3;
  if (is_selector(code)) return may_be_shaped(before) || before == 0xA9 || before == 0xAE || after == kKeycap;
  if (!is_joiner(code)) return false;
  return is_virama(before) || ((may_be_shaped(before) || is_selector(before)) && may_be_shaped(after));
}

inline void append_number(std::string& out, const char* pattern, char32_t code) {
  std::array<char, 16> text{};
  std::snprintf(text.data(), text.size(), pattern, static_cast<unsigned>(code));
  out += text.data();
}

inline void append_visible(std::string& out, const Piece& piece) {
  static constexpr std::string_view kNamed = "\n\r\t";
  const auto at =
      piece.valid && piece.code < 0x80 ? kNamed.find(static_cast<char>(piece.code)) : std::string_view::npos;
  if (at != std::string_view::npos)
    out.append("\\").push_back("nrt"[at]);
  else
    append_number(out, piece.valid && piece.code >= 0x80 ? "\\u{%x}" : "\\x%02x", piece.code);
}

inline std::string shown(std::string_view text, std::string_view kept) {
  std::string out;
  out.reserve(text.size());
  char32_t before = 0;
  while (!text.empty()) {
    const auto piece = first_of(text);
    text.remove_prefix(piece.bytes.size());
    const auto next = text.empty() ? Piece{} : first_of(text);
    const bool stays =
        piece.valid && (!is_hidden(piece.code) || belongs(before, piece.code, next.valid ? next.code : 0) ||
                        kept.find(piece.bytes) != std::string_view::npos);
    if (stays)
      out.append(piece.bytes);
    else
      append_visible(out, piece);
    before = piece.valid ? piece.code : 0;
  }
  return out;
}

/// Each byte that is not printable ASCII by its number.
inline std::string with_numbers(std::string_view text) {
  std::string out = "$'";
  for (const char c : text) {
    const auto byte = static_cast<unsigned char>(c);
    if (byte < 0x20 || byte >= 0x7F || c == '\'' || c == '\\' || c == '!')
      append_number(out, "\\%03o", byte);
    else
      out.push_back(c);
  }
  return out + "'";
}

}  // namespace shown_detail

/// One line that a terminal takes for text alone. What would steer it, turn the order of characters or not be
/// seen at all stands there in ASCII: "\n", "\x1b", "\u{202e}"; a byte that is no UTF-8 as "\xff". Letters,
/// signs and emoji of any script stay as they are.
inline std::string shown_text(std::string_view text) { return shown_detail::shown(text, {}); }

/// The same for text of several lines.
inline std::string shown_lines(std::string_view text) { return shown_detail::shown(text, "\n\t"); }

/// As an argument of a command: what a shell makes of it is the text again, byte by byte, and nothing else.
inline std::string shell_word(std::string_view text) {
  static constexpr std::string_view kPlain =
      "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-+.,:/@";
  if (!text.empty() && text.find_first_not_of(kPlain) == std::string_view::npos) return std::string(text);
  if (shown_text(text) != text) return shown_detail::with_numbers(text);
  std::string out = "'";
  for (const char c : text) {
    if (c == '\'')
      out += "'\\''";
    else
      out.push_back(c);
  }
  return out + "'";
}

}  // namespace processhub
