#include "core/worker/figures/message_figures.hpp"

namespace processhub::runtime {

void MessageFigures::note(const Breakdown& times) {
  const LockGuard lock(mutex_);
  if (times.mailbox) times_.mailbox.note(*times.mailbox);
  times_.handler.note(times.handler);
  if (times.store) times_.store.note(*times.store);
}

MessageTotals MessageFigures::read() const {
  const LockGuard lock(mutex_);
  auto totals = times_;
  totals.type = type;
  totals.message = message;
  totals.errors = errors_.load(std::memory_order_relaxed);
  for (const auto& stripe : stripes_) totals.handled += stripe.handled.load(std::memory_order_relaxed);
  return totals;
}

TypeFigures::TypeFigures(const WorkerClass& type, bool has_room)
    : last_(has_room ? type.handlers.size() : 0), rows_(last_ + 1) {
  for (std::size_t i = 0; i <= last_; ++i) {
    rows_[i].type = type.type;
    rows_[i].message = i < last_ ? type.handlers[i].name : "*";
  }
}

TypeFigures& FigureTable::of(const WorkerClass& type) {
  const LockGuard lock(mutex_);
  const auto [at, is_new] = types_.try_emplace(type.type, type, rows_ + type.handlers.size() < kMostRows);
  if (is_new) rows_ += at->second.rows().size();
  return at->second;
}

std::vector<MessageTotals> FigureTable::read() const {
  std::vector<MessageTotals> all;
  const LockGuard lock(mutex_);
  for (const auto& [name, type] : types_)
    for (const auto& row : type.rows())
      if (auto totals = row.read(); totals.handled != 0) all.push_back(std::move(totals));
  return all;
}

}  // namespace processhub::runtime
