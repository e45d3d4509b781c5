#include "core/api/requests.hpp"

#include "core/base/containers.hpp"
#include "core/base/text/strings.hpp"
#include "processhub/time.hpp"

namespace processhub::request {

namespace {

constexpr std::size_t kLongestEventName = 255;
constexpr std::size_t kLongestReason = 1024;

Result<void> check(Start& start, std::uint64_t) {
  for (auto& spec : start.specs) apply(start.options, spec);
  return check_specs(start.specs);
}

Result<void> check(Lock& lock, std::uint64_t) {
  if (lock.reason.size() <= kLongestReason) return {};
  return {ErrorCode::invalid, "lock: the reason is longer than 1 KiB"};
}

Result<void> check(Dispatch& event, std::uint64_t max_message_size) {
  if (event.priority < 0 || event.priority > kMaxPriority)
    return {ErrorCode::invalid, "dispatch: a priority is a number from 0 to " + std::to_string(kMaxPriority)};
  if (event.name.size() > kLongestEventName)
    return {ErrorCode::invalid,
            "dispatch: the name '" + shortened(event.name) + "' is longer than 255 bytes"};
  if (event.scope == Scope::global && event.body.size() > max_message_size)
    return {ErrorCode::invalid, "dispatch: the event '" + shortened(event.name) + "' has " +
                                    std::to_string(event.body.size()) + " bytes, and max_message_size is " +
                                    std::to_string(max_message_size)};
  return {};
}

/// Only the core can tell whether the others are valid.
template <class R>
Result<void> check(R&, std::uint64_t) {
  return {};
}

}  // namespace

Result<void> validate(Any& request, std::uint64_t max_message_size) {
  return visit(
      [&](auto& one) {
        if (auto* timeout = timeout_of(one)) *timeout = in_range(*timeout);
        return check(one, max_message_size);
      },
      request);
}

Result<void> check_specs(const std::vector<ChildSpec>& specs) {
  HashSet<std::string_view> ids;
  ids.reserve(specs.size());
  for (const auto& spec : specs) {
    if (auto valid = processhub::validate(spec); !valid) return valid;
    if (!ids.insert(spec.id).second)
      return {ErrorCode::invalid, "child '" + spec.id + "' is named twice in one call"};
  }
  return {};
}

}  // namespace processhub::request
