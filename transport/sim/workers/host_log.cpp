#include "transport/sim/workers/host_log.hpp"

#include <algorithm>
#include <vector>

namespace processhub::sim {

void HostLog::on_frame(const runtime::CellContext& worker, runtime::host::Frame frame) {
  const auto kind = frame.kind();
  if (kind == "welcome" || kind == "trace" || kind == "result") return;
  auto step = frame.number();
  const auto object = frame.number();
  if (kind == "create") activations_[object] = log_.find(worker.node(), worker.serial());
  const auto index = activations_.at(object);
  auto& activation = log_.activations[index];
  activation.unbegun.clear();
  batch_.clear();
  if (kind == "create") activation.host = has_died_ ? HostFate::unjudged : HostFate::alive;
  destroyed_ = kind == "destroy" ? std::optional(index) : std::nullopt;
  if (destroyed_) activations_.erase(object);
  if (kind != "messages") return;
  for (const auto& message : frame.next<std::vector<runtime::host::Message>>()) {
    if (const auto number = message_number(message.body.bytes); number != 0) {
      batch_[step] = {number, index, scheduler_.now()};
      activation.unbegun.push_back(number);
    }
    ++step;
  }
}

void HostLog::on_step_begun(std::uint64_t step) {
  const auto message = batch_.find(step);
  if (message == batch_.end()) return;
  log_.handled.push_back(message->second);
  std::erase(log_.activations[message->second.activation].unbegun, message->second.number);
}

/// The only child of a host may be blamed for any death, and any child for its third one without a culprit.
void HostLog::on_death(std::uint64_t culprit) {
  has_died_ = true;
  ++log_.host_deaths;
  if (destroyed_) {
    auto& activation = log_.activations[*destroyed_];
    activation.host = HostFate::unjudged;
    if (culprit == 0) ++log_.kills_seen[{activation.node, activation.id}];
  }
  const auto id_of = [this](const auto& entry) { return log_.activations[entry.second].id; };
  const bool is_shared =
      std::ranges::adjacent_find(activations_, std::not_equal_to(), id_of) != activations_.end();
  for (const auto& [object, index] : activations_) {
    auto& activation = log_.activations[index];
    const bool is_suspect =
        culprit != 0 ? object == culprit : ++log_.kills_seen[{activation.node, activation.id}] >= 3;
    activation.host = is_shared && !is_suspect ? HostFate::bystander : HostFate::unjudged;
  }
}

}  // namespace processhub::sim
