#include "core/runtime/hub_node.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <utility>

#include "core/api/sending.hpp"
#include "core/node/batch_writers.hpp"
#include "core/runtime/calls/traced_call.hpp"
#include "core/runtime/crash/crash_handler.hpp"
#include "core/runtime/identity.hpp"
#include "core/runtime/loop/no_network.hpp"
#include "core/worker/durable/durable_life.hpp"

namespace processhub::runtime {

namespace {

using protocol::Event;
namespace event = protocol::event;

/// Boot time in µs, and never the same twice in one program.
std::uint64_t new_incarnation() {
  static std::atomic<std::uint64_t> last{0};
  const auto wall = std::chrono::duration_cast<std::chrono::microseconds>(
      std::chrono::system_clock::now().time_since_epoch());
  const auto now = static_cast<std::uint64_t>(wall.count());
  auto seen = last.load();
  while (!last.compare_exchange_weak(seen, std::max(seen + 1, now))) {
  }
  return std::max(seen + 1, now);
}

/// The address for publications when none is configured: the same host, a free port.
std::string pub_address(const HubConfig& config) {
  if (!config.pub_listen.empty()) return config.pub_listen;
  if (config.listen.rfind("tcp://", 0) == 0) return config.listen.substr(0, config.listen.rfind(':')) + ":0";
  return config.listen + ".pub";
}

/// What the present thread calls next carries this: the present trace, told by a new caller.
TracePtr trace_of_call() {
  const auto& present = present_trace();
  return present ? std::make_shared<const Trace>(present.next()) : nullptr;
}

/// Who listens everywhere is found where it says, and so are its publications.
std::string told_publisher(const HubConfig& config, const BoundAddresses& bound) {
  if (!config.pub_advertise.empty()) return config.pub_advertise;
  const auto port = bound.publisher.rfind(':');
  const auto at = bound.publisher.substr(0, port);
  const bool everywhere = at == "tcp://0.0.0.0" || at == "tcp://[::]" || at == "tcp://*";
  if (config.advertise.empty() || !everywhere) return bound.publisher;
  return config.advertise.substr(0, config.advertise.rfind(':')) + bound.publisher.substr(port);
}

/// What a durable worker has asked for, until its state is safe. If that never comes, nothing was asked.
class HeldAnswer {
 public:
  HeldAnswer(CallbackPool& callbacks, Answer answer) : callbacks_(callbacks), answer_(std::move(answer)) {}
  HeldAnswer(const HeldAnswer&) = delete;
  HeldAnswer& operator=(const HeldAnswer&) = delete;
  ~HeldAnswer() {
    if (!taken_)
      OpenAnswers::end(callbacks_, std::move(answer_),
                       {ErrorCode::stopped, "the durable worker that asked ended before that was saved"});
  }
  Answer take() {
    taken_ = true;
    return std::move(answer_);
  }

