// A plugin for tests: the worker type "faulty".
#include <processhub/plugin.hpp>

#include "tests/support/faulty_worker.hpp"

namespace {

void register_plugin(processhub::PluginRegistry& registry) { registry.types.add<faulty::Faulty>("faulty"); }

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
