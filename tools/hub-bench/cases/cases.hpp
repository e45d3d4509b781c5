// What can be measured. Every case makes its own cluster, adds its rows to the report, and leaves nothing
// behind.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "processhub/worker.hpp"
#include "tools/hub-bench/floors/plain_database.hpp"
#include "tools/hub-bench/measure/report.hpp"

namespace processhub::hub_bench {

struct Options {
  bool quick = false;
  std::uint32_t runs = 5;
  std::string postgresql{};  ///< a database in which a store may be made; empty: none
};

/// Medians of raw ZeroMQ in this run.
struct Floors {
  double round_trip_us = 0;
  double calls_per_s = 0;   ///< 1,000 in flight, 100 of them in one ZeroMQ message
  double single_per_s = 0;  ///< 1,000 in flight, each in a message of its own
  double casts_per_s = 0;
};

class Bench {
 public:
  explicit Bench(Options options) : options_(options) {}
  const Options& options() const { return options_; }
  Results& report() { return report_; }
  /// Measured once, when first asked for.
  const Floors& floors();
  /// `full`, or a tenth with --quick.
  std::uint64_t amount(std::uint64_t full) const { return options_.quick ? full / 10 : full; }

 private:
  Options options_;
  Results report_{};
  std::optional<Floors> floors_{};
};

struct Case {
  std::string name{};
  bool in_quick = true;
  std::function<void(Bench&)> run{};
};

std::vector<Case> all_cases();

using MakePlace = std::function<std::unique_ptr<StorePlace>()>;
/// Adds NAME-sqlite and NAME-postgresql. `measure` gets the name of the store.
void add_for_each_store(std::vector<Case>& cases, const std::string& name, bool in_quick,
                        void (*measure)(Bench&, const std::string&, const MakePlace&));

// One file each adds its own.
void add_children_cases(std::vector<Case>& cases);
void add_change_cases(std::vector<Case>& cases);
void add_curve_cases(std::vector<Case>& cases);
void add_durable_cases(std::vector<Case>& cases);
void add_entity_cases(std::vector<Case>& cases);
void add_fairness_cases(std::vector<Case>& cases);
void add_growth_cases(std::vector<Case>& cases);
void add_host_cases(std::vector<Case>& cases);
void add_message_cases(std::vector<Case>& cases);
void add_overload_cases(std::vector<Case>& cases);
void add_topic_cases(std::vector<Case>& cases);
void add_watch_cases(std::vector<Case>& cases);
void add_workflow_cases(std::vector<Case>& cases);

/// What this program runs when it is started as a host.
WorkerTypes hosted_types();

Floors measure_floors(const Options& options);

/// With --peers, instead of the cases.
void measure_peers(Bench& bench);

struct PeerProgram {
  std::string name{};
  std::vector<std::string> command{};
};
/// The part of measure_peers() for systems with topics.
void measure_deliveries(Bench& bench, const std::vector<PeerProgram>& systems);

}  // namespace processhub::hub_bench
