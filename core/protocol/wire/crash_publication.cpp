#include "core/protocol/wire/crash_publication.hpp"

#include <limits>

#include "core/base/hash.hpp"
#include "core/protocol/wire/frame.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol {

namespace {

/// The crash handler does not know the next number. Receivers handle any number that they have not seen.
constexpr std::uint64_t kLastPublicationNumber = std::numeric_limits<std::int64_t>::max();

/// Writer::node() allocates, to refer to a node that the message repeats.
void put_node_in_full(Writer& w, NodeId node) {
  if (!node) return w.nil();
  w.array(2);
  w.text(node.name());
  w.uint(node.incarnation());
}

void put_crash_mark(Writer& w, const CrashFacts& crash) {
  constexpr std::size_t kFieldsUpToUid = 10;
  w.array(kFieldsUpToUid);
  put_node_in_full(w, crash.node);
  w.text(crash.child);
  w.uint(crash.spec);
  w.text(crash.cause);
  w.text(crash.place);
  w.uint(crash.time_us);
  w.boolean(false);  // released
  w.array(0);        // stack
  w.text(crash.isolated_type);
  w.array(2);
  put_node_in_full(w, crash.uid.origin);
  w.uint(crash.uid.counter);
}

}  // namespace

void write_crash_publication(Bytes& frame, std::string_view hub_id, const CrashFacts& crash) {
  frame.clear();
  append_publish_header(frame, {hash64(hub_id), crash.node.hash(), kLastPublicationNumber});
  put_part_header(frame, message_kind<SpecDelta>(), 0);
  const auto body_at = frame.size();
  Writer w(frame);
  constexpr std::size_t kListsBeforeCrashes = 4;
  w.array(kListsBeforeCrashes + 1);
  for (std::size_t i = 0; i < kListsBeforeCrashes; ++i) w.array(0);
  w.array(1);
  put_crash_mark(w, crash);
  store_le(&frame[body_at - sizeof(std::uint32_t)], static_cast<std::uint32_t>(frame.size() - body_at));
}

}  // namespace processhub::protocol
