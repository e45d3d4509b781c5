// The request that saves a record, alone or in a transaction.
#pragma once

#include <memory>
#include <utility>

#include "core/store/store.hpp"
#include "core/worker/durable/durable_transactions.hpp"

namespace processhub::runtime {

/// `transactions`: null if only the record is saved.
inline store::Request save_request(const store::Claim& claim, const store::Bookmark& bookmark,
                                   std::uint64_t revision, store::Changes changes,
                                   const DurableTransactions* transactions) {
  if (transactions == nullptr)
    return store::Save{claim.uid, claim.generation, revision, std::move(changes.record), bookmark};
  return store::Commit{transactions->writer(), revision,
                       std::make_shared<const store::Changes>(std::move(changes))};
}

}  // namespace processhub::runtime
