#include "core/config/forms/text.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <cstdint>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <utility>

#include "core/base/text/strings.hpp"

namespace processhub::config {
namespace {

/// A blank that is no plain one, and what a reader sees in its place.
struct Blank {
  std::string_view bytes;
  std::string_view seen;
};
constexpr std::array<Blank, 24> kBlanks{{
    {"\xC2\xA0", " "},     {"\xE2\x80\x80", " "}, {"\xE2\x80\x81", " "}, {"\xE2\x80\x82", " "},
    {"\xE2\x80\x83", " "}, {"\xE2\x80\x84", " "}, {"\xE2\x80\x85", " "}, {"\xE2\x80\x86", " "},
    {"\xE2\x80\x87", " "}, {"\xE2\x80\x88", " "}, {"\xE2\x80\x89", " "}, {"\xE2\x80\x8A", " "},
    {"\xE2\x80\xAF", " "}, {"\xE2\x81\x9F", " "}, {"\xE3\x80\x80", " "}, {"\xE2\x80\xA8", " "},
    {"\xE2\x80\xA9", " "}, {"\xC2\x85", " "},     {"\xE2\x80\x8B", ""},  {"\xE2\x80\x8E", ""},
    {"\xE2\x80\x8F", ""},  {"\xE2\x81\xA0", ""},  {"\xC2\xAD", ""},      {"\xEF\xBB\xBF", ""},
}};

bool is_plain_blank(char c) { return c == ' ' || (c >= '\t' && c <= '\r'); }

const Blank* find_blank(std::string_view text, bool (std::string_view::*stands)(std::string_view) const) {
  if (text.empty()) return nullptr;
  const auto* at =
      std::find_if(kBlanks.begin(), kBlanks.end(), [&](const Blank& b) { return (text.*stands)(b.bytes); });
  return at == kBlanks.end() ? nullptr : at;
}

std::size_t blank_at_begin(std::string_view text) {
  if (!text.empty() && is_plain_blank(text.front())) return 1;
  const auto* blank = find_blank(text, &std::string_view::starts_with);
  return blank ? blank->bytes.size() : 0;
}

std::size_t blank_at_end(std::string_view text) {
  if (!text.empty() && is_plain_blank(text.back())) return 1;
  const auto* blank = find_blank(text, &std::string_view::ends_with);
  return blank ? blank->bytes.size() : 0;
}

/// What no character stands for becomes a byte that is no UTF-8.
void append_utf8(std::string& out, std::uint32_t c) {
  const auto put = [&out](std::uint32_t byte) { out += static_cast<char>(byte); };
  const auto tail = [&](int shift) { put(0x80U | (c >> shift & 0x3FU)); };
  if (c < 0x80) {
    put(c);
  } else if (c < 0x800) {
    put(0xC0U | c >> 6U), tail(0);
  } else if (c >= 0xD800 && c < 0xE000) {
    put(0xFF);
  } else if (c < 0x10000) {
    put(0xE0U | c >> 12U), tail(6), tail(0);
  } else if (c < 0x110000) {
    put(0xF0U | c >> 18U), tail(12), tail(6), tail(0);
  } else {
    put(0xFF);
  }
}

std::string from_wide(std::string_view bytes, const WideEncoding& wide) {
  const auto unit = [&](std::size_t at) {
    std::uint32_t value = 0;
    for (std::size_t i = 0; i < wide.size; ++i) {
      const auto byte = static_cast<unsigned char>(bytes[at + (wide.big_endian ? i : wide.size - 1 - i)]);
      value = value << 8U | byte;
    }
    return value;
  };
  std::string out;
  out.reserve(bytes.size() / wide.size);
  std::size_t at = 0;
  for (; at + wide.size <= bytes.size(); at += wide.size) {
    auto c = unit(at);
    const bool pair = wide.size == 2 && c >= 0xD800 && c < 0xDC00 && at + 4 <= bytes.size();
    if (const auto low = pair ? unit(at + 2) : 0; low >= 0xDC00 && low < 0xE000) {
      c = 0x10000 + ((c - 0xD800) << 10U) + (low - 0xDC00);
      at += 2;
    }
    append_utf8(out, c);
  }
  if (at < bytes.size()) out += '\xFF';  // cut off within a character
  return out;
}

void unify_line_ends(std::string& text) {
  auto out = text.begin();
  for (auto in = text.begin(); in != text.end(); ++in) {
    if (*in == '\r' && in + 1 != text.end() && in[1] == '\n') continue;
    *out++ = *in == '\r' ? '\n' : *in;
  }
  text.erase(out, text.end());
}

}  // namespace

WideEncoding wide_encoding_of(std::string_view bytes) {
  using namespace std::string_view_literals;
  if (bytes.starts_with("\xFF\xFE\0\0"sv)) return {4, false, 4};
  if (bytes.starts_with("\0\0\xFE\xFF"sv)) return {4, true, 4};
  if (bytes.starts_with("\xFF\xFE"sv)) return {2, false, 2};
  if (bytes.starts_with("\xFE\xFF"sv)) return {2, true, 2};
  // Without a mark the first letter tells: text has no zeros.
  if (bytes.size() >= 4 && bytes[0] != 0 && bytes[1] == 0 && bytes[2] != 0) return {2, false, 0};
  if (bytes.size() >= 4 && bytes[0] == 0 && bytes[1] != 0 && bytes[2] == 0) return {2, true, 0};
  if (bytes.size() >= 4 && bytes[0] != 0 && bytes.substr(1, 3) == "\0\0\0"sv) return {4, false, 0};
  if (bytes.size() >= 4 && bytes[3] != 0 && bytes.starts_with("\0\0\0"sv)) return {4, true, 0};
  return {};
}

std::string TextDecoder::decode(std::string_view piece, bool is_last) {
  const bool is_first = !wide_;
  if (is_first) piece.remove_prefix(wide_.emplace(wide_encoding_of(piece)).mark);
  auto text = std::exchange(high_surrogate_, {});
  text += piece;
  if (wide_->size == 2 && !is_last && (text[text.size() - (wide_->big_endian ? 2 : 1)] & 0xFC) == 0xD8) {
    high_surrogate_ = text.substr(text.size() - 2);
    text.resize(text.size() - 2);
  }
  if (wide_->size > 0) text = from_wide(text, *wide_);
  if (is_first && text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);
  if (std::exchange(after_return_, text.ends_with('\r')) && text.starts_with('\n')) text.erase(0, 1);
  if (text.contains('\r')) unify_line_ends(text);
  return text;
}

std::string decoded(std::string_view bytes) { return TextDecoder().decode(bytes, true); }

Result<std::string> read_text_file(const std::string& path, std::size_t largest) {
  constexpr std::size_t kPiece = 1U << 16;
  std::error_code error;
  if (std::filesystem::is_directory(path, error)) return {ErrorCode::system, "it is a folder"};
  errno = 0;
  std::ifstream file(path, std::ios::binary);
  if (!file) return {ErrorCode::system, std::strerror(errno)};
  std::string bytes;
  while (file) {
    const auto size = bytes.size();
    bytes.resize(std::min(size + std::max(kPiece, size), largest + 1));
    file.read(bytes.data() + size, static_cast<std::streamsize>(bytes.size() - size));
    bytes.resize(size + static_cast<std::size_t>(file.gcount()));
    if (bytes.size() > largest)
      return {ErrorCode::system, "it is larger than " + std::to_string(largest >> 20U) + " MiB"};
  }
  if (file.bad()) return {ErrorCode::system, std::strerror(errno)};
  return decoded(bytes);
}

std::string_view text_problem(std::string_view text) {
  const auto control = [](unsigned char c) { return (c < ' ' && c != '\t') || c == 127; };
  if (std::any_of(text.begin(), text.end(), control)) return "a control character; is this a text file?";
  if (!is_utf8(text)) return "this is not UTF-8, but perhaps Windows-1252 or Latin-1: save the file as UTF-8";
  return {};
}

std::size_t blanks_before(std::string_view text) {
  std::size_t all = 0;
  while (const auto size = blank_at_begin(text.substr(all))) all += size;
  return all;
}

std::string_view trimmed(std::string_view text) {
  text.remove_prefix(blanks_before(text));
  while (const auto size = blank_at_end(text)) text.remove_suffix(size);
  return text;
}

std::string as_seen(std::string_view text) {
  std::string out;
  while (!text.empty()) {
    const bool is_ascii = static_cast<unsigned char>(text.front()) < 0x80;  // none of kBlanks begins so
    const auto* blank = is_ascii ? nullptr : find_blank(text, &std::string_view::starts_with);
    out += blank ? blank->seen : text.substr(0, 1);
    text.remove_prefix(blank ? blank->bytes.size() : 1);
  }
  return out;
}

std::string lower_case(std::string_view text) {
  std::string out(text);
  for (char& c : out) {
    if (c >= 'A' && c <= 'Z') c = static_cast<char>(c - 'A' + 'a');
  }
  return out;
}

Quote quote_at(std::string_view text) {
  if (text.empty()) return {};
  if (text.front() == '"' || text.front() == '\'') return {text.front(), 1};
  if (text.size() < 3 || !text.starts_with("\xE2\x80")) return {};
  const auto last = static_cast<unsigned char>(text[2]);  // U+2018 to U+201F
  if (last >= 0x98 && last <= 0x9B) return {'\'', 3};
  if (last >= 0x9C && last <= 0x9F) return {'"', 3};
  return {};
}

bool is_ornament(std::string_view line) {
  if (line.starts_with("```")) return true;
  return line.size() >= 3 && line.find_first_not_of("=-*_~+") == std::string_view::npos;
}

bool is_json_deeper_than(std::string_view json, int levels) {
  int depth = 0;
  bool in_text = false;
  for (std::size_t at = 0; at < json.size() && depth <= levels; ++at) {
    const char c = json[at];
    if (c == '"') in_text = !in_text;
    if (in_text && c == '\\') ++at;
    if (!in_text) depth += c == '[' || c == '{' ? 1 : c == ']' || c == '}' ? -1 : 0;
  }
  return depth > levels;
}

namespace {

void drop_last_comma(std::string& out) {
  const auto last = out.find_last_not_of(" \t\n");
  if (last != std::string::npos && out[last] == ',') out.erase(last, 1);
}

}  // namespace

std::string tidied_json(std::string_view text) {
  std::string out;
  Quote open;
  while (!text.empty()) {
    const auto quote = quote_at(text);
    auto size = std::max<std::size_t>(1, utf8_length(text));
    if (open.size > 0 && text.front() == '\\') {
      size = std::min<std::size_t>(2, text.size());
      out += text.substr(0, size);
    } else if (quote.kind == '"' && (open.size == 0 || open == quote)) {
      open = open.size == 0 ? quote : Quote{};
      out += '"';
    } else if (open.size > 0) {
      if (text.front() == '"') out += '\\';  // between typographic quotes it is text
      out += text.substr(0, size);
    } else {
      if (text.front() == '}' || text.front() == ']') drop_last_comma(out);
      out += as_seen(text.substr(0, size));
    }
    text.remove_prefix(size);
  }
  return out;
}

}  // namespace processhub::config
