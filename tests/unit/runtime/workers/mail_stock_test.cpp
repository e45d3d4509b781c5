#include <doctest/doctest.h>

#include <memory>
#include <set>

#include "core/worker/mailbox.hpp"

namespace processhub::runtime::mail_stock_test {
namespace {

/// As turns give them back. Where they are.
std::set<const MailItem*> fill(MailStock& stock, int turns) {
  constexpr int kTurn = 64;
  std::set<const MailItem*> given;
  for (int turn = 0; turn < turns; ++turn) {
    MailQueue used;
    for (int i = 0; i < kTurn; ++i) {
      auto item = std::make_unique<MailItem>();
      given.insert(item.get());
      used.push_back(std::move(item));
    }
    stock.put(used);
  }
  return given;
}

}  // namespace

TEST_CASE("mail stock: a backlog of thousands needs no new items the next time") {
  MailStock stock;
  auto given = fill(stock, 50);
  MailQueue taken;
  while (!given.empty()) {
    auto item = stock.take();
    REQUIRE(given.erase(item.get()) == 1);
    taken.push_back(std::move(item));
  }
}

TEST_CASE("mail stock: it keeps a few items for ever, those of a burst for a while, and no flood") {
  MailStock stock;
  fill(stock, 2);
  CHECK(stock.take_surplus().empty());
  fill(stock, 1'000);
  CHECK(stock.take_surplus().size() == 8'192);
  CHECK(stock.take_surplus().empty());
}

}  // namespace processhub::runtime::mail_stock_test
