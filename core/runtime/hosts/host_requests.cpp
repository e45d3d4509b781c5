#include "core/runtime/hosts/host_requests.hpp"

#include <algorithm>
#include <array>
#include <stdexcept>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/text/shown_text.hpp"
#include "core/base/text/strings.hpp"
#include "core/runtime/hosts/host_values.hpp"
#include "core/worker/worker_hub.hpp"
#include "processhub/detail/table_storage.hpp"

namespace processhub::runtime {

namespace {

using protocol::encode_body;

std::chrono::milliseconds next_duration(host::Frame& frame) {
  return in_range(frame.next<std::chrono::milliseconds>());
}

processhub::detail::TableStorage& tables_of_step() {
  auto* storage = processhub::detail::current_table_storage();
  if (storage == nullptr) throw host::Broken("used a table outside of a save or a load");
  return *storage;
}

/// Only what ctx() offers, with no number that is outside its enumeration.
template <class R>
bool is_for_workers(const R& request) {
  if constexpr (std::is_same_v<R, request::Start>) return request.options.on_failure <= OnFailure::rollback;
  if constexpr (std::is_same_v<R, request::Stop>) return request.select <= StopBy::parent;
  if constexpr (std::is_same_v<R, request::Dispatch>) return request.scope <= Scope::local;
  return !std::is_same_v<R, request::Operate> && !std::is_same_v<R, request::Leave> &&
         !std::is_same_v<R, request::Unisolate>;
}

template <class T>
Result<Bytes> encoded(const Result<T>& result) {
  if (!processhub::detail::ResultAccess::has_value(result)) return result.error();
  if constexpr (std::is_void_v<T>)
    return Bytes();
  else
    return encode_body(*result);
}

}  // namespace

void HostedWorker::Requests::serve(Frame& frame) {
  using R = Requests;
  static constexpr std::array<std::pair<std::string_view, void (R::*)(Frame&)>, 17> kRequests{
      {{"reply", &R::reply},
       {"cast", &R::cast},
       {"call", &R::call},
       {"after", &R::after},
       {"every", &R::every},
       {"cancel", &R::cancel},
       {"refuse", &R::refuse},
       {"broadcast", &R::broadcast},
       {"monitor", &R::monitor},
       {"forget_reminder", &R::forget_reminder},
       {"unsubscribe", &R::unsubscribe},
       {"finish", &R::finish},
       {"stop_self", &R::stop_self},
       {"handler", &R::handler},
       {"trace", &R::trace},
       {"warn", &R::warn},
       {"table_write", &R::table_write}}};
  static constexpr std::array<std::pair<std::string_view, Bytes (R::*)(Frame&)>, 13> kQueries{
      {{"send", &R::send},
       {"send_for_answer", &R::send_for_answer},
       {"remind", &R::remind},
       {"publish", &R::publish},
       {"subscribe", &R::subscribe},
       {"context", &R::context},
       {"saved", &R::saved},
       {"topic", &R::topic},
       {"hub", &R::hub},
       {"submit", &R::submit},
       {"table_meet", &R::table_meet},
       {"table_keep", &R::table_keep},
       {"table_read", &R::table_read}}};
  for (const auto& [kind, request] : kRequests)
    if (kind == frame.kind()) return (this->*request)(frame);
  for (const auto& [kind, query] : kQueries)
    if (kind == frame.kind()) return answer(query, frame);
  throw host::Broken("sent a frame of the unknown kind '" + shown_text(shortened(frame.kind())) + "'");
}

/// The errors are those that a worker on a thread meets when such a message has to leave its node.
void HostedWorker::Requests::refuse_oversize(Frame& start, const std::string& oversize) {
  const auto kind = start.kind();
  const Error error{ErrorCode::invalid, "the message is larger than max_message_size: it " + oversize};
  if (kind == "reply") {
    finish_call(start.number(),
                {ErrorCode::no_reply, "the answer is larger than max_message_size: it " + oversize});
  } else if (kind == "call") {
    cell_.after({}, [then = continuation(new_callback(start)), error] { then(error); });
  } else if (kind == "cast" || kind == "broadcast") {
    const auto to = start.text();
    const auto name = start.text();
    cell_.services().dead_letter(to, name, error.message);
  } else if (kind.starts_with("send") || kind == "remind" || kind == "publish" || kind == "submit") {
    host::append_frame(worker_.session_->connection().out(), "result", host::error_of(Result<void>(error)));
  } else if (kind == "refuse" && delivery_ != nullptr) {
    processhub::detail::refuse(*delivery_, {ErrorCode::invalid, "the handler's error " + oversize, true});
  } else if (kind == "table_write" && is_saving_tables_) {
    failure_ = "an entry of a table " + oversize + " (max_state)";
  } else {
    throw host::Broken("sent a frame that " + oversize);
  }
}

/// The host throws the same kind of exception again.
void HostedWorker::Requests::answer(Bytes (Requests::*query)(Frame&), Frame& frame) {
  Result<Bytes> result = Bytes();
  try {
    result = (this->*query)(frame);
  } catch (const host::Broken&) {
    throw;
  } catch (const std::invalid_argument& e) {
    result = Error{ErrorCode::invalid, e.what()};
  } catch (const std::logic_error& e) {
    result = Error{ErrorCode::refused, e.what()};
  } catch (const std::runtime_error& e) {
    result = Error{ErrorCode::system, e.what()};
  }
  host::append_frame(worker_.session_->connection().out(), "result", host::error_of(result),
                     host::body_of(result));
}

// -- messages

void HostedWorker::Requests::reply(Frame& frame) {
  const auto number = frame.number();
  finish_call(number, frame.result());
}

void HostedWorker::Requests::finish_call(std::uint64_t step, Result<Bytes> result) {
  std::shared_ptr<ReplySink> caller;
  if (step == step_ && delivery_ != nullptr)
    caller = std::move(delivery_->reply);
  else if (auto open = worker_.open_handlers_.extract(step))
    caller = std::move(open.mapped().reply);
  if (caller) caller->finish(std::move(result));
}

void HostedWorker::Requests::refuse(Frame& frame) {
  const auto refusal = frame.result();
  if (refusal || delivery_ == nullptr) throw host::Broken("sent a refusal without an error or a message");
  processhub::detail::refuse(*delivery_, refusal.error());
}

void HostedWorker::Requests::cast(Frame& frame) {
  const auto id = frame.text();
  const auto name = frame.text();
  Bytes body(frame.text());
  const auto to = frame.target();
  if (to.which() == To::Which::active) return cell_.cast_raw(id, name, std::move(body));
  WorkerHub(cell_).cast_to(id, name, std::move(body), to);
}

void HostedWorker::Requests::broadcast(Frame& frame) {
  const auto tag = frame.text();
  const auto name = frame.text();
  Bytes body(frame.text());
  if (frame.flag()) return WorkerHub(cell_).broadcast_all(tag, name, std::move(body));
  cell_.broadcast_raw(tag, name, std::move(body));
}

void HostedWorker::Requests::call(Frame& frame) {
  const auto callback = new_callback(frame);
  const auto id = frame.text();
  const auto name = frame.text();
  Bytes body(frame.text());
  CallOptions options{next_duration(frame)};
  const bool named = frame.flag();
  options.retry = frame.flag();
  options.to = frame.target();
  options.idempotency_key = frame.text();
  cell_.call(id, name, std::move(body), options, named, continuation(callback));
}

void HostedWorker::Requests::handler(Frame& frame) {
  const auto announced = frame.number();
  const auto number = run_of(announced);
  const auto found = worker_.open_handlers_.find(number);
  const auto* open = number == step_                         ? &own_
                     : found != worker_.open_handlers_.end() ? &found->second
                                                             : nullptr;
  running_code.place.message = open != nullptr ? open->message : nullptr;
  processhub::detail::continue_handler(open != nullptr ? open->run | (announced & kAnonymous) : 0);
}

Bytes HostedWorker::Requests::saved(Frame& frame) {
  const auto callback = new_callback(frame);
  if (frame.flag() && cell_.durable() != nullptr && cell_.durable()->starts_blocking_at_once())
    return encode_body(false);
  const bool waits = cell_.when_saved([&worker = worker_, callback] {
    PH_CHECK(worker.open_calls_ > 0);
    --worker.open_calls_;
    worker.step("answer", callback, host::MaybeError(), host::Binary());
  });
  worker_.open_calls_ += waits ? 1 : 0;
  return encode_body(waits);
}

void HostedWorker::Requests::trace(Frame& frame) {
  const auto trace = frame.trace();
  trace_.reset();
  trace_.emplace(trace);
}

Bytes HostedWorker::Requests::send_for_answer(Frame& frame) {
  const auto id = frame.text();
  const auto name = frame.text();
  Bytes body(frame.text());
  cell_.send_for_answer_raw(id, name, std::move(body), frame.text());
  return {};
}

Bytes HostedWorker::Requests::send(Frame& frame) {
  const auto id = frame.text();
  const auto name = frame.text();
  Bytes body(frame.text());
  const auto after = next_duration(frame);
  cell_.send_raw(id, name, std::move(body), {.after = after, .idempotency_key = frame.text()});
  return {};
}

Bytes HostedWorker::Requests::remind(Frame& frame) {
  using Clock = std::chrono::system_clock;
  constexpr auto kLatest = std::chrono::duration_cast<std::chrono::microseconds>(Clock::duration::max());
  const auto reminder = frame.text();
  const Clock::time_point when(std::min(frame.next<std::chrono::microseconds>(), kLatest));
  const auto name = frame.text();
  cell_.remind_raw(reminder, when, name, Bytes(frame.text()));
  return {};
}

Bytes HostedWorker::Requests::publish(Frame& frame) {
  const auto topic = frame.text();
  const auto name = frame.text();
  Bytes body(frame.text());
  const PublishOptions options{frame.flag()};
  const Bytes labelled(frame.text());
  cell_.publish_typed(topic, name, std::move(body), options,
                      processhub::detail::LabelledBody::of_encoded(labelled));
  return {};
}

Bytes HostedWorker::Requests::subscribe(Frame& frame) {
  cell_.subscribe(frame.text());
  return {};
}

// -- callbacks. The context drops them with the object, so they may point to it.

std::uint64_t HostedWorker::Requests::new_callback(Frame& frame) const {
  const auto callback = frame.number();
  if (worker_.callbacks_.contains(callback)) throw host::Broken("used the number of a callback twice");
  if (worker_.callbacks_.size() + worker_.open_calls_ >= cell_.engine().limits().mailbox_limit)
    throw host::Broken("has more timers, monitors and open calls for one worker than mailbox_limit");
  return callback;
}

std::function<void(Result<Bytes>)> HostedWorker::Requests::continuation(std::uint64_t callback) {
  ++worker_.open_calls_;
  return [&worker = worker_, callback](const Result<Bytes>& result) {
    PH_CHECK(worker.open_calls_ > 0);
    --worker.open_calls_;
    worker.step("answer", callback, host::error_of(result), host::body_of(result));
  };
}

void HostedWorker::Requests::set_timer(Frame& frame, bool repeats) {
  const auto callback = new_callback(frame);
  const auto time = next_duration(frame);
  auto fire = [&worker = worker_, callback, repeats] {
    if (!repeats) worker.callbacks_.erase(callback);
    worker.step("timer", callback);
  };
  worker_.callbacks_[callback] = {repeats ? cell_.every(time, fire) : cell_.after(time, fire)};
}

void HostedWorker::Requests::monitor(Frame& frame) {
  const auto callback = new_callback(frame);
  const auto id = frame.next<std::optional<std::string_view>>();
  auto report = [&worker = worker_, callback](const ChildNews& news) {
    worker.step(
        "news", callback,
        host::News{news.id, std::string(to_string(news.state)), news.node, news.generation, news.why});
  };
  worker_.callbacks_[callback] = {id ? cell_.monitor(*id, report) : cell_.monitor_children(report), true};
}

void HostedWorker::Requests::cancel(Frame& frame) {
  const auto callback = worker_.callbacks_.extract(frame.number());
  if (!callback) return;
  callback.mapped().is_monitor ? cell_.unmonitor(callback.mapped().id) : cell_.cancel(callback.mapped().id);
}

// -- the hub

Bytes HostedWorker::Requests::submit(Frame& frame) {
  const auto callback = new_callback(frame);
  auto request = protocol::decode_request(frame.text());
  if (!request) throw host::Broken("sent a malformed request");
  visit(
      [&]<class R>(R& one) {
        if (!is_for_workers(one)) throw host::Broken("sent a request that is not for workers");
        if constexpr (std::is_same_v<R, request::Dispatch>)
          WorkerHub(cell_).dispatch(std::move(one.name), std::move(one.body), one.scope, one.priority);
        else
          WorkerHub(cell_).submit(
              std::move(one), [then = continuation(callback)](const auto& result) { then(encoded(result)); });
      },
      *request);
  return {};
}

void HostedWorker::Requests::warn(Frame& frame) {
  cell_.engine().report(protocol::LogLevel::warn,
                        cell_.describe() + ": " + shown_text(shortened(frame.text(), kLongestError)));
}

Bytes HostedWorker::Requests::context(Frame& /*frame*/) {
  const auto generation = cell_.generation();
  auto caller = cell_.caller();
  return encode_body(host::ContextFacts{
      std::string(to_string(cell_.role())), generation.epoch, generation.restarts, cell_.recovered(),
      cell_.call_id(), cell_.metadata(), caller.kind, std::move(caller.name), std::move(caller.user)});
}

Bytes HostedWorker::Requests::topic(Frame& /*frame*/) {
  return encode_body(cell_.topic() != nullptr ? std::optional(*cell_.topic()) : std::nullopt);
}

Bytes HostedWorker::Requests::hub(Frame& frame) {
  const WorkerHub hub(cell_);
  const auto query = frame.next<host::HubQuery>();
  const auto key = frame.text();
  const bool first = frame.flag();
  switch (query) {
    case host::HubQuery::lookup:
      return encode_body(hub.lookup(key));
    case host::HubQuery::list:
      return encode_body(hub.list(first ? Scope::local : Scope::global));
    case host::HubQuery::by_tag:
      return encode_body(hub.by_tag(key));
    case host::HubQuery::children_of:
      return encode_body(hub.children_of(key));
    case host::HubQuery::nodes:
      return encode_body(hub.nodes(first, frame.flag()));
    case host::HubQuery::status:
      return encode_body(hub.status());
    case host::HubQuery::by_metadata:
      if (const auto wanted = decode<Metadata>(key)) return encode_body(hub.by_metadata(*wanted));
  }
  throw host::Broken("sent an unknown query");
}

// -- tables

Bytes HostedWorker::Requests::table_meet(Frame& frame) {
  is_saving_tables_ = tables_of_step().meet(frame.flag());
  return encode_body(is_saving_tables_);
}

Bytes HostedWorker::Requests::table_keep(Frame& frame) {
  processhub::detail::TableStorage::Place place{frame.number(), frame.next<std::uint32_t>()};
  const bool is_stored = tables_of_step().keep(place);
  return encode_body(host::TablePlace{place.storage, place.number, is_stored});
}

void HostedWorker::Requests::table_write(Frame& frame) {
  if (!is_saving_tables_) throw host::Broken("wrote to a table outside of a save");
  const auto table = frame.next<std::uint32_t>();
  Bytes key(frame.text());
  try {
    tables_of_step().write(table, std::move(key), frame.next<std::optional<Bytes>>());
  } catch (const std::length_error& e) {
    failure_ = e.what();
  }
}

Bytes HostedWorker::Requests::table_read(Frame& frame) {
  host::TablePlace read;
  const auto place =
      tables_of_step().read(frame.next<std::uint32_t>(), [&](std::string_view key, std::string_view value) {
        read.keys_and_values.emplace_back(key);
        read.keys_and_values.emplace_back(value);
      });
  read.storage = place.storage;
  read.number = place.number;
  return encode_body(read);
}

}  // namespace processhub::runtime