 private:
  CallbackPool& callbacks_;
  Answer answer_;
  bool taken_ = false;
};

std::shared_ptr<CrashSite> watch_for_crashes(const HubConfig& config, NodeId node,
                                             const NodeStorage& storage) {
  if (!config.crash_handler) return nullptr;
  install_crash_handler();
  return std::make_shared<CrashSite>(config, node, storage.notes != nullptr);
}

Error overloaded(const HubConfig& config) {
  return {ErrorCode::overloaded, "the hub's command queue is full (command_queue is " +
                                     std::to_string(config.command_queue) + ", or 128 MiB wait)"};
}

std::size_t body_size(const Event& event) {
  if (const auto* publication = get_if<event::PublishTopic>(&event)) return publication->body.size();
  const auto* dispatch = get_if<event::DispatchEvent>(&event);
  return dispatch != nullptr ? dispatch->body.size() : 0;
}

}  // namespace

const HubNode::Nothing& HubNode::nothing() {
  static const Nothing the;
  return the;
}

Result<HubNode::Network> HubNode::open_network(const HubConfig& config, const HubParts& parts) {
  if (config.listen.empty()) return Network{std::make_unique<NoNetwork>(), {}, {}};
  auto transport = parts.make_transport(config);
  if (!transport) return transport.error();
  auto bound = (*transport)->bind(config.listen, pub_address(config));
  if (!bound) return bound.error();
  const BoundAddresses told{config.advertise.empty() ? bound->router : config.advertise,
                            told_publisher(config, *bound)};
  return Network{std::move(*transport), std::move(*bound), told};
}

Result<std::unique_ptr<HubNode>> HubNode::make(HubConfig config, const Shared& shared) {
  auto strategies = shared.parts.make_strategies(config);
  if (!strategies) return strategies.error();
  auto storage = NodeStorage::open(config, shared.parts, shared.log);
  if (!storage) return storage.error();
  auto network = open_network(config, shared.parts);
  if (!network) return network.error();
  const auto id = NodeId::of(config.name, new_incarnation());
  const auto bound = network->bound;
  const auto told = network->told;
  auto node = std::make_unique<HubNode>(std::move(config), id, shared, std::move(*network),
                                        std::move(*strategies), std::move(*storage));
  node->log_start(bound, told);
  return node;
}

HubNode::HubNode(HubConfig config, NodeId id, const Shared& shared, Network network, StrategySet strategies,
                 NodeStorage storage)
    : config_(std::move(config)),
      id_(id),
      shared_(shared),
      endpoint_(network.told.router),
      storage_(std::move(storage)),
      crash_site_(watch_for_crashes(config_, id_, storage_)),
      watch_({[this](const std::string& id) { return registry_.lookup(id); },
              [this](const std::string& parent) { return registry_.children_of(parent); }},
             [this](std::uint64_t serial, MonitorId monitor, ChildNews news) {
               host_->child_news(serial, monitor, std::move(news));
             }),
      core_(identity(network.told), config_, std::move(strategies)),
      transport_(std::move(network.transport)),
      loop_(world()),
      host_(config_,
            {id_,
             [types = shared_.types](const std::string& type) { return types->find(type).get(); },
             storage_.children,
             crash_site_,
             &tap_,
             {},
             {},
             shared_.spans},
            *this) {
  node_.workers = &host_.engine();
}

/// Where it listens, and where others find it if that is another address.
void HubNode::log_start(const BoundAddresses& bound, const BoundAddresses& told) const {
  const auto as = [](const std::string& at, const std::string& others) {
    return at + (others == at ? "" : " (peers are told " + others + ")");
  };
  std::string seeds;
  for (const auto& seed : config_.seeds) seeds += " " + seed;
  const auto network = " listens on " + as(bound.router, told.router) + ", publishes on " +
                       as(bound.publisher, told.publisher) + "; seeds:" + (seeds.empty() ? " none" : seeds);
  shared_.log.info(LogPart::hub, "node " + id_.str() + " of hub '" + config_.hub_id + "'" +
                                     (endpoint_.empty() ? " without a network" : network));
  if (crash_site_ && !crash_site_->problem().empty())
    shared_.log.warn(LogPart::hub,
                     "a worker that crashes this node cannot be reported, and may crash the next node too: " +
                         crash_site_->problem());
}

protocol::Identity HubNode::identity(const BoundAddresses& advertised) const {
  const auto store_id = store() != nullptr ? store()->id() : std::string();
  const auto entities = declared_entities(*shared_.types, config_).value();  // checked by Hub::Impl
  return {id_,
          advertised.router,
          advertised.publisher,
          random_number(),
          protocol::offers_of(*shared_.types, entities, store_id),
          store_id,
          {},
          shared_.parts.make_strategies,
          storage_.notes_at_start,
          entities};
}

HubLoop::World HubNode::world() {
  const auto admin = [this](protocol::effect::AdminQuery query) {
    shared_.callbacks.post([this, query = std::move(query)] { shared_.admin(*this, query); });
  };
  return {node_,       registry_, watch_, cluster_,       shared_.hooks,
          shared_.log, tap_,      admin,  shared_.on_end, crash_site_.get()};
}

void HubNode::log(protocol::effect::Log&& line) {
  shared_.log.log(line.part, line.level, line.text, std::move(line.ids), std::move(line.others), line.ago);
}

void HubNode::ask_store(store::Request&& request) {
  storage_.for_request(request).ask(request, [this, request](store::Answer answer) {
    push_worker_event(event::StoreAnswered{request, std::move(answer)});
  });
}

HubNode::~HubNode() {
  stop(StopWorkers::at_once);
  storage_.close();
}

void HubNode::start() { loop_.start(); }

void HubNode::stop(StopWorkers how) {
  loop_.stop(how);
  loop_.join();
}

HubStats HubNode::stats() const {
  auto stats = cluster().stats();
  const auto workers = host_->counts();
  stats.dead_letters += dead_letters_.load() + workers.dead_letters;
  stats.worker_crashes = std::max(stats.worker_crashes, workers.crashes);
  return stats;
}

LoopMeters HubNode::meters() const {
  auto meters = cluster().meters();
  direct_calls_.add_to(meters.core);
  return meters;
}

Result<void> HubNode::push(Command& command, LoopTraffic::Bucket bucket, bool always, std::size_t bytes) {
  if (home_.left()) return HomeProcess::error();
  if (bucket != LoopTraffic::kNone) {
    const auto place = node_.traffic.enter_for_message(bucket);
    if (bucket != LoopTraffic::kEveryBucket) command.place = place;
    command.buckets.push_back(bucket);
  }
  const auto place = command.place;
  auto pushed = on_pushed(always ? node_.commands.push_always(std::move(command), place)
                                 : node_.commands.push(std::move(command), place, bytes));
  if (!pushed) node_.traffic.leave(bucket);
  return pushed;
}

inline Result<void> HubNode::write(const protocol::CallView& message, CallAnswer& answer,
                                   LoopTraffic::Bucket bucket) {
  if (home_.left()) return HomeProcess::error();
  MessageWriter writer(message, answer, node_.traffic, bucket);
  const auto pushed = node_.commands.write(writer, message.body.size(), true);
  return pushed == Pushed::ok ? Result<void>() : on_pushed(pushed);
}

Result<void> HubNode::on_pushed(Pushed pushed) {
  if (pushed == Pushed::wake) transport_->wake();
  if (pushed == Pushed::ok || pushed == Pushed::wake) return {};
  if (pushed == Pushed::full) return overloaded(config_);
  const auto why = cluster_.why_ended();
  return {ErrorCode::stopped, why.empty() ? "the hub stopped" : "the hub ended: " + why};
}

void HubNode::ask(protocol::Token token, Event event, Answer answer) {
  if (auto* life = DurableLife::current()) {
    const auto held = std::make_shared<HeldAnswer>(shared_.callbacks, std::move(answer));
    return life->hold_request(
        [this, token, held](Event&& later) { ask(token, std::move(later), held->take()); }, std::move(event));
  }
  Command command{std::move(event), token, std::move(answer)};
  if (auto pushed = push(command, LoopTraffic::kNone, false); !pushed) {
    OpenAnswers::end(shared_.callbacks, std::move(command.answer), pushed.error());
  }
}

// What a durable worker sends through its program's Hub is held like all else that it sends.

Result<void> HubNode::tell(Event event) {
  if (auto* life = DurableLife::current()) {
    life->hold([this](Event&& later) { note_lost({}, {}, tell(std::move(later))); }, std::move(event));
    return {};
  }
  const auto bytes = body_size(event);
  Command command{std::move(event)};
  return push(command, LoopTraffic::kNone, false, bytes);
}

RegistryView::Active HubNode::direct_target(std::string_view id, std::uint64_t hash,
                                            LoopTraffic::Bucket bucket) const {
  if (home_.left()) return {};
  // In this order: where the bucket is closed for a child that comes here, it is before the registry shows
  // it.
  const auto active = registry_.direct_to(id, hash);
  return active.ref.node == id_ && node_.traffic.quiet(bucket) ? active : RegistryView::Active{};
}

void HubNode::note_queued(std::string_view kind, std::string_view id, std::string_view message,
                          std::string_view body, const TracePtr& trace) {
  if (tap_.open() && !home_.left())
    tap_.note({protocol::Hop::queued, kind, {}, id, message, {}, 0, body, trace.get()});
  if (trace && shared_.log.enabled(LogPart::workers, LogLevel::debug))
    shared_.log.debug(LogPart::workers, std::string(kind) + " " + std::string(message) + " to '" +
                                            std::string(id) + "', trace " + trace->str());
}

Result<void> HubNode::cast(std::string_view id, std::string_view message, Bytes&& body,
                           protocol::TargetPtr to) {
  if (auto* life = DurableLife::current()) {
    life->hold(
        [this, to = std::move(to)](std::string_view child, std::string_view name, Bytes&& bytes) {
          note_lost(child, name, cast(child, name, std::move(bytes), to));
        },
        id, message, std::move(body));
    return {};
  }
  auto trace = trace_of_call();
  if (shared_.spans) trace_cast(*shared_.spans, trace, id, message);
  note_queued("cast", id, message, body, trace);
  const auto hash = RegistryView::hash_of(id);
  const auto bucket = LoopTraffic::bucket_of(hash);
  if (const auto serial = to ? 0 : direct_target(id, hash, bucket).ref.serial) {
    protocol::PostedMessage posted{std::string(message), std::move(body), false, {}, {}, trace};
    if (host_->deliver(serial, std::move(posted))) return {};
    body = std::move(posted.body);  // NOLINT(bugprone-use-after-move): what is not taken stays
  }
  const protocol::CallView view{id, message, body, 0, protocol::kCastPatience};
  if (CallAnswer none; !trace && !to && protocol::MessageBatch::takes(view)) return write(view, none, bucket);
  const auto bytes = body.size();
  Command command{event::CastChild{std::string(id), std::string(message), std::move(body), std::move(trace),
                                   std::move(to)}};
  return push(command, bucket, false, bytes);
}

Result<void> HubNode::broadcast(std::string_view tag, std::string_view message, Bytes body, bool everyone) {
  if (auto* life = DurableLife::current()) {
    life->hold(std::bind_front(&HubNode::broadcast_from_worker, this), tag, message, std::move(body),
               everyone);
    return {};
  }
  const auto bytes = body.size();
  Command command{event::Broadcast{std::string(tag), std::string(message), std::move(body), everyone}};
  return push(command, LoopTraffic::kEveryBucket, false, bytes);
}

void HubNode::call(OutgoingCall&& request, CallAnswer answer) {
  if (auto* life = DurableLife::current()) {
    const auto held = std::make_shared<HeldAnswer>(shared_.callbacks, std::move(answer));
    const auto later = [this, held, timeout = request.timeout, named = request.named_reply,
                        retry = request.retry](std::string_view id, std::string_view message, Bytes&& body,
                                               To to) {
      call({id, message, std::move(body), timeout, named, retry, to}, std::get<CallAnswer>(held->take()));
    };
    return life->hold_request(later, request.id, request.message, std::move(request.body), request.to);
  }
  auto trace = trace_of_call();
  if (shared_.spans)
    answer = trace_call(shared_.spans, trace, request.id, request.message, std::move(answer));
  note_queued("call", request.id, request.message, request.body, trace);
  const auto hash = RegistryView::hash_of(request.id);
  const bool is_usual = !request.retry && request.to.which() == To::Which::active;
  if (is_usual && call_directly(request, hash, trace, answer)) return;
  protocol::CallView view{request.id, request.message, request.body, 0, request.timeout};
  if (request.named_reply) view.flags = protocol::CallView::kNamedReply;
  if (is_usual && !trace && protocol::MessageBatch::takes(view)) {
    if (const auto written = write(view, answer, LoopTraffic::bucket_of(hash)); !written)
      OpenAnswers::end_call(shared_.callbacks, answer, written.error());
    return;
  }
  const auto bytes = request.body.size();
  Command command{event::CallChild{answer, std::string(request.id), std::string(request.message),
                                   std::move(request.body), request.timeout, request.named_reply,
                                   std::move(trace), request.retry, protocol::target_of(request.to)}};
  if (const auto pushed = push(command, LoopTraffic::bucket_of(hash), false, bytes); !pushed)
    OpenAnswers::end_call(shared_.callbacks, answer, pushed.error());
}

bool HubNode::call_directly(OutgoingCall& request, std::uint64_t hash, const TracePtr& trace,
                            CallAnswer& answer) {
  const auto to = direct_target(request.id, hash, LoopTraffic::bucket_of(hash));
  if (!to.ref || request.message == kSendMessage) return false;
  protocol::PostedMessage posted{
      std::string(request.message), std::move(request.body), request.named_reply, {}, {}, trace};
  direct_calls_.open({request.id, to.durable, boot_now(), request.timeout, thread_stripe()}, posted,
                     std::move(answer));
  const auto deadline = posted.until;
  if (host_->deliver(to.ref.serial, std::move(posted))) {
    if (deadline < node_.sleeps_until.load()) transport_->wake();
    return true;
  }
  // NOLINTBEGIN(bugprone-use-after-move): what is not taken stays
  request.body = std::move(posted.body);
  answer = direct_calls_.take_back(posted.reply);
  // NOLINTEND(bugprone-use-after-move)
  return answer == nullptr;
}

void HubNode::push_worker_event(Event&& event) {
  Command command{std::move(event)};
  // What is left of a worker that ends must not be passed by what comes for it later. All else that workers
  // say holds whatever the program asks for meanwhile, and does not wait behind a flood.
  const bool ends = holds_alternative<event::WorkerDown>(command.event) ||
                    holds_alternative<event::WorkerFrozen>(command.event);
  if (!ends) command.place = Place::express;
  // Refused only when the loop has ended, and then nobody asks any more.
  [[maybe_unused]] const auto pushed = push(command, LoopTraffic::kNone, true);
}

[[gnu::flatten]] void HubNode::on_answer(protocol::ReplyRef to, Result<Bytes>&& answer) {
  if (const auto caller = direct_calls_.answered(to, answer, boot_now))
    return OpenAnswers::end_call(shared_.callbacks, caller, std::move(answer));
  if (node_.inline_answers.take(to, answer) || home_.left()) return;
  if (!protocol::AnswerBatch::takes(answer))
    return push_worker_event(event::WorkerAnswer{to, std::move(answer)});
  AnswerWriter writer{to, *answer};
  if (node_.commands.write(writer, 0, false) == Pushed::wake) transport_->wake();
}

/// Workers are not told what they send in vain.
void HubNode::note_lost(std::string_view to, std::string_view message, const Result<void>& sent) {
  if (sent || message == kDoorbell) return;
  ++dead_letters_;
  shared_.hooks.emit(hook::DeadLetter{std::string(to), std::string(message), sent.error().message});
}

void HubNode::cast_from_worker(std::string_view id, std::string_view message, Bytes&& body, To to) {
  note_lost(id, message, cast(id, message, std::move(body), protocol::target_of(to)));
}

void HubNode::broadcast_from_worker(std::string_view tag, std::string_view message, Bytes body,
                                    bool everyone) {
  note_lost(tag, message, broadcast(tag, message, std::move(body), everyone));
}

void HubNode::on_event(Event&& event) {
  if (!holds_alternative<event::PublishTopic>(event)) return push_worker_event(std::move(event));
  const auto topic = get<event::PublishTopic>(event).topic;
  note_lost(topic, {}, tell(std::move(event)));
}

void HubNode::call_from_worker(std::string_view to, std::string_view message, Bytes body,
                               const CallOptions& options, std::function<void(Result<Bytes>)> done) {
  call({to, message, std::move(body), in_range(options.timeout), false, options.retry, options.to},
       std::make_shared<CallTo>(std::move(done)));
}

void HubNode::call_for_named_answer(std::string_view to, std::string_view message, Bytes body,
                                    const CallOptions& options, std::function<void(Result<Bytes>)> done) {
  call({to, message, std::move(body), in_range(options.timeout), true, options.retry, options.to},
       std::make_shared<CallTo>(std::move(done)));
}

void HubNode::on_dead_letter(std::string_view child, std::string_view message, std::string_view why) {
  shared_.hooks.dead_letter(child, message, why);
}

void HubNode::on_report(protocol::LogLevel level, std::string text) {
  shared_.log.log(LogPart::workers, level, text);
}

}  // namespace processhub::runtime
