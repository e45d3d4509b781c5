#include "core/runtime/views/published_state.hpp"

#include <doctest/doctest.h>

#include <string>
#include <thread>

namespace processhub::runtime::published_state_test {
namespace {

TEST_CASE("published state: the writer does not wait for a reader, and its changes keep their order") {
  PublishedState<std::string> state;
  const auto append = [&](char letter) {
    state.change([](std::string& text, char c) { text += c; }, letter);
  };
  const auto read_during = [&](const std::string& letters) {
    return state.read([&](const std::string& text) {
      std::thread([&] {
        for (const char letter : letters) append(letter);
      }).join();
      return text;
    });
  };
  append('a');
  CHECK(read_during("bcd") == "a");
  CHECK(read_during("e") == "abcd");
  append('f');
  CHECK(read_during("") == "abcdef");
}

TEST_CASE("published state: readers do not wait for each other") {
  PublishedState<int> state;
  state.change([](int& value) { value = 7; });
  int inner = 0;
  state.read([&](int /*value*/) {
    std::thread([&] { inner = state.read([](int value) { return value; }); }).join();
  });
  CHECK(inner == 7);
}

}  // namespace
}  // namespace processhub::runtime::published_state_test
