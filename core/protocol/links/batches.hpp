// Requests about many children travel in messages of bounded length.
#pragma once

#include <cstddef>
#include <iterator>
#include <vector>

namespace processhub::protocol {

/// In their order.
template <class Item>
std::vector<std::vector<Item>> in_batches(std::vector<Item> items) {
  constexpr std::ptrdiff_t kItemsPerMessage = 400;  // the receiver takes them in one turn
  std::vector<std::vector<Item>> batches;
  for (auto first = items.begin(); first != items.end();) {
    const auto end = std::ranges::next(first, kItemsPerMessage, items.end());
    batches.emplace_back(std::make_move_iterator(first), std::make_move_iterator(end));
    first = end;
  }
  return batches;
}

}  // namespace processhub::protocol
