// The entry points of the optional parts that this build omits. Each error says how to get the part.
#include "core/store/postgresql/postgresql_store.hpp"
#include "transport/gateway/gateway.hpp"
#include "transport/otlp/exporter.hpp"

namespace processhub {

namespace {

[[maybe_unused]] Error omitted(const std::string& key, const std::string& option, const char* package) {
  return {ErrorCode::invalid, key + ": ProcessHub was built with " + option + "=OFF; install the package " +
                                  package + ", and build with -D" + option + "=ON"};
}

}  // namespace

#ifdef PROCESSHUB_WITHOUT_POSTGRESQL
Result<std::string> store::check_postgresql(const std::string& /*where*/, const std::string& /*hub_id*/) {
  return omitted("store", "PROCESSHUB_POSTGRESQL", "libpq-dev");
}

Result<std::unique_ptr<store::Backend>> store::open_postgresql(const std::string& where,
                                                               const std::string& hub_id,
                                                               std::uint32_t /*format*/) {
  return check_postgresql(where, hub_id).error();
}

Result<std::unique_ptr<store::Snapshot>> store::snapshot_of_postgresql(const std::string& where,
                                                                       const std::string& store_id) {
  return check_postgresql(where, store_id).error();
}
#endif

#ifdef PROCESSHUB_WITHOUT_GATEWAY
Result<void> gateway::check_gateway(const HubConfig& /*config*/) {
  return omitted("gateway", "PROCESSHUB_GATEWAY", "libmicrohttpd-dev");
}

Result<std::unique_ptr<runtime::Gateway>> gateway::make_gateway(Hub::Impl& /*hub*/, const HubConfig& config) {
  return check_gateway(config).error();
}
#endif

#ifdef PROCESSHUB_WITHOUT_OTLP
std::vector<std::string> otlp::apply_environment(HubConfig& /*config*/) { return {}; }

Result<void> otlp::check_exporter() {
  return omitted("otlp_endpoint", "PROCESSHUB_OTLP", "libcurl4-openssl-dev");
}

Result<std::shared_ptr<SpanSink>> otlp::make_exporter(const HubConfig& /*config*/) {
  return check_exporter().error();
}
#endif

}  // namespace processhub
