// Counts what each kind of request costs PostgreSQL, in a store of one size and of ten times that size.
// docs/reference/stores.md has the figures that this prints.
#include <doctest/doctest.h>
#include <fmt/format.h>

#include <functional>
#include <map>
#include <sstream>
#include <string>

#include "tests/live/store/postgresql_node.hpp"

namespace postgresql_costs_test {

using namespace postgresql_test;

namespace {

constexpr std::uint64_t kRequests = 100;  // in a batch
constexpr std::uint64_t kDay = 86'400'000'000;

struct Cost {
  std::uint64_t trips = 0;
  std::uint64_t read = 0;   ///< rows and index entries
  std::uint64_t pages = 0;  ///< which also show index entries that a scan has passed over
  std::uint64_t written = 0;
  std::uint64_t wal = 0;
};
using Costs = std::map<std::string, Cost>;

/// The pooler counts round trips, and lends psql the node's session, which then reports its statistics.
class Meter {
 public:
  explicit Meter(const Server& server) : server_(server), node_(server.where() + kPooled) {}

  /// Adds so many of everything.
  void grow(std::uint64_t rows) {
    const auto id = "large/" + std::to_string(rows);
    store::Changes changes;
    store::MarkStrays strays;
    for (std::uint64_t n = 0; n < rows; ++n) {
      strays.ids.push_back(fmt::format("nobody/{}/{}", rows, n));
      changes.sent.insert(changes.sent.end(),
                          {message_to("full"), message_to("full", kDay), message_to(strays.ids.back())});
      changes.entries.push_back({1, std::to_string(n), "value"});
    }
    node_.ask_all(
        {store::Activate{node_.entity(id)}, node_.commit(id, 1, changes), strays, node_.send("full")});
    constexpr const char* kOthers = R"sql(
CREATE TEMP TABLE ids AS SELECT n, 'other/' || n AS id FROM generate_series({0}, 2 * {0} - 1) n;
INSERT INTO processhub_entities SELECT 0, 0, 1, 0, 1::bigint << 60, NULL, 0, n % 1024, false, id, '' FROM ids;
INSERT INTO processhub_children SELECT 'z/1#' || n, id, '', 1, 0, 'z', 1, 0, NULL, NULL, -n, false FROM ids;
INSERT INTO processhub_dead_letters SELECT n % 1024, id, 1, '', '', '', 0, 0, 0, 0, '' FROM ids;
INSERT INTO processhub_keys SELECT n % 1024, id, 0, '', 'key', 1, 0, '', 1::bigint << 60 FROM ids;
INSERT INTO processhub_views SELECT n % 1024, id, 'other', 1, 1, '{{}}' FROM ids;
WITH s AS (INSERT INTO processhub_entry_sets (owner, of_entity) SELECT id, true FROM ids RETURNING number)
INSERT INTO processhub_entries SELECT number, 1, '', '' FROM s)sql";
    REQUIRE(server_.sql(fmt::format(kOthers, rows), server_.where())
                .ends_with(fmt::format("INSERT 0 {}\n", rows)));
    node_.ask(store::FindReceivers{all_partitions(), "", 1'000});  // passes the deleted index entries once
  }

  Costs measure() {
    ++round_;
    node_.poll();
    last_ = counters();
    children();
    entities();
    messages();
    polls_and_exports();
    keys_and_views();
    return std::exchange(costs_, {});
  }

 private:
  using Id = const std::string&;

  Cost counters() const {
    const auto pooled = server_.where() + kPooled;
    server_.sql("SELECT pg_stat_force_next_flush()", pooled);
    Cost now;
    std::istringstream(server_.sql(R"sql(
SELECT concat_ws(' ', sum(pg_stat_get_tuples_returned(oid)), sum(pg_stat_get_blocks_fetched(oid)),
  sum(pg_stat_get_tuples_inserted(oid) + pg_stat_get_tuples_updated(oid) + pg_stat_get_tuples_deleted(oid)),
  pg_current_wal_insert_lsn() - '0/0') FROM pg_class WHERE relname LIKE 'processhub%')sql",
                                   pooled)) >>
        now.read >> now.pages >> now.written >> now.wal;
    const auto stats = server_.sql("SHOW STATS_TOTALS", server_.where("pgbouncer") + kPooled);
    now.trips = std::stoull(stats.substr(stats.find("postgres|") + 9));
    return now;
  }

  std::vector<store::Answer> count(const std::string& name, Batch batch, Outcome expected = Outcome::done) {
    INFO(name);
    auto answers = node_.ask_all(std::move(batch));
    for (const auto& answer : answers) REQUIRE(outcome_of(answer) == expected);
    if (round_ == 1) return answers;  // it only makes the plans
    const auto before = std::exchange(last_, counters());
    constexpr std::uint64_t kOwnTrips = 2;
    costs_[name] = {last_.trips - before.trips - kOwnTrips, last_.read - before.read,
                    last_.pages - before.pages, last_.written - before.written, last_.wal - before.wal};
    return answers;
  }

