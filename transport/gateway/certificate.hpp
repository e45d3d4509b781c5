// Certificate: the gateway's TLS certificate and key, which follow their files. Any thread.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "core/base/mutex.hpp"
#include "core/protocol/report.hpp"
#include "core/runtime/operate/logging.hpp"
#include "processhub/config.hpp"
#include "transport/http/daemon.hpp"

namespace processhub::gateway {

class Certificate {
 public:
  explicit Certificate(const HubConfig& config);

  /// Reads the files. True: they have changed. It must succeed once before any other function is called.
  Result<bool> load();
  /// About once a second. Unusable files change nothing, because a renewal replaces one after the other.
  void reload(const runtime::Logger& log);

  http::Daemon::Tls settings() const;
  /// Makes a new connection use the latest certificate.
  void apply_to(http::Connection connection) const;
  /// Seconds since 1970.
  std::int64_t expires() const;
  std::vector<protocol::Concern> concerns() const;

 private:
  const std::string certificate_file_;
  const std::string key_file_;
  mutable Mutex mutex_{};
  http::Daemon::Tls settings_ PH_GUARDED_BY(mutex_){};
  /// Of GnuTLS, the latest last. Open connections still use earlier credentials.
  std::vector<std::shared_ptr<void>> credentials_ PH_GUARDED_BY(mutex_){};
  std::int64_t expires_ PH_GUARDED_BY(mutex_) = 0;
  std::string file_error_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::gateway
