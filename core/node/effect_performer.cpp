#include "core/node/effect_performer.hpp"
#include "core/worker/transitions.hpp"

#include <algorithm>
#include <utility>

namespace processhub::runtime {

namespace effect = protocol::effect;

/// True: carried out. False: the effect waits for settle().
struct EffectPerformer::Now {
  EffectPerformer& to;

  bool operator()(effect::Connect& e) const { return to.node_.transport.connect(e.link, e.endpoint), true; }
  bool operator()(effect::Disconnect& e) const { return to.node_.transport.disconnect(e.link), true; }
  bool operator()(effect::Subscribe& e) const { return to.node_.transport.subscribe(e.endpoint), true; }
  bool operator()(effect::Unsubscribe& e) const { return to.node_.transport.unsubscribe(e.endpoint), true; }
  bool operator()(effect::SendLink& e) const {
    const auto status = to.node_.transport.send(e.link, e.frame);
    if (status != SendStatus::ok) to.results_.emplace_back(protocol::event::SendRefused{e.link, status});
    return true;
  }
  bool operator()(effect::SendRoute& e) const {
    return to.count(to.node_.transport.reply(e.route, e.frame)), true;
  }
  bool operator()(effect::Publish& e) const { return to.count(to.node_.transport.publish(e.frame)), true; }
  bool operator()(effect::StartWorker& e) const {
    to.running_.insert(e.serial);
    return to.node_.workers->start(e), true;
  }
  bool operator()(effect::StopWorker& e) const {
    return to.node_.workers->stop(e.serial, e.reason, e.teardown), true;
  }
  bool operator()(effect::SetRole& e) const { return to.node_.workers->set_role(e), true; }
  bool operator()(effect::FreezeWorker& e) const { return to.node_.workers->freeze(e), true; }
  bool operator()(effect::EvictIdle& e) const { return evict_idle(*to.node_.workers, e), true; }
  bool operator()(effect::AskToMove& e) const { return to.node_.workers->ask_to_move(e.serial), true; }
  bool operator()(effect::MergeState& e) const { return to.node_.workers->merge(e), true; }
  bool operator()(effect::CancelFreeze& e) const { return to.node_.workers->cancel_freeze(e.serial), true; }
  bool operator()(effect::ResumeWorker& e) const { return to.node_.workers->resume(e), true; }
  bool operator()(effect::DirectWay& e) const {
    const auto bucket = LoopTraffic::bucket_of(to.node_.process.hash_of(e.id));
    if (e.open) return to.node_.traffic.leave(bucket), true;
    return to.node_.traffic.enter(bucket), true;
  }
  bool operator()(effect::CloseGates&) const { return to.node_.workers->close_gates(), true; }
  bool operator()(effect::OpenGates&) const { return to.node_.workers->open_gates(), true; }
  bool operator()(effect::MemberOffers& e) const { return to.node_.workers->note_member(e), true; }
  bool operator()(effect::MeasureLoad&) const {
    return to.results_.emplace_back(protocol::event::LoadMeasured{to.output_.measure_load()}), true;
  }
  bool operator()(effect::Discard& e) const { return to.answers_.discard(std::move(e)), true; }
  bool operator()(effect::AskStore& e) const {
    return to.node_.process.ask_store(std::move(e.request)), true;
  }
  bool operator()(effect::Log& e) const { return to.node_.process.log(std::move(e)), true; }
  bool operator()(effect::Terminate& e) const {
    if (!std::exchange(to.terminated_, true)) to.why_terminated_ = std::move(e.why);
    return true;
  }
  template <class Visible>
  bool operator()(Visible&) const {
    return false;
  }
};

struct EffectPerformer::Later {
  EffectPerformer& to;
  protocol::Effect& whole;

  void operator()(effect::CompleteStart& e) const { to.answers_.complete(e.token, std::move(e.result)); }
  void operator()(effect::CompleteStop& e) const { to.answers_.complete(e.token, std::move(e.result)); }
  void operator()(effect::CompleteCall& e) const {
    OpenAnswers::end_call(to.node_.callbacks, e.answer, std::move(e.result));
  }
  void operator()(effect::CompleteCalls& e) const {
    e.each([this](const CallAnswer& answer, Result<Bytes>& result) {
      OpenAnswers::end_call(to.node_.callbacks, answer, std::move(result));
    });
  }
  void operator()(effect::CompleteVoid& e) const { to.answers_.complete(e.token, std::move(e.result)); }
  void operator()(effect::CompleteLock& e) const { to.answers_.complete(e.token, std::move(e.result)); }
  template <class ForProgram>
  void operator()(ForProgram& /*e*/) const {
    to.output_.notify(std::move(whole));
  }
};

void EffectPerformer::perform(protocol::Effects& effects) {
  if (effects.empty()) return;
  node_.probe == nullptr ? perform_all(effects) : perform_with_probe(effects);
  effects.clear();
}

/// Consecutive messages stay together, because a mailbox takes several at once.
void EffectPerformer::perform_with_probe(std::span<protocol::Effect> effects) {
  const auto is_message = [](const protocol::Effect& e) {
    return holds_alternative<effect::Post>(e) || holds_alternative<effect::PostMessages>(e);
  };
  for (auto first = effects.begin(); first != effects.end();) {
    const std::span run(first, std::max(first + 1, std::find_if_not(first, effects.end(), is_message)));
    for (auto& e : run) node_.probe->before_effect(e);
    perform_all(run);
    for (const auto& e : run) node_.probe->after_effect(e);
    first += std::ssize(run);
  }
}

void EffectPerformer::perform_all(std::span<protocol::Effect> effects) {
  for (left_ = EffectsLeft(effects, LoopTenure::current, &ready_); !left_.empty();) {
    if (auto* post = left_.next_post()) {
      left_.pop_post();
      if (!node_.workers->post(post->serial, post->message, left_))
        results_.emplace_back(
            protocol::event::Undelivered{post->serial, post->child, std::move(post->message)});
      continue;
    }
    ready_.schedule();
    if (auto& e = left_.take(); !visit(Now{*this}, e)) later_.push_back(std::move(e));
  }
  ready_.schedule();
}

/// If each answer of a large group woke the loop, they would leave in many small frames.
void EffectPerformer::schedule(std::span<CellPtr> workers, std::size_t answers) {
  constexpr std::size_t kLargeGroup = 16;
  constexpr Duration kLongestGathering = std::chrono::microseconds(200);
  if (answers >= kLargeGroup) {
    node_.commands.expect(answers);
    gathers_until_ = node_.process.now() + kLongestGathering;
  }
  node_.workers->executor().schedule_all(workers);
}

void EffectPerformer::settle() {
  for (auto& e : later_) visit(Later{*this, e}, e);
  later_.clear();
}

}  // namespace processhub::runtime
