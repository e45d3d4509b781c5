#include "transport/zmq/security/curve_settings.hpp"

#include <set>
#include <utility>

namespace processhub::zmq_detail {
namespace {

Result<std::optional<CurveSettings>> without_keys(const SecurityConfig& security) {
  if (security.server_key_file.empty() && security.allow_dir.empty() && security.second_key_file.empty())
    return std::optional<CurveSettings>();
  // Silently running open when half of the keys are configured would be the worst reading of such a file.
  return {ErrorCode::invalid,
          "security.server_key_file, second_key_file and allow_dir need security.secret_key_file"};
}

/// Begins with the option, as every complaint about a configuration.
Result<KeyPair> read_pair(const char* option, const std::string& path) {
  auto keys = read_key_file(path);
  if (!keys) return {ErrorCode::invalid, std::string(option) + ": " + keys.error().message};
  return keys;
}

}  // namespace

Result<std::optional<CurveSettings>> load_curve_settings(const SecurityConfig& security) {
  if (security.secret_key_file.empty()) return without_keys(security);
  auto own = read_pair("secret_key_file", security.secret_key_file);
  if (!own) return own.error();
  const bool shared_pair = security.server_key_file.empty();
  if (!shared_pair && security.allow_dir.empty()) {
    return {ErrorCode::invalid,
            "security.allow_dir is needed: with security.server_key_file, only the keys in allow_dir can "
            "connect"};
  }
  auto server = shared_pair ? own : read_pair("server_key_file", security.server_key_file);
  if (!server) return server.error();
  std::vector<std::string> expected{server->public_key};
  std::set<std::string> always{own->public_key};
  if (!security.second_key_file.empty()) {
    auto second = read_public_key(security.second_key_file);
    if (!second) return {ErrorCode::invalid, "second_key_file: " + second.error().message};
    if (shared_pair) always.insert(*second);
    expected.push_back(std::move(*second));
  }
  auto allowed = AllowList::open(security.allow_dir, std::move(always));
  if (!allowed) return {ErrorCode::invalid, "allow_dir: " + allowed.error().message};
  return std::optional<CurveSettings>(
      CurveSettings{std::move(*own), std::move(*server), std::move(expected), std::move(*allowed)});
}

}  // namespace processhub::zmq_detail
