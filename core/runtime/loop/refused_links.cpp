#include "core/runtime/loop/refused_links.hpp"

#include <cstdint>

namespace processhub::runtime {

void RefusedLinks::check(Time now, const Transport& transport, const Logger& log) {
  constexpr auto kEvery = std::chrono::seconds(5);
  constexpr std::uint64_t kNoAccident = 5;  // one or two fail where a node starts or ends
  if (now < due_) return;
  due_ = now + kEvery;
  for (const auto& one : transport.connections()) {
    if (one.kind != ConnectionInfo::Kind::link) continue;
    if (one.up)
      reported_.erase(one.endpoint);
    else if (one.failed >= kNoAccident && reported_.insert(one.endpoint).second)
      log.warn(LogPart::links, one.endpoint + " does not let this node in: " + one.problem +
                                   "; do the keys and allow_dir of both sides fit?");
  }
}

}  // namespace processhub::runtime
