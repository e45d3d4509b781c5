#include "tools/hub-sim/bank/office.hpp"

#include <fmt/format.h>

#include <deque>

#include "core/api/sending.hpp"

namespace processhub::sim::bank {

namespace {

constexpr int kClerks = 3;
constexpr Duration kClerkTimeout = std::chrono::seconds(30);

template <class M>
const Operation& ask_clerk(SimCluster& cluster, const std::string& asker, const std::string& id) {
  return cluster.call(asker, id, std::string(message_name<M>()), encode(M{}), kClerkTimeout);
}

/// Nothing: a violation has been reported.
std::optional<Bonuses> await_count(SimCluster& cluster, const Operation& count) {
  if (!cluster.run_until([&] { return count.done(); }, 2 * kClerkTimeout)) return std::nullopt;
  if (!count.error) return decode<Bonuses>(count.answer).value();
  cluster.report("I19", count.ids.front() + " does not answer at rest: " + count.error->message);
  return std::nullopt;
}

void check_progress(SimCluster& cluster, const std::string& node) {
  constexpr int kCalls = 60;
  std::deque<const Operation*> open;
  for (int call = 0; call < kCalls; ++call) {
    if (call == 1) ask_clerk<Promise>(cluster, node, "clerk/busy");
    while (open.size() < 12) open.push_back(&ask_clerk<Count>(cluster, node, "clerk/busy"));
    const auto count = await_count(cluster, *open.front());
    open.pop_front();
    if (!count || count->paid == 2) return;
  }
  cluster.report("I23", fmt::format("{} calls have overtaken a sent message or a reminder", kCalls));
}

}  // namespace

WorkerTypes Office::with_clerks(WorkerTypes types, bool is_new, std::chrono::milliseconds idle) {
  const EntityOptions options{.durable = true, .idle = idle};
  if (is_new) return types.entity<Clerk<NewFile>>("clerk", options);
  return types.entity<Clerk<OldFile>>("clerk", options);
}

void Office::work(SimCluster& cluster, const std::string& asker, Rng& rng) {
  const auto clerk = fmt::format("clerk/{}", rng.below(kClerks));
  if (rng.chance(0.3)) ask_clerk<Promise>(cluster, asker, clerk);
  if (!rng.chance(0.2)) return;
  const auto id = fmt::format("clerk/closed-{}", closings_.size());
  const auto envelope = encode(envelope_of(message_name<Close>(), encode(Close{}), {}));
  closings_.push_back(rng.chance(0.5)
                          ? &ask_clerk<Close>(cluster, asker, id)
                          : &cluster.call(asker, id, std::string(kSendMessage), envelope, kClerkTimeout));
}

void Office::check(SimCluster& cluster, bool store_went_back) const {
  const auto& rows = cluster.store()->referee.all_entities();
  for (const auto* closing : closings_) {
    const auto row = rows.find(closing->ids.front());
    if (!store_went_back && closing->ok() && row != rows.end() && row->second.empty_since == 0)
      return cluster.report("I22", row->first + " was stopped by its only message, and is stored");
  }
  const auto node = cluster.running_nodes().front()->name();
  for (int number = 0; number < kClerks; ++number) {
    const auto id = fmt::format("clerk/{}", number);
    const auto count = await_count(cluster, ask_clerk<Count>(cluster, node, id));
    if (!count) return;
    if (count->paid != count->promised)
      return cluster.report(
          "I25", fmt::format("{} has promised {} bonuses and paid {}", id, count->promised, count->paid));
  }
  check_progress(cluster, node);
}

}  // namespace processhub::sim::bank
