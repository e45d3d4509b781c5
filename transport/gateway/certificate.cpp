#include "transport/gateway/certificate.hpp"

#include <gnutls/gnutls.h>
#include <gnutls/x509.h>

#include <array>
#include <ctime>
#include <utility>

#include "core/base/shared_library.hpp"
#include "core/config/forms/text.hpp"
#include "transport/gateway/tokens.hpp"

namespace processhub::gateway {

namespace {

constexpr std::int64_t kExpiryWarningSeconds = 14 * 24 * 3'600;

/// Looked up through libmicrohttpd, so that it is the GnuTLS which that library uses.
struct Gnutls : SharedLibrary {
  Gnutls() : SharedLibrary(PROCESSHUB_LIBMICROHTTPD, "libmicrohttpd12") {}
  PH_IMPORT(gnutls_certificate_allocate_credentials);
  PH_IMPORT(gnutls_certificate_free_credentials);
  PH_IMPORT(gnutls_certificate_get_crt_raw);
  PH_IMPORT(gnutls_certificate_set_x509_key_mem);
  PH_IMPORT(gnutls_credentials_set);
  PH_IMPORT(gnutls_x509_crt_deinit);
  PH_IMPORT(gnutls_x509_crt_get_expiration_time);
  PH_IMPORT(gnutls_x509_crt_import);
  PH_IMPORT(gnutls_x509_crt_init);
};
using Credentials = std::shared_ptr<gnutls_certificate_credentials_st>;

Result<std::string> read_pem(const std::string& option, const std::string& path) {
  constexpr std::size_t kLargest = 1U << 20;
  auto text = config::read_text_file(path, kLargest);
  if (text && text->contains("-----BEGIN")) return text;
  return {ErrorCode::invalid,
          option + ": " + path + " is not a readable PEM file" + (text ? "" : ": " + text.error().message)};
}

gnutls_datum_t datum_of(std::string& text) {
  return {reinterpret_cast<unsigned char*>(text.data()), static_cast<unsigned>(text.size())};
}

/// Null: they are damaged, or do not belong together.
Credentials credentials_of(gnutls_datum_t certificate, gnutls_datum_t key) {
  const auto& tls = loaded<Gnutls>();
  gnutls_certificate_credentials_t made = nullptr;
  if (tls.gnutls_certificate_allocate_credentials(&made) < 0) return nullptr;
  Credentials credentials(made, tls.gnutls_certificate_free_credentials);
  if (tls.gnutls_certificate_set_x509_key_mem(made, &certificate, &key, GNUTLS_X509_FMT_PEM) < 0)
    return nullptr;
  return credentials;
}

/// Of the first certificate of the chain. Negative: it cannot be read.
std::time_t expiry_of(const Credentials& credentials) {
  const auto& tls = loaded<Gnutls>();
  gnutls_datum_t encoded{};
  gnutls_x509_crt_t first = nullptr;
  if (tls.gnutls_certificate_get_crt_raw(credentials.get(), 0, 0, &encoded) < 0 ||
      tls.gnutls_x509_crt_init(&first) < 0)
    return -1;
  const bool is_read = tls.gnutls_x509_crt_import(first, &encoded, GNUTLS_X509_FMT_DER) >= 0;
  const auto expiry = is_read ? tls.gnutls_x509_crt_get_expiration_time(first) : -1;
  tls.gnutls_x509_crt_deinit(first);
  return expiry;
}

std::string expiry_text(std::time_t time) {
  std::tm parts{};
  std::array<char, 32> text{};
  std::strftime(text.data(), text.size(), "%F %R UTC", ::gmtime_r(&time, &parts));
  return text.data();
}

}  // namespace

Certificate::Certificate(const HubConfig& config)
    : certificate_file_(config.gateway_certificate), key_file_(config.gateway_key) {
  settings_.priorities = "NORMAL";
  for (const auto* version : {"1.0", "1.1", "1.2"})
    if (version < config.gateway_min_tls) settings_.priorities.append(":-VERS-TLS").append(version);
}

Result<bool> Certificate::load() {
  if (const auto usable = loaded<Gnutls>().check("gateway_certificate: "); !usable) return usable.error();
  if (const auto safe = check_secret_file(key_file_); !safe)
    return {ErrorCode::invalid, "gateway_key: " + safe.error().message};
  auto certificate = read_pem("gateway_certificate", certificate_file_);
  auto key = read_pem("gateway_key", key_file_);
  if (!certificate || !key) return certificate ? key.error() : certificate.error();
  if (const auto known = settings(); *certificate == known.certificate && *key == known.key) return false;
  const auto credentials = credentials_of(datum_of(*certificate), datum_of(*key));
  const auto expiry = credentials ? expiry_of(credentials) : -1;
  if (expiry < 0)
    return {ErrorCode::invalid,
            "gateway_key: it does not match gateway_certificate, or one of them is damaged"};
  const LockGuard lock(mutex_);
  settings_.certificate = std::move(*certificate);
  settings_.key = std::move(*key);
  credentials_.emplace_back(credentials);
  expires_ = expiry;
  return true;
}

void Certificate::reload(const runtime::Logger& log) {
  const auto changed = load();
  const auto error = changed.ok() ? "" : changed.error().message + "; the earlier certificate stays in use";
  const LockGuard lock(mutex_);
  if (std::exchange(file_error_, error) != error && !error.empty()) log.error(LogPart::clients, error);
  if (changed.ok() && *changed)
    log.info(LogPart::clients, "gateway: the new certificate is valid until " + expiry_text(expires_));
}

http::Daemon::Tls Certificate::settings() const {
  const LockGuard lock(mutex_);
  return settings_;
}

void Certificate::apply_to(http::Connection connection) const {
  const LockGuard lock(mutex_);
  loaded<Gnutls>().gnutls_credentials_set(static_cast<gnutls_session_t>(connection.tls_session()),
                                          GNUTLS_CRD_CERTIFICATE, credentials_.back().get());
}

std::int64_t Certificate::expires() const {
  const LockGuard lock(mutex_);
  return expires_;
}

std::vector<protocol::Concern> Certificate::concerns() const {
  constexpr const char* kCheck = "gateway_certificate";
  std::vector<protocol::Concern> found;
  const LockGuard lock(mutex_);
  if (!file_error_.empty())
    found.push_back(
        {.check = kCheck, .text = file_error_, .advice = "fix the files; the node cannot restart with them"});
  if (const auto left = expires_ - std::time(nullptr); left < kExpiryWarningSeconds)
    found.push_back({.check = kCheck,
                     .critical = left < 0,
                     .text = "the gateway's certificate " + certificate_file_ +
                             (left < 0 ? " expired on " : " expires on ") + expiry_text(expires_),
                     .advice = "replace the certificate and its key; the node needs no restart"});
  return found;
}

}  // namespace processhub::gateway
