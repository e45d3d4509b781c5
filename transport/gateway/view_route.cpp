#include "transport/gateway/view_route.hpp"

#include <set>

#include "core/api/schemas.hpp"
#include "core/api/views.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/forms/values.hpp"
#include "transport/gateway/responder.hpp"

namespace processhub::gateway {

namespace {

constexpr std::string_view kFieldPrefix = "view.";

Result<FindOptions> find_options_of(const Exchange& exchange) {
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
      if (value) condition.value = std::string(text);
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

void find_views(Hub::Impl& hub, Redactor& redactor, const ExchangePtr& exchange) {
  const auto type = exchange->path.substr(kViewsPath.size());
  const auto id = find_id(type);
  const auto responder = std::make_shared<Responder>(hub, redactor, "views", id, exchange);
  if (type.empty()) return responder->finish(Error{ErrorCode::invalid, "the path must end in /TYPE"});
  const auto options = find_options_of(*exchange);
  if (!options) return responder->finish(options.error());
  FindRequest request{std::string(type), options->equal, options->after, options->limit};
  request.restrict_to(exchange->who ? exchange->who->rights : Rights(), hub.masked());
  const auto* known = hub.worker_class(type);
  responder->expect_answer([shape = known != nullptr ? known->view.shape : nullptr](Json& page) {
    if (shape == nullptr || !page.contains("rows")) return;
    for (auto& row : page["rows"])
      if (row.contains("view")) add_names(row["view"], shape);
  });
  const TraceScope scope(responder->trace());
  hub.listener().call({id, kFindMessage, encode(request), options->timeout, true}, responder);
}

}  // namespace processhub::gateway
