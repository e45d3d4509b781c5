// Text as people and their editors save it: in several encodings, with several kinds of line end, and with
// blanks that only look like a space. Node files, files of specs and key files are all read through here.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "processhub/result.hpp"

namespace processhub::config {

/// UTF-16 or UTF-32.
struct WideEncoding {
  std::size_t size = 0;  ///< bytes of a unit; 0: the text is not wide
  bool big_endian = false;
  std::size_t mark = 0;  ///< bytes of the byte order mark in front
};
/// Judges by the first four bytes.
WideEncoding wide_encoding_of(std::string_view bytes);

/// Does what decoded() does for a text that arrives in pieces. For one thread.
class TextDecoder {
 public:
  /// The size of each piece but the last is a positive multiple of four.
  std::string decode(std::string_view piece, bool is_last);

 private:
  std::optional<WideEncoding> wide_{};  ///< from the first piece on
  std::string high_surrogate_{};        ///< at the end of the previous piece
  bool after_return_ = false;           ///< the previous piece ended with \r
};

/// What a file holds as UTF-8, with \n at the ends of lines and without a byte order mark. Bytes in a code
/// page stay as they are, for text_problem to find: which one it is cannot be known.
std::string decoded(std::string_view bytes);
/// The decoded text of a file. The error is the reason alone ("it is a folder").
Result<std::string> read_text_file(const std::string& path, std::size_t largest);

/// What is wrong with a piece of a line as text; empty if nothing is.
std::string_view text_problem(std::string_view text);

/// The bytes of the blanks at the begin, those that web pages and word processors use included.
std::size_t blanks_before(std::string_view text);
/// Without such blanks at both ends.
std::string_view trimmed(std::string_view text);
/// With plain spaces for all blanks, and without what has no width.
std::string as_seen(std::string_view text);
std::string lower_case(std::string_view text);

/// A quotation mark at the begin of `text`, straight or typographic.
struct Quote {
  char kind = 0;  ///< '"' or '\''; 0: there is none
  std::size_t size = 0;
  friend bool operator==(const Quote&, const Quote&) = default;
};
/// Typographic ones open and close alike here: „a“, “a”.
Quote quote_at(std::string_view text);

/// A rule such as ===== below a title, or the fence around a block that was copied from a page.
bool is_ornament(std::string_view line);

/// Whether lists and objects are inside each other more than `levels` deep. Parsing keeps its own stack, but
/// everything after it recurses. A parser callback could count the levels, but takes quadratic time for a
/// list of objects.
bool is_json_deeper_than(std::string_view json, int levels);

// JSON as it comes out of a word processor, from a web page or from a hand that was quick.

/// Straight quotes around the strings, plain blanks between them, and no comma behind the last item; what
/// strings hold stays. For text that does not parse as it stands.
std::string tidied_json(std::string_view text);

}  // namespace processhub::config
