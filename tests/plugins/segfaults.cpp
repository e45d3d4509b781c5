// A plugin for tests: the worker type "segfaults", whose bug needs no args, because entities have none.
#include <processhub/plugin.hpp>

#include <memory>

#include "tests/support/faulty_worker.hpp"

namespace {

void register_plugin(processhub::PluginRegistry& registry) {
  registry.types.add<faulty::Faulty>("segfaults", [](const faulty::Bug& /*none*/) {
    return std::make_unique<faulty::Faulty>(faulty::Bug{"null", "handler"});
  });
}

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
