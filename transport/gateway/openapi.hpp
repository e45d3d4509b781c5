// The gateway's description in OpenAPI 3.1, from the registered handlers. Pure.
#pragma once

#include <string>

#include "processhub/config.hpp"
#include "processhub/worker.hpp"

namespace processhub::gateway {

std::string openapi_document(const WorkerTypes& types, const HubConfig& config);

}  // namespace processhub::gateway