  Batch each(const std::function<store::Request(Id)>& make) const {
    Batch batch;
    for (std::uint64_t n = 0; n < kRequests; ++n)
      batch.push_back(make(fmt::format("account/{}", 1'000 * round_ + n)));
    return batch;
  }

  void children() {
    const auto uid = [](Id id) { return store::uid(std::stoull(id.substr(id.find('/') + 1))); };
    const auto bytes = store::bytes(std::string(100, 'r'));
    count("child: start", each([&](Id id) { return store::Claim{uid(id), id, bytes, store::gen(1)}; }));
    count("child: save", each([&](Id id) { return store::Save{uid(id), store::gen(1), 1, bytes}; }));
    count("child: stop", each([&](Id id) { return store::Erase{uid(id), id, bytes}; }));
  }

  void entities() {
    const auto activations = each([&](Id id) { return store::Activate{node_.entity(id)}; });
    count("entity: create", activations);
    count("entity: first save", each([&](Id id) { return node_.commit(id, 1); }));
    count("entity: release", each([&](Id id) { return store::Release{node_.entity(id)}; }));
    count("entity: activate", activations);
    count("entity: save", each([&](Id id) { return node_.commit(id, 2); }));
    count("entity: save a first entry", each([&](Id id) {
            return node_.commit(id, 3, {.entries = {{1, "key", "value"}}});
          }));
    count("entity: read a table", each([&](Id id) { return store::ReadEntries{node_.entity(id)}; }));
    count("entity: read the revision", each([](Id id) { return store::ReadRevision{id}; }));
  }

  void messages() {
    count("message: save and send",
          each([&](Id id) { return node_.commit(id, 4, {.sent = {message_to(id)}}); }));
    count("message: send", each([&](Id id) { return node_.send(id); }));
    count("message: send with a delay", each([&](Id id) { return node_.send(id, 9, 1); }));
    count("message: deliver when due", {store::DeliverDue{all_partitions(), kRequests}});
    count("message: send to a large inbox", each([&](Id) { return node_.send("full"); }));
    count("message: send to a full inbox", each([&](Id) { return node_.send("full", kRequests); }),
          Outcome::full);
    count("message: read a large inbox", {store::ReadInbox{"full"}});
    count("poll: find receivers", {store::FindReceivers{all_partitions(), "", 1'000}});
    std::map<std::string, std::vector<store::TakenMessage>> inboxes;
    for (const auto& page :
         count("message: read an inbox of three", each([](Id id) { return store::ReadInbox{id}; })))
      for (const auto& message : get<store::ReadInbox::Answer>(page).messages)
        inboxes[message.receiver].push_back({message.number, message.tag});
    count("message: save and take",
          each([&](Id id) { return node_.commit(id, 5, {.taken = {inboxes[id].at(0)}}); }));
    count("message: postpone", each([&](Id id) {
            return store::Postpone{id, inboxes[id].at(1), 1, 1, "why"};
          }));
    count("message: give up",
          each([&](Id id) { return store::Postpone{id, inboxes[id].at(1), 2, 0, "why", true}; }));
    count("message: drop", each([&](Id id) {
            return store::Resolve{"tag", false, id, inboxes[id].at(2).number};
          }));
  }

  void polls_and_exports() {
    count("poll: changes and totals", {store::Look{store::kLastNumber, node_.id, true}});
    count("poll: find reminders", {store::FindDue{all_partitions(), 0, "", kRequests}});
    count("poll: find strays", {store::FindReceivers{all_partitions(), "", kRequests, true}});
    count("poll: renew the lease", {store::KeepLease{node_.id, node_.lease}});
    purges();
    count("export: children", {store::Read{"other/", kRequests}});
    count("export: entities", {store::ListEntities{"other/", "", kRequests, true}});
    count("export: entries", {store::ListEntries{0, 0, "", kRequests}});
    count("export: messages", {store::ListMessages{false, "", 0, kRequests}});
    const auto id = fmt::format("mixed/{}", round_);
    count("a batch of many kinds",
          {store::Activate{node_.entity(id)}, store::ReadInbox{id}, store::ReadEntries{node_.entity(id)},
           node_.commit(id, 1), store::Release{node_.entity(id)}, node_.send("full"),
           store::Look{store::kLastNumber, node_.id}});
  }

  void purges() {
    count("poll: purge", {store::Purge{0}});
    constexpr const char* kDroppedTables = R"sql(
WITH s AS (INSERT INTO processhub_entry_sets (of_entity) SELECT true FROM generate_series(1, {}) RETURNING number)
INSERT INTO processhub_entries SELECT number, 1, '', '' FROM s)sql";
    const auto pooled = server_.where() + kPooled;
    server_.sql(fmt::format(kDroppedTables, kRequests), pooled);
    last_ = counters();
    count("poll: purge dropped tables", {store::Purge{0}});
    CHECK(server_.sql("SELECT count(*) FROM processhub_entry_sets WHERE owner IS NULL", pooled) == "0\n");
    last_ = counters();
  }

  void keys_and_views() {
    const store::Key key{{"", "key"}, 1, kDay};
    const auto with_view = [](Id id) {
      return store::Changes{.view = std::make_shared<const store::View>(store::View{id, "account", 1, "{}"})};
    };
    count("key: read", each([&](Id id) { return store::ReadKeys{id, {key.name}}; }));
    count("key: save", each([&](Id id) { return node_.commit(id, 6, {.keys = {key}}); }));
    count("key: list", each([&](Id id) { return store::ReadKeys{id, {}, 64}; }));
    count("view: save", each([&](Id id) { return node_.commit(id, 7, with_view(id)); }));
    count("view: find outdated", {store::FindOutdated{{"other", "", kRequests}, 2}});
    count("export: keys", {store::ListKeys{.most = kRequests}});
    count("export: views", {store::ListViews{.most = kRequests}});
    const auto type = fmt::format("old{}", round_);
    const auto prefix = type + '/';
    node_.ask_all(each([&](Id id) { return store::Activate{node_.entity(prefix + id)}; }));
    node_.ask_all(each([&](Id id) { return node_.commit(prefix + id, 1, with_view(prefix + id)); }));
    node_.ask_all(each([&](Id id) { return store::Release{node_.entity(prefix + id)}; }));
    last_ = counters();
    CHECK(store::answer_to<store::Expire>(count("entity: expire", {store::Expire{{type}}}).at(0)).cleared ==
          kRequests);
    workflows();
  }

  void workflows() {
    store::EraseEnded erase;
    const auto of_flow = [&](Id id) { return fmt::format("flow/{}-{}", round_, id); };
    node_.ask_all(
        each([&](Id id) { return store::Activate{node_.entity(erase.ids.emplace_back(of_flow(id)))}; }));
    node_.ask_all(each([&](Id id) {
      const store::View view{of_flow(id), "flow", 1, R"({"status":"completed"})"};
      return node_.commit(view.id, 1, {.view = std::make_shared<const store::View>(view), .releases = true});
    }));
    last_ = counters();
    CHECK(store::answer_to<store::EraseEnded>(count("workflow: erase", {erase}).at(0)).erased == erase.ids);
  }

  const Server& server_;
  StoreUser node_;
  std::uint64_t round_ = 0;
  Cost last_{};
  Costs costs_{};
};

/// The margins are for deeper indexes, split pages and the remains of earlier rounds: an update that finds no
/// room in its page leaves a dead index entry, which the next read passes.
void check_no_growth(const Costs& small, const Costs& large) {
  std::string table;
  for (const auto& entry : large) {
    const auto& after = entry.second;
    const auto& before = small.at(entry.first);
    table += fmt::format(
        "\n{:34} trips {}  rows read {:4} {:4}  pages {:5} {:5}  rows written {:3} {:3}  WAL {:6} {:6}",
        entry.first, after.trips, before.read, after.read, before.pages, after.pages, before.written,
        after.written, before.wal, after.wal);
    INFO(entry.first);
    CHECK(before.trips == 1);
    CHECK(after.trips == 1);
    CHECK(after.read <= before.read * 5 / 4 + 2 * kRequests);
    CHECK(after.read <= 20 * kRequests);  // a loop that passes its own earlier rows reads far more
    CHECK(after.pages <= before.pages * 2 + 20);
    CHECK(after.written <= before.written + 5);
    CHECK(after.wal <= before.wal * 3 / 2 + 16'384);
  }
  MESSAGE(table);
}

}  // namespace

TEST_CASE("postgresql: no request costs more in a store of ten times the size" *
          doctest::skip(!is_here() || !std::filesystem::exists(kPgbouncer))) {
  const Server server;
  for (const auto* option : {"autovacuum", "full_page_writes", "fsync"}) server.set(option, "off");
  server.sql("VACUUM ANALYZE");
  const auto pooler = server.add_pooler();
  REQUIRE(eventually([&] { return store::open_postgresql(server.where() + kPooled, "probe").ok(); }));
  Meter meter(server);
  meter.measure();
  meter.grow(2'000);
  const auto small = meter.measure();
  meter.grow(18'000);
  check_no_growth(small, meter.measure());  // with plans that were made for empty tables
  server.sql("VACUUM ANALYZE");
  check_no_growth(small, meter.measure());
}

}  // namespace postgresql_costs_test
