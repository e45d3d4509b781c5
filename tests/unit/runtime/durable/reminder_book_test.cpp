// Reminders of one name stay apart, even when they are due at the same time.
#include "core/worker/durable/reminder_book.hpp"

#include <doctest/doctest.h>

namespace reminder_book_test {

using namespace processhub::runtime;

namespace {

constexpr std::uint64_t kLater = 100'000'000;

/// Begins all reminders without ending any, and returns their messages in that order.
std::string begin_all(ReminderBook& book) {
  std::string messages;
  for (const auto& key : book.due(kLater)) {
    messages += book.find(key)->message;
    book.begin(key);
  }
  CHECK(book.due(kLater).empty());
  return messages;
}

}  // namespace

TEST_CASE("reminder book: reminders of one name that fail together each run once more, in order") {
  ReminderBook book;
  book.begin(book.set({"r", 1, "a"}));
  book.begin(book.set({"r", 2, "b"}));
  const auto last = book.set({"r", 3, "c"});
  for (const auto& key : book.running()) book.fail(key, 10, "crash");
  book.fail(last, 10, "crash");
  CHECK(begin_all(book) == "abc");
}

TEST_CASE("reminder book: a successor with the due time of a running reminder runs beside it") {
  ReminderBook book;
  book.begin(book.set({"r", 1, "a"}));
  book.set({"r", 1, "b"});
  CHECK(begin_all(book) == "b");
  CHECK(book.running().size() == 2);
}

TEST_CASE("reminder book: a record in which two reminders have one name and due time runs both once") {
  ReminderBook book;
  book.load({{"ph.running/5/r", 5, "a"}, {"r", 5, "b"}});
  CHECK(begin_all(book) == "ba");
}

TEST_CASE("reminder book: a reminder replaces a waiting one of its name and keeps its due time") {
  ReminderBook book;
  book.set({"r", 1, "a"});
  CHECK(book.set({"r", 1, "b"}).first == 1);
  CHECK(begin_all(book) == "b");
}

}  // namespace reminder_book_test
