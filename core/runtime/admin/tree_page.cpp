#include "core/runtime/admin/tree_page.hpp"

#include <optional>
#include <utility>

namespace processhub::runtime {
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
    if (child->spec.id == top.parent) continue;  // two sides of a cut may have made each other's parent
    levels.emplace_back(top, child->spec.id);
    page.push_back(std::move(*child));
  }
  return page;
}

}  // namespace processhub::runtime
