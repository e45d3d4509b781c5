#include "core/worker/durable/record.hpp"

#include "core/base/hash.hpp"
#include "core/worker/durable/call_memory.hpp"
#include "core/worker/durable/reminder_book.hpp"

namespace processhub::runtime {
namespace {

constexpr std::size_t kUnchecked = 5;  // the first records had no checksum behind their fields
constexpr std::size_t kChecked = kUnchecked + 1;
constexpr std::size_t kWithPublishers = kChecked + 2;  // these have a checksum of their own
constexpr std::size_t kWithEnd = kWithPublishers + 2;  // and so has that
constexpr std::size_t kTransactional = kWithEnd + 2;
constexpr std::size_t kWithView = kTransactional + 2;

/// `put_members` writes the first fields of Record. Neither store notices a byte that has changed on the
/// disk.
template <class Put>
Bytes with_checksum(std::size_t room, const std::vector<KnownPublisher>& publishers, bool ended,
                    std::optional<std::uint32_t> last_table, std::uint64_t view_shape, Put put_members) {
  Bytes out;
  out.reserve(room);
  protocol::Writer w(out);
  const auto fields = view_shape != 0      ? kWithView
                      : last_table         ? kTransactional
                      : ended              ? kWithEnd
                      : publishers.empty() ? kChecked
                                           : kWithPublishers;
  w.array(fields);
  put_members(w);
  w.uint(hash64(out));
  if (fields == kChecked) return out;
  put(w, publishers);
  w.uint(hash64(out));
  if (fields == kWithPublishers) return out;
  put(w, ended);
  w.uint(hash64(out));
  if (fields == kWithEnd) return out;
  w.uint(last_table.value_or(0));
  w.uint(hash64(out));
  if (fields == kTransactional) return out;
  w.uint(view_shape);
  w.uint(hash64(out));
  return out;
}

}  // namespace

void put_reminder(protocol::Writer& w, const Reminder& one) {
  if (one.id != 0) return put(w, one);
  protocol::detail::put_fields(w, one.name, one.due, one.message, one.body, one.failures);
}

Bytes encode_record(const Record& record) {
  return with_checksum(record.state.size(), record.publishers, record.ended, record.last_table,
                       record.view_shape, [&](protocol::Writer& w) {
                         put(w, record.state);
                         put(w, record.callers);
                         put(w, record.forgotten);
                         w.array(record.reminders.size());
                         for (const auto& reminder : record.reminders) put_reminder(w, reminder);
                         put(w, record.lives);
                       });
}

Bytes encode_record(const Bytes& state, const CallMemory& calls, const ReminderBook& reminders,
                    const std::vector<KnownLife>& lives, const std::vector<KnownPublisher>& publishers,
                    bool ended, std::optional<std::uint32_t> last_table, std::uint64_t view_shape) {
  constexpr std::size_t kAllElse = 128;  // mostly
  return with_checksum(state.size() + calls.encoded_size() + reminders.encoded_size() + kAllElse, publishers,
                       ended, last_table, view_shape, [&](protocol::Writer& w) {
                         put(w, state);
                         calls.put(w);
                         reminders.put(w);
                         put(w, lives);
                       });
}

std::optional<Record> decode_record(std::string_view bytes) {
  protocol::Reader r(bytes);
  const auto fields = r.array();
  if (fields < kUnchecked) return std::nullopt;
  Record record;
  get(r, record.state);
  get(r, record.callers);
  get(r, record.forgotten);
  get(r, record.reminders);
  get(r, record.lives);
  const auto is_whole = [&] {
    const auto sum = hash64(bytes.substr(0, bytes.size() - r.left()));
    return r.uint() == sum;
  };
  if (fields >= kChecked && !is_whole()) return std::nullopt;
  const bool has_publishers = fields >= kWithPublishers;
  if (has_publishers) get(r, record.publishers);
  if (has_publishers && !is_whole()) return std::nullopt;
  const bool has_end = fields >= kWithEnd;
  if (has_end) get(r, record.ended);
  if (has_end && !is_whole()) return std::nullopt;
  if (fields >= kTransactional) get(r, record.last_table.emplace());
  if (record.last_table && !is_whole()) return std::nullopt;
  const bool has_view = fields >= kWithView;
  if (has_view) get(r, record.view_shape);
  if (has_view && !is_whole()) return std::nullopt;
  const auto known = has_view            ? kWithView
                     : record.last_table ? kTransactional
                     : has_end           ? kWithEnd
                     : has_publishers    ? kWithPublishers
                                         : kChecked;
  for (auto field = known; field < fields && !r.bad(); ++field) r.skip();
  if (r.bad() || !r.at_end()) return std::nullopt;
  return record;
}

}  // namespace processhub::runtime
