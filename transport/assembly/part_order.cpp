#include "transport/assembly/part_order.hpp"

#include <algorithm>
#include <utility>

#include "core/protocol/wire/codec.hpp"
#include "processhub/time.hpp"

namespace processhub::assembly {

using std::chrono::milliseconds;
using std::chrono::steady_clock;

PartOrder::PartOrder(Json arguments, NextSpec specs, std::size_t most)
    : arguments_(std::move(arguments)),
      specs_(std::move(specs)),
      most_(most),
      ahead_(specs_ ? specs_() : std::nullopt),
      deadline_(steady_clock::now() +
                in_range(milliseconds(arguments_.at("timeout_ms").get<milliseconds::rep>()))) {
  if (!specs_ && !arguments_.contains("ids")) arguments_["limit"] = most;
}

Bytes PartOrder::next() {
  auto out = bytes_of(arguments_);
  if (!specs_) return out;
  ++out.front();  // a map of a few fields, which this byte counts
  protocol::Writer(out).text("specs");
  return out.append(next_specs());
}

Bytes PartOrder::next_specs() {
  constexpr std::size_t kMostBytes = 16ULL << 20;  // and one spec
  const bool all = arguments_.value("rollback", false);
  Bytes specs;
  std::size_t count = 0;
  for (; ahead_ && (all || (count < most_ && specs.size() < kMostBytes)); ahead_ = specs_(), ++count)
    specs += bytes_of(*ahead_);
  Bytes out;
  protocol::Writer(out).array(count);
  return out + specs;
}

milliseconds PartOrder::time_left() const {
  return milliseconds(arguments_.at("timeout_ms").get<milliseconds::rep>());
}

bool PartOrder::go_on(const std::string& after) {
  const auto left = std::chrono::ceil<milliseconds>(deadline_ - steady_clock::now());
  arguments_["timeout_ms"] = std::max(left, milliseconds(1)).count();
  if (specs_) return ahead_.has_value();
  arguments_["after"] = after;
  return !after.empty();
}

}  // namespace processhub::assembly
