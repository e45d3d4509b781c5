#include "core/runtime/views/list_pages.hpp"

#include <algorithm>
#include <optional>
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
    const bool fits = child && !(filter.skips_entities && child->spec.entity) &&
                      processhub::detail::includes(child->spec.metadata, filter.metadata) &&
                      (filter.tag.empty() || child->spec.tag == filter.tag) &&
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

namespace {

/// Those of one parent, by id.
class Siblings {
 public:
  Siblings(ListFilter filter, const std::string& parent) : filter_(std::move(filter)) {
    filter_.parent = parent;
    filter_.on_top = parent.empty();
  }
  void skip_to(const std::string& id) { filter_.after = id; }

  std::optional<ChildInfo> next(const TreeSource& source) {
    if (at_ == some_.size() && more_) {
      some_ = source(filter_);
      at_ = 0;
      more_ = filter_.limit != 0 && some_.size() == filter_.limit;
      if (more_) skip_to(some_.back().spec.id);
    }
    if (at_ == some_.size()) return std::nullopt;
    return std::move(some_[at_++]);
  }

 private:
  ListFilter filter_;
  std::vector<ChildInfo> some_{};
  std::size_t at_ = 0;
  bool more_ = true;
};

}  // namespace

std::vector<ChildInfo> tree_page(const TreeSource& source, const ListFilter& top,
                                 const std::vector<std::string>& path) {
  std::vector<Siblings> levels{{top, top.parent}};
  for (const auto& id : path) {
    levels.back().skip_to(id);
    levels.emplace_back(top, id);
  }
  std::vector<ChildInfo> page;
  while (!levels.empty() && (top.limit == 0 || page.size() < top.limit)) {
    auto child = levels.back().next(source);
    if (!child) {
      levels.pop_back();
      continue;
    }
    if (child->spec.id == top.parent) continue;  // a partition can leave a cycle of parents
    levels.emplace_back(top, child->spec.id);
    page.push_back(std::move(*child));
  }
  return page;
}

}  // namespace processhub::runtime
