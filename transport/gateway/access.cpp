#include "transport/gateway/access.hpp"

#include <algorithm>

#include "core/api/system_messages.hpp"
#include "core/base/text/strings.hpp"
#include "processhub/topic.hpp"
#include "transport/gateway/problems.hpp"
#include "transport/gateway/user_topics.hpp"
#include "transport/http/guard.hpp"

namespace processhub::gateway {

namespace {

constexpr std::chrono::minutes kAuditPeriod{1};
constexpr std::size_t kMostAudited = 1'024;

/// EventSource cannot set a header, so a stream may have its token in the query (RFC 6750).
std::string_view token_in(const Exchange& exchange) {
  constexpr std::string_view kScheme = "bearer ";
  const auto header = exchange.connection.header("Authorization");
  if (lower(header.substr(0, kScheme.size())) == kScheme)
    return header.substr(std::min(header.find_first_not_of(' ', kScheme.size()), header.size()));
  return exchange.path.starts_with("/v1/topics/") ? exchange.connection.parameter("access_token")
                                                  : std::string_view();
}

Response unauthorized(const std::string& why) {
  auto refused = problem(401, {ErrorCode::refused, why});
  refused.headers.emplace_back("WWW-Authenticate", "Bearer");
  return refused;
}

/// A proxy that appends to the client's own header would let the client choose, so there must be just one.
Result<std::string> user_in(const Exchange& exchange, const Token& token) {
  constexpr std::size_t kLongestUser = 255;
  const auto given = exchange.connection.header_values(token.user_header);
  const auto refuse = [&](ErrorCode code, const char* why) {
    return Error{code,
                 "the token '" + token.name + "' needs the user in the header " + token.user_header + why};
  };
  if (given.size() > 1) return refuse(ErrorCode::invalid, ", which is given twice");
  const auto user = given.empty() ? "" : given[0].substr(0, given[0].find_last_not_of(" \t") + 1);
  if (user.empty()) return refuse(ErrorCode::refused, ", which is missing");
  const auto is_control = [](unsigned char c) { return c < ' ' || c == 0x7f; };
  if (user.size() > kLongestUser || !is_utf8(user) || std::ranges::any_of(user, is_control))
    return refuse(ErrorCode::invalid, ", as up to 255 bytes of UTF-8 without control characters");
  return std::string(user);
}

/// Sets the exchange's `who`.
std::optional<Response> identify(Exchange& exchange, const Token& token, const std::string& peer) {
  const auto user = token.user_header.empty() ? std::string() : user_in(exchange, token);
  if (!user)
    return user.error().code == ErrorCode::refused ? unauthorized(user.error().message)
                                                   : problem(user.error());
  auto rights = user->empty() ? token.rights : token.rights.for_user(*user);
  if (!rights) return problem(rights.error());
  exchange.who = std::make_shared<const Principal>(
      Principal{token.name, peer, std::move(*rights), CallerInfo::Kind::token, *user});
  exchange.token_serial = token.serial;
  return std::nullopt;
}

/// The kinds of audit lines are limited, so the user is among the details.
std::string audit_details(const Exchange& exchange) {
  const bool has_user = exchange.who && !exchange.who->user.empty();
  return std::string(exchange.path) + (has_user ? ", user " + exchange.who->user : "");
}

}  // namespace

Access::Access(const HubConfig& config, const CurrentSubscriptions& subscriptions, std::vector<Token> tokens,
               runtime::Logger log)
    : subscriptions_(subscriptions),
      tokens_file_(config.gateway_tokens),
      open_topics_(config.gateway_publish),
      rate_(config.gateway_rate),
      log_(std::move(log)) {
  for (const auto& origin : config.gateway_origins)
    origins_.push_back(lower(origin.substr(0, origin.find_last_not_of('/') + 1)));
  const LockGuard lock(mutex_);
  adopt(std::move(tokens));
}

void Access::adopt(std::vector<Token> tokens) {
  for (auto& token : tokens) {
    const auto same = std::ranges::find(tokens_, token);
    token.serial = same != tokens_.end() ? same->serial : ++last_serial_;
  }
  tokens_ = std::move(tokens);
}

std::vector<Token> Access::current_tokens() const {
  const LockGuard lock(mutex_);
  return tokens_;
}

bool Access::is_current(std::uint32_t serial) const {
  return std::ranges::find(tokens_, serial, &Token::serial) != tokens_.end();
}

bool Access::has_stale_token(const Exchange& exchange) const {
  const LockGuard lock(mutex_);
  return !tokens_file_.empty() && !is_current(exchange.token_serial);
}

std::optional<protocol::Concern> Access::concern() const {
  const LockGuard lock(mutex_);
  if (file_error_.empty()) return std::nullopt;
  return protocol::Concern{.check = "gateway_tokens",
                           .text = "the gateway keeps its earlier tokens: " + file_error_,
                           .advice = "fix the token file; the node cannot restart with it"};
}

/// A browser names the page in Origin, except for GETs to the page's own origin, and GETs whose response the
/// page cannot read. After DNS rebinding it takes a foreign page for ours, but then Host has the foreign
/// name.
std::optional<Response> Access::foreign_page(Exchange& exchange) const {
  if (tokens_file_.empty() && !http::host_allowed(exchange.connection.header("Host"), {}))
    return problem(
        421, {ErrorCode::refused, "without gateway_tokens, the Host header must be localhost or an address"});
  const auto origin = exchange.connection.header("Origin");
  const auto site = exchange.connection.header("Sec-Fetch-Site");
  if (origin.empty() && (site.empty() || site == "none" || site == "same-origin")) return std::nullopt;
  if (std::ranges::count(origins_, origin) == 0)
    return problem({ErrorCode::refused, "web pages of the origin '" + shortened(origin) +
                                            "' may not call this gateway (gateway_origin)"});
  exchange.origin = origin;
  return std::nullopt;
}

std::optional<Response> Access::authenticate(Exchange& exchange, const std::string& peer) {
  if (tokens_file_.empty() || exchange.method == "OPTIONS") return std::nullopt;  // a preflight has no token
  const auto given = token_in(exchange);
  if (const auto* token = find_token(tokens_, given)) return identify(exchange, *token, peer);
  return unauthorized(given.empty() ? "a bearer token is needed" : "the token is not known");
}

std::optional<Response> Access::admit(Exchange& exchange) {
  auto refused = foreign_page(exchange);
  if (!refused && rate_ == 0 && tokens_file_.empty()) return std::nullopt;
  const auto peer = exchange.connection.peer();
  const LockGuard lock(mutex_);
  if (!refused) refused = authenticate(exchange, peer);
  // A user may take half of what the others leave, and a token seven eighths, unless it is the only one.
  if (const auto& who = exchange.who)
    exchange.holder = {"[" + who->key_scope(), !who->user.empty() ? 1U : tokens_.size() > 1 ? 7U : 0U};
  if (rate_ != 0 && !rates_[exchange.who ? exchange.holder.name : peer].take(rate_, boot_now()))
    refused = problem(429, {ErrorCode::overloaded,
                            "more than " + std::to_string(rate_) + " requests a second (gateway_rate)"});
  if (refused)
    audit("refused a request of " + (exchange.who ? exchange.who->str() : peer) + " with status " +
              std::to_string(refused->status),
          audit_details(exchange));
  return refused;
}

std::optional<Response> Access::authorize(Exchange& exchange, std::string_view what, const Check& check) {
  if (tokens_file_.empty()) return std::nullopt;
  const LockGuard lock(mutex_);
  if (!exchange.who) {
    audit("refused a request without a valid token", exchange.path);
    return unauthorized("a bearer token is needed");
  }
  if (!is_current(exchange.token_serial))
    if (auto refused = authenticate(exchange, exchange.connection.peer())) {
      audit("refused " + exchange.who->str() + ": the token is revoked", exchange.path);
      return refused;
    }
  const auto no = check(*exchange.who, *std::ranges::find(tokens_, exchange.token_serial, &Token::serial));
  audit((no ? "refused " : "") + exchange.who->str() + ": " + std::string(what), audit_details(exchange));
  if (!no) return std::nullopt;
  return problem(*no);
}

std::optional<Response> Access::authorize_publication(Exchange& exchange, std::string_view topic,
                                                      std::string_view message) {
  if (!tokens_file_.empty())
    return authorize(exchange, "publish", [&](const Principal& who, const Token& token) {
      if (auto no = processhub::authorize(who, MessageVerb::publish, topic, message)) return no;
      return foreign_key_refusal({who.user, token.rights.publishes, who.rights.publishes}, topic,
                                 subscriptions_->matching(topic, message));
    });
  if (std::ranges::any_of(open_topics_, [&](const auto& pattern) { return topic_matches(pattern, topic); }))
    return std::nullopt;
  return problem(
      {ErrorCode::refused, "this gateway may not publish on '" + shortened(topic) + "' (gateway_publish)"});
}

std::optional<Response> Access::authorize_subscription(Exchange& exchange, std::string_view pattern) {
  return authorize(exchange, "subscribe", [&](const Principal& who, const Token& token) {
    if (auto no = topic_refusal(who, Right::subscribe, "subscribe", pattern)) return no;
    std::vector<const Subscriptions::Rule*> rules;
    for (const auto& rule : subscriptions_->rules()) rules.push_back(&rule);
    return foreign_key_refusal({who.user, token.rights.topics, who.rights.topics}, pattern, rules);
  });
}

void Access::audit(const std::string& kind, std::string_view details) {
  const bool has_room = audited_.size() < kMostAudited || audited_.contains(kind);
  const auto [at, is_new] = audited_.try_emplace(has_room ? kind : "other callers");
  if (!is_new) return static_cast<void>(++at->second.more);
  at->second.since = boot_now();
  log_.log(LogPart::clients, kind.starts_with("refused") ? LogLevel::warn : LogLevel::info,
           "gateway: " + kind + ": " + shortened(details));
}

void Access::flush_before(Time time) {
  std::erase_if(audited_, [&](const auto& one) {
    const auto& [kind, audited] = one;
    if (audited.since > time) return false;
    if (audited.more != 0)
      log_.info(LogPart::clients,
                "gateway: " + kind + ": " + std::to_string(audited.more) + " more within a minute");
    return true;
  });
}

void Access::flush() {
  const LockGuard lock(mutex_);
  flush_before(kNever);
}

/// A file with a mistake grants nothing new, but it still revokes tokens.
bool Access::tick() {
  auto tokens = tokens_file_.empty() ? std::vector<Token>() : read_tokens(tokens_file_);
  const auto error = tokens ? std::string() : tokens.error().message;
  if (!tokens) tokens = without_revoked(current_tokens(), tokens_file_);
  const auto now = boot_now();
  const LockGuard lock(mutex_);
  std::erase_if(rates_, [now](const auto& one) { return one.second.is_full(now); });
  flush_before(now - kAuditPeriod);
  if (std::exchange(file_error_, error) != error && !error.empty())
    log_.error(LogPart::clients,
               "gateway_tokens: " + error +
                   "; the earlier tokens stay valid, unless they are deleted or commented out");
  if (*tokens == tokens_ && std::ranges::equal(*tokens, tokens_, {}, &Token::written, &Token::written))
    return false;
  adopt(std::move(*tokens));
  log_.info(LogPart::clients,
            "gateway: the tokens are now " + listed(tokens_, [](const Token& token) { return token.name; }));
  return true;
}

}  // namespace processhub::gateway
