// A plugin for tests: the worker type "faulty", and "segfaults" for entities, which have no args.
#include <processhub/plugin.hpp>

#include "tests/support/faulty_worker.hpp"

namespace {

void register_plugin(processhub::PluginRegistry& registry) {
  registry.types.add<faulty::Faulty>("faulty");
  registry.types.add<faulty::Faulty>("segfaults", [](const faulty::Bug& /*none*/) {
    return std::make_unique<faulty::Faulty>(faulty::Bug{"null", "handler"});
  });
}

}  // namespace

PROCESSHUB_PLUGIN(register_plugin)
