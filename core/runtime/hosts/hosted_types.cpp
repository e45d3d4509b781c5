#include "core/runtime/hosts/hosted_types.hpp"

#include <stdexcept>
#include <utility>

#include "core/base/text/shown_text.hpp"
#include "core/runtime/hosts/host_seat.hpp"
#include "core/runtime/hosts/hosted_worker.hpp"

namespace processhub::runtime {

namespace {

HostedWorker& proxy(Worker& worker) { return static_cast<HostedWorker&>(worker); }

void pass_to_host(Worker& worker, Delivery& delivery) { proxy(worker).handle(delivery); }

void restore_in_host(Worker& worker, std::string_view state) { proxy(worker).restore(state); }

Bytes view_in_host(Worker& worker) { return proxy(worker).view(); }

/// In a turn of the worker. There is no session only if the host has died earlier in that turn.
std::unique_ptr<Worker> make_in_host(const Bytes& args) {
  auto& cell = static_cast<WorkerCell&>(*running_code.turn);
  auto session = HostSeat::of(cell).host().session();
  if (session) return std::make_unique<HostedWorker>(cell, std::move(session), args);
  cell.setup().host_loss = HostLoss{};
  throw std::runtime_error("its host has died");
}

WorkerClass with_proxy_functions(WorkerClass type, bool has_state, bool merges, bool takes_any_message) {
  for (auto& handler : type.handlers) {
    handler.invoke = &pass_to_host;
    handler.run_inline = false;
  }
  type.raw = takes_any_message ? &pass_to_host : nullptr;
  if (type.restore != nullptr) type.restore = &restore_in_host;
  if (type.view.encode != nullptr) type.view.encode = &view_in_host;
  type.make = &make_in_host;
  type.may_defer_moves = [](const Worker& w) { return static_cast<const HostedWorker&>(w).has_may_move(); };
  if (merges) type.merge = [](Worker& w, std::string_view state) { proxy(w).merge(state); };
  if (!has_state) return type;
  type.save = [](Worker& w) { return proxy(w).save(false); };
  type.record = [](Worker& w) { return proxy(w).save(true); };
  type.load = [](Worker& w, std::string_view state) { proxy(w).load(state); };
  return type;
}

WorkerClass class_of(const host::TypeInfo& offered) {
  WorkerClass type{
      .type = offered.name, .needs_host = true, .restore = offered.restores ? &restore_in_host : nullptr};
  if (!offered.view_schema.empty()) type.view = {.encode = &view_in_host, .schema = offered.view_schema};
  for (const auto& handler : offered.handlers) {
    const bool answers_later = handler.is_coroutine || handler.takes_reply;
    type.handlers.push_back({.name = handler.name,
                             .reads = handler.reads && !answers_later && !handler.transactional,
                             .is_coroutine = handler.is_coroutine,
                             .answers_later = answers_later,
                             .exclusive = handler.exclusive || handler.transactional,
                             .schemas = handler.schemas,
                             .transactional = handler.transactional,
                             .reentrant = handler.reentrant});
  }
  return with_proxy_functions(std::move(type), offered.has_state, offered.merges, offered.takes_any_message);
}

}  // namespace

WorkerClass proxy_class(const WorkerClass& real) {
  return with_proxy_functions(real, real.save != nullptr, real.merge != nullptr, real.raw != nullptr);
}

Result<std::unique_ptr<HostConnection>> add_offered_types(WorkerTypes& types, HostSystem& system,
                                                          const HostCommand& command, const HubConfig& config,
                                                          bool (*is_interrupted)()) {
  const auto refuse = [](const std::string& why) {
    return Error{ErrorCode::invalid, "host_command: " + why};
  };
  auto connection = HostConnection::start(system, command, config);
  if (!connection) return refuse(connection.error().message);
  Result<bool> is_ready = false;
  for (const auto slow = system.now() + std::chrono::seconds(1); is_ready.ok() && !*is_ready;) {
    if (system.now() > slow && is_interrupted()) return {ErrorCode::stopped, kStartInterrupted};
    is_ready = (*connection)->poll_hello(true);
  }
  if (!is_ready.ok()) return refuse(is_ready.error().message);
  if ((*connection)->types().empty()) return refuse("the host offers no worker type");
  for (const auto& offered : (*connection)->types()) types.add(class_of(offered));
  if (!types.error().empty()) return refuse(shown_text(types.error()));
  return connection;
}

}  // namespace processhub::runtime
