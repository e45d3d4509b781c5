// CommandBatch: the items of one line of the command queue. It grows in blocks, so a flood moves no item, and
// it reuses its memory. One thread at a time.
#pragma once

#include <algorithm>
#include <cstddef>
#include <memory>
#include <utility>
#include <vector>

namespace processhub::runtime {

template <class T>
class CommandBatch {
 public:
  CommandBatch() = default;
  CommandBatch(const CommandBatch&) = delete;
  CommandBatch& operator=(const CommandBatch&) = delete;
  ~CommandBatch() { clear(); }

  bool empty() const { return size_ == 0; }
  std::size_t size() const { return size_; }
  T& operator[](std::size_t at) { return blocks_[at / kBlock].get()[at % kBlock]; }

  T& back() { return next_[-1]; }
  void push_back(T&& item) {
    if (next_ == end_) add_block();
    std::construct_at(next_++, std::move(item));
    ++size_;
  }
  void clear() {
    for (std::size_t at = 0; at < size_; ++at) std::destroy_at(&(*this)[at]);
    size_ = 0;
    next_ = end_ = nullptr;
  }
  /// Only while it is empty: keeps memory for at most `room` items.
  void keep(std::size_t room) { blocks_.resize(std::min(blocks_.size(), room / kBlock + 1)); }
  void swap(CommandBatch& other) {
    blocks_.swap(other.blocks_);
    std::swap(size_, other.size_);
    std::swap(next_, other.next_);
    std::swap(end_, other.end_);
  }

 private:
  static constexpr std::size_t kBlock = 64;
  struct Free {
    void operator()(T* items) const { std::allocator<T>().deallocate(items, kBlock); }
  };
  using Block = std::unique_ptr<T, Free>;  ///< uninitialized beyond size_

  void add_block() {
    const auto at = size_ / kBlock;
    if (at == blocks_.size()) blocks_.push_back(Block(std::allocator<T>().allocate(kBlock)));
    next_ = blocks_[at].get();
    end_ = next_ + kBlock;
  }

  std::vector<Block> blocks_{};
  std::size_t size_ = 0;
  // The free part of the last block. It is cached, because writers hold a lock while they push.
  T* next_ = nullptr;
  T* end_ = nullptr;
};

}  // namespace processhub::runtime
