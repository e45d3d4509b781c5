// The frequent requests of format 2, of which PostgreSQL gets all of one kind in one statement.
#pragma once

#include <vector>

#include "core/store/postgresql/connection.hpp"

namespace processhub::store {

bool is_batched(const Request& request);

/// Answers the batched requests among `batch`, at their positions. Those about one row keep their order.
void carry_out_batched(Connection& db, const std::vector<Request>& batch, std::vector<Answer>& answers);

/// From the columns of processhub_messages, which begin at `column`.
Message message_in(const Rows& rows, int row, int column);

}  // namespace processhub::store
