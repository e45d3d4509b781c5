// The contract of docs/concepts/guarantees.md for topics: accepted = delivered + reported as missed.
#include <fmt/format.h>

#include "tools/hub-sim/programs/audit/evidence.hpp"

namespace processhub::programs {

namespace {

using namespace std::chrono_literals;

/// One subscription's view of one publishing node and kind. Nodes of one name share it.
struct Account {
  std::vector<const Action*> owed{};  ///< and not delivered
  std::size_t undelivered = 0;        ///< also those that were not owed, or perhaps not accepted
  std::uint64_t least_reported = 0;
  std::uint64_t most_reported = 0;
  bool is_unbounded = false;
};
using Accounts = std::map<std::pair<std::string, bool>, Account>;

bool is_reliable(const Action& publication) { return !publication.step->has("lossy"); }

/// "A node that dies loses the publications that it has not sent yet. So does a node that leaves while it is
/// cut off."
bool may_die_with_publisher(const Evidence& e, const Action& publication) {
  return !e.is_calm && e.any("crash vanish leave full_stop", [&](const Action& end) {
    const bool is_earlier_leave = end.step->is("leave") && end.ended > publication.issued;
    return (end.node == publication.node || end.step->is("full_stop")) &&
           (end.issued > publication.issued || is_earlier_leave);
  });
}

/// "Lossy publications are owed only after two nodes have met", and reliable ones "at most 30 s back". Under
/// faults, they may meet only at the end.
bool may_precede_meeting(const Evidence& e, const Action& publication) {
  const auto is_open = [&](const Action& join) {
    return join.issued < publication.issued &&
           (!e.is_calm || publication.issued < join.issued + e.with_slack(1s));
  };
  const auto is_late = [&](const Action& one) { return one.issued > publication.issued + 20s; };
  return e.any("join full_stop", is_open) &&
         (!is_reliable(publication) ||
          (!e.is_calm && std::ranges::any_of(e.history.actions, [&](const Action& one) {
            return one.origin == nullptr && is_late(one);
          })));
}

bool is_owed(const Evidence& e, const Action& publication) {
  return e.released(publication) == Saved::yes && !may_die_with_publisher(e, publication) &&
         !may_precede_meeting(e, publication);
}

/// "A reliable report without a publisher stands for both kinds."
void add_report(Accounts& accounts, const Missed& loss, bool is_certain) {
  for (auto& [key, account] : accounts) {
    const auto& [publisher, reliable] = key;
    if (loss.publisher && loss.publisher.name() != publisher) continue;
    if (loss.reliable != reliable && (loss.publisher || !loss.reliable)) continue;
    account.most_reported += loss.count;
    if (loss.exact && is_certain) account.least_reported += loss.count;
    account.is_unbounded = account.is_unbounded || loss.count == 0;
  }
}

/// "A graceful stop loses no reliable publication", unless `drain_timeout` passes. Without a fault, no buffer
/// is full.
bool is_lossless(const Evidence& e) {
  return e.is_calm && !e.any("leave", [](const Action& leave) { return leave.error.has_value(); });
}

void settle(const Accounts& accounts, const std::string& subscriber, bool may_count_twice, bool may_lose) {
  for (const auto& [key, account] : accounts) {
    if (!may_lose && key.second && !account.owed.empty())
      require(false, "nothing_reliable_is_lost", subscriber, " lacks ", *account.owed.front());
    if (!account.is_unbounded && account.owed.size() > account.most_reported)
      require(false, "loss_is_reported", subscriber, " lacks ", *account.owed.front(),
              fmt::format(": {} are lost, and {} reported", account.owed.size(), account.most_reported));
    require(may_count_twice || account.least_reported <= account.undelivered, "report_is_true", subscriber,
            fmt::format(" has reports of {} publications of {}, but lacks {}", account.least_reported,
                        key.first, account.undelivered));
  }
}

// -- workers

bool keeps_subscription(const Evidence& e, int worker) {
  const auto unsubscribes = [&](const Action& one) { return one.worker == worker; };
  // "An entity misses publications while it is dormant or moves".
  return e.worker(worker).has("subscribes") && !e.recorder.is_entity(worker) &&
         !e.any("unsubscribe", unsubscribes);
}

/// Such a message is a dead letter, which is no loss of the subscription: "the handler is transactional and
/// the child is not durable".
bool is_refused(const Evidence& e, const Action& publication, int worker) {
  return mark_of(*publication.step) == "transactional" && !e.remainders[worker].is_durable;
}

/// Without a registry file, "Ordinary children are gone" with the last node that knew them.
bool may_be_gone(const Evidence& e, int worker, const Action& publication) {
  const auto& left = e.remainders[worker];
  return e.has_node_fault() && (!left.exists || e.history.action(left.child).ended > publication.issued);
}

void worker_is_notified(const Evidence& e, int worker) {
  // "A publication counts as delivered when its handler has begun", which a host that ends does not record.
  const auto& faults = e.recorder.program.root.part("faults");
  const bool may_end_in_handler =
      faults.has("host_crash") || faults.has("host_pipe_break") || faults.has("worker_hang");
  Accounts accounts;
  for (const auto* publication : e.actions("publish")) {
    auto& account = accounts[{publication->node, is_reliable(*publication)}];
    if (!e.runs_of(*publication, worker).empty()) continue;
    ++account.undelivered;
    if (!may_end_in_handler && is_owed(e, *publication) && !is_refused(e, *publication, worker) &&
        !may_be_gone(e, worker, *publication) &&
        e.is_steady(worker, publication->issued - e.with_slack(50ms)))
      account.owed.push_back(publication);
  }
  for (const auto& [loss, segment] : e.history.reports)
    if (const auto& object = *segment->run->object; object.worker == worker)
      add_report(accounts, loss, !object.is_durable || e.saved(*segment) == Saved::yes);
  // "Each instance of a replicated child has its own subscription", and so has each side of a partition. A
  // durable worker can lose a publication that it was to handle again.
  const bool may_count_twice = e.is_replicated || e.has_node_fault() || e.worker(worker).has("durable") ||
                               !e.is_steady(worker, kNotYet / 2) ||
                               std::ranges::any_of(e.history.objects, [&](const Object& one) {
                                 return one.worker == worker && one.child != e.remainders[worker].child;
                               });
  settle(accounts, "worker " + std::to_string(worker), may_count_twice, !is_lossless(e) || e.is_replicated);
}

/// Without a fault, an inexact report is allowed only for "lossy publications during a move", and for a new
/// replica.
void report_is_exact(const Evidence& e, const LossReport& report) {
  const auto& object = *report.segment->run->object;
  if (report.loss.exact || !report.loss.reliable || e.is_replicated || !keeps_subscription(e, object.worker))
    return;
  require(!e.is_steady(object.worker, object.began - e.with_slack(2s)), "report_is_exact", object,
          " gets an inexact report");
}

/// "The position goes with the state". So a state has the reliable publications of each node
/// once, and without a gap.
void state_has_each_once(const Evidence& e, const Object& object) {
  std::map<Number, int> counts;
  const auto count = [&](const Segment& segment) {
    if (const auto& run = *segment.run; run.script->is("publish") && run.segments.front() == segment.number)
      ++counts[run.cause];
  };
  for (const auto number : object.loaded) count(e.history.segment(number));
  for (const auto& segment : e.history.segments)
    if (segment.run->object == &object && segment.writes) count(segment);
  const auto is_notified = [&](const LossReport& one) {
    return one.loss.reliable && one.segment->run->object->worker == object.worker;
  };
  std::map<std::string, const Action*> gaps;  // by node, from its first publication in the state on
  for (const auto* publication : e.actions("publish")) {
    const auto times = counts[publication->number];
    require(times <= 1, "state_has_each_once", object, " has ", *publication, " twice");
    if (publication->origin != nullptr || !is_reliable(*publication) || !publication->has_succeeded())
      continue;
    const auto writes = [&](const Run* run) { return e.history.segment(run->segments.front()).writes; };
    if (const auto gap = gaps.find(publication->node); times == 0 && gap != gaps.end()) {
      if (std::ranges::any_of(e.runs_of(*publication, object.worker), writes)) gap->second = publication;
    } else if (times == 1 && gaps[publication->node] != nullptr) {
      require(std::ranges::any_of(e.history.reports, is_notified), "state_has_each_once", object, " lacks ",
              *gaps[publication->node]);
    }
  }
}

// -- programs and clients

/// Returns the publications that it has received, by their actions.
std::set<Number> arrive_in_order(const Listener& listener) {
  std::set<Number> delivered;
  std::map<std::pair<NodeId, bool>, std::uint64_t> orders;
  for (const auto& message : listener.messages) {
    require(std::exchange(orders[{message.publisher, message.reliable}], message.order) < message.order,
            "in_order", *listener.action, " gets a publication of ", message.publisher.str(),
            " late, or twice");
    if (message.topic == kTopic) delivered.insert(decode<Order>(message.body).value().action);
  }
  return delivered;
}

/// "A new subscription receives what is published from then on". That of a client begins when it has a node,
/// and is known to be in place only after its first publication.
void listener_is_notified(const Evidence& e, const Listener& listener) {
  const auto& listen = *listener.action;
  const auto delivered = arrive_in_order(listener);
  const bool is_client = listen.step->has("client");
  const auto ends = [&](const Action& end) {
    return (end.node == listen.node || end.step->is("full_stop")) &&
           (end.issued > listen.issued || end.step->is("leave"));
  };
  const bool lasts = is_client ? listener.is_connected : !e.any("crash vanish leave full_stop", ends);
  Accounts accounts;
  std::set<std::pair<std::string, bool>> begun;
  for (const auto* publication : e.actions("publish")) {
    const std::pair key(publication->node, is_reliable(*publication));
    auto& account = accounts[key];
    if (delivered.contains(publication->number)) {
      if (publication->origin == nullptr) begun.insert(key);
      continue;
    }
    ++account.undelivered;
    if (lasts && is_owed(e, *publication) && (!is_client || begun.contains(key)) &&
        publication->issued > listen.ended)
      account.owed.push_back(publication);
  }
  for (const auto& loss : listener.missed)
    if (loss.topic != kFloodTopic) add_report(accounts, loss, true);
  settle(accounts, describe(listen), false, !is_lossless(e));
}

/// "A durable entity that subscribes again gets one inexact report", before its first message.
void dormancy_is_reported(const Evidence& e, const Run& run) {
  const auto& object = *run.object;
  if (run.is_handler && object.child == 0 && object.is_durable && !object.loaded.empty() &&
      e.worker(object.worker).has("subscribes"))
    require(object.notified <= run.began, "dormancy_is_reported", run,
            " precedes the report of the dormancy");
}

}  // namespace

void audit_topics(const Evidence& e) {
  for (const auto& run : e.history.runs) dormancy_is_reported(e, run);
  if (e.actions("publish").empty()) return;
  for (int worker = 0; worker < std::ssize(e.remainders); ++worker)
    if (keeps_subscription(e, worker)) worker_is_notified(e, worker);
  for (const auto& listener : e.history.listeners) listener_is_notified(e, listener);
  if (!e.is_calm) return;
  for (const auto& report : e.history.reports) report_is_exact(e, report);
  for (const auto& object : e.history.objects)
    if (!object.is_durable && !object.loaded.empty() && keeps_subscription(e, object.worker))
      state_has_each_once(e, object);
}

}  // namespace processhub::programs
