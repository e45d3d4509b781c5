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
      log.warn(LogPart::links, one.endpoint + " refuses this node's connection: " + one.problem +
                                   "; check the keys and allow_dir on both sides");
  }
}

}  // namespace processhub::runtime
