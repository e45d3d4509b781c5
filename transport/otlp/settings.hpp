// The settings of the span exporter: a hub's options, completed by the OTEL_* environment variables.
#pragma once

#include <chrono>
#include <map>
#include <string>
#include <vector>

#include "processhub/config.hpp"

namespace processhub::otlp {

using KeyValues = std::map<std::string, std::string>;

struct Settings {
  std::string url{};
  KeyValues headers{};  ///< names in lower case
  KeyValues resource{};
  std::string certificate{};  // these three are paths of PEM files
  std::string client_certificate{};
  std::string client_key{};
  double sample = 0;
  std::chrono::milliseconds request_timeout{};
  std::chrono::milliseconds batch_timeout{};  ///< no retry begins later
  std::chrono::milliseconds delay{};          ///< before a batch that is not full is sent
  std::size_t queue_size = 0;
  std::size_t batch_size = 0;
  /// One for each invalid variable. The specification says to ignore such a variable.
  std::vector<std::string> warnings{};
};

/// `config` has been through apply_environment().
Settings read_settings(const HubConfig& config);

}  // namespace processhub::otlp
