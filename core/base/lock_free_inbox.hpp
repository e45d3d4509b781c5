// LockFreeInbox: items that any thread adds without waiting for another, and that one thread at a time takes,
// all at once and in order.
#pragma once

#include <atomic>
#include <memory>
#include <optional>
#include <utility>

namespace processhub {

template <class T>
class LockFreeInbox {
 public:
  LockFreeInbox() = default;
  LockFreeInbox(const LockFreeInbox&) = delete;
  LockFreeInbox& operator=(const LockFreeInbox&) = delete;
  ~LockFreeInbox() {
    close([](T&) {});
    destroy(used_.load());
  }

  /// False, and `item` is untouched: the inbox is closed.
  bool add(T& item) {
    free_used();
    auto* const node = new Node{std::move(item)};
    if (link(newest_, node)) return true;
    item = std::move(*std::unique_ptr<Node>(node)->item);
    return false;
  }

  /// Any thread. Frees the memory of the items that have been taken.
  void free_used() { destroy(used_.exchange(nullptr)); }
  bool empty() const {
    const auto* const newest = newest_.load(std::memory_order_acquire);
    return newest == nullptr || newest == &closed_;
  }

  /// Calls visit(item) for each, the oldest first.
  template <class Visit>
  void take(Visit visit) {
    if (!empty()) [[unlikely]]
      consume(newest_.exchange(nullptr), visit);
  }
  /// The last take().
  template <class Visit>
  void close(Visit visit) {
    if (auto* const newest = newest_.exchange(&closed_); newest != &closed_) consume(newest, visit);
  }

 private:
  struct Node {
    std::optional<T> item{};
    Node* next = nullptr;
  };

  bool link(std::atomic<Node*>& list, Node* node) const {
    for (node->next = list.load(); node->next != &closed_;)
      if (list.compare_exchange_weak(node->next, node)) return true;
    return false;
  }
  template <class Visit>
  [[gnu::noinline]] void consume(Node* newest, Visit visit) {
    Node* oldest = nullptr;
    while (newest != nullptr) oldest = std::exchange(newest, std::exchange(newest->next, oldest));
    while (oldest != nullptr) {
      auto* const node = std::exchange(oldest, oldest->next);
      visit(*node->item);
      node->item.reset();
      link(used_, node);
    }
  }
  static void destroy(Node* list) {
    while (list != nullptr) delete std::exchange(list, list->next);
  }

  std::atomic<Node*> newest_{nullptr};
  /// If the taker freed them, it could wait for the lock of the adding thread's heap.
  std::atomic<Node*> used_{nullptr};
  Node closed_{};  ///< only its address is used
};

}  // namespace processhub
