// What stands behind Hub: the threads that outlive a single node (callbacks, hooks), the current node, and
// how one node follows another (promote). Any thread.
#pragma once

#include <atomic>
#include <memory>
#include <string>
#include <vector>

#include "core/base/clock.hpp"
#include "core/base/home_process.hpp"
#include "core/base/mutex.hpp"
#include "core/runtime/admin/admin.hpp"
#include "core/runtime/calls/callback_pool.hpp"
#include "core/runtime/hooks/hook_runner.hpp"
#include "core/runtime/hub_node.hpp"
#include "core/runtime/hub_parts.hpp"
#include "core/runtime/operate/logging.hpp"
#include "core/runtime/operate/signals.hpp"
#include "core/runtime/operate/thread_times.hpp"
#include "processhub/hub.hpp"
#include "processhub/metrics.hpp"

namespace processhub {

class Hub::Impl final : public runtime::AdminHub {
 public:
  static Result<std::unique_ptr<Impl>> make(HubConfig config, runtime::HubParts parts);
  Impl(const HubConfig& config, runtime::HubParts parts);  ///< use make()
  ~Impl() override;
  Impl(const Impl&) = delete;
  Impl& operator=(const Impl&) = delete;

  const runtime::HomeProcess& home() const { return home_; }
  /// Of those that run users' callbacks and hooks.
  bool on_own_thread() const { return callbacks_.on_own_thread() || hooks_.on_own_thread(); }
  runtime::HubNode& node() const { return *current_.load(); }
  /// To whom messages go. While the hub is promoted that is the node before, which refuses them, until the
  /// children run in the next one.
  runtime::NodeIngress& listener() const { return listener_.load()->ingress(); }
  /// For whatever takes a lock on behalf of the program.
  template <class Work>
  auto at_hub_priority(Work work) const {
    return runtime::at_hub_priority(node().proxy(), std::move(work));
  }
  runtime::HookRunner& hooks() { return hooks_; }
  const runtime::HookRunner& hooks() const { return hooks_; }
  const std::string& hub_id() const { return hub_id_; }

  const runtime::Logger& log() const { return log_; }
  // Null without their options.
  const runtime::Gateway* gateway() const { return gateway_.get(); }
  const std::shared_ptr<SpanSink>& spans() const { return spans_; }

  Result<void> promote(std::string name, std::string endpoint);
  struct Subscription {
    SubscriptionId id = 0;
    Future<void> in_place{};  ///< its result means nothing
  };
  Result<Subscription> begin_subscribe(runtime::TopicSubscriber subscriber);
  Result<SubscriptionId> subscribe(runtime::TopicSubscriber subscriber);
  void unsubscribe(SubscriptionId id);
  Result<void> dispatch(request::Dispatch event) { return submit_unaltered(std::move(event), {}); }
  Result<void> stop();
  /// The destructor does not call stop().
  void skip_leave() { leaves_at_end_ = false; }
  void wait_for_signal();
  std::string termination_reason() const;

  // AdminHub
  Result<void> submit(request::Any request, runtime::Answer answer) override;
  Future<Bytes> call_raw(std::string_view id, std::string_view message, Bytes body,
                         std::chrono::milliseconds timeout, bool named, CallerPtr caller) override;
  Result<void> cast_raw(std::string_view id, std::string_view message, Bytes body, CallerPtr caller) override;
  std::optional<ChildInfo> lookup(std::string_view id) const override { return node().registry().lookup(id); }
  std::vector<ChildInfo> list(Scope scope) const override { return list_some({}, scope); }
  std::vector<ChildInfo> list_some(runtime::ListFilter filter, Scope scope) const override;
  std::vector<ChildInfo> by_tag(std::string_view tag) const override { return node().registry().by_tag(tag); }
  std::vector<ChildInfo> by_metadata(const Metadata& wanted) const override {
    return node().registry().by_metadata(wanted);
  }
  std::vector<ChildInfo> children_of(std::string_view parent) const override {
    return at_hub_priority([&] { return node().registry().children_of(parent); });
  }
  std::string dump() const override { return node().registry().dump(); }
  std::vector<NodeInfo> nodes(bool include_local, bool include_down) const override;
  HubStatus status() const override;
  Metrics metrics() const override;
  const runtime::Journal& journal() const override { return log_.journal(); }
  runtime::Tap& tap() override { return node().tap(); }
  store::Store* store() const override { return node().store(); }
  const runtime::WorkerHost* workers() const override { return &node().workers(); }
  const WorkerTypes* worker_types() const override { return types_.get(); }
  std::uint64_t waiting_bytes(SubscriptionId id) const override { return hooks_.waiting_bytes(id); }
  const std::vector<std::string>& masked() const override { return masked_; }
  std::vector<protocol::Concern> concerns() const override;
  std::vector<runtime::RecentFailures> recent_failures() const override;
  const runtime::FigureHistory* history() const override { return &history_; }
  void note_change(runtime::Change change) override;
  void note_refused(const Principal& who, const Error& why) override;
  const CurrentSubscriptions& durable_subscriptions() const { return *subscriptions_; }

 private:
  Result<void> make_http_parts(const HubConfig& config);
  Result<void> alter_static_children(HubConfig& config);
  void alter_and_submit(request::Start start, runtime::Answer answer);
  Result<void> submit_unaltered(request::Any request, runtime::Answer answer);
  void check_and_join(request::Join join, runtime::Answer answer);
  Result<void> pass_to_core(request::Any request, runtime::Answer answer);
  Result<std::unique_ptr<runtime::HubNode>> make_node(HubConfig config, bool has_default_name,
                                                      const runtime::HubNode* before);
  void use(std::unique_ptr<runtime::HubNode> node);
  Result<void> leave_and_stop();
  Result<void> replace_node(std::string name, std::string endpoint);
  Result<void> leave(runtime::HubNode& node);
  Result<void> may_join(const std::string& endpoint, std::chrono::milliseconds timeout) const;
  /// Not from threads that the caller would wait for, nor where there are none of ours.
  Result<void> check_may_wait(std::string_view what) const;

  const runtime::HomeProcess home_{};
  const std::string hub_id_;
  const std::vector<std::string> masked_;
  const runtime::HubParts parts_;
  const std::shared_ptr<const WorkerTypes> types_;
  const runtime::Logger log_;
  const std::shared_ptr<CurrentSubscriptions> subscriptions_;
  runtime::Bell stopped_;
  runtime::CallbackPool callbacks_;
  runtime::HookRunner hooks_;
  std::shared_ptr<SpanSink> spans_{};  // these two are set before the first node starts
  std::unique_ptr<runtime::Gateway> gateway_{};
  mutable runtime::ThreadTimes thread_times_{};
  mutable runtime::FigureHistory history_{boot_now()};
  Mutex life_{};  // stop and promote, one at a time
  bool stop_done_ PH_GUARDED_BY(life_) = false;
  bool leaves_at_end_ = false;  ///< it has started, and was not abandoned
  // All lives of this hub; a call that began on an earlier one may still be under way in it.
  std::vector<std::unique_ptr<runtime::HubNode>> nodes_{};
  std::atomic<runtime::HubNode*> current_{nullptr};
  std::atomic<runtime::HubNode*> listener_{nullptr};
};

}  // namespace processhub
