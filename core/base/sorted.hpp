// A sorted vector as a set.
#pragma once

#include <algorithm>
#include <utility>
#include <vector>

namespace processhub {

/// Does nothing if the item is there.
template <class T>
void insert_sorted(std::vector<T>& sorted, T item) {
  if (const auto at = std::ranges::lower_bound(sorted, item); at == sorted.end() || *at != item)
    sorted.insert(at, std::move(item));
}

}  // namespace processhub
