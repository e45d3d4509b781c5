// Lists of children in pages. Who asks for the next page names the last id of the one before. To look through
// all children for each page would cost more the more there are: so the ids of many pages are found at once
// and kept, for a few lists.
#pragma once

#include <chrono>
#include <cstddef>
#include <deque>
#include <functional>
#include <string>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/runtime/views/registry_view.hpp"

namespace processhub::runtime {

/// Any thread.
class ListPages {
 public:
  explicit ListPages(const RegistryView& registry) : registry_(registry) {}

  /// The first of those behind `filter.after`: all, or as many as its limit if there are so many.
  std::vector<ChildInfo> next(ListFilter filter) const;

 private:
  static constexpr std::size_t kIdsAtOnce = 50'000;  // some MB
  static constexpr std::size_t kLists = 4;           // whose ids are kept …
  static constexpr std::chrono::seconds kFor{10};    // … so long

  /// What follows `filter.after`.
  struct Found {
    ListFilter filter{};
    std::vector<std::string> ids{};
    std::size_t at = 0;
    bool all = false;                               ///< there are none behind these
    std::chrono::steady_clock::time_point since{};  ///< children that started later may be missing
  };
  Found take(const ListFilter& filter) const;
  void find_more(Found& found, std::size_t most) const;
  void keep(Found found) const;

  const RegistryView& registry_;
  mutable Mutex mutex_{};
  mutable std::deque<Found> kept_ PH_GUARDED_BY(mutex_){};
};

// Children in the order of their tree, a page at a time: each is followed by those that belong to it.

using TreeSource = std::function<std::vector<ChildInfo>(const ListFilter& filter)>;

/// `top`: how many, who asks, and whose family if not all. `path`: the ids from the top down to the last
/// child of the page before, which may have ended.
std::vector<ChildInfo> tree_page(const TreeSource& source, const ListFilter& top,
                                 const std::vector<std::string>& path);

}  // namespace processhub::runtime
