#include "transport/sim/node/sim_client.hpp"

#include <algorithm>
#include <utility>

#include "processhub/message.hpp"

namespace processhub::sim {

namespace {

using protocol::kCastPatience;

struct MemberLine {
  std::string name{};
  std::uint64_t incarnation = 0;
  std::string endpoint{};
  bool stays = false;
  PROCESSHUB_FIELDS(name, incarnation, endpoint, stays)
};
struct MemberLines {
  std::vector<MemberLine> lines{};
  PROCESSHUB_FIELDS(lines)
};

std::vector<std::string> endpoints(const std::vector<std::string>& nodes) {
  std::vector<std::string> out;
  std::transform(nodes.begin(), nodes.end(), std::back_inserter(out),
                 [](const std::string& node) { return router_endpoint(node); });
  return out;
}

}  // namespace

Bytes members_for_client(const protocol::ClusterSnapshot& cluster) {
  MemberLines members;
  for (const auto& node : cluster.nodes) {
    const bool stays =
        node.state != NodeState::leaving && node.state != NodeState::left && node.state != NodeState::down;
    members.lines.push_back({std::string(node.id.name()), node.id.incarnation(), node.endpoint, stays});
  }
  return encode(members);
}

SimClient::SimClient(Scheduler& scheduler, SimNetwork& network, const std::string& name,
                     const std::vector<std::string>& nodes, Rng rng, bool one_node)
    : ClientDriver(NodeId::of(name, 1 + static_cast<std::uint64_t>(scheduler.now().count())),
                   {.nodes = endpoints(nodes), .one_node = one_node}),
      scheduler_(scheduler),
      network_(network),
      rng_(rng),
      host_(network.host(name)) {
  network_.attach(host_, [this](protocol::Event event) {
    inbox_.push_back(std::move(event));
    wake();
  });
  wake();
}

SimClient::~SimClient() { network_.detach(host_, SimNetwork::Detach::closed); }

void SimClient::publish(const PublishArgs& what) {
  static_cast<void>(tell({.kind = protocol::ClientRequest::Kind::admin,
                          .content = {"publish", encode(what)},
                          .deadline = now() + kCastPatience}));
}

void SimClient::subscribe(const std::vector<std::string>& patterns) {
  for (const auto id : std::exchange(subscriptions_, {})) topics().remove(id);
  for (const auto& pattern : patterns)
    subscriptions_.push_back(topics().add(
        pattern, [this](const TopicMessage& message) { heard_.push_back(message); },
        [this](const Missed& loss) { missed_.push_back(loss); }));
  static_cast<void>(
      tell({.kind = protocol::ClientRequest::Kind::subscribe, .deadline = now() + kCastPatience}));
}

void SimClient::wake() {
  if (std::exchange(turn_due_, true)) return;
  scheduler_.after(Duration(0), [this] { run_turn(); });
}

void SimClient::run_turn() {
  turn_due_ = false;
  if (has_ended()) return;
  for (auto& event : std::exchange(inbox_, {})) take(event);
  turn();
  has_ended() ? network_.detach(host_, SimNetwork::Detach::closed) : arm();
}

void SimClient::take(protocol::Event& event) {
  if (const auto* frame = get_if<protocol::event::LinkFrame>(&event))
    core().on_frame(scheduler_.now(), frame->link, frame->frame);
  if (const auto* down = get_if<protocol::event::LinkDown>(&event))
    core().on_down(scheduler_.now(), down->link, down->refused ? "refused" : "the connection was lost");
}

void SimClient::arm() {
  const auto due = next_deadline();
  if (due == kNever || due == alarm_at_) return;
  alarm_at_ = due;
  scheduler_.at(std::max(due, scheduler_.now()), [this, alarm = ++alarm_] {
    if (alarm != alarm_) return;
    alarm_at_ = kNever;
    wake();
  });
}

// -- what the core needs

Result<void> SimClient::connect(LinkId link, const std::string& endpoint) {
  network_.connect(host_, link, endpoint);
  return {};
}

void SimClient::disconnect(LinkId link) { network_.disconnect(host_, link); }

void SimClient::send(LinkId link, const Bytes& frame) { network_.send_link(host_, link, frame); }

std::optional<std::map<NodeId, protocol::ClientMember>> SimClient::read_members(const Bytes& answer) {
  const auto members = decode<MemberLines>(answer);
  if (!members) return {};
  std::map<NodeId, protocol::ClientMember> out;
  for (const auto& line : members->lines)
    out[NodeId::of(line.name, line.incarnation)] = {line.endpoint, line.stays};
  return out;
}

}  // namespace processhub::sim
