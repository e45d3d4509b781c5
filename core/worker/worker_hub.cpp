#include "core/worker/worker_hub.hpp"

#include <functional>
#include <stdexcept>

namespace processhub::runtime {

/// Validated here too, so that a mistake is thrown at the worker even if the request waits for a save.
void WorkerHub::dispatch(std::string name, Bytes body, Scope scope, int priority) {
  request::Any event = request::Dispatch{std::move(name), std::move(body), scope, priority};
  if (const auto valid = request::validate(event, context_.services().limits().max_message_size); !valid)
    throw std::invalid_argument(valid.error().message);
  context_.send(
      [](WorkerEvents& node, request::Any&& request) {
        [[maybe_unused]] const auto accepted = node.hub().submit(std::move(request), {});
      },
      std::move(event));
}

void WorkerHub::cast_to(std::string_view id, std::string_view message, Bytes body, To to) {
  context_.note_message();
  context_.send(std::mem_fn(&WorkerEvents::cast_from_worker), id, message, std::move(body), to);
}

void WorkerHub::broadcast_all(std::string_view tag, std::string_view message, Bytes body) {
  context_.note_message();
  context_.send(std::mem_fn(&WorkerEvents::broadcast_from_worker), tag, message, std::move(body), true);
}

}  // namespace processhub::runtime
