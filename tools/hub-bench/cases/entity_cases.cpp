// Entities and sent messages beside plain SQL, a large table beside a small one, and many stored or active
// entities beside few. Calls with an idempotency key or a view beside plain ones.
#include <fmt/format.h>

#include <array>

#include "tools/hub-bench/cases/cases.hpp"
#include "tools/hub-bench/floors/distant_server.hpp"
#include "tools/hub-bench/floors/plain_database.hpp"
#include "tools/hub-bench/floors/sql_connections.hpp"
#include "tools/hub-bench/measure/bench_entities.hpp"
#include "tools/hub-bench/measure/pipeline.hpp"
#include "tools/hub-bench/nodes/cluster.hpp"

namespace processhub::hub_bench {
namespace {

/// A store with so many dormant accounts.
class StoredBank {
 public:
  StoredBank(const MakePlace& make, std::uint64_t accounts) : place_(make()), accounts_(accounts) {
    start().node(0).ask({{"do", "transfers"}, {"accounts", 1}, {"count", 1}});
    plain_->fill_store(accounts);
  }
  Cluster start() const { return Cluster(1, {}, place_->store(), "bank"); }
  PlainBank& plain() { return *plain_; }
  Json activate(Cluster& cluster, std::uint64_t from, std::uint64_t count) const {
    return cluster.node(0).ask(
        {{"do", "activations"}, {"stored", accounts_}, {"from", from}, {"count", count}});
  }

