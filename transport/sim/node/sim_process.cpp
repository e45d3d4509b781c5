#include "transport/sim/node/sim_process.hpp"

namespace processhub::sim {

void SimClock::boot(Duration offset, double most_drift, Rng& rng) {
  offset_ = offset;
  drifts_since_ = scheduler_.now();
  const auto most = static_cast<std::int64_t>(most_drift * 1e6);
  drift_ = most == 0 ? 0 : rng.between(-most, most);
  jumped_ = false;
}

void SimClock::jump(Duration ahead) {
  offset_ += ahead;
  jumped_ = true;
}

Time SimClock::now() const {
  const auto now = scheduler_.now();
  return now + offset_ + (now - drifts_since_) * drift_ / 1'000'000;
}

Time SimClock::when(Time local) const {
  const auto undrifted = local - offset_;
  if (drift_ == 0 || undrifted <= drifts_since_) return undrifted;
  return drifts_since_ + (undrifted - drifts_since_) * 1'000'000 / (1'000'000 + drift_) + Duration(1);
}

std::string_view to_string(NodeLife life) {
  switch (life) {
    case NodeLife::up:
      return "up";
    case NodeLife::paused:
      return "paused";
    case NodeLife::crashed:
      return "crashed";
    case NodeLife::left:
      return "left";
    case NodeLife::terminated:
      return "terminated";
  }
  return "?";
}

void SimProcess::boot() {
  ++lives_;
  life_ = NodeLife::up;
  paused_total_ = {};
}

void SimProcess::pause() {
  life_ = NodeLife::paused;
  paused_since_ = scheduler_.now();
}

void SimProcess::resume() {
  paused_total_ = paused_for();
  life_ = NodeLife::up;
}

void SimProcess::end(NodeLife life) {
  paused_total_ = paused_for();
  life_ = life;
  ++lives_;
}

Duration SimProcess::paused_for() const {
  return life_ == NodeLife::paused ? paused_total_ + (scheduler_.now() - paused_since_) : paused_total_;
}

}  // namespace processhub::sim
