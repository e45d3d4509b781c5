// What is wrong with a configuration, told without a start.
#pragma once

#include <string>
#include <vector>

#include "core/config/draft.hpp"
#include "processhub/config.hpp"
#include "processhub/result.hpp"

namespace processhub::hubd {

/// Mistakes that are the same on every machine. Loads the plugins and reads the keys, and starts nothing.
Result<void> verify(const NodeConfig& config, const config::Places& places);
/// The same, and whether hubs can listen on these addresses of this machine: each does for a moment, on a
/// free port and with nothing that a cluster would notice. Their stores are read, and not changed. A mistake
/// is `invalid`; a store that is away is none.
/// Returns what a start would warn of in the plugins' worker types.
Result<std::vector<std::string>> rehearse(const NodeConfig& config, const config::Places& places);
/// What is allowed, and probably not meant. A line for each.
std::vector<std::string> warnings_about(const NodeConfig& config, const char* const* environment);
/// A line for each. They are no mistakes: the node may be running.
std::vector<std::string> ports_in_use(const NodeConfig& config);
/// Whether the cluster behind this address would let the node in. What it says for people: of which hub and
/// node, and which children of the file it lacks or runs otherwise.
Result<std::string> compare(const NodeConfig& config, const std::string& address);

}  // namespace processhub::hubd
