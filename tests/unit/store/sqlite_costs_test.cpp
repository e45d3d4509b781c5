// What an operation costs in SQLite does not depend on what else is stored. Each kind is counted in a store,
// and in one that has ten times as many rows and ten times as large neighbours.
#include <doctest/doctest.h>

#include <map>
#include <set>
#include <string>
#include <variant>

#include "core/store/spec_version.hpp"
#include "core/store/sqlite/sqlite_rules.hpp"
#include "core/store/sqlite/store_file.hpp"
#include "tests/support/store_histories.hpp"
#include "tests/support/temporary_directory.hpp"

namespace sqlite_costs_test {

using namespace processhub;
using namespace processhub::store;

namespace {

struct Cost {
  int statements = 0;
  int steps = 0;  ///< of SQLite's virtual machine, which takes some for each row
  int pages_read = 0;
  int pages_written = 0;
};

class CountedStore {
 public:
  CountedStore(std::uint32_t format, std::uint64_t size)
      : id_(prepare_file(db_, "hub", format)), size_(size) {
    // Since 3.45, SQLite counts the reads of overflow pages only while they are in the write-ahead log.
    db_.run("PRAGMA synchronous = OFF; PRAGMA wal_autocheckpoint = 0");
    in_transaction([this] { fill(); });
    use_entities();
    use_messages();
    use_children();
    poll();
    list();
    use_keys_and_views();
  }

  std::map<std::string, Cost> costs{};
  std::set<std::size_t> kinds{};

 private:
  static Message message(const std::string& to, std::uint64_t delay = 0, std::size_t size = 20) {
    return {to, 0, "tag", "name", Bytes(size, 'b'), delay};
  }
  static Commit commit(const Writer& by, std::uint64_t revision, Changes changes) {
    if (!changes.record) changes.record = bytes("record");
    return {by, revision, std::make_shared<const Changes>(std::move(changes))};
  }
  static std::shared_ptr<const View> view(const std::string& id) {
    return std::make_shared<const View>(View{id, id.substr(0, 1), 1, "{}"});
  }
  Writer writer(const std::string& id) const { return {uid(1), id, {}, lease_}; }
  Send send(Message sent, std::uint64_t limit = kLastNumber) {
    return {++callers_, 1, 0, std::make_shared<const Message>(std::move(sent)), limit};
  }

  template <class Work>
  void in_transaction(Work work) {
    db_.run("BEGIN");
    rules_.begin();
    work();
    rules_.end(true);
    db_.run("COMMIT");
  }

