// Requests about many children travel in messages of bounded length.
#pragma once

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <vector>

namespace processhub::protocol {

template <class T>
std::vector<T> take_batch(std::vector<T>& items) {
  constexpr std::size_t kItemsPerMessage = 400;  // the receiver takes them in one turn
  const auto end = items.begin() + static_cast<std::ptrdiff_t>(std::min(kItemsPerMessage, items.size()));
  std::vector<T> out(std::make_move_iterator(items.begin()), std::make_move_iterator(end));
  items.erase(items.begin(), end);
  return out;
}

}  // namespace processhub::protocol
