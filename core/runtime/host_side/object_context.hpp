// ObjectContext: the WorkerContext of an object in a host. It keeps the worker's callbacks, and turns
// everything else into requests to the node. Steps of the object only; afterwards requests do nothing.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>

#include "core/runtime/host_side/object_link.hpp"
#include "core/runtime/hosts/host_values.hpp"
#include "core/worker/running_code.hpp"
#include "processhub/worker_context.hpp"

namespace processhub::runtime {

class ObjectContext : public WorkerContext, public HostedTurn {
 public:
  ObjectContext(HostFacilities& host, std::uint64_t object, std::string id)
      : host_(host), object_(object), id_(std::move(id)) {}

  // -- WorkerContext
  const std::string& id() const override { return id_; }
  NodeId node() const override { return host_.self; }
  const std::string& hub_id() const override { return host_.hub_id; }
  Generation generation() const override;
  Role role() const override;
  const Metadata& metadata() const override;
  std::chrono::system_clock::time_point now() const override { return host_.platform.wall_now(); }
  bool recovered() const override { return facts().recovered; }
  std::string call_id() const override { return facts().call_id; }
  CallerInfo caller() const override;
  const TopicMessage* topic() const override;
  HubAccess& hub() override;
  void cast_raw(std::string_view to, std::string_view message, Bytes body) override;
  void broadcast_raw(std::string_view tag, std::string_view message, Bytes body) override;
  void call_raw(std::string_view to, std::string_view message, Bytes body, const CallOptions& options,
                std::function<void(Result<Bytes>)> then) override;
  void send_for_answer_raw(std::string_view to, std::string_view message, Bytes body,
                           std::string_view label) override;
  void send_raw(std::string_view to, std::string_view message, Bytes body, SendOptions options) override;
  TimerId after(std::chrono::milliseconds delay, std::function<void()> action) override;
  TimerId every(std::chrono::milliseconds period, std::function<void()> action) override;
  void cancel(TimerId timer) override;
  MonitorId monitor(std::string_view id, std::function<void(const ChildNews&)> then) override;
  MonitorId monitor_children(std::function<void(const ChildNews&)> then) override;
  void unmonitor(MonitorId monitor) override;
  void publish_raw(std::string_view topic, std::string_view message, Bytes body,
                   PublishOptions options) override {
    publish_typed(topic, message, std::move(body), options, {});
  }
  void publish_typed(std::string_view topic, std::string_view message, Bytes body, PublishOptions options,
                     processhub::detail::LabelledBody labelled) override;
  void subscribe(std::string_view pattern) override { ask<void>("subscribe", pattern); }
  void unsubscribe(std::string_view pattern) override { request("unsubscribe", pattern); }
  void remind_raw(std::string_view name, std::chrono::system_clock::time_point when, std::string_view message,
                  Bytes body) override;
  void forget_reminder(std::string_view name) override { request("forget_reminder", name); }
  bool when_saved(const std::function<void()>& then) override { return await_save(then, false); }
  void finish() override;
  void stop_self() override;
  void erase_self() override;
  std::shared_ptr<processhub::detail::WorkerLink> link() override { return own_link(); }

  // -- HostedTurn
  std::uint64_t object() const override { return object_; }
  processhub::detail::WorkerLink& worker_link() override { return *own_link(); }

  void announce_handler() override { request("handler", running_code.handler); }
  bool was_undone(std::uint64_t handler) const override { return link_ && link_->was_undone(handler); }

  bool is_durable = false;

  // -- the way to the node
  bool in_step() const { return hosted_turn == this; }
  template <class... Fields>
  void request(std::string_view kind, const Fields&... fields) const {
    if (in_step()) host_.node.write_traced(kind, fields...);
  }
  /// Waits for a result of this type.
  template <class T, class... Fields>
  T ask(std::string_view kind, const Fields&... fields) const {
    if (!in_step()) return T();
    const auto result = host_.node.ask(kind, fields...);
    if constexpr (!std::is_void_v<T>) return protocol::decode_body<T>(result).value();
  }
  /// Returns the number of the callback.
  std::uint64_t expect_answer(std::function<void(Result<Bytes>)> then);

  // -- user code
  void run_timer(std::uint64_t callback);
  void run_continuation(std::uint64_t callback, Result<Bytes> answer);
  void run_monitor(std::uint64_t callback, const host::News& news);

 protected:
  const std::shared_ptr<ObjectLink>& own_link();
  void drop_callbacks();

  HostFacilities& host_;
  std::shared_ptr<ObjectLink> link_{};  ///< null: it has never used other threads
  bool is_ending_ = false;              ///< it has asked to end

 private:
  struct Timer {
    std::shared_ptr<std::function<void()>> action{};
    bool repeats = false;
    std::uint64_t handler = running_code.handler;
  };
  struct Monitor {
    std::function<void(const ChildNews&)> then{};
    std::uint64_t handler = running_code.handler;
  };

  bool await_save(const std::function<void()>& then, bool for_blocking);
  void unheard(const Error& error) override;
  host::ContextFacts facts() const { return ask<host::ContextFacts>("context"); }

  const std::uint64_t object_;
  const std::string id_;
  std::uint64_t last_callback_ = 0;
  std::map<std::uint64_t, Timer> timers_{};
  std::map<std::uint64_t, std::function<void(Result<Bytes>)>> continuations_{};
  std::map<std::uint64_t, Monitor> monitors_{};
  std::unique_ptr<HubAccess> hub_{};
  mutable std::optional<Metadata> metadata_{};
  mutable std::unique_ptr<TopicMessage> topic_{};
};

/// The value of an enumeration that to_string() gives this name, or its first value.
template <class Enum>
Enum enum_named(std::string_view name, Enum last) {
  for (auto value = static_cast<int>(last); value > 0; --value)
    if (to_string(static_cast<Enum>(value)) == name) return static_cast<Enum>(value);
  return Enum{};
}

}  // namespace processhub::runtime
