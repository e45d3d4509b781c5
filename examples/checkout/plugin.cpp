// Brings the checkout to hubd.
#include <processhub/plugin.hpp>

#include "checkout.hpp"

namespace {

void register_plugin(ph::PluginRegistry& registry) {
  using namespace std::chrono_literals;
  auto& options = registry.options;
  static Payments payments(options.get("payments", "payments"));
  add_checkout(registry.types, payments, options.get("approval_time", 48h),
               options.get<std::uint16_t>("version", 2));
}

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
