#include "core/runtime/loop/effect_performer.hpp"

#include <utility>

#include "core/base/check.hpp"
#include "core/runtime/views/registry_view.hpp"

namespace processhub::runtime {

namespace effect = protocol::effect;

void InlineAnswers::add_event(protocol::ReplyRef to, Result<Bytes>& answer) {
  if (!protocol::AnswerBatch::takes(answer)) {
    others_.emplace_back(protocol::event::WorkerAnswer{to, std::move(answer)});
    return;
  }
  others_.push_back(std::exchange(open_, protocol::event::SendAnswers{}));
  batch().add(to.origin, to.token, *answer);
}

/// True: carried out. False: one for settle().
struct EffectPerformer::Now {
  EffectPerformer& to;

  bool operator()(effect::Connect& e) const { return to.transport_.connect(e.link, e.endpoint), true; }
  bool operator()(effect::Disconnect& e) const { return to.transport_.disconnect(e.link), true; }
  bool operator()(effect::Subscribe& e) const { return to.transport_.subscribe(e.endpoint), true; }
  bool operator()(effect::Unsubscribe& e) const { return to.transport_.unsubscribe(e.endpoint), true; }
  bool operator()(effect::SendLink& e) const { return to.count(to.transport_.send(e.link, e.frame)), true; }
  bool operator()(effect::SendRoute& e) const {
    return to.count(to.transport_.reply(e.route, e.frame)), true;
  }
  bool operator()(effect::Publish& e) const { return to.count(to.transport_.publish(e.frame)), true; }
  bool operator()(effect::StartWorker& e) const {
    to.running_.insert(e.serial);
    return to.host_->start(e), true;
  }
  bool operator()(effect::StopWorker& e) const {
    return to.host_->stop(e.serial, e.reason, e.teardown), true;
  }
  bool operator()(effect::SetRole& e) const { return to.host_->set_role(e), true; }
  bool operator()(effect::FreezeWorker& e) const { return to.host_->freeze(e), true; }
  bool operator()(effect::AskToMove& e) const { return to.host_->ask_to_move(e.serial), true; }
  bool operator()(effect::MergeState& e) const { return to.host_->merge(e), true; }
  bool operator()(effect::CancelFreeze& e) const { return to.host_->cancel_freeze(e.serial), true; }
  bool operator()(effect::ResumeWorker& e) const { return to.host_->resume(e), true; }
  bool operator()(effect::DirectWay& e) const {
    const auto bucket = LoopTraffic::bucket_of(RegistryView::hash_of(e.id));
    if (e.open) return to.traffic_.leave(bucket), true;
    return to.traffic_.enter(bucket), true;
  }
  bool operator()(effect::CloseGates&) const { return to.host_->close_gates(), true; }
  bool operator()(effect::OpenGates&) const { return to.host_->open_gates(), true; }
  bool operator()(effect::MemberOffers& e) const { return to.host_->note_member(e), true; }
  bool operator()(effect::MeasureLoad&) const { return to.measure_ = true; }
  bool operator()(effect::Discard& e) const { return to.answers_.discard(std::move(e)), true; }
  bool operator()(effect::AskStore& e) const { return to.ask_store_(std::move(e.request)), true; }
  bool operator()(effect::Log& e) const {
    return to.log_.log(e.part, e.level, e.text, std::move(e.ids), std::move(e.others), e.ago), true;
  }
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

  void operator()(effect::CompleteStart& e) const { to.answers_.complete(e.token, std::move(e.result)); }
  void operator()(effect::CompleteStop& e) const { to.answers_.complete(e.token, std::move(e.result)); }
  void operator()(effect::CompleteCall& e) const {
    OpenAnswers::end_call(to.callbacks_, e.answer, std::move(e.result));
  }
  void operator()(effect::CompleteCalls& e) const {
    e.each([this](const CallAnswer& answer, Result<Bytes>& result) {
      OpenAnswers::end_call(to.callbacks_, answer, std::move(result));
    });
  }
  void operator()(effect::CompleteVoid& e) const { to.answers_.complete(e.token, std::move(e.result)); }
  void operator()(effect::CompleteLock& e) const { to.answers_.complete(e.token, std::move(e.result)); }
  void operator()(effect::RunHook& e) const {
    if (to.log_.enabled(LogPart::hooks, LogLevel::debug)) to.log_.debug(LogPart::hooks, to_string(e.event));
    to.hooks_.emit(std::move(e.event));
  }
  void operator()(effect::ChildrenArrived& e) const { to.hooks_.emit(std::move(e.event)); }
  void operator()(effect::UserEvent& e) const {
    to.hooks_.user_event(std::move(e.name), e.from, std::move(e.body));
  }
  void operator()(effect::TopicDelivery& e) const {
    to.hooks_.published(e.subscription, std::move(e.message));
  }
  void operator()(effect::AdminQuery& e) const {
    if (e.verb == "inspect") e.connections = to.transport_.connections();
    to.admin_(std::move(e));
  }
  template <class Done>
  void operator()(Done&) const {}
};

void EffectPerformer::perform(protocol::Effects& effects) {
  if (effects.empty()) return;
  for (left_ = EffectsLeft(effects, LoopTenure::current); !left_.empty();) {
    if (auto* post = left_.next_post()) {
      left_.pop_post();
      if (!host_->post(post->serial, post->message, left_))
        undelivered_.push_back({post->serial, post->child, std::move(post->message)});
    } else if (auto& e = left_.take(); !visit(Now{*this}, e)) {
      later_.push_back(std::move(e));
    }
  }
  effects.clear();
}

void EffectPerformer::settle() {
  for (auto& e : later_) visit(Later{*this}, e);
  later_.clear();
}

}  // namespace processhub::runtime
