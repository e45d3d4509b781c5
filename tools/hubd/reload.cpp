#include "tools/hubd/reload.hpp"

#include <string>
#include <utility>
#include <vector>

#include "core/base/text/strings.hpp"
#include "core/config/describe.hpp"
#include "tools/hubd/daemon.hpp"

namespace processhub::hubd {

using runtime::Logger;

namespace {

/// A file may have thousands of children.
std::string some_of(std::vector<std::string> names) {
  constexpr std::size_t kNamed = 20;
  const auto more = names.size() > kNamed ? names.size() - kNamed : 0;
  names.resize(names.size() - more);
  if (more > 0) names.push_back("and " + std::to_string(more) + " more");
  return processhub::listed(names, [](const std::string& name) { return name; });
}

}  // namespace

Reload::Reload(const NodeConfig& running, Read read)
    : running_(running),
      read_(std::move(read)),
      log_(kLogName, {}, running.hubs.front().log_level),
      outlet_{running.log_json, running.log_file} {}

void Reload::operator()() {
  auto wanted = read_();
  if (wanted) outlet_ = {wanted->log_json, wanted->log_file};
  Logger::write_to(outlet_);
  if (!wanted) return log_.error(LogPart::hub, "SIGHUP: nothing was changed: " + wanted.error().message);
  adopt_levels(*wanted);
  wanted->log_json = running_.log_json;
  wanted->log_file = running_.log_file;
  const auto others = config::differences(running_, *wanted);
  if (others.empty()) return log_.info(LogPart::hub, "SIGHUP: reloaded the configuration");
  log_.warn(LogPart::hub,
            "SIGHUP: reloaded the configuration; these changes need a restart: " + some_of(others));
}

/// Leaves those of the running hubs in `wanted`, so that they do not differ.
void Reload::adopt_levels(NodeConfig& wanted) const {
  Logger::set_levels(kLogName, wanted.hubs.front().log_level);
  for (auto& hub : wanted.hubs) {
    for (const auto& running : running_.hubs) {
      if (running.hub_id != hub.hub_id) continue;
      Logger::set_levels(hub.hub_id, hub.log_level);
      hub.log_level = running.log_level;
    }
  }
}

}  // namespace processhub::hubd
