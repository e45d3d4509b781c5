// Each kind of durable work at multiples of the store's capacity.
#include <fmt/format.h>

#include <array>
#include <map>
#include <span>

#include "tools/hub-bench/cases/cases.hpp"
#include "tools/hub-bench/floors/plain_database.hpp"
#include "tools/hub-bench/floors/sql_connections.hpp"
#include "tools/hub-bench/nodes/cluster.hpp"

namespace processhub::hub_bench {
namespace {

/// So that the database is the limit on any machine, and the callers can outrun it tenfold.
void slow_down(Connection& db) {
  db.run(
      "CREATE FUNCTION slowly() RETURNS trigger LANGUAGE plpgsql AS "
      "'BEGIN IF random() < 0.25 THEN PERFORM pg_sleep(0.001); END IF; RETURN NULL; END'");
  db.run(
      "CREATE TRIGGER slowly AFTER INSERT OR UPDATE ON processhub_entities FOR EACH ROW EXECUTE FUNCTION "
      "slowly()");
}

struct Work {
  const char* name;
  const char* text;
};
constexpr std::array kWorks{Work{"new", "new entities"}, Work{"keyed", "keyed calls"},
                            Work{"transactional", "transactional handlers"}, Work{"hot", "one hot entity"},
                            Work{"workflows", "workflows"}};

void measure_overload(Bench& bench, const Work& work, int factor) {
  std::map<std::string, std::vector<double>> samples;
  for (std::uint32_t run = 0; run < bench.options().runs; ++run) {
    const auto place = postgresql_place(bench.options().postgresql);
    Cluster cluster(1, {}, place->store());
    Connection db(place->store());
    slow_down(db);
    const auto figures =
        cluster.node(0).ask({{"do", "overload"}, {"work", work.name}, {"factor", factor}, {"seconds", 15}});
    for (const auto& [name, figure] : figures.items()) samples[name].push_back(figure);
    samples["lost"].push_back(
        std::stod(db.run("SELECT coalesce(max(number) - 1, 1) FROM processhub_leases")));
  }
  const auto named = [&](const char* what) {
    return fmt::format("{} at {} times capacity, {}", what, factor, work.text);
  };
  const auto capacity = median(samples["capacity"]);
  auto& report = bench.report();
  report.add({named("answers"), "1/s", Better::higher, samples["rate"], 0.7 * capacity, capacity,
              "floor: a fixed number in flight"});
  report.add(
      {named("time to normal latency after the load"), "ms", Better::lower, samples["recovery_ms"], 2'000});
  report.add({named("peak memory"), "MiB", Better::lower, samples["mib"]});
  report.add({named("lost leases"), "", Better::lower, samples["lost"]});
}

}  // namespace

void add_overload_cases(std::vector<Case>& cases) {
  const auto add = [&](const std::string& name, const Work& work, int factor) {
    cases.push_back({name + std::to_string(factor), false, [work, factor](Bench& bench) {
                       if (!bench.options().postgresql.empty()) measure_overload(bench, work, factor);
                     }});
  };
  for (const int factor : {1, 2, 4, 10}) add("overload-", kWorks[0], factor);
  for (const auto& work : std::span(kWorks).subspan(1))
    for (const int factor : {4, 10}) add(fmt::format("overload-{}-", work.name), work, factor);
}

}  // namespace processhub::hub_bench