  void fill() {
    lease_ = answer_to<KeepLease>(rules_.judge(KeepLease{gen(1).node})).lease;
    for (std::uint64_t n = 0; n < size_; ++n) {
      const auto key = std::to_string(100'000 + n);
      const std::size_t size = n + 10 < size_ ? 20 : 100 * size_;
      const auto by = writer("e/" + key);
      rules_.judge(Activate{by});
      rules_.judge(commit(by, 1,
                          {.record = bytes(Bytes(size, 'r')),
                           .next_reminder = kLastNumber,
                           .entries = {{1, "key", Bytes(size, 'v')}},
                           .sent = {message("full"), message("e/own", kRetention), message("dead")},
                           .keys = {{{"", "key"}, 1, kRetention}},
                           .view = view(by.id)}));
      rules_.judge(
          Postpone{"dead",
                   {answer_to<ReadInbox>(rules_.judge(ReadInbox{"dead"})).messages.at(0).number, "tag"},
                   1,
                   0,
                   "why",
                   true});
      rules_.judge(send(message("stray-" + key, 0, size)));
      rules_.judge(MarkStrays{{"stray-" + key}});
      rules_.judge(Request(claim(100 + 2 * n, "child-" + key, gen(1))));
      rules_.judge(Request(Erase{uid(101 + 2 * n), "gone-" + key, bytes("spec")}));
    }
  }

  /// Since the last call.
  Cost take_cost() {
    Cost cost;
    for (auto* one = sqlite3_next_stmt(db_.get(), nullptr); one != nullptr;
         one = sqlite3_next_stmt(db_.get(), one)) {
      cost.statements += sqlite3_stmt_status(one, SQLITE_STMTSTATUS_RUN, 1);
      cost.steps += sqlite3_stmt_status(one, SQLITE_STMTSTATUS_VM_STEP, 1);
    }
    const auto pages = [this](int counter) {
      int count = 0;
      int unused = 0;
      sqlite3_db_status(db_.get(), counter, &count, &unused, 1);
      return count;
    };
    cost.pages_read = pages(SQLITE_DBSTATUS_CACHE_HIT) + pages(SQLITE_DBSTATUS_CACHE_MISS);
    cost.pages_written = pages(SQLITE_DBSTATUS_CACHE_WRITE);
    return cost;
  }

  template <class R>
  AnswerTo<R> count(const std::string& name, const R& request, Outcome outcome = Outcome::done) {
    AnswerTo<R> answer;
    take_cost();
    in_transaction([&] { answer = answer_to<R>(rules_.judge(request)); });
    costs[name] = take_cost();
    kinds.insert(Request(request).index());
    REQUIRE_MESSAGE(answer.outcome == outcome, name);
    return answer;
  }

  void use_entities() {
    const auto by = writer("e/new");
    count("renew a lease", KeepLease{gen(1).node, lease_});
    count("activate a new entity", Activate{by});
    count("save entries", commit(by, 1, {.entries = {{1, "a", "value"}, {2, "b", "value"}}}));
    count("release", Release{by});
    count("activate a stored entity", Activate{by});
    count("read entries", ReadEntries{by});
    count("read a revision", ReadRevision{by.id});
    count("save a state", commit(by, 2, {}));
    count("drop a table", commit(by, 3, {.dropped_tables = {2}}));
    count("save messages",
          commit(by, 4, {.sent = {message("full"), message(by.id), message(by.id, kRetention)}}));
    const auto head = count("read a short inbox", ReadInbox{by.id}).messages.at(0);
    count("take a message", commit(by, 5, {.taken = {{head.number, head.tag}}}));
    count("stop an entity",
          commit(by, 6, {.empty = true, .drops_entries = true, .drops_delayed_below = kLastNumber}));
  }

  void use_messages() {
    count("send to a long inbox", send(message("full"), size_ + 2));
    count("send to a full inbox", send(message("full"), size_), Outcome::full);
    count("send with a delay", send(message("e/own", 1)));
    count("deliver a delayed message", DeliverDue{all_, 10});
    count("read an inbox beside delayed messages", ReadInbox{"e/own"});
    const auto head = count("read a long inbox", ReadInbox{"full"}).messages.at(0).number;
    count("postpone", Postpone{"full", {head, "tag"}, 1, 0, "why"});
    count("give up", Postpone{"full", {head, "tag"}, 2, 0, "why", true});
    count("retry a dead letter", Resolve{"tag", true, "full", head});
  }

  void use_children() {
    const auto bookmark = count("claim", claim(1, "ada", gen(1))).bookmark;
    count("save a child", Save{uid(1), gen(1), 1, bytes("record")});
    count("edit", Edit{uid(1), bytes("spec")});
    count("save at a bookmark", Save{uid(1), gen(1), 2, bytes("record"), bookmark});
    count("edit metadata", Edit{uid(1), bytes(with_spec_version("spec", 1))});
    count("save after that", Save{uid(1), gen(1), 3, bytes("record"), bookmark});
    count("reset", Reset{"ada", uid(1), 1});
    count("renew a child", Renew{uid(1), uid(2), bytes("spec")});
    count("erase", Erase{uid(2), "ada", bytes("spec")});
    count("keep a tombstone", KeepTombstone{uid(2)});
    count("write a note", PutNote{"votes/a", "value"});
    count("read notes", ReadNotes{"votes/"});
  }

  void poll() {
    count("poll with totals", Look{2 * size_, gen(1).node, true});
    count("find receivers", FindReceivers{all_, {}, 1'000});
    count("sweep strays", FindReceivers{all_, {}, 100, true});
    count("mark a stray", MarkStrays{{"full"}});
    count("find due reminders", FindDue{all_, 0, {}, 1'000});
    count("purge", Purge{});
  }

  void list() {
    const auto middle = std::to_string(100'000 + size_ / 2);
    count("list children", Read{"child-" + middle, 50});
    count("list entities", ListEntities{"e/", "e/" + middle, 50, true});
    count("list messages", ListMessages{false, "full", 2 * size_, 50});
    count("list dead letters", ListMessages{true, "dead", 2 * size_, 50});
    CHECK(count("list entries", ListEntries{.set = 2 * size_, .most = 50}).entry_sets.size() == 50);
  }

  void use_keys_and_views() {
    const auto by = writer("x/new");
    const auto middle = "e/" + std::to_string(100'000 + size_ / 2);
    count("activate an entity that will expire", Activate{by});
    count("read a key", ReadKeys{middle, {{"", "key"}}, 64});
    count("save a key and a view", commit(by, 1, {.keys = {{{"", "key"}}}, .view = view(by.id)}));
    count("release an entity that will expire", Release{by});
    count("expire an entity", Expire{{"x"}});
    count("expire none of a page", Expire{{"e", middle, 50}});
    const auto flow = writer("w/1");
    count("activate a workflow", Activate{flow});
    const auto ended = std::make_shared<const View>(View{flow.id, "w", 1, R"({"status":"failed"})"});
    count("end a workflow", commit(flow, 1, {.view = ended, .releases = true}));
    count("erase a workflow", EraseEnded{{flow.id, middle}});
    count("list keys", ListKeys{.most = 50});
    count("list views", ListViews{.most = 50});
    count("find views", FindViews{"e", {}, {}, middle, 50});
    count("find outdated views", FindOutdated{{"e", middle, 50}, 2});
  }

  const TemporaryDirectory folder_{};
  Sqlite db_{folder_ / "store.db"};
  const std::string id_;
  SqliteRules rules_{db_};
  const std::uint64_t size_;
  const Partitions all_ = std::make_shared<const std::string>(kPartitions, '1');
  std::uint64_t lease_ = 0;
  std::uint64_t callers_ = 0;
};

/// The larger store's B-trees can have one more level, and a write can split a page.
bool grows(const Cost& small, const Cost& large) {
  return large.statements > small.statements || large.steps > small.steps + small.steps / 5 ||
         large.pages_read > 2 * small.pages_read || large.pages_written > small.pages_written + 6;
}

std::string text_of(const Cost& cost) {
  return std::to_string(cost.statements) + " statements, " + std::to_string(cost.steps) + " steps, " +
         std::to_string(cost.pages_read) + " pages read, " + std::to_string(cost.pages_written) + " written";
}

}  // namespace

TEST_CASE("sqlite costs: no operation costs more in a store of ten times the size") {
  const CountedStore small(kLatestFormat, 300);
  const CountedStore large(kLatestFormat, 3'000);
  for (const auto& [name, cost] : small.costs) {
    const auto figures = name + ": " + text_of(cost) + ", then " + text_of(large.costs.at(name));
    const bool has_grown = grows(cost, large.costs.at(name));
    CHECK_MESSAGE(!has_grown, figures);
  }
  CHECK(small.costs.at("save after that").statements == small.costs.at("save at a bookmark").statements);
  CHECK(small.costs.at("save after that").statements < small.costs.at("save a child").statements);
  CHECK(small.kinds.size() == std::variant_size_v<Request> - 3);  // all but Import, Upgrade and Query
}

TEST_CASE("sqlite costs: the check finds what grows in format 2") {
  const CountedStore small(2, 300);
  const CountedStore large(2, 3'000);
  for (const std::string name :
       {"send to a full inbox", "poll with totals", "find receivers", "save a state"})
    CHECK_MESSAGE(grows(small.costs.at(name), large.costs.at(name)), name);
}

}  // namespace sqlite_costs_test
