// Children in the order of their tree, a page at a time: each is followed by those that belong to it.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "core/runtime/views/registry_view.hpp"

namespace processhub::runtime {

using TreeSource = std::function<std::vector<ChildInfo>(const ListFilter& filter)>;

/// `top`: how many, who asks, and whose family if not all. `path`: the ids from the top down to the last
/// child of the page before, which may have ended.
std::vector<ChildInfo> tree_page(const TreeSource& source, const ListFilter& top,
                                 const std::vector<std::string>& path);

}  // namespace processhub::runtime
