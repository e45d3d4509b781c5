#include "core/runtime/loop/hub_loop.hpp"

#include <utility>

namespace processhub::runtime {

HubLoop::~HubLoop() {
  stop(StopWorkers::at_once);
  join();
  if (world_.crash_site != nullptr) world_.crash_site->set_publisher(nullptr);
}

void HubLoop::start() {
  if (world_.crash_site != nullptr)
    world_.crash_site->set_publisher(dynamic_cast<CrashPublisher*>(&world_.node.transport));
  thread_.start();
}

void HubLoop::stop(StopWorkers how) {
  if (stops_.load()) return;
  stop_how_.store(how);
  stops_.store(true);
  world_.node.transport.wake();
}

void HubLoop::watch(LoopThread::Clock::time_point now) {
  if (thread_.replace_if_held(now))
    world_.log.warn(LogPart::workers,
                    "an inline handler has not returned; the loop continues on a new thread");
}

void HubLoop::run(std::shared_ptr<LoopTenure> interrupted) {
  interrupted ? loop_.take_over(*interrupted) : loop_.start();
  interrupted.reset();
  while (!stops_.load() && !loop_.is_terminated()) {
    loop_.turn(loop_.prepare_to_sleep());
    if (world_.node.core.kept_house()) keep_house();
  }
  shut_down();
}

void HubLoop::keep_house() {
  world_.proxy.note_loop_priority();
  if (loop_.now() >= drops_due_) count_drops();
  world_.cluster.publish(loop_.stats(), loop_.meters());
  refused_links_.check(loop_.now(), world_.node.transport, world_.log);
  world_.hooks.report_slow(loop_.now());
  world_.tap.expire(loop_.now());
}

/// At intervals, because a flood drops publications in every turn.
void HubLoop::count_drops() {
  constexpr Duration kInterval = std::chrono::milliseconds(100);
  drops_due_ = loop_.now() + kInterval;
  for (auto& dropped : world_.hooks.take_dropped()) loop_.count(std::move(dropped));
}

void HubLoop::shut_down() {
  const auto how = stop_how_.load();
  loop_.shut_down(how, how == StopWorkers::with_state ? world_.registry.list() : std::vector<ChildInfo>());
  while (!loop_.has_ended()) loop_.turn(loop_.prepare_to_sleep());
  count_drops();
  world_.cluster.publish(loop_.stats(), loop_.meters());
  world_.cluster.end(loop_.why_terminated());
  if (loop_.is_terminated()) world_.on_terminated();
}

void HubLoop::publish_views(protocol::Core& core) {
  publish_registry(core);
  if (auto changed = core.take_cluster_change()) {
    if (world_.crash_site != nullptr) world_.crash_site->set_members(changed->nodes);
    world_.cluster.publish(std::move(*changed));
  }
}

void HubLoop::publish_registry(protocol::Core& core) {
  auto changes = core.take_registry_changes();
  std::vector<std::string> ids;
  if (world_.watch.any())
    for (const auto& change : changes) ids.push_back(change.id);
  std::vector<hook::ChildRunning> news;
  if (world_.hooks.wants_running())
    news = running_.take(changes, [&](const std::string& id) { return world_.registry.instances(id); });
  world_.registry.apply(std::move(changes));
  for (const auto& id : ids) world_.watch.changed(id);
  for (auto& one : news) world_.hooks.emit(std::move(one));
}

void HubLoop::notify(protocol::Effect&& effect) {
  if (auto* hook = get_if<protocol::effect::RunHook>(&effect)) {
    if (world_.log.enabled(LogPart::hooks, LogLevel::debug))
      world_.log.debug(LogPart::hooks, to_string(hook->event));
    world_.hooks.emit(std::move(hook->event));
  } else if (auto* arrived = get_if<protocol::effect::ChildrenArrived>(&effect)) {
    world_.hooks.emit(std::move(arrived->event));
  } else if (auto* user = get_if<protocol::effect::UserEvent>(&effect)) {
    world_.hooks.user_event(std::move(user->name), user->from, std::move(user->body));
  } else if (auto* topic = get_if<protocol::effect::TopicDelivery>(&effect)) {
    world_.hooks.published(topic->subscription, std::move(topic->message));
  } else if (const auto* loss = get_if<protocol::effect::TopicLoss>(&effect)) {
    world_.hooks.missed(loss->subscription, loss->missed);
  } else {
    auto& query = get<protocol::effect::AdminQuery>(effect);
    if (query.verb == "inspect") query.connections = world_.node.transport.connections();
    world_.admin(std::move(query));
  }
}

}  // namespace processhub::runtime
