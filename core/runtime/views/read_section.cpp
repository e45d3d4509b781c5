#include "core/runtime/views/read_section.hpp"

#include <algorithm>
#include <limits>
#include <memory>

namespace processhub::runtime {

namespace detail {

constinit thread_local ReaderEpoch* this_reader = nullptr;
constinit std::atomic<std::uint64_t> current_epoch{1};

}  // namespace detail

namespace {

struct alignas(64) Slot {  // one cache line each: readers do not disturb each other
  detail::ReaderEpoch epoch{0};
  std::atomic<bool> taken{true};
  Slot* next = nullptr;
};

/// A list that only grows, so the loop scans it without a lock. The slots of ended threads are taken again.
constinit std::atomic<Slot*> newest_reader_slot{nullptr};

Slot& take_reader_slot() {
  for (auto* slot = newest_reader_slot.load(); slot != nullptr; slot = slot->next)
    if (!slot->taken.load() && !slot->taken.exchange(true)) return *slot;
  auto* const slot = std::make_unique<Slot>().release();
  while (!newest_reader_slot.compare_exchange_weak(slot->next, slot)) {
  }
  return *slot;
}

/// Gives the slot of a thread back when the thread ends.
class Registration {
 public:
  Registration() : slot_(take_reader_slot()) { detail::this_reader = &slot_.epoch; }
  ~Registration() {
    detail::this_reader = nullptr;
    slot_.taken.store(false);
  }
  Registration(const Registration&) = delete;
  Registration& operator=(const Registration&) = delete;
  Slot& slot() { return slot_; }

 private:
  Slot& slot_;
};

}  // namespace

detail::ReaderEpoch& detail::register_reader() {
  thread_local Registration mine;
  // A thread-local object that is destroyed later than `mine` reads once more: it gets a slot that is not
  // given back.
  if (this_reader == nullptr) this_reader = &take_reader_slot().epoch;
  return *this_reader;
}

std::uint64_t end_epoch() { return detail::current_epoch.fetch_add(1); }

std::uint64_t oldest_read() {
  auto oldest = std::numeric_limits<std::uint64_t>::max();
  for (const auto* slot = newest_reader_slot.load(); slot != nullptr; slot = slot->next) {
    if (const auto epoch = slot->epoch.load(); epoch != 0) oldest = std::min(oldest, epoch);
  }
  return oldest;
}

}  // namespace processhub::runtime
