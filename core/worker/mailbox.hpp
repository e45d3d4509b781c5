// What waits at a worker: messages, due timers and answers to its own calls, in one order. Not thread-safe;
// the owner locks.
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "core/base/check.hpp"
#include "core/base/prefetch.hpp"
#include "core/protocol/event.hpp"
#include "core/worker/message_timing.hpp"
#include "processhub/worker.hpp"

namespace processhub::runtime {

struct TimerFired {
  TimerId id = 0;
};

/// The answer to a call this worker made; `call` names the continuation that waits for it.
struct CallAnswered {
  std::uint64_t call = 0;
  Result<Bytes> answer{Bytes{}};
};

/// The worker's role from here on.
struct RoleChange {
  std::uint64_t epoch = 0;
  Role role = Role::active;
  bool tell = true;
};

/// The state of another instance, as in effect::MergeState.
struct StateToMerge {
  std::shared_ptr<const Bytes> state{};
  std::uint64_t revision = 0;
};

/// What became of a child that the worker monitors.
struct MonitorNews {
  MonitorId monitor = 0;
  std::shared_ptr<const ChildNews> news{};
};

class CellLink;

/// A function from another thread.
struct Posted {
  std::shared_ptr<CellLink> link{};  ///< of the object that it is for; null: any object of the cell
  std::function<void()> action{};
  bool by_handle = false;                  ///< it counts towards the limit of WorkerHandle::post
  std::optional<std::uint64_t> handler{};  ///< as in RunningCode; none: it may concern any
};

/// What is not a message.
using InnerWork = std::variant<TimerFired, CallAnswered, RoleChange, StateToMerge, MonitorNews, Posted>;

struct MailItem {
  std::variant<TimerFired, protocol::PostedMessage, CallAnswered, RoleChange, StateToMerge, MonitorNews,
               Posted>
      work{};
  std::unique_ptr<MailItem> next{};
  const char* next_body = nullptr;  ///< to be prefetched with it, and never read
  QueuedAt queued{};                ///< of a message

  bool is_message() const { return std::holds_alternative<protocol::PostedMessage>(work); }
  /// It runs although an exclusive handler waits. Roles and merges keep their place among the messages.
  bool overtakes() const {
    return !is_message() && !std::holds_alternative<RoleChange>(work) &&
           !std::holds_alternative<StateToMerge>(work);
  }
};

/// What a message takes, in units of 64 bytes, which fit into a small number.
inline std::uint32_t weight_of(const protocol::PostedMessage& message) {
  constexpr std::size_t kUnit = 64;
  constexpr std::size_t kItself = sizeof(MailItem) / kUnit + 1;
  return static_cast<std::uint32_t>(kItself + (message.content().size() + message.message.size()) / kUnit);
}

/// A singly linked queue: two words when empty, constant-time splice.
class MailQueue {
 public:
  MailQueue() = default;
  explicit MailQueue(std::unique_ptr<MailItem> item) { push_back(std::move(item)); }
  MailQueue(MailQueue&& other) noexcept { swap(other); }
  MailQueue& operator=(MailQueue&& other) noexcept {
    if (this != &other) {
      clear();
      swap(other);
    }
    return *this;
  }
  ~MailQueue() { clear(); }

  bool empty() const { return !head_; }
  const MailItem& front() const { return *head_; }
  std::uint32_t size() const { return size_; }
  std::uint32_t messages() const { return messages_; }
  /// Of all messages.
  std::uint32_t weight() const { return weight_; }

