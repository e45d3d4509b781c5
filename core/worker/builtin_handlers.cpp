#include "core/worker/builtin_handlers.hpp"

#include "processhub/message.hpp"

namespace processhub::runtime {

namespace {

void handle_stop(Worker& /*worker*/, Delivery& delivery) {
  auto* const durable = running_code.turn->durable();
  if (durable != nullptr && !delivery.body.empty())
    if (const auto number = decode<std::uint64_t>(delivery.body)) durable->give_up_interrupted(*number);
  if (durable != nullptr) durable->was_told_to_stop = true;
  running_code.turn->erase_self();
  processhub::detail::answer(delivery, Result<void>());
}

void handle_rebuild(Worker& /*worker*/, Delivery& delivery) {
  processhub::detail::answer(delivery, static_cast<WorkerCell*>(running_code.turn)->rebuild_view());
}

}  // namespace

const HandlerEntry* builtin_handler(const WorkerCell& cell, const protocol::PostedMessage& message) {
  // Never destroyed: a worker may run while the program exits.
  static const auto& stop = *new HandlerEntry{std::string(kStopEntity), &handle_stop};
  static const auto& rebuild =
      *new HandlerEntry{.name = std::string(kRebuildView), .invoke = &handle_rebuild, .reads = true};
  if (cell.setup().entity && is_stop(message)) return &stop;
  if (cell.durable() == nullptr || !wants_answer(message)) return nullptr;
  return message.kind() == MessageKind::rebuild_view ? &rebuild : nullptr;
}

}  // namespace processhub::runtime