 private:
  std::unique_ptr<StorePlace> place_;
  std::unique_ptr<PlainBank> plain_ = place_->plain_bank();
  const std::uint64_t accounts_;
};

PlainBank::Ids next_ids(Walk& walk) {
  PlainBank::Ids ids(kEntityCalls);
  for (auto& id : ids) id = purse_id(walk.next());
  return ids;
}

double plain_rate(std::uint64_t count, const std::function<void()>& batch) {
  const auto since = now_ns();
  for (std::uint64_t done = 0; done < count; done += kEntityCalls) batch();
  return per_second(count, since);
}

void add_share(Bench& bench, const std::string& name, std::vector<double> rates,
               const std::vector<double>& floors) {
  const auto floor = median(floors);
  bench.report().add(
      {name, "1/s", Better::higher, std::move(rates), floor / 3, floor, "floor: plain SQL, 1,000 a commit"});
}

void measure_transfers(Bench& bench, const std::string& name, const MakePlace& make, std::uint64_t accounts) {
  const auto count = bench.amount(50'000);
  StoredBank bank(make, accounts);
  bank.plain().fill(accounts);
  auto cluster = bank.start();
  bank.activate(cluster, 0, accounts);
  Walk from{accounts};
  Walk to{accounts, kScatter};
  std::vector<double> rates;
  std::vector<double> floors;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    rates.push_back(
        cluster.node(0).ask({{"do", "transfers"}, {"accounts", accounts}, {"count", count}}).at("rate"));
    floors.push_back(plain_rate(count, [&] { bank.plain().transfer(next_ids(from), next_ids(to)); }));
  }
  add_share(bench, fmt::format("transfers among {} entities, {}", accounts, name), rates, floors);
}

void measure_subscription(Bench& bench, const std::string& name, const MakePlace& make) {
  constexpr std::uint64_t kAccounts = 1'000;
  const StoredBank bank(make, kAccounts);
  auto cluster = bank.start();
  bank.activate(cluster, 0, kAccounts);
  const auto microseconds = [&](bool published) {
    const Json command{{"do", "transfers"},
                       {"accounts", kAccounts},
                       {"count", bench.amount(50'000)},
                       {"published", published}};
    return 1e6 / cluster.node(0).ask(command).at("rate").get<double>();
  };
  std::vector<double> sent;
  std::vector<double> published;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    sent.push_back(microseconds(false));
    published.push_back(microseconds(true));
  }
  const auto floor = median(sent);
  bench.report().add({"transfer through a durable subscription, " + name, "us", Better::lower, published,
                      1.2 * floor, floor, fmt::format("{:.2f} times a send", median(published) / floor)});
}

void measure_activations(Bench& bench, const std::string& name, const MakePlace& make) {
  const auto count = bench.amount(30'000);
  const auto stored = std::max(bench.amount(1'000'000), count * bench.options().runs);
  StoredBank bank(make, stored);
  bank.plain().fill(stored);
  auto cluster = bank.start();
  Walk walk{stored, kScatter};
  std::vector<double> rates;
  std::vector<double> floors;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    rates.push_back(bank.activate(cluster, run * count, count).at("rate"));
    floors.push_back(plain_rate(count, [&] { bank.plain().activate(next_ids(walk)); }));
  }
  add_share(bench, fmt::format("activations among {} stored entities, {}", stored, name), rates, floors);
}

void measure_table(Bench& bench, const std::string& name, const MakePlace& make) {
  const auto place = make();
  Cluster cluster(1, {}, place->store());
  const auto microseconds = [&](std::uint64_t entries, std::uint64_t count) {
    return 1e6 / cluster.node(0)
                     .ask({{"do", "stock"}, {"entries", entries}, {"count", count}})
                     .at("rate")
                     .get<double>();
  };
  for (const auto entries : {10, 100'000}) microseconds(entries, 0);
  std::vector<double> small;
  std::vector<double> large;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    small.push_back(microseconds(10, bench.amount(1'000)));
    large.push_back(microseconds(100'000, bench.amount(1'000)));
  }
  bench.report().add({"one changed entry among 100,000, " + name, "us", Better::lower, large,
                      2 * median(small), median(small), "floor: among 10"});
}

void measure_rates(Bench& bench, const std::string& name, const MakePlace& make) {
  measure_transfers(bench, name, make, 1'000);
  measure_transfers(bench, name, make, bench.amount(100'000));
  measure_activations(bench, name, make);
  measure_table(bench, name, make);
}

void measure_keys_and_views(Bench& bench, const std::string& name, const MakePlace& make) {
  const auto place = make();
  Cluster cluster(1, {}, place->store());
  const auto rate = [&](const char* type, bool keyed, std::uint64_t count) -> double {
    return cluster.node(0)
        .ask({{"do", "refills"}, {"type", type}, {"keyed", keyed}, {"count", count}})
        .at("rate");
  };
  for (const auto* type : {"purse", "invoice"}) rate(type, false, 2 * kEntityCalls);
  const auto count = bench.amount(50'000);
  std::vector<double> plain;
  std::vector<double> keyed;
  std::vector<double> viewed;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    plain.push_back(rate("purse", false, count));
    keyed.push_back(rate("purse", true, count));
    viewed.push_back(rate("invoice", false, count));
  }
  bench.report().add({"durable entity calls, 1,000 in flight, " + name, "1/s", Better::higher, plain});
  const auto add = [&, floor = median(plain)](const char* what, const std::vector<double>& rates) {
    bench.report().add({fmt::format("durable entity calls with {}, {}", what, name), "1/s", Better::higher,
                        rates, 0.6 * floor, floor,
                        fmt::format("{:.2f} of plain calls", median(rates) / floor)});
  };
  add("a key", keyed);
  add("a changing view", viewed);
}

void measure_stored(Bench& bench, const std::string& name, const MakePlace& make) {
  constexpr std::uint64_t kActive = 10'000;
  const auto many = bench.amount(10'000'000);
  const std::array<StoredBank, 2> banks{StoredBank(make, kActive), StoredBank(make, many)};
  std::array<std::vector<double>, 2> first_answer;
  std::array<std::vector<double>, 2> memory;
  for (std::uint32_t run = 0; run < 2 * bench.options().runs; ++run) {
    const auto& bank = banks.at(run % 2);
    const auto since = now_ns();
    auto cluster = bank.start();
    first_answer.at(run % 2).push_back(
        static_cast<double>(bank.activate(cluster, 0, 1).at("answered").get<std::int64_t>() - since) / 1e6);
    bank.activate(cluster, 0, kActive);
    memory.at(run % 2).push_back(cluster.node(0).ask({{"do", "memory"}}).at("bytes").get<double>() /
                                 (1U << 20));
    cluster.node(0).ask({{"do", "leave"}});
  }
  const auto add = [&](const char* what, const char* unit, const auto& samples) {
    bench.report().add({fmt::format("{}, {} stored entities, {}", what, many, name), unit, Better::lower,
                        samples[1], 1.2 * median(samples[0]), median(samples[0]), "floor: 10,000 stored"});
  };
  add("cold start to the first answer", "ms", first_answer);
  add("memory with 10,000 active", "MiB", memory);
}

/// The node's CPU time for one more activation, while all earlier entities stay active.
void measure_active(Bench& bench, const std::string& name, const MakePlace& make) {
  constexpr std::array<std::uint64_t, 5> kSizes{10'000, 30'000, 100'000, 300'000, 1'000'000};
  std::array<std::vector<double>, kSizes.size()> costs;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    const StoredBank bank(make, bench.amount(kSizes.back()));
    auto cluster = bank.start();
    for (std::uint64_t step = 0, active = 0; step < kSizes.size(); ++step) {
      const auto count = bench.amount(kSizes.at(step)) - active;
      const auto done = bank.activate(cluster, active, count);
      active += count;
      if (done.at("active") < active - std::min(active, kEntityCalls))  // the status can lag
        throw std::runtime_error(
            fmt::format("only {} of {} entities are active", done.at("active").dump(), active));
      costs.at(step).push_back(done.at("cpu_us").get<double>() / static_cast<double>(count));
    }
  }
  const auto floor = median(costs.front());
  for (std::size_t step = 0; step < kSizes.size(); ++step)
    bench.report().add({fmt::format("CPU of an activation, up to {} active entities, {}",
                                    bench.amount(kSizes.at(step)), name),
                        "us", Better::lower, costs.at(step), 2 * floor, floor, "floor: the first size"});
}

void measure_waking(Bench& bench, const std::string& name, const MakePlace& make) {
  const auto place = make();
  const auto milliseconds = [&](std::uint64_t entries) {
    Cluster cluster(1, {}, place->store(), "shelves");
    const double ms = cluster.node(0).ask({{"do", "shelves"}, {"count", 600}, {"entries", entries}}).at("ms");
    cluster.node(0).ask({{"do", "leave"}});
    return ms;
  };
  milliseconds(1);
  std::vector<double> samples(bench.options().runs);
  for (auto& sample : samples) sample = milliseconds(0);
  bench.report().add({"waking 600 entities that have a table, " + name, "ms", Better::lower, samples});
}

void measure_distant(Bench& bench) {
  const auto& database = bench.options().postgresql;
  if (database.empty()) return;
  const DistantServer server(Connection(database).socket(), std::chrono::milliseconds(5));
  const auto make = [&] {
    return postgresql_place(fmt::format("{}{}host=127.0.0.1&port={}", database,
                                        database.find('?') == std::string::npos ? '?' : '&', server.port()));
  };
  const std::string name = "PostgreSQL at 5 ms";
  measure_transfers(bench, name, make, bench.amount(100'000));
  measure_activations(bench, name, make);
  measure_waking(bench, name, make);
}

}  // namespace

void add_entity_cases(std::vector<Case>& cases) {
  add_for_each_store(cases, "entities", true, measure_rates);
  add_for_each_store(cases, "keys-views", true, measure_keys_and_views);
  add_for_each_store(cases, "subscription", true, measure_subscription);
  cases.push_back({"distant", true, measure_distant});
  add_for_each_store(cases, "dormant", false, measure_stored);
  add_for_each_store(cases, "active", false, measure_active);
}

}  // namespace processhub::hub_bench
