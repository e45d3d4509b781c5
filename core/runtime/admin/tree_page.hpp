// Children in the order of their tree, a page at a time: each is followed by those that belong to it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/runtime/views/registry_view.hpp"

namespace processhub::runtime {

struct TreeSource {
  std::function<std::vector<ChildInfo>(const ListFilter& filter)> list{};
  std::function<bool(const std::string& id)> has{};
};

/// `top`: how many, whose family, and who asks. Without a family it begins with those whose parent is none,
/// gone, or out of reach. `path`: the ids from the top down to the last child of the page before, which may
/// have ended.
std::vector<ChildInfo> tree_page(const TreeSource& source, const ListFilter& top,
                                 const std::vector<std::string>& path);

}  // namespace processhub::runtime
