// Files and pipes are read in pieces, and only as far as they make sense.
#include <doctest/doctest.h>
#include <sys/stat.h>

#include <csignal>
#include <filesystem>
#include <fstream>
#include <future>

#include "tests/support/temporary_directory.hpp"
#include "tools/hubctl/forms/json_input.hpp"

namespace json_items_test {

using namespace processhub;
using namespace processhub::hubctl;

namespace {

constexpr std::size_t kMiB = 1U << 20;

Result<std::vector<JsonItem>> read_items(JsonItems& items) {
  for (std::vector<JsonItem> all;;) {
    auto item = items.next();
    if (!item) return item.error();
    if (!*item) return all;
    all.push_back(std::move(**item));
  }
}

/// A named pipe whose writer sends `first`, and then `again` up to `times` times, while somebody reads.
class Pipe {
 public:
  Pipe(std::string first, std::string again, std::size_t times = SIZE_MAX) {
    REQUIRE(::mkfifo(path().c_str(), S_IRUSR | S_IWUSR) == 0);
    written_ =
        std::async(std::launch::async, [this, first = std::move(first), again = std::move(again), times] {
          sigset_t broken_pipe;
          sigemptyset(&broken_pipe);
          sigaddset(&broken_pipe, SIGPIPE);
          ::pthread_sigmask(SIG_BLOCK, &broken_pipe, nullptr);
          std::ofstream out(path(), std::ios::binary);
          out << first;
          std::size_t count = 0;
          while (count < times && out << again) ++count;
          return count * again.size();
        });
  }
  std::string path() const { return folder_ / "pipe"; }
  /// In bytes, once the reader has closed it.
  std::size_t written() { return written_.get(); }

 private:
  TemporaryDirectory folder_{};
  std::future<std::size_t> written_{};
};

}  // namespace

TEST_CASE("an endless input is read only up to its first mistake, or up to a limit") {
  struct Case {
    std::string first, again, error;
    std::size_t most;
  };
  const std::vector<Case> cases{{"", "y\n", ":1: expected a JSON object in braces, not 'y'", kMiB},
                                {"{}\n", std::string(1, '\0'), ":2: a control character", kMiB},
                                {"", "é", ":1: expected a JSON object in braces, not 'éé", kMiB},
                                {"{}\n{\"a\":\"", "x", ":2: no JSON object ends within 1 MiB", 2 * kMiB},
                                {"", " ", ":1: no JSON object ends within 1 MiB", 2 * kMiB},
                                {"#", "x", ":1: no JSON object ends within 1 MiB", 2 * kMiB},
                                {"", "{}" + std::string(1'000, ' '), "it is larger than 3MiB", 4 * kMiB}};
  for (const auto& one : cases) {
    Pipe pipe(one.first, one.again);
    {
      JsonItems items(InputFile::open(pipe.path(), 3 * kMiB).value(), kMiB);
      const auto error = read_items(items).error().message;
      CHECK_MESSAGE(error.contains(one.error), error);
    }
    CHECK(pipe.written() < one.most);
  }
}

TEST_CASE("a pipe can be read again, and no character or line end breaks between two pieces") {
  // With an odd number of units, each of them comes to stand at the end of a piece.
  const std::u16string line = u"{\"a\":\"\U0001F600é\"}\r\n";
  REQUIRE(line.size() % 2 == 1);
  std::string wide;
  for (const char16_t unit : line) wide += {static_cast<char>(unit & 0xFFU), static_cast<char>(unit >> 8U)};
  constexpr std::size_t kLines = InputFile::kPiece / 2;
  Pipe pipe("\xFF\xFE", wide, kLines);
  JsonItems items(InputFile::open(pipe.path()).value());
  for (int pass = 0; pass < 2; ++pass, items.rewind()) {
    const auto all = read_items(items).value();
    REQUIRE(all.size() == kLines);
    CHECK(all.back().where == pipe.path() + ":" + std::to_string(kLines));
    CHECK(std::ranges::all_of(all, [](const JsonItem& item) { return item.value["a"] == "\U0001F600é"; }));
  }
}

TEST_CASE("an object may span many pieces, and a file that shrinks between two passes is an error") {
  const TemporaryDirectory folder;
  const Json large{{"a", std::string(5 * InputFile::kPiece, '}')}};
  std::ofstream(folder / "f") << large << "\n{}";
  JsonItems items(InputFile::open(folder / "f").value());
  const auto all = read_items(items).value();
  REQUIRE(all.size() == 2);
  CHECK(all[0].value == large);
  std::filesystem::resize_file(folder / "f", large.dump().size());
  items.rewind();
  CHECK(read_items(items).error().message.ends_with("it was truncated while hubctl read it"));
}

}  // namespace json_items_test
