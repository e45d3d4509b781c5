#include "core/store/postgresql/leases.hpp"

#include <limits>
#include <utility>

#include "core/store/postgresql/binary_list.hpp"
#include "core/store/postgresql/schema.hpp"

namespace processhub::store {

namespace {

/// In format 2 the node's running batch holds these rows. The server's function would give up after 100 ms.
constexpr const char* kAwaitOwnLeases = R"sql(
SELECT FROM processhub_leases WHERE (number = ANY($1) OR number = $2) AND node = $3 AND incarnation = $4
ORDER BY number FOR NO KEY UPDATE)sql";

/// One statement, so that no outage comes between vouching and expiring. Returns the leases that have ended.
constexpr const char* kExpireLeases = R"sql(
WITH clock AS (SELECT processhub_now() AS now_us),
  stale AS (
    SELECT number, now_us, abs(renewed - now_us) AS age,
      (node, incarnation) IN (SELECT * FROM unnest($1::text[], $2::bigint[])) AND NOT EXISTS (
        SELECT FROM processhub_leases later
        WHERE later.node = l.node AND later.incarnation = l.incarnation AND later.renewed > l.renewed) AS vouched
    FROM processhub_leases l, clock WHERE number <> $3 AND abs(renewed - now_us) > $4 FOR UPDATE OF l SKIP LOCKED),
  kept AS (UPDATE processhub_leases l SET renewed = now_us - $4 FROM stale WHERE l.number = stale.number AND vouched)
DELETE FROM processhub_leases l USING stale WHERE l.number = stale.number AND NOT vouched AND age > $5
RETURNING l.number
)sql";

class LeaseBackend final : public Backend {
 public:
  LeaseBackend(std::string where, std::string id) : db_(std::move(where)), id_(std::move(id)) {}
  std::string id() const override { return id_; }
  void interrupt() override { db_.interrupt(); }

  Result<std::vector<Answer>> carry_out(const std::vector<Request>& batch) override try {
    if (!db_.is_open()) {
      db_.connect();
      format_ = read_format(db_, id_);
      check_sequences(db_, format_);
    }
    if (format_ < 2) format_ = read_format(db_, id_);
    if (format_ < 2) return std::vector<Answer>(batch.size(), Status{Outcome::conflict});
    std::vector<Answer> answers(batch.size());
    queue_format(db_, id_, format_);  // behind a pooler the server changes, and the connection stays
    for (std::size_t i = 0; i < batch.size(); ++i)
      queue_renewal(db_, std::get<KeepLease>(batch[i]), answer_to<KeepLease>(answers[i]));
    db_.finish();
    return answers;
  } catch (const std::exception& e) {
    db_.close();
    return {ErrorCode::unknown, e.what()};
  }

 private:
  Connection db_;
  const std::string id_;
  std::uint32_t format_ = 1;
};

}  // namespace

/// The server's function cannot vouch, and a node may lack the right to replace it. So it expires nothing.
void queue_renewal(Connection& db, const KeepLease& keep, KeepLease::Answer& answer) {
  constexpr std::uint64_t kNoExpiry = std::numeric_limits<std::int64_t>::max();
  BinaryRows ended{BinaryList::int8};
  for (const auto lease : keep.end) ended.add(lease);
  BinaryRows vouched{BinaryList::text, BinaryList::int8};
  for (const auto node : keep.vouched) vouched.add(node.name(), node.incarnation());
  auto values = binary_values(ended, keep.lease, keep.node.name(), keep.node.incarnation());
  db.await_standby();
  db.limit_lock_waits("0");
  db.queue(kAwaitOwnLeases, values);
  values.push_back(binary_number(kNoExpiry));
  db.queue("SELECT * FROM processhub_keep_lease($1, $2, $3, $4, $5)", values, [&answer](const Rows& rows) {
    for (int row = 0; row < rows.count(); ++row) {
      if (rows.text(row, 0) == "t") answer.lease = rows.number(row, 1);
      answer.leases.push_back({rows.number(row, 1), node_of(rows.text(row, 2), rows.number(row, 3))});
    }
  });
  db.queue(kExpireLeases, binary_values(vouched, keep.lease, kVouchedAge, kLeaseTime),
           [&answer](const Rows& rows) {
             for (int row = 0; row < rows.count(); ++row)
               std::erase_if(answer.leases,
                             [&](const Lease& lease) { return lease.number == rows.number(row, 0); });
           });
}

std::unique_ptr<Backend> postgresql_lease_backend(std::string where, std::string store_id) {
  return std::make_unique<LeaseBackend>(std::move(where), std::move(store_id));
}

}  // namespace processhub::store
