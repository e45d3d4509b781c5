#include "core/store/postgresql/totals_reader.hpp"

#include "core/base/clock.hpp"
#include "core/store/postgresql/binary_list.hpp"

namespace processhub::store {

namespace {

// ORDER BY makes these use an index: the table of messages may consist of little but deleted rows.
constexpr const char* kTotalsOfFormat2 = R"sql(
SELECT (SELECT sum(value) FROM processhub_counters WHERE name = 'entities'), count(*), greatest(processhub_now() - min(sent), 0),
  (SELECT count(*) FROM (SELECT FROM processhub_dead_letters LIMIT $1) d),
  (SELECT due FROM processhub_entities WHERE due IS NOT NULL ORDER BY due LIMIT 1) <= $2::bigint + $3, 0, false
FROM (SELECT sent FROM processhub_messages ORDER BY part LIMIT $1) m)sql";

constexpr const char* kTotalsOfFormat3 = R"sql(
SELECT entities, messages, CASE WHEN messages = 0 THEN 0 WHEN messages <= $4::bigint THEN (
    SELECT greatest(processhub_now() - min(sent), 0) FROM (SELECT sent FROM processhub_messages ORDER BY part LIMIT $1) m) END,
  dead, (SELECT due FROM processhub_entities WHERE due IS NOT NULL ORDER BY due LIMIT 1) <= $2::bigint + $3,
  delayed, (SELECT due FROM processhub_delayed_messages WHERE due > 0 ORDER BY due LIMIT 1) <= processhub_now() + $3
FROM (SELECT sum(value * (name = 'entities')::int) AS entities, sum(value * (name = 'messages')::int) AS counted,
    least(sum(value * (name = 'dead_letters')::int), $1::bigint) AS dead,
    least(sum(value * (name = 'delayed_messages')::int), $1) AS delayed FROM processhub_counters) c,
  -- A counter that a partial restore has spoiled must not hide messages from the poll.
  LATERAL (SELECT CASE count(*) WHEN 10 THEN least(greatest(counted, 10), $1) ELSE count(*) END AS messages
    FROM (SELECT FROM processhub_messages ORDER BY part LIMIT 10) m) seen)sql";

}  // namespace

void TotalsReader::queue(Connection& db, std::uint32_t format, Look::Answer& answer) {
  constexpr std::uint64_t kRowsOfAPoll = 1'000;  // on average
  auto values = binary_values(kMostCounted, wall_clock_us(), kWakeAhead);
  if (format >= 3) values.push_back(binary_number(affordable_rows_ += kRowsOfAPoll));
  db.queue(format >= 3 ? kTotalsOfFormat3 : kTotalsOfFormat2, values, [this, &answer](const Rows& rows) {
    if (!rows.text(0, 2).empty()) {
      oldest_age_ = rows.number(0, 2);
      affordable_rows_ = 0;
    }
    answer.totals =
        Totals{rows.number(0, 0),      rows.number(0, 1), oldest_age_,           rows.number(0, 3),
               rows.text(0, 4) == "t", rows.number(0, 5), rows.text(0, 6) == "t"};
  });
}

}  // namespace processhub::store
