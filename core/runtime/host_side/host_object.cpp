#include "core/runtime/host_side/host_object.hpp"

#include <exception>
#include <stdexcept>
#include <utility>

#include "core/runtime/host_side/object_hub.hpp"

namespace processhub::runtime {

/// An answer that is given outside the object's steps waits for its next one.
class HostObject::Answer final : public ReplySink {
 public:
  /// `link`: null if the handler answers before it returns.
  Answer(HostObject& object, std::uint64_t step, std::shared_ptr<ObjectLink> link)
      : object_(object), step_(step), link_(std::move(link)) {}

  void finish(Result<Bytes> answer) override {
    if (hosted_turn != nullptr && hosted_turn->object() == number_) return write(object_, step_, answer);
    if (link_)
      link_->enqueue(
          [&object = object_, step = step_, answer = std::move(answer)] { write(object, step, answer); },
          false);
  }

 private:
  static void write(HostObject& object, std::uint64_t step, const Result<Bytes>& answer) {
    if (!answer && answer.error().code == ErrorCode::no_reply && std::uncaught_exceptions() > 0)
      return object.unwound_replies_.push_back(step);
    object.request("reply", step, host::error_of(answer), host::body_of(answer));
  }

  HostObject& object_;
  const std::uint64_t number_ = object_.object();
  const std::uint64_t step_;
  const std::shared_ptr<ObjectLink> link_;
};

HostObject::~HostObject() {
  if (worker_) end_tasks(*worker_);
}

void HostObject::construct(std::shared_ptr<const WorkerClass> type, const Bytes& args, bool recovered) {
  using processhub::detail::UnknownName;
  const processhub::detail::ReadsState reading(recovered ? UnknownName::is_skipped : UnknownName::is_refused);
  type_ = std::move(type);
  worker_ = type_->make(args);
  if (!worker_) throw std::runtime_error("the factory of worker type '" + type_->type + "' returned null");
  attach(*worker_, this);
}

void HostObject::handle(std::uint64_t step, const host::Message& message) {
  if (std::exchange(is_closed_for_move_, false)) link_->set_closed_for_move(false);
  running_code.handler = last_message_ = step;
  const auto* handler = type_->find(message.name);
  Delivery delivery{message.name, message.body.bytes, message.named};
  if (message.wants_answer)
    delivery.reply = std::make_shared<Answer>(
        *this, step, handler != nullptr && handler->answers_later ? own_link() : nullptr);
  if (const auto invoke = handler != nullptr ? handler->invoke : type_->raw)
    invoke(*worker_, delivery);
  else
    processhub::detail::refuse(delivery, {ErrorCode::no_such_message, "the host has no such handler"});
  if (delivery.refused) request("refuse", host::error_of(Result<void>(*delivery.refused)));
}

void HostObject::run(host::Frame& step) {
  const auto kind = step.kind();
  if (kind != "stop" && std::exchange(is_closed_for_move_, false)) link_->set_closed_for_move(false);
  if (kind == "timer") {
    run_timer(step.number());
  } else if (kind == "answer") {
    const auto callback = step.number();
    run_continuation(callback, step.result());
  } else if (kind == "news") {
    const auto callback = step.number();
    run_monitor(callback, step.next<host::News>());
  } else if (kind == "resume") {
    const auto only_handler = step.number();
    own_link()->run_posted(true, only_handler, step.flag());
  } else if (kind == "save") {
    state_ = save(step);
    if (step.flag()) view_ = view_for_save();
  } else if (kind == "view") {
    view_ = view();
  } else if (kind == "load" || kind == "restore") {
    if (kind == "restore") own_link()->drop_work_of(last_message_);
    load(step);
  } else if (kind == "merge") {
    type_->merge(*worker_, step.text());
  } else if (kind == "start") {
    worker_->on_start(enum_named(step.text(), StartReason::activation));
    if (auto* tasks = tasks_of(*worker_)) tasks->move_spawned_to_background();
  } else if (kind == "stop") {
    worker_->on_stop(enum_named(step.text(), StopReason::passivation));
  } else if (kind == "role") {
    worker_->on_role(enum_named(step.text(), Role::passive));
  } else if (kind == "may_move") {
    defers_move_ = !worker_->may_move();
  } else {
    throw std::runtime_error("the host does not know the step '" + std::string(kind) + "'");
  }
}

Bytes HostObject::save(host::Frame& step) {
  const bool for_store = step.flag();
  if (step.flag() && link_) {  // no function that post() has accepted may miss the state
    is_closed_for_move_ = true;
    link_->set_closed_for_move(true);
    link_->run_posted(false);
  }
  ObjectTables tables(*this);
  const processhub::detail::UsesTableStorage storage(step.flag() ? &tables : nullptr);
  return for_store && type_->record ? type_->record(*worker_) : type_->save(*worker_);
}

/// A plugin that was replaced under its node may have lost its view.
Bytes HostObject::view() { return type_->view.encode != nullptr ? type_->view.encode(*worker_) : Bytes(); }

/// A bad view must not fail the step, because the node may need only the state. The step `view` reports it.
std::optional<Bytes> HostObject::view_for_save() try {
  auto encoded = view();
  if (encoded.size() > kMaxViewBytes) return std::nullopt;
  return encoded;
} catch (...) {
  return std::nullopt;
}

void HostObject::load(host::Frame& step) {
  const auto state = step.text();
  ObjectTables tables(*this);
  const processhub::detail::UsesTableStorage storage(step.flag() ? &tables : nullptr);
  step.kind() == "load" ? type_->load(*worker_, state) : type_->restore(*worker_, state);
}

/// The link ends first, so that the destructor cannot wake the node.
void HostObject::destroy() {
  auto remains = std::shared_ptr<void>(nullptr, [self = shared_from_this()](void*) {
    if (self->worker_) end_tasks(*self->worker_);
    self->worker_.reset();
  });
  const auto link = own_link();
  link->end(std::move(remains));
  drop_callbacks();
}

std::uint32_t HostObject::flags() const {
  if (!worker_) return 0;
  std::uint32_t flags = defers_move_ ? host::kDefersMove : 0U;
  if (type_->may_defer_moves != nullptr && type_->may_defer_moves(*worker_)) flags |= host::kHasMayMove;
  if (link_ && link_.use_count() > 1) flags |= host::kHasBackgroundWork;
  if (const auto* tasks = tasks_of(*worker_); tasks != nullptr && tasks->size() != 0) {
    using enum processhub::detail::TaskOrigin;
    flags |= host::kHasBackgroundWork | (tasks->has(handler) ? host::kHandlerWaits : 0U) |
             (tasks->has(spawned) ? host::kSpawnedWaits : 0U);
  }
  return flags;
}

void HostObject::end_step(bool skips_rest) {
  for (const auto step : std::exchange(unwound_replies_, {}))
    request("reply", step,
            host::error_of(Result<void>(ErrorCode::no_reply, "the handler dropped its Reply")));
  const bool is_gone = link_ && link_->ended();  // another thread may be destroying the worker
  host_.node.write("done", (is_gone ? 0U : flags()) | (skips_rest ? host::kSkipsRest : 0U),
                   host::Binary{state_}, view_ ? std::optional(host::Binary{*view_}) : std::nullopt);
  view_.reset();
  Bytes().swap(state_);
}

}  // namespace processhub::runtime
