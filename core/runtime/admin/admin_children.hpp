// Answers about many children (admin.hpp has their form). They are written as msgpack at once: a tree of JSON
// values takes ten times their size, and longer than the children take to start.
#pragma once

#include <string_view>
#include <vector>

#include "processhub/child.hpp"

namespace processhub::runtime {

Bytes packed(const ChildInfo& child);
Bytes packed(const std::vector<ChildInfo>& children);
Bytes packed(const StartResult& result);
/// `after`: where the next part begins; empty: there is none.
Bytes packed(const StopResult& result, std::string_view after = {});

}  // namespace processhub::runtime
