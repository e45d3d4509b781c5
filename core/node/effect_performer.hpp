// Carries out what the core asks for, in order: network and workers at once, what users see (answers, hooks,
// events) only after the registry they will look into has been published. Loop thread only.
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "core/node/node_context.hpp"
#include "core/node/open_answers.hpp"

namespace processhub::runtime {

/// Serials of workers that have not ended: one bit each, because they are numbered without gaps and never
/// used again.
class SerialSet {
 public:
  void insert(std::uint64_t serial) {
    if (serial >= bits_.size()) bits_.resize(serial + 1);
    count_ += bits_[serial] ? 0 : 1;
    bits_[serial] = true;
  }
  void erase(std::uint64_t serial) {
    if (serial >= bits_.size() || !bits_[serial]) return;
    bits_[serial] = false;
    --count_;
  }
  bool empty() const { return count_ == 0; }
  template <class F>
  void for_each(F visit) const {
    for (std::size_t serial = 0; serial < bits_.size(); ++serial) {
      if (bits_[serial]) visit(serial);
    }
  }

 private:
  std::vector<bool> bits_{};
  std::size_t count_ = 0;
};

class EffectPerformer {
 public:
  EffectPerformer(NodeContext& node, LoopOutput& output, OpenAnswers& answers)
      : node_(node), output_(output), answers_(answers) {}

  /// Leaves `effects` empty.
  void perform(protocol::Effects& effects);
  /// Of a perform() whose thread has lost the loop in an inline handler.
  protocol::Effects take_unperformed() { return left_.take_all(); }
  /// What users see, of all perform() calls since the last one.
  void settle();

  /// What the core has to learn from its effects: refused frames, undelivered messages, the measured load.
  std::vector<protocol::Event> take_results() { return std::exchange(results_, {}); }
  bool has_results() const { return !results_.empty(); }

  /// Until then, the loop may let the answers of the last group of workers gather in its queue.
  Time gathers_until() const { return gathers_until_; }

  void worker_is_down(std::uint64_t serial) { running_.erase(serial); }
  const SerialSet& running() const { return running_; }
  bool terminated() const { return terminated_; }
  const std::string& why_terminated() const { return why_terminated_; }
  std::uint64_t send_refusals() const { return send_refusals_; }

 private:
  struct Now;
  struct Later;
  /// Of routes and publications. The core counts the refusals of links.
  void count(SendStatus status) { send_refusals_ += status == SendStatus::full ? 1 : 0; }
  void schedule(std::span<CellPtr> workers, std::size_t answers);
  void perform_all(std::span<protocol::Effect> effects);
  void perform_with_probe(std::span<protocol::Effect> effects);

  NodeContext& node_;
  LoopOutput& output_;
  OpenAnswers& answers_;
  ReadyWorkers ready_{std::bind_front(&EffectPerformer::schedule, this)};
  Time gathers_until_{};
  EffectsLeft left_{};
  protocol::Effects later_{};
  std::vector<protocol::Event> results_{};
  SerialSet running_{};  // serials whose WorkerDown has not come
  bool terminated_ = false;
  std::string why_terminated_{};
  std::uint64_t send_refusals_ = 0;
};

}  // namespace processhub::runtime
