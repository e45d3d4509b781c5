// How a FindRequest becomes reads of the store, and their rows a page. Pure; the reads run on a thread of the
// store.
#pragma once

#include <functional>
#include <memory>

#include "core/api/views.hpp"
#include "core/store/store.hpp"

namespace processhub::protocol {

using ReadPage = std::function<Bytes(store::Snapshot&)>;

/// `view`: null to list the ids of entities. A page ends with the row that exceeds `most_bytes`.
Result<ReadPage> plan_find(FindRequest request, std::shared_ptr<const ViewType> view,
                           std::uint64_t most_bytes);

}  // namespace processhub::protocol