  void push_back(std::unique_ptr<MailItem> item) {
    ++size_;
    if (const auto* message = std::get_if<protocol::PostedMessage>(&item->work)) {
      ++messages_;
      weight_ += weight_of(*message);
      if (head_) tail_->next_body = message->body.data();
    }
    MailItem* last = item.get();
    (head_ ? tail_->next : head_) = std::move(item);
    tail_ = last;
  }
  std::unique_ptr<MailItem> pop_front() {
    auto item = std::move(head_);
    if (!item) return item;
    head_ = std::move(item->next);
    prefetch(head_.get());
    prefetch(item->next_body);
    --size_;
    if (const auto* message = std::get_if<protocol::PostedMessage>(&item->work)) {
      --messages_;
      weight_ -= weight_of(*message);
    }
    return item;
  }
  /// The first item that is no message.
  std::unique_ptr<MailItem> pop_inner() {
    if (!has_inner()) return nullptr;  // without walking a hundred thousand messages
    MailItem* before = nullptr;
    for (auto* slot = &head_; *slot; before = slot->get(), slot = &(*slot)->next) {
      if (!(*slot)->is_message()) return unlink(*slot, before);
    }
    return nullptr;
  }
  /// Walks only as far as the last item that is no message.
  MailQueue take_overtaking() {
    MailQueue taken;
    MailItem* before = nullptr;
    auto* slot = &head_;
    for (auto left = size_ - messages_; left > 0;) {
      left -= (*slot)->is_message() ? 0 : 1;
      if ((*slot)->overtakes()) {
        taken.push_back(unlink(*slot, before));
      } else {
        before = slot->get();
        slot = &before->next;
      }
    }
    return taken;
  }
  template <class Wanted>
  std::unique_ptr<MailItem> pop_message_if(Wanted wanted) {
    MailItem* before = nullptr;
    for (auto* slot = &head_; *slot; before = slot->get(), slot = &(*slot)->next) {
      const auto* message = std::get_if<protocol::PostedMessage>(&(*slot)->work);
      if (message == nullptr || !wanted(*message)) continue;
      --messages_;
      weight_ -= weight_of(*message);
      return unlink(*slot, before);
    }
    return nullptr;
  }
  template <class Wanted>
  bool has_message(Wanted wanted) const {
    for (const auto* item = head_.get(); item != nullptr; item = item->next.get())
      if (item->is_message() && wanted(std::get<protocol::PostedMessage>(item->work))) return true;
    return false;
  }
  /// Walks the queue.
  bool counts_are_right() const {
    std::uint32_t size = 0;
    std::uint32_t weight = 0;
    for (const auto* item = head_.get(); item != nullptr; item = item->next.get(), ++size) {
      if (!item->next && item != tail_) return false;
      if (const auto* message = std::get_if<protocol::PostedMessage>(&item->work))
        weight += weight_of(*message);
    }
    return size == size_ && weight == weight_ && messages_ <= size_;
  }
  bool has_inner() const { return size_ > messages_; }
  /// Puts `front` before everything that is here.
  void prepend(MailQueue&& front) {
    if (front.empty()) return;
    front.append(std::move(*this));
    swap(front);
  }
  void append(MailQueue&& back) {
    if (back.empty()) return;
    (head_ ? tail_->next : head_) = std::move(back.head_);
    tail_ = back.tail_;
    size_ += std::exchange(back.size_, 0);
    messages_ += std::exchange(back.messages_, 0);
    weight_ += std::exchange(back.weight_, 0);
  }
  /// Timers and answers stay.
  std::unique_ptr<MailItem> drop_oldest_message() {
    return pop_message_if([](const protocol::PostedMessage&) { return true; });
  }

  /// Moves the messages out and forgets the rest.
  std::vector<protocol::PostedMessage> take_messages() {
    PH_CHECK_COSTLY(counts_are_right());
    std::vector<protocol::PostedMessage> messages;
    messages.reserve(messages_);
    while (auto item = pop_front()) {
      if (auto* message = std::get_if<protocol::PostedMessage>(&item->work))
        messages.push_back(std::move(*message));
    }
    return messages;
  }

 private:
  std::unique_ptr<MailItem> unlink(std::unique_ptr<MailItem>& slot, MailItem* before) {
    auto item = std::move(slot);
    slot = std::move(item->next);
    if (!slot) tail_ = before;
    --size_;
    return item;
  }
  void swap(MailQueue& other) noexcept {
    std::swap(head_, other.head_);
    std::swap(tail_, other.tail_);
    std::swap(size_, other.size_);
    std::swap(messages_, other.messages_);
    std::swap(weight_, other.weight_);
  }
  // One by one: the default destructor would recurse once per item.
  void clear() {
    while (pop_front()) {
    }
  }

  std::unique_ptr<MailItem> head_{};
  MailItem* tail_ = nullptr;  // valid while head_ is
  std::uint32_t size_ = 0;
  std::uint32_t messages_ = 0;
  std::uint32_t weight_ = 0;
};

/// Used items, kept for the next messages: allocated by one thread and freed by another is what malloc is
/// slowest at. A small body stays in its item too, so that it goes back to the thread that sent it.
class MailStock {
 public:
  /// The item for `message`, which gets the memory that the item still held.
  std::unique_ptr<MailItem> take(protocol::PostedMessage& message) {
    auto item = take();
    if (auto* old = std::get_if<protocol::PostedMessage>(&item->work)) {
      *old = std::move(message);  // its strings change places
    } else {
      item->work = std::move(message);
    }
    return item;
  }
  std::unique_ptr<MailItem> take() {
    return items_.empty() ? std::make_unique<MailItem>() : items_.pop_front();
  }

  /// Lets go of what a used item must not keep.
  static void empty(MailItem& item) {
    auto* message = std::get_if<protocol::PostedMessage>(&item.work);
    if (!message || message->body.capacity() > kSmallBody) {
      item.work = TimerFired{};
    } else {
      message->shared = nullptr;
    }
  }
  /// Takes what fits and leaves the rest; only emptied items.
  void put(MailQueue& used) {
    if (items_.size() < kKept) items_.prepend(std::move(used));  // the last ones are still in a cache
  }
  /// Now and then, so that a burst does not keep its memory. To be destroyed outside the owner's lock.
  MailQueue take_surplus() { return items_.size() > kKeptForEver ? std::exchange(items_, {}) : MailQueue(); }

 private:
  static constexpr std::uint32_t kKept = 8'192;
  static constexpr std::uint32_t kKeptForEver = 128;
  static constexpr std::size_t kSmallBody = 256;
  MailQueue items_{};
};

}  // namespace processhub::runtime
