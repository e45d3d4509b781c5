// The requests for entities and inboxes, of which PostgreSQL gets all of one kind in one statement.
#pragma once

#include <cstdint>

#include "core/store/postgresql/connection.hpp"
#include "core/store/postgresql/task.hpp"

namespace processhub::store {

bool is_batched(const Request& request);

/// The batched requests among `tasks` are answered when the transaction finishes. Those about one row keep
/// their order.
void queue_batched(Connection& db, std::uint32_t format, const Tasks& tasks);

inline constexpr const char* kMessageColumns =
    "receiver, number, tag, name, body, delay, sent, attempts, retry_at, error";
/// From kMessageColumns and reply_to, which begin at `column`.
Message message_in(const Rows& rows, int row, int column);
/// From request_hash, outcome, answer and expires, which begin at `column`.
KeyRow key_in(const Rows& rows, int row, int column, std::string receiver, KeyName name);

}  // namespace processhub::store
