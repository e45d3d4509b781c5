#include "transport/gateway/view_route.hpp"

#include <set>

#include "core/api/views.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/forms/values.hpp"
#include "transport/gateway/responder.hpp"

namespace processhub::gateway {

namespace {

constexpr std::string_view kFieldPrefix = "view.";

Result<FindOptions> find_options_of(const Exchange& exchange, JsonMapping& json, const WorkerClass* type) {
  FindOptions options;
  std::set<std::string_view> seen;
  for (const auto& [name, value] : exchange.connection.parameters()) {
    if (name.empty() && !value) continue;  // a stray &
    if (!seen.insert(name).second)         // the caller probably means "or"
      return {ErrorCode::invalid, "the parameter '" + shortened(name) + "' is given twice"};
    const auto text = value.value_or("");
    if (name == "after") {
      options.after = text;
    } else if (name == "limit") {
      const auto limit = config::parse_count(text, kMaxFindLimit);
      if (!limit || *limit == 0)
        return {ErrorCode::invalid, "limit: expected a number from 1 to " + std::to_string(kMaxFindLimit)};
      options.limit = static_cast<std::uint32_t>(*limit);
    } else if (name == "timeout") {
      const auto timeout = parse_timeout(text);
      if (!timeout) return timeout.error();
      options.timeout = *timeout;
    } else {
      auto& condition = options.equal.emplace_back();
      condition.field = name.substr(name.starts_with(kFieldPrefix) ? kFieldPrefix.size() : 0);
      if (!value) continue;
      const auto wanted = json.read_filter(condition.field, text, type);
      if (!wanted) return wanted.error();
      condition.value = *wanted;
    }
  }
  return options;
}

}  // namespace

std::string parameter_of_field(const std::string& field) {
  const bool is_taken =
      field == "after" || field == "limit" || field == "timeout" || field.starts_with(kFieldPrefix);
  return is_taken ? std::string(kFieldPrefix) + field : field;
}

void find_views(Hub::Impl& hub, JsonMapping& json, Redactor& redactor, const ExchangePtr& exchange) {
  const auto type = exchange->path.substr(kViewsPath.size());
  const auto id = find_id(type);
  const auto responder = std::make_shared<Responder>(hub, redactor, "views", id, exchange);
  if (type.empty()) return responder->finish(Error{ErrorCode::invalid, "the path must end in /TYPE"});
  const auto* known = hub.worker_class(type);
  const auto options = find_options_of(*exchange, json, known);
  if (!options) return responder->finish(options.error());
  FindRequest request{std::string(type), options->equal, options->after, options->limit};
  request.restrict_to(exchange->who ? exchange->who->rights : Rights(), hub.masked());
  responder->expect_answer([&json, known](const Bytes& page) { return json.of_page(page, known); });
  const TraceScope scope(responder->trace());
  hub.listener().call({id, kFindMessage, encode(request), options->timeout, true}, responder);
}

}  // namespace processhub::gateway
