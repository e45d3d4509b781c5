// The route /v1/views/TYPE: its parameters become a query, and the page a response.
#pragma once

#include <string>
#include <string_view>

#include "processhub/hub.hpp"
#include "transport/gateway/exchange.hpp"
#include "transport/gateway/json_mapping.hpp"
#include "transport/gateway/redactor.hpp"

namespace processhub::gateway {

inline constexpr std::string_view kViewsPath = "/v1/views/";

/// The parameter that filters on this field of a view.
std::string parameter_of_field(const std::string& field);

/// On the server's thread, after the check of Right::query. The response comes from another thread.
void find_views(Hub::Impl& hub, JsonMapping& json, Redactor& redactor, const ExchangePtr& exchange);

}  // namespace processhub::gateway
