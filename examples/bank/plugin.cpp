// Brings the bank to hubd.
#include <processhub/plugin.hpp>

#include "bank.hpp"

namespace {

void register_plugin(processhub::PluginRegistry& registry) { add_bank(registry.types); }

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
