// [subscription.NAME]: publications are also sent to a durable entity or child.
#pragma once

#include <string>
#include <vector>

#include "core/config/program_options.hpp"
#include "processhub/config.hpp"

namespace processhub::config {

AllowedKeys subscription_keys();
/// One for each `message`, and at least one. A wrong value is refused here, because only here its line is
/// known; a missing key is left to subscription_problem().
Result<std::vector<DurableSubscription>> make_subscriptions(const std::string& name,
                                                            const std::vector<Setting>& settings);

}  // namespace processhub::config
