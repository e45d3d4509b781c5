#include "core/protocol/wire/crash_mark.hpp"

#include <chrono>

#include "core/base/hash.hpp"
#include "core/protocol/wire/note_text.hpp"

namespace processhub::protocol {

std::string CrashMark::text() const {
  return "crashed node " + node.str() + " with " + cause + " in " + place;
}

store::PutNote CrashMark::note() const {
  store::PutNote put{std::string(kCrashNotes) + node.str(), note_text(*this), {}};
  if (!released) put.expected.emplace();
  return put;
}

std::uint64_t spec_fingerprint(const ChildSpec& spec) {
  std::uint64_t sum = 0;
  const auto add = [&](auto part) {
    sum = (sum ^ static_cast<std::uint64_t>(part)) * 0x9E3779B97F4A7C15ULL + 1;
  };
  for (const auto* text : {&spec.type, &spec.args.bytes(), &spec.tag, &spec.requires_role, &spec.parent})
    add(hash64(*text));
  for (const auto& node : spec.nodes) add(hash64(node));
  for (const auto& time : {spec.max_seconds, spec.shutdown_timeout, spec.passivate_after})
    add(time.value_or(std::chrono::milliseconds(-1)).count());
  add(spec.max_restarts.value_or(~0U));
  add(spec.restart);
  add(spec.executor);
  add(spec.crashes_with_parent);
  add(spec.durable);
  if (spec.hosted) add(true);
  return sum;
}

}  // namespace processhub::protocol
