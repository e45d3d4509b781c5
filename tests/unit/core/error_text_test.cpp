#include "core/api/error_text.hpp"

#include <doctest/doctest.h>

namespace error_text_test {

using namespace processhub;

TEST_CASE("error text: reason and message come back as they were, whatever the message contains") {
  for (const auto* reason : {"", "overdrawn", "a: b"}) {
    for (const auto* message : {"", "too low", "x: y", "x:\x1f y", ":\x1f "}) {
      const Error error{ErrorCode::invalid, message, true, reason};
      CHECK(error_from_text(error.code, error_text(error), true) == error);
    }
  }
}

TEST_CASE("error text: a program without reasons reads the message unchanged, or behind the reason") {
  CHECK(error_text({ErrorCode::invalid, "too low", true}) == "too low");
  CHECK(error_text({ErrorCode::invalid, "too low", true, "overdrawn"}) == "overdrawn:\x1f too low");
  CHECK(error_from_text(ErrorCode::timeout, "x:\x1f y", false).reason.empty());
}

TEST_CASE("error text: the final error of a workflow quotes an exception exactly if its cause does") {
  for (int number = 2; number <= static_cast<int>(ErrorCode::discarded); ++number) {
    const auto code = static_cast<ErrorCode>(number);
    const bool is_exception =
        code == ErrorCode::worker_crashed || code == ErrorCode::start_failed || code == ErrorCode::system;
    for (const auto& [error, expected] : {std::pair(Error{code, "secret"}, is_exception),
                                          {{code, "child 'c' failed: secret"}, true},
                                          {Error::of("closed", "the till crashed: sorry", code), false}}) {
      CHECK(may_quote_exception(error) == expected);
      CHECK(may_quote_exception(as_final(as_final(error))) == expected);
    }
  }
}

TEST_CASE("error text: the text of an exception stays marked in an error of the application") {
  for (const auto& text : {exception_text("the step 'pay'", "secret"), start_failure("secret").message,
                           std::string("child 'c' (type till, serial 7) crashed: secret"),
                           std::string("entity 'a/b' failed: secret")})
    CHECK(may_quote_exception(Error::of("declined", "sorry, " + text + '!')));
  CHECK(may_quote_exception(Error::of("step_failed", "as release 0.4 has stored it")));
  for (const auto* own : {"payment 'p1' failed: no funds", "the child 'Ann Lee' failed: maths",
                          "the car (red) crashed: call us"})
    CHECK_FALSE(may_quote_exception(Error::of("declined", own)));
}

}  // namespace error_text_test
