// The verbs that show what the workers of a node are, and which of them cause its load.
#include <algorithm>
#include <map>

#include "core/api/schemas.hpp"
#include "core/runtime/admin/admin_verbs.hpp"
#include "core/runtime/executors/thread_executor.hpp"

namespace processhub::runtime::insight {

namespace {

using WorkerUsage = WorkerProfile::Usage;

double in_ms(std::chrono::nanoseconds time) {
  return std::chrono::duration<double, std::milli>(time).count();
}

Json host_json(const HostInfo& host) {
  Json out = {{"type", host.type},         {"child", host.child},
              {"pid", host.pid},           {"workers", host.workers},
              {"memory", host.memory},     {"memory_limit", host.memory_limit},
              {"restarts", host.restarts}, {"last_death", host.last_death}};
  if (host.restarts != 0)
    out["last_death_ms"] = (std::chrono::steady_clock::now() - host.died_at) / std::chrono::milliseconds(1);
  if (host.is_late) out["start_error"] = host.start_error;
  if (!host.replaced_file.empty()) out["replaced_file"] = host.replaced_file;
  if (!host.running.empty()) out["running"] = {{"child", host.running}, {"ms", in_ms(host.running_for)}};
  if (const auto& blocked = host.blocked; blocked.threads != 0)
    out["blocked"] = {{"child", blocked.child},
                      {"threads", blocked.threads},
                      {"ms", in_ms(std::chrono::steady_clock::now() - blocked.since)}};
  return out;
}

Json usage_json(const WorkerUsage& usage) {
  Json out{{"type", usage.type},
           {"cpu_ms", in_ms(usage.cpu)},
           {"messages", usage.messages},
           {"mailbox", usage.waiting}};
  if (!usage.id.empty()) out["child"] = usage.id;
  if (usage.state_bytes) out["state_bytes"] = *usage.state_bytes;
  return out;
}

Json usage_by_type(const std::vector<WorkerUsage>& workers) {
  std::map<std::string, WorkerUsage> types;
  for (const auto& worker : workers) {
    auto& sum = types[worker.type];
    sum.type = worker.type;
    sum.cpu += worker.cpu;
    sum.messages += worker.messages;
    sum.waiting += worker.waiting;
    if (worker.state_bytes) sum.state_bytes = sum.state_bytes.value_or(0) + *worker.state_bytes;
  }
  auto out = Json::array();
  for (const auto& [name, sum] : types) out.push_back(usage_json(sum));
  return out;
}

const WorkerHost& workers_of(const AdminAsked& r) {
  if (r.hub.workers() == nullptr) throw BadRequest("this node has no workers");
  return *r.hub.workers();
}

}  // namespace

Json troubles_of_workers(const AdminHub& hub) {
  Json out{{"stuck_workers", Json::array()}, {"hosts", Json::array()}, {"failures", Json::array()}};
  for (const auto& one : hub.recent_failures())
    out["failures"].push_back({{"of", one.of},
                               {"name", one.name},
                               {"failures", one.failures},
                               {"faults", one.faults},
                               {"attempts", one.attempts},
                               {"ago_ms", one.ago / std::chrono::milliseconds(1)},
                               {"lasted_ms", one.lasted / std::chrono::milliseconds(1)},
                               {"commonest", one.commonest}});
  if (hub.workers() == nullptr) return out;
  auto& threads = hub.workers()->threads();
  for (const auto& one : threads.stuck())
    out["stuck_workers"].push_back(
        {{"id", one.id}, {"ms", one.took / std::chrono::milliseconds(1)}, {"inline", one.is_inline}});
  for (const auto& host : threads.hosts().list()) out["hosts"].push_back(host_json(host));
  return out;
}

Json handlers_by_type(const AdminHub& hub) {
  auto out = Json::object();
  for (const auto& name :
       hub.worker_types() != nullptr ? hub.worker_types()->names() : std::vector<std::string>()) {
    auto& messages = out[name] = Json::array();
    for (const auto& handler : hub.worker_class(name)->handlers)
      if (!has_system_prefix(handler.name)) messages.push_back(handler.name);
  }
  return out;
}

void types(AdminAsked& r) {
  r.args.done();
  auto out = Json::array();
  for (const auto& name :
       r.hub.worker_types() != nullptr ? r.hub.worker_types()->names() : std::vector<std::string>())
    out.emplace_back(describe_type(*r.hub.worker_class(name)))["entity"] = r.is_entity(name + "/key");
  r.ok(out);
}

void hot_begin(AdminAsked& r) {
  const auto watcher = r.args.number_or("watcher", 0);
  const bool measures_states = r.args.flag_or("measure_states", false);
  r.args.done();
  const auto& workers = workers_of(r);
  r.ok({{"is_open", workers.threads().profile().open_window(workers.engine(), watcher, measures_states)}});
}

void hot(AdminAsked& r) {
  const auto watcher = r.args.number_or("watcher", 0);
  const auto by = r.args.text_or("by", "cpu");
  const auto most = r.args.page_size();
  r.args.done();
  if (by != "cpu" && by != "messages" && by != "mailbox" && by != "state")
    r.args.refuse("by", "must be cpu, messages, mailbox or state");
  auto window = workers_of(r).threads().profile().close_window(workers_of(r).engine(), watcher);
  const auto heat = [key = by == "cpu"        ? 0U
                           : by == "messages" ? 1U
                           : by == "mailbox"  ? 2U
                                              : 3U](const WorkerUsage& one) {
    return std::array{static_cast<std::uint64_t>(one.cpu.count()), one.messages, one.waiting,
                      one.state_bytes.value_or(0)}
        .at(key);
  };
  Json out{{"window_ms", in_ms(window.length)},
           {"types", usage_by_type(window.workers)},
           {"children", Json::array()}};
  auto& all = window.workers;
  const auto shown = std::span(all).first(std::min<std::size_t>(most, all.size()));
  std::ranges::partial_sort(all, all.begin() + std::ssize(shown), std::greater(), heat);
  for (const auto& one : shown) out["children"].push_back(usage_json(one));
  r.ok(out);
}

void flows(AdminAsked& r) {
  constexpr std::array kWays{"to_type", "to_tag", "to_topic", "from_topic", "handled"};
  r.args.done();
  const auto type_of = [&r](const std::string& id) {
    const auto child = r.hub.lookup(id);
    return child ? child->spec.type : std::string(entity_type_in(id));
  };
  Json out{{"flows", Json::array()}};
  for (const auto& [edge, count] :
       r.hub.workers() != nullptr ? (*r.hub.workers())->flows().read(type_of) : FlowSampler::Counts()) {
    const auto& [way, type, other] = edge;
    out["flows"].push_back({{"way", kWays.at(static_cast<std::size_t>(way))},
                            {"type", type},
                            {"other", storable_text(other)},
                            {"count", count}});
  }
  r.ok(out);
}

void slow(AdminAsked& r) {
  r.args.done();
  const auto now = boot_now();
  auto out = Json::array();
  for (const auto& call : workers_of(r)->slow_calls().read(now)) {
    auto& row = out.emplace_back(Json{{"child", call.child},
                                      {"type", call.type},
                                      {"message", call.message},
                                      {"ago_ms", (now - call.ended) / std::chrono::milliseconds(1)},
                                      {"total_ms", in_ms(call.times.total())},
                                      {"handler_ms", in_ms(call.times.handler)}});
    if (call.times.mailbox) row["mailbox_ms"] = in_ms(*call.times.mailbox);
    if (call.times.store) row["store_ms"] = in_ms(*call.times.store);
    if (!call.error.empty()) row["error"] = call.error;
    if (call.trace) row["trace"] = call.trace.str();
  }
  r.ok(out);
}

}  // namespace processhub::runtime::insight
