#include "transport/gateway/redactor.hpp"

#include <fmt/format.h>

#include <random>

#include "core/api/error_text.hpp"
#include "core/base/clock.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::gateway {

Error Redactor::shown_to(const PrincipalPtr& who, Error error) {
  if (who && !who->rights.has(Right::operate) && may_quote_exception(error))
    error.message = "the cause is in the node's log, under the reference " +
                    log_once(shortened(error.message, kLongestError));
  return error;
}

/// The reference is random, because a hash of the text would let a caller test guesses.
std::string Redactor::log_once(const std::string& text) {
  constexpr std::size_t kMostReferences = 1'024;
  const LockGuard lock(mutex_);
  if (const auto now = boot_now(); now >= forget_at_ || references_.size() >= kMostReferences) {
    references_.clear();
    forget_at_ = now + std::chrono::minutes(1);
  }
  auto& reference = references_[text];
  if (reference.empty()) {
    std::random_device random;
    reference = fmt::format("{:08x}{:08x}", random(), random());
    log_.error(LogPart::clients, "gateway: reference " + reference + ": " + text);
  }
  return reference;
}

}  // namespace processhub::gateway
