// Text of others, as terminals, logs and shells get it.
#include "core/base/text/shown_text.hpp"

#include <doctest/doctest.h>

#include <array>
#include <cstdio>
#include <utility>
#include <vector>

namespace shown_text_test {

using namespace processhub;

namespace {

/// What a shell hands to a program.
std::string as_argument(const std::string& word) {
  std::string out;
  const auto command = "bash -c \"$PH_COMMAND\"";
  ::setenv("PH_COMMAND", ("printf %s " + word).c_str(), 1);
  FILE* pipe = ::popen(command, "r");
  REQUIRE(pipe != nullptr);
  std::array<char, 256> part{};
  for (std::size_t n = 0; (n = std::fread(part.data(), 1, part.size(), pipe)) > 0;)
    out.append(part.data(), n);
  CHECK(::pclose(pipe) == 0);
  return out;
}

}  // namespace

TEST_CASE("shown text: what steers a terminal or is not seen is written out, all else stays") {
  using Case = std::pair<std::string, std::string>;
  const std::vector<Case> changed = {
      {"one\ntwo\r\tthree", "one\\ntwo\\r\\tthree"},
      {"\x1b[2J\x1b]0;title\x07", "\\x1b[2J\\x1b]0;title\\x07"},
      {std::string("a\0b", 3), "a\\x00b"},
      {"\x7f", "\\x7f"},
      {"\xc2\x9b"
       "31m",
       "\\u{9b}31m"},                       // CSI as one character
      {"n2\u202eevil", "n2\\u{202e}evil"},  // turns the order
      {"n2\u2066x\u2069", "n2\\u{2066}x\\u{2069}"},
      {"n\u200b2\u200d\ufeff", "n\\u{200b}2\\u{200d}\\u{feff}"},  // as good as n2
      {"a\u2028b", "a\\u{2028}b"},
      {"\u3164", "\\u{3164}"},  // a letter that is a blank
      {"\xff\xc3", "\\xff\\xc3"},
      {"\xc0\xaf \xed\xa0\x80 \xf5",
       "\\xc0\\xaf \\xed\\xa0\\x80 \\xf5"}};  // too long, half a pair, too large
  for (const auto& [text, shown] : changed) CHECK(shown_text(text) == shown);
  for (const std::string text :
       {"", "order-7 'x' \\n %s", "größe", "Καλημέρα", "Привет", "日本語 葛\U000e0100", "שלום", "مرحبا",
        "می\u200cخواهم",                // Persian, with a joiner between letters
        "ക്\u200d, क्\u200dष, ශ්\u200dරී",  // at the end of a word, and within
        "👩‍🚀 ❤️‍🔥 👍🏽 ©️ 1️⃣ ✓"})
    CHECK(shown_text(text) == text);
  CHECK(shown_lines("one\n\ttwo\x1b[0m") == "one\n\ttwo\\x1b[0m");
}

TEST_CASE("shell word: a shell reads the text itself, and runs nothing of it") {
  CHECK(shell_word("order-7") == "order-7");
  CHECK(shell_word("x;id>out;") == "'x;id>out;'");
  CHECK(shell_word("größe") == "'größe'");
  CHECK(shell_word("a\u202eb") == "$'a\\342\\200\\256b'");
  for (const std::string text : {"",
                                 "order-7",
                                 "x;id>out;",
                                 "it's",
                                 "$(id) `id` $HOME",
                                 "a b  c",
                                 "~",
                                 "*",
                                 "!x",
                                 "\\",
                                 "a\nb",
                                 "a\n'\\!b",
                                 "\x1b[2J7",
                                 "n2\u202e77",
                                 "größe",
                                 "\xff"
                                 "8",
                                 "#x",
                                 "-n",
                                 "{a,b}",
                                 "=ls"})
    CHECK(as_argument(shell_word(text)) == text);
}

}  // namespace shown_text_test
