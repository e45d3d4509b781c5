// Access: who may use the gateway, and how often. It checks origins and tokens, limits rates, and writes the
// audit log. Any thread.
#pragma once

#include <chrono>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/subscriptions.hpp"
#include "core/base/clock.hpp"
#include "core/protocol/report.hpp"
#include "core/runtime/operate/logging.hpp"
#include "processhub/config.hpp"
#include "transport/gateway/exchange.hpp"
#include "transport/gateway/tokens.hpp"

namespace processhub::gateway {

/// A token bucket that holds one second of its rate.
class RateLimit {
 public:
  bool take(std::uint32_t rate, Time now) {
    const auto next = std::max(full_at_, std::chrono::nanoseconds(now)) +
                      std::chrono::nanoseconds(std::chrono::seconds(1)) / rate;
    if (next - now > std::chrono::seconds(1)) return false;
    full_at_ = next;
    return true;
  }
  bool is_full(Time now) const { return full_at_ <= now; }

 private:
  std::chrono::nanoseconds full_at_{};
};

class Access {
 public:
  Access(const HubConfig& config, const CurrentSubscriptions& subscriptions, std::vector<Token> tokens,
         runtime::Logger log);

  /// Sets the exchange's `who`, `holder` and `origin`.
  std::optional<Response> admit(Exchange& exchange);
  /// Why this principal, who has shown this token, may not make the request.
  using Check = std::function<std::optional<Error>(const Principal&, const Token&)>;
  /// `what` names the request in the audit log. The token must still be valid: a body can arrive long after
  /// its head.
  std::optional<Response> authorize(Exchange& exchange, std::string_view what, const Check& check);
  /// The same for a publication. A gateway without tokens allows only the topics of gateway_publish.
  std::optional<Response> authorize_publication(Exchange& exchange, std::string_view topic,
                                                std::string_view message);
  std::optional<Response> authorize_subscription(Exchange& exchange, std::string_view pattern);
  /// Whether the exchange's token has been changed or removed since it was checked.
  bool has_stale_token(const Exchange& exchange) const;
  /// While the token file is broken.
  std::optional<protocol::Concern> concern() const;
  /// About once a second. True: the tokens have changed.
  bool tick();
  /// Writes the audit lines that are still being counted.
  void flush();

 private:
  /// Requests of one kind by one caller. The first is logged at once, and the others as a count.
  struct Audited {
    Time since{};
    std::uint64_t more = 0;
  };
  std::optional<Response> foreign_page(Exchange& exchange) const;
  std::optional<Response> authenticate(Exchange& exchange, const std::string& peer) PH_REQUIRES(mutex_);
  std::vector<Token> current_tokens() const;
  bool is_current(std::uint32_t serial) const PH_REQUIRES(mutex_);
  void adopt(std::vector<Token> tokens) PH_REQUIRES(mutex_);
  void audit(const std::string& kind, std::string_view details) PH_REQUIRES(mutex_);
  void flush_before(Time time) PH_REQUIRES(mutex_);

  const CurrentSubscriptions& subscriptions_;
  const std::string tokens_file_;
  std::vector<std::string> origins_{};
  const std::vector<std::string> open_topics_;  ///< gateway_publish
  const std::uint32_t rate_;
  const runtime::Logger log_;
  mutable Mutex mutex_{};
  std::vector<Token> tokens_ PH_GUARDED_BY(mutex_){};
  std::uint32_t last_serial_ PH_GUARDED_BY(mutex_) = 0;
  std::string file_error_ PH_GUARDED_BY(mutex_){};  ///< that was last logged
  std::map<std::string, RateLimit> rates_ PH_GUARDED_BY(mutex_){};
  std::map<std::string, Audited> audited_ PH_GUARDED_BY(mutex_){};
};

}  // namespace processhub::gateway
