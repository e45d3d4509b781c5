#include "transport/sim/engine/native_crashes.hpp"

#include <algorithm>

#include <fmt/format.h>

#include "core/protocol/wire/crash_publication.hpp"

namespace processhub::sim {

using namespace protocol;

NativeCrashes::NativeCrashes(SimCluster& cluster)
    : cluster_(cluster), rng_(cluster.seed() ^ 0x5E6FA017C0DEULL) {
  cluster.observe(*this);
}

void NativeCrashes::on_effect(const SimNode& node, const Effect& effect) {
  if (const auto* start = get_if<effect::StartWorker>(&effect)) {
    if (start->hosted) return;  // its crashes end no node
    workers_[{node.id(), start->serial}] = start->spec;
    if (start->spec->spec.kind->tag != kTag) return;
    if (rng_.chance(0.5)) return crash_later(Duration(0), node.id(), start->serial, "the constructor");
    crash_later(rng_.between(std::chrono::milliseconds(1), std::chrono::milliseconds(500)), node.id(),
                start->serial, "a timer");
  } else if (const auto* stop = get_if<effect::StopWorker>(&effect)) {
    workers_.erase({node.id(), stop->serial});
  } else if (const auto* post = get_if<effect::Post>(&effect);
             post != nullptr && post->message.message == kMessage) {
    crash_later(Duration(0), node.id(), post->serial, "a handler");
  }
}

void NativeCrashes::on_event(const SimNode& node, const Event& event) {
  if (const auto* down = get_if<event::WorkerDown>(&event)) workers_.erase({node.id(), down->serial});
  const auto* report = get_if<event::CrashReported>(&event);
  if (report == nullptr) return;
  std::ranges::find(crashes_, report->mark.node, &NativeCrash::node)
      ->informed.emplace(node.id(), cluster_.now());
}

void NativeCrashes::on_life(const SimNode& node) {
  // A dying node is only paused here, and a scenario may resume all paused nodes.
  if (const auto id = node.id(); node.life() == NodeLife::up && dying_.contains(id))
    cluster_.scheduler().after(Duration(0), [=, this] { report_and_die(id); });
  if (!node.running() || !booted_.insert(node.id()).second || node.notes() == nullptr) return;
  for (auto& crash : crashes_)
    if (crash.stored_in == node.notes()) crash.informed.emplace(node.id(), cluster_.now());
}

void NativeCrashes::crash_later(Duration delay, NodeId node, std::uint64_t serial, const char* place) {
  cluster_.scheduler().after(delay, [=, this] { crash(node, serial, place); });
}

void NativeCrashes::crash(NodeId node, std::uint64_t serial, const char* place) {
  const auto worker = workers_.find({node, serial});
  const auto* process = cluster_.find(node);
  if (ended_ || worker == workers_.end() || process == nullptr || process->life() != NodeLife::up) return;
  const auto& spec = worker->second->spec;
  const auto now = cluster_.now();
  cluster_.note(fmt::format("{} crashes {} in {}", spec.id, node.str(), place));
  dying_[node] = {node,      spec.id, spec_fingerprint(*spec.kind),
                  "SIGSEGV", place,   static_cast<std::uint64_t>(now.count())};
  dying_[node].uid = worker->second->uid;
  if (process->config().on_native_crash == "isolate") dying_[node].isolated_type = spec.kind->type;
  crashes_.push_back({spec.id, node, now, dying_[node].spec});
  publish(*process, dying_[node]);
  cluster_.pause(node.name());
  start_reporter(node);
}

void NativeCrashes::publish(const SimNode& process, const CrashMark& mark) {
  Bytes frame;
  write_crash_publication(
      frame, process.config().hub_id,
      {mark.node, mark.child, mark.spec, mark.cause, mark.place, mark.time_us, mark.isolated_type, mark.uid});
  cluster_.network().publish(process.host(), std::move(frame));
}

void NativeCrashes::start_reporter(NodeId node) {
  using std::chrono::milliseconds;
  constexpr milliseconds kNodeLimit{10'000};
  if (rng_.chance(reporter_faults_.hang)) {
    cluster_.scheduler().after(kNodeLimit, [=, this] {
      if (dying_.erase(node) != 0 && cluster_.find(node) != nullptr) cluster_.crash(node.name());
    });
    return;
  }
  const auto latest = rng_.chance(reporter_faults_.late) ? kNodeLimit : milliseconds(125);
  cluster_.scheduler().after(rng_.between(milliseconds(25), latest), [=, this] { report_and_die(node); });
}

void NativeCrashes::report_and_die(NodeId node) {
  const auto dying = dying_.extract(node);
  if (!dying || cluster_.find(node) == nullptr) return;  // killed meanwhile, with its reporter
  const auto& process = cluster_.node(node.name());
  const auto& network = cluster_.network();
  for (const auto member : process.believed_up()) {
    const auto* peer = cluster_.find(member);
    if (peer != nullptr && peer->life() == NodeLife::up && !network.is_cut(process.host(), peer->host()) &&
        !network.is_cut(peer->host(), process.host()))
      cluster_.node(member.name()).submit(event::CrashReported{dying.mapped()});
  }
  if (auto* notes = process.notes(); notes != nullptr && notes->reached_by(node.name())) {
    notes->referee.judge(dying.mapped().note(), cluster_.now());
    std::ranges::find(crashes_, node, &NativeCrash::node)->stored_in = notes;
  }
  cluster_.crash(node.name());
}

void NativeCrashes::end() {
  ended_ = true;
  while (!dying_.empty()) report_and_die(dying_.begin()->first);
}

}  // namespace processhub::sim
