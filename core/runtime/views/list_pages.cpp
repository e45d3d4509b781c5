#include "core/runtime/views/list_pages.hpp"

#include <algorithm>
#include <utility>

namespace processhub::runtime {

/// Each id is looked up when its page is asked for: children that ended meanwhile are left out.
std::vector<ChildInfo> ListPages::next(ListFilter filter) const {
  if (filter == ListFilter{filter.only_on}) return registry_.list(filter.only_on);
  const auto limit = std::exchange(filter.limit, 0);
  auto found = take(filter);
  std::vector<ChildInfo> page;
  while (limit == 0 || page.size() < limit) {
    if (found.at == found.ids.size()) {
      if (found.all) return page;
      find_more(found, limit == 0 ? 0 : kIdsAtOnce);
      continue;
    }
    found.filter.after = std::move(found.ids[found.at++]);
    auto child = registry_.lookup(found.filter.after);
    const bool fits = child && (filter.tag.empty() || child->spec.tag == filter.tag) &&
                      (filter.parent.empty() ||
                       child->spec.parent == filter.parent);  // the id may be another child's by now
    if (fits && runs_on(child->instances, filter.only_on)) page.push_back(std::move(*child));
  }
  keep(std::move(found));
  return page;
}

void ListPages::find_more(Found& found, std::size_t most) const {
  auto some = found.filter;
  some.limit = most;
  found.since = std::chrono::steady_clock::now();
  found.ids = registry_.ids(some);
  found.at = 0;
  found.all = most == 0 || found.ids.size() < most;
}

ListPages::Found ListPages::take(const ListFilter& filter) const {
  const LockGuard lock(mutex_);
  std::erase_if(kept_,
                [old = std::chrono::steady_clock::now() - kFor](const Found& f) { return f.since < old; });
  const auto known =
      std::find_if(kept_.begin(), kept_.end(), [&](const Found& f) { return f.filter == filter; });
  if (known == kept_.end()) return {filter};
  auto found = std::move(*known);
  kept_.erase(known);
  return found;
}

/// Another list may have come to the same place; only the newest knows of children that just started.
void ListPages::keep(Found found) const {
  const LockGuard lock(mutex_);
  std::erase_if(kept_, [&](const Found& f) { return f.filter == found.filter; });
  kept_.push_back(std::move(found));
  if (kept_.size() > kLists) kept_.pop_front();
}

}  // namespace processhub::runtime
