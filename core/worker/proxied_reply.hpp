// ProxiedReply: a reply that its handler may pass to a thread of the program. Answering takes locks, and so
// can releasing the worker's cell, so both go through the PriorityProxy. Any thread.
#pragma once

#include <memory>
#include <utility>

#include "core/worker/cell_context.hpp"

namespace processhub::runtime {

class ProxiedReply final : public ReplySink {
 public:
  /// For a handler that answers later. Coroutines and hosts answer in the worker's turns.
  [[gnu::noinline]] static void wrap(Delivery& delivery, const CellContext& worker,
                                     const HandlerEntry& handler) {
    const auto& proxy = worker.services().options().proxy;
    if (!proxy || !delivery.reply || worker.setup().hosted || handler.is_coroutine) return;
    delivery.reply = std::make_shared<ProxiedReply>(proxy, std::move(delivery.reply));
  }

  ProxiedReply(std::shared_ptr<PriorityProxy> proxy, std::shared_ptr<ReplySink> next)
      : proxy_(std::move(proxy)), next_(std::move(next)) {}
  ProxiedReply(const ProxiedReply&) = delete;
  ProxiedReply& operator=(const ProxiedReply&) = delete;
  ~ProxiedReply() override {
    at_hub_priority(proxy_.get(), [this] { next_ = nullptr; });
  }

  void finish(Result<Bytes> answer) override {
    at_hub_priority(proxy_.get(), [&] { next_->finish(std::move(answer)); });
  }

 private:
  const std::shared_ptr<PriorityProxy> proxy_;
  std::shared_ptr<ReplySink> next_;
};

}  // namespace processhub::runtime
