#include "core/protocol/topics/cursor_rules.hpp"

#include <doctest/doctest.h>

#include <array>
#include <string>
#include <utility>

namespace processhub::protocol::cursor_rules_test {
namespace {

constexpr std::array kWorkers{ReaderState::none, ReaderState::starting, ReaderState::resuming,
                              ReaderState::live};
constexpr std::array kCursors{CursorState::here, CursorState::awaited, CursorState::behind,
                              CursorState::sent};

/// One word for each row, and one letter for each column.
template <class Rows, class Columns, class Letter>
std::string table(const Rows& rows, const Columns& columns, Letter letter) {
  std::string text;
  for (const auto row : rows) {
    if (!text.empty()) text += ' ';
    for (const auto column : columns) text += letter(row, column);
  }
  return text;
}

}  // namespace

TEST_CASE("cursor rules: the transitions") {
  const auto follows = [](auto before, auto after) { return may_follow(before, after) ? 'y' : '-'; };
  CHECK(table(kWorkers, kWorkers, follows) == "yy-- yyy- -yyy -y-y");
  CHECK(table(kCursors, kCursors, follows) == "yyyy -yy- y-yy --yy");
  CHECK(table(kWorkers, kCursors, [](ReaderState worker, CursorState cursor) {
          return SubscriberState{worker, cursor}.is_possible() ? 'y' : '-';
        }) == "yyyy yyyy yyy- y---");
}

TEST_CASE("cursor rules: a publication is delivered, held or skipped") {
  const auto fates = [](bool is_in_history) {
    return table(kWorkers, kCursors, [&](ReaderState worker, CursorState cursor) {
      const SubscriberState state{worker, cursor};
      return state.is_possible() ? "dhs"[std::to_underlying(offer_to(state, is_in_history))] : '-';
    });
  };
  CHECK(fates(true) == "hsss hsss hss- d---");
  CHECK(fates(false) == "hhhs hhhs hhh- d---");
}

TEST_CASE("cursor rules: an arriving cursor is adopted, replaces the one here, or is ignored") {
  constexpr std::array kPresences{ChildPresence::absent, ChildPresence::present, ChildPresence::stopping};
  CHECK(table(kCursors, kPresences, [](CursorState own, ChildPresence child) {
          return "ari"[std::to_underlying(arrival_at(own, child))];
        }) == "rii aaa rii rir");
}

}  // namespace processhub::protocol::cursor_rules_test
