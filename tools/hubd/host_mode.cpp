#include "tools/hubd/host_mode.hpp"

#include <unistd.h>

#include <cstdlib>
#include <map>
#include <string>
#include <vector>

#include "core/base/hex.hpp"
#include "core/runtime/hosts/host_frames.hpp"
#include "core/runtime/hosts/os/host_command.hpp"
#include "processhub/host.hpp"
#include "processhub/message.hpp"
#include "tools/hubd/preparation.hpp"

namespace processhub::hubd {
namespace {

/// Not among the arguments, which every user of the machine can read: an option may be a password.
constexpr const char* kPluginsVariable = "PROCESSHUB_HOST_PLUGINS";

struct HostPlugins {
  std::vector<std::string> plugins{};
  std::map<std::string, std::string> options{};
  PROCESSHUB_FIELDS(plugins, options)
};

Result<Loaded> load_plugins_of_node() {
  const char* text = std::getenv(kPluginsVariable);
  if (text == nullptr || !is_hex(text))
    return {ErrorCode::invalid, "hubd runs as a host only when another hubd starts it"};
  const auto given = decode<HostPlugins>(bytes_in_hex(text));
  if (!given) return given.error();
  ::unsetenv(kPluginsVariable);
  return load_plugins({.plugins = given->plugins, .plugin_options = given->options});
}

}  // namespace

void allow_hosts_with_plugins_of(const NodeConfig& config) {
  auto variable = std::string(kPluginsVariable) + "=";
  append_hex(variable, encode(HostPlugins{config.plugins, config.plugin_options}));
  runtime::allow_hosts({"processhub-host", "of", "hubd"}, {variable});
}

void serve_if_host() {
  if (!runtime::is_started_as_host()) return;
  const auto loaded = load_plugins_of_node();
  if (loaded) run_if_host(0, nullptr, loaded->types);
  const auto& why = loaded.error().message;
  [[maybe_unused]] const auto written = ::write(runtime::host::kSharedFd, why.data(), why.size());
  ::_exit(EXIT_FAILURE);
}

}  // namespace processhub::hubd
