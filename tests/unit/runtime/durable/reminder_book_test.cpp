// Reminders of one name stay apart, even when they are due at the same time.
#include "core/worker/durable/reminder_book.hpp"

#include <doctest/doctest.h>

#include <algorithm>
#include <random>

#include "core/worker/durable/call_memory.hpp"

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

/// What the book's index and its encoded copy say must follow from all().
void check_against_all(const ReminderBook& book, const std::map<ReminderBook::Key, std::uint64_t>& skipped) {
  const auto running = book.running();
  std::vector<ReminderBook::Key> waiting;
  std::uint64_t next = UINT64_MAX;
  Record expected;
  for (const auto& [name, reminder] : book.all()) {
    expected.reminders.push_back(reminder);
    const ReminderBook::Key key{reminder.due, name.substr(name.rfind('/') + 1)};
    if (std::ranges::contains(running, key)) continue;
    waiting.push_back(key);
    next = std::min(next, skipped.contains(key) ? skipped.at(key) : key.first);
  }
  std::ranges::sort(waiting);
  REQUIRE(book.due(UINT64_MAX) == waiting);
  REQUIRE(book.next().value_or(UINT64_MAX) == next);
  REQUIRE(book.earliest() == (running.empty() ? next : std::min(next, running.front().first)));
  const auto saved = decode_record(encode_record({}, CallMemory(), book, {}, {}, false)).value();
  REQUIRE(encode_record(Record{.reminders = saved.reminders}) == encode_record(expected));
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

TEST_CASE("reminder book: of many due reminders, a turn gets only the first ones") {
  ReminderBook book;
  for (std::uint64_t due = 3'000; due > 0; --due) book.set({"r" + std::to_string(due), due, "a"});
  CHECK(book.due(kLater, 2) == std::vector<ReminderBook::Key>{{1, "r1"}, {2, "r2"}});
  CHECK(book.due(3).size() == 3);
}

TEST_CASE("reminder book: its index and its encoded copy follow every change") {
  std::mt19937 random(1);  // NOLINT(bugprone-random-generator-seed): the test is repeatable
  ReminderBook book;
  std::map<ReminderBook::Key, std::uint64_t> skipped;
  std::size_t most = 0;
  for (std::uint64_t step = 1; step <= 800; ++step) {
    const auto name = "r" + std::to_string(random() % 120);
    const auto waiting = book.due(UINT64_MAX);
    const auto running = book.running();
    const auto action = waiting.size() < 2 ? 0 : random() % 8;
    if (action < 3) {
      book.set({name, kLater + random() % kLater, "a", std::to_string(step)});
    } else if (action == 3) {
      book.forget(name);
    } else if (const auto& key = waiting[random() % waiting.size()]; action == 4) {
      book.skip(key, key.first);
      skipped[key] = key.first + 1'000'000;
    } else if (action == 5 || running.empty()) {
      book.begin(key);
      skipped.erase(key);
    } else if (action == 6) {
      book.end(running.front());
    } else {
      book.fail(running.front(), step, "crash");
    }
    most = std::max(most, book.encoded_size());
    check_against_all(book, skipped);
  }
  CHECK(most > 0);
}

}  // namespace reminder_book_test
