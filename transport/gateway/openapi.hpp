// The gateway's description in OpenAPI 3.1, from the registered handlers. Pure.
#pragma once

#include <string>

#include "processhub/config.hpp"
#include "processhub/worker.hpp"
#include "transport/gateway/lossless/json_types.hpp"

namespace processhub::gateway {

/// `lossless`: null for the plain mapping, whose document has no named schemas and no operation ids.
std::string openapi_document(const WorkerTypes& types, const HubConfig& config, JsonTypes* lossless);

}  // namespace processhub::gateway
