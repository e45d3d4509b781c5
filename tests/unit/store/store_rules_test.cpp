// What every store answers: the rules as a table of cases, and long random histories in which each has to say
// what the rules in memory say.
#include <doctest/doctest.h>

#include <filesystem>
#include <functional>
#include <string>
#include <vector>

#include "core/store/referee.hpp"
#include "core/store/row_text.hpp"
#include "core/store/sqlite/sqlite_store.hpp"
#include "tests/support/store_histories.hpp"
#include "tests/support/temporary_directory.hpp"
#include "tests/support/transaction_histories.hpp"

namespace store_rules_test {

using namespace processhub;
using namespace processhub::store;

namespace {

struct Folder : TemporaryDirectory {
  std::string file() const { return *this / "store.db"; }
};

/// Each kind of store, new.
void on_each(const std::function<void(const Ask&)>& check) {
  SUBCASE("in memory") {
    Referee referee;
    std::int64_t now = 0;
    check({[&](const Request& request) { return referee.judge(request, Time(++now)); }});
  }
  SUBCASE("sqlite") {
    const Folder folder;
    auto backend = open_sqlite(folder.file(), "hub");
    REQUIRE_MESSAGE(backend.ok(), backend.error().message);
    check({[&](const Request& request) { return (*backend)->carry_out({request}).value().at(0); }});
  }
}

}  // namespace

TEST_CASE("store: a uid has the same text whichever came before it") {
  const auto a = NodeId::of("a", 7);
  const auto b = NodeId::of("b#1/2", 8);
  UidTexts texts;
  for (const auto& one : {Uid{a, 1}, Uid{a, 12'345}, Uid{a, 2}, Uid{b, 2}, Uid{b, 3}, Uid{a, 3}})
    CHECK(texts.of(one) == one.str());
}

TEST_CASE("store: of two that run a child only the later generation saves") {
  on_each([](const Ask& ask) {
    CHECK(ask(claim(1, "ada", gen(1))).outcome == Outcome::done);
    CHECK(ask(Save{uid(1), gen(1), 1, bytes("one")}).outcome == Outcome::done);
    const auto second = ask(claim(1, "ada", gen(2, "b")));
    CHECK(second.outcome == Outcome::done);
    CHECK(second.revision == 1);
    REQUIRE(second.record);
    CHECK(*second.record == "one");
    const auto late = ask(Save{uid(1), gen(1), 2, bytes("late")});
    CHECK(late.outcome == Outcome::outdated);
    CHECK(late.latest == gen(2, "b"));
    CHECK(ask(claim(1, "ada", gen(1))).outcome == Outcome::outdated);
    CHECK(ask(Save{uid(1), gen(2, "b"), 2, bytes("two")}).outcome == Outcome::done);
    CHECK(ask(Save{uid(1), gen(2, "b"), 2, bytes("two")}).outcome == Outcome::done);  // said again
    CHECK(ask(Save{uid(1), gen(2, "b"), 1, bytes("one")}).outcome == Outcome::outdated);
    CHECK(*ask(claim(1, "ada", gen(3))).record == "two");
  });
}

TEST_CASE("store: one living child has an id, and a removed one never comes back") {
  on_each([](const Ask& ask) {
    CHECK(ask(claim(1, "ada", gen(1))).outcome == Outcome::done);
    CHECK(ask(claim(2, "ada", gen(1))).outcome == Outcome::taken);
    CHECK(ask(Erase{uid(1), "ada", bytes("spec")}).outcome == Outcome::done);
    CHECK(ask(Save{uid(1), gen(1), 1, bytes("one")}).outcome == Outcome::erased);
    CHECK(ask(claim(1, "ada", gen(9))).outcome == Outcome::erased);
    CHECK(ask(claim(2, "ada", gen(1))).outcome == Outcome::done);
    CHECK(ask(Erase{uid(3), "bob", bytes("spec")}).outcome == Outcome::done);  // before its first claim came
    CHECK(ask(claim(3, "bob", gen(1))).outcome == Outcome::erased);
  });
}

TEST_CASE("store: a conditional erasure spares a child that has saved") {
  on_each(check_conditional_erasure);
}

TEST_CASE("store: the news are what was made, claimed and erased since, and who lives") {
  on_each([](const Ask& ask) {
    ask(claim(1, "ada", gen(1)));
    ask(claim(2, "bob", gen(1)));
    const auto first = ask(Look{0, NodeId::of("b", 7)});
    REQUIRE(first.rows.size() == 2);
    CHECK(first.rows[0].id == "ada");
    CHECK(first.rows[1].uid == uid(2));
    CHECK(first.alive == std::vector<NodeId>{NodeId::of("b", 7)});
    ask(Save{uid(1), gen(1), 1, bytes("one")});
    CHECK(ask(Look{first.upto, NodeId::of("b", 7)}).rows.empty());
    ask(Erase{uid(2), "bob", bytes("spec")});
    const auto second = ask(Look{first.upto, NodeId::of("b", 7)});
    REQUIRE(second.rows.size() == 1);
    CHECK(second.rows[0].erased);
  });
}

TEST_CASE("store: records are read in parts, edited and reset") {
  on_each([](const Ask& ask) {
    for (std::uint64_t n = 1; n <= 5; ++n) {
      ask(claim(n, "c" + std::to_string(n), gen(1)));
      ask(Save{uid(n), gen(1), 1, bytes("r" + std::to_string(n))});
    }
    const auto some = ask(Read{"c2", 2});
    REQUIRE(some.rows.size() == 2);
    CHECK(some.more);
    CHECK(some.rows[0].id == "c2");
    CHECK(*some.rows[1].record == "r3");
    CHECK(!ask(Read{"c4", 2}).more);
    ask(Edit{uid(1), bytes("another")});
    CHECK(*ask(Read{"", 1}).rows[0].spec == "another");
    const auto edit = [&](const char* spec, std::uint64_t version) {
      return ask(Edit{uid(1), bytes(with_spec_version(spec, version))});
    };
    CHECK(edit("early", 255).outcome == Outcome::done);
    const auto before = ask(Look{}).upto;
    for (int copy = 0; copy < 2; ++copy) CHECK(edit("late", 256).outcome == Outcome::done);
    CHECK(edit("early", 255).stored_version == 256);
    CHECK(edit("rival", 256).outcome == Outcome::outdated);
    CHECK(ask(Read{"", 1}).rows[0].spec->starts_with("late"));
    CHECK(ask(Look{before}).rows.at(0).spec->starts_with("late"));
    CHECK(ask(Look{before}).upto == before + 1);
    CHECK(ask(Reset{"c1", uid(1), 1}).outcome == Outcome::done);
    CHECK(ask(Reset{"nobody"}).outcome == Outcome::unknown);
    CHECK(!ask(claim(1, "c1", gen(2))).record);
  });
}

TEST_CASE("store: a reset that is said again spares what was saved since") {
  on_each([](const Ask& ask) {
    ask(claim(1, "ada", gen(1)));
    const Reset reset{"ada", uid(1), 1};
    CHECK(ask(reset).outcome == Outcome::done);
    CHECK(ask(reset).latest == Generation{2, 0, {}});
    ask(claim(1, "ada", gen(3)));
    ask(Save{uid(1), gen(3), 1, bytes("since")});
    CHECK(ask(reset).outcome == Outcome::outdated);
    CHECK(ask(Reset{"ada", uid(2), 3}).outcome == Outcome::outdated);
    CHECK(*ask(Read{"ada", 1}).rows.at(0).record == "since");
  });
}

TEST_CASE("store: a generation whose claim was lost saves when it has claimed again, and then alone") {
  on_each([](const Ask& ask) {
    ask(claim(1, "ada", gen(1)));
    const Save save{uid(1), gen(3), 1, bytes("three")};
    CHECK(ask(save).outcome == Outcome::erased);
    CHECK(ask(claim(1, "ada", gen(3))).outcome == Outcome::done);
    CHECK(ask(save).outcome == Outcome::done);
    CHECK(ask(claim(1, "ada", gen(2, "z"))).outcome == Outcome::outdated);
  });
}

TEST_CASE("store: a child that is renewed keeps its record, and its old life saves no more") {
  on_each([](const Ask& ask) {
    ask(claim(1, "ada", gen(1)));
    ask(Save{uid(1), gen(1), 3, bytes("three")});
    CHECK(ask(Renew{uid(1), uid(2), bytes("new")}).outcome == Outcome::done);
    CHECK(ask(Save{uid(1), gen(1), 4, bytes("four")}).outcome == Outcome::erased);
    CHECK(ask(Renew{uid(1), uid(2), bytes("new")}).outcome == Outcome::done);  // said again
    CHECK(ask(Renew{uid(1), uid(3), bytes("new")}).outcome == Outcome::erased);
    const auto heir = ask(claim(2, "ada", gen(1)));
    CHECK(*heir.record == "three");
    CHECK(heir.revision == 3);
    CHECK(*ask(Read{"ada", 1}).rows.at(0).spec == "new");
  });
}

TEST_CASE("store: whatever comes in whatever order, sqlite answers as the rules do") {
  const Folder folder;
  auto backend = open_sqlite(folder.file(), "hub");
  REQUIRE(backend.ok());
  check_histories(**backend, 200);
}

TEST_CASE("store: sqlite keeps entities, entries and messages as the rules do") {
  const Folder folder;
  check_transaction_histories(*open_sqlite(folder.file(), "hub").value(), 1'500, 3);
}

TEST_CASE("store: sqlite keeps to the rules in format 2, and after its upgrade") {
  const Folder folder;
  check_transaction_histories(*open_sqlite(folder.file(), "hub", 2).value(), 1'500, 2);
}

TEST_CASE("store: a sent stop discards the earlier delayed messages that wait behind it") {
  on_each(check_late_stops);
}

TEST_CASE("store: what is no database, or cannot be written, says so") {
  const Folder folder;
  {
    std::FILE* file = std::fopen(folder.file().c_str(), "w");
    for (int i = 0; i < 1'000; ++i) std::fputs("this is no database ", file);
    std::fclose(file);
  }
  const auto text = open_sqlite(folder.file(), "hub");
  REQUIRE(!text.ok());
  CHECK(text.error().message.find("not a database") != std::string::npos);
  const auto nowhere = open_sqlite("/no/such/folder/store.db", "hub");
  REQUIRE(!nowhere.ok());
  CHECK(nowhere.error().message.find("No such file") != std::string::npos);
}

TEST_CASE("store: a file that is replaced while it is in use takes no more") {
  const Folder folder;
  auto backend = open_sqlite(folder.file(), "hub");
  REQUIRE(backend.ok());
  std::filesystem::rename(folder.file(), folder.file() + ".old");
  const auto answers = (*backend)->carry_out({claim(1, "ada", gen(1))});
  REQUIRE(!answers.ok());
  CHECK(answers.error().message.find("removed or replaced") != std::string::npos);
}

}  // namespace store_rules_test
