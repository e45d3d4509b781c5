#include <algorithm>
#include <chrono>

#include "core/runtime/admin/admin_json.hpp"
#include "core/runtime/admin/admin_messages.hpp"
#include "core/runtime/admin/admin_verbs.hpp"

namespace processhub::runtime {

namespace {

std::int64_t in_ms(Duration time) {
  return std::max<std::int64_t>(0, std::chrono::duration_cast<std::chrono::milliseconds>(time).count());
}

Json json_list(const auto& items, auto json_of_item) {
  Json out = Json::array();
  for (const auto& item : items) out.push_back(json_of_item(item));
  return out;
}

Json peer_json(const protocol::PeerInfo& peer) {
  return {{"name", std::string(peer.id.name())},
          {"incarnation", peer.id.incarnation()},
          {"state", peer.state},
          {"agrees", peer.agrees},
          {"current", peer.current},
          {"silent_ms", in_ms(peer.silent)},
          {"table_digest", hex16(peer.table_digest)},
          {"spec_digest", hex16(peer.spec_digest)},
          {"publisher", peer.publisher}};
}

Json link_json(const protocol::LinkInfo& link) {
  return {{"peer", std::string(link.peer.name())},
          {"incarnation", link.peer.incarnation()},
          {"endpoint", link.endpoint},
          {"link", link.link},
          {"session", link.session},
          {"refused", link.refused},
          {"relayed", link.relayed},
          {"down_ms", in_ms(link.without_session)},
          {"queued_control", link.queued_control},
          {"queued_data", link.queued_data},
          {"resends", link.resends},
          {"sent_control", link.sent_control},
          {"sent_data", link.sent_data},
          {"received_control", link.received_control},
          {"received_data", link.received_data}};
}

Json entities_json(const protocol::EntityReport& entities) {
  Json out{{"active", entities.active}, {"store_format", entities.store_format}};
  if (const auto& stored = entities.stored)
    out.update({{"stored", stored->entities},
                {"messages", stored->messages},
                {"delayed", stored->delayed},
                {"oldest_ms", stored->oldest_age / 1'000},
                {"dead_letters", stored->dead_letters}});
  return out;
}

Json section_json(const protocol::DifferingSection& section) {
  return {{"id", section.id}, {"hash", std::to_string(section.hash)}, {"declarers", section.declarers}};
}

Json concern_json(const protocol::Concern& one) {
  return {{"check", one.check},
          {"severity", one.critical ? "critical" : "warning"},
          {"text", one.text},
          {"advice", one.advice}};
}

Json candidate_json(const protocol::CandidateInfo& one) {
  Json out{{"node", one.node}, {"why", one.why}, {"unable", one.unable}};
  if (one.score) out["score"] = *one.score;
  return out;
}

const char* kind_text(ConnectionInfo::Kind kind) {
  switch (kind) {
    case ConnectionInfo::Kind::link:
      return "link";
    case ConnectionInfo::Kind::subscription:
      return "subscription";
    case ConnectionInfo::Kind::incoming:
      return "incoming";
    case ConnectionInfo::Kind::subscriber:
      return "subscriber";
  }
  return "?";
}

}  // namespace

Json to_json(const std::vector<ConnectionInfo>& connections) {
  return json_list(connections, [](const auto& one) {
    return Json{{"kind", kind_text(one.kind)},
                {"link", one.link},
                {"endpoint", one.endpoint},
                {"up", one.up},
                {"connected", one.connected},
                {"retried", one.retried},
                {"lost", one.lost},
                {"failed", one.failed},
                {"problem", one.problem},
                {"problem_ms", one.problem_age.count()},
                {"unread", one.unread},
                {"confirmed", one.confirmed}};
  });
}

Json to_json(const std::vector<protocol::MoveInfo>& moves) {
  return json_list(moves, [](const auto& move) {
    return Json{{"id", move.id},
                {"from", std::string(move.from.name())},
                {"to", std::string(move.to.name())},
                {"phase", move.phase},
                {"age_ms", in_ms(move.age)}};
  });
}

Json to_json(const protocol::MoveTotals& totals) {
  return {{"done", totals.done},
          {"under_way", totals.under_way},
          {"waiting", totals.waiting},
          {"took_ms", in_ms(totals.took)},
          {"rest_ms", in_ms(totals.rest)}};
}

Json to_json(const protocol::CrashMark& mark) {
  return {{"child", mark.child},     {"node", std::string(mark.node.name())},
          {"cause", mark.cause},     {"place", mark.place},
          {"time_us", mark.time_us}, {"text", mark.text()},
          {"stack", mark.stack}};
}

Json to_json(const protocol::Report& report) {
  Json crashes = Json::array();
  Json isolated = Json::array();
  for (const auto& mark : report.crashes) {
    auto& crash = (mark.holds_child() ? crashes : isolated).emplace_back(to_json(mark));
    if (!mark.holds_child()) crash["type"] = mark.isolated_type;
  }
  const auto& troubled = report.troubled;
  auto locks = json_list(report.locks, [](const auto& lock) {
    return Json{{"holder", lock.holder},   {"reason", lock.reason},     {"level", lock.level},
                {"discard", lock.discard}, {"age_ms", in_ms(lock.age)}, {"token", lock.token}};
  });
  auto waiting = json_list(report.waiting, [](const auto& wait) {
    return Json{{"priority", wait.priority}, {"count", wait.count}, {"oldest_ms", in_ms(wait.oldest)}};
  });
  return {{"level", report.level},
          {"locks", std::move(locks)},
          {"waiting", std::move(waiting)},
          {"moves", to_json(report.moves)},
          {"peers", json_list(report.peers, peer_json)},
          {"links", json_list(report.links, link_json)},
          {"view_digest", hex16(report.view_digest)},
          {"spec_digest", hex16(report.spec_digest)},
          {"table_digest", hex16(report.table_digest)},
          {"agreed", report.agreed},
          {"settled", report.settled},
          {"loading", report.loading},
          {"counted", report.counted},
          {"votes", report.votes},
          {"frozen", report.moves_held},
          {"drained", report.drained},
          {"drained_ms", in_ms(report.drained_for)},
          {"failed_children", {{"count", troubled.failed.count}, {"one", troubled.failed.one}}},
          {"children_nowhere", {{"count", troubled.nowhere.count}, {"one", troubled.nowhere.one}}},
          {"children_twice", {{"count", troubled.twice.count}, {"one", troubled.twice.one}}},
          {"children_unmade",
           {{"count", troubled.unmade.count}, {"one", troubled.unmade.one}, {"type", troubled.lacks}}},
          {"entities", entities_json(report.entities)},
          {"concerns", json_list(report.concerns, concern_json)},
          {"isolated_types", std::move(isolated)},
          {"native_crashes", std::move(crashes)},
          {"file_changes",
           {{"changed", report.file_changes.changed.first},
            {"changed_count", report.file_changes.changed.count},
            {"removed", report.file_changes.removed.first},
            {"removed_count", report.file_changes.removed.count},
            {"spared", report.file_changes.spared.first},
            {"spared_count", report.file_changes.spared.count},
            {"sections", json_list(report.file_changes.sections, section_json)}}},
          {"options", report.options},
          {"store", report.store}};
}

Json to_json(const protocol::ChildReport& child) {
  Json out{{"known", child.known}};
  if (!child.known) return out;
  out.update({{"uid", child.uid},
              {"origin", child.origin},
              {"first", child.first},
              {"owners", child.owners},
              {"distribution", child.distribution},
              {"candidates", json_list(child.candidates, candidate_json)},
              {"wish", child.wish},
              {"epoch", child.epoch},
              {"failure", child.failure},
              {"waits", child.waits}});
  return out;
}

Json to_json(const Metrics& metrics) {
  Json all = Json::object();
  for (const auto& metric : metrics.all) {
    Json series = Json::array();
    for (const auto& one : metric.series) {
      Json labels = Json::object();
      for (const auto& [name, value] : one.labels) labels[name] = value;
      Json out{{"labels", std::move(labels)}, {"value", one.value}};
      if (metric.kind == MetricKind::histogram) {
        out["bounds"] = one.bounds;
        out["buckets"] = one.buckets;
      }
      series.push_back(std::move(out));
    }
    all[metric.name] = {{"kind", std::string(to_string(metric.kind))}, {"series", std::move(series)}};
  }
  return {{"node", std::string(metrics.node.name())},
          {"hub", metrics.hub_id},
          {"fullest_mailbox", metrics.fullest},
          {"metrics", std::move(all)}};
}

Json to_json(const Journal::Read& read) {
  auto entries = json_list(read.entries, [](const auto& entry) {
    return Json{{"number", entry.number},
                {"time_us", entry.time_us},
                {"part", std::string(to_string(entry.part))},
                {"level", std::string(to_string(entry.level))},
                {"text", entry.text},
                {"children", entry.ids}};
  });
  return {{"events", std::move(entries)}, {"missed", read.missed}, {"last", read.last}};
}

Json to_json(const Tap::Read& read) {
  Json messages = Json::array();
  for (const auto& m : read.entries) {
    messages.push_back({m.time_us, std::string(protocol::to_string(m.hop)), m.kind, m.peer, m.child,
                        m.message, m.topic, m.token, m.trace, m.size,
                        Json::binary({m.body.begin(), m.body.end()}), m.sender});
  }
  return {{"messages", std::move(messages)}, {"dropped", read.dropped}};
}

namespace {

bool is_shown_as(const Json& value, const Json& shown) {
  if (shown == kMasked) return true;
  if (!value.is_structured() || value.type() != shown.type()) return value == shown;
  if (value.is_array())
    return std::equal(value.begin(), value.end(), shown.begin(), shown.end(), is_shown_as);
  for (const auto& [key, member] : value.items())
    if (!shown.contains(key) || !is_shown_as(member, shown[key])) return false;
  return value.size() == shown.size();
}

}  // namespace

bool runs_as(const ChildSpec& spec, const Bytes& looked_up) {
  auto ours = to_json_with_spec({.spec = spec});
  mask(ours, {});
  const auto theirs = json_of(looked_up);
  const auto fits = [&](const char* part) {
    return !theirs.contains(part) || is_shown_as(ours[part], theirs[part]);  // an earlier version tells less
  };
  return fits("spec") && (spec.metadata.empty() || fits("metadata"));
}

}  // namespace processhub::runtime
