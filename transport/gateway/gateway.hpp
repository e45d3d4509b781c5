// The HTTP gateway of a hub; docs/reference/gateway.md describes its routes.
#pragma once

#include <memory>

#include "core/runtime/operate/gateway.hpp"
#include "processhub/hub.hpp"

namespace processhub::gateway {

/// Reads its files and binds its port. An error begins with the option.
Result<std::unique_ptr<runtime::Gateway>> make_gateway(Hub::Impl& hub, const HubConfig& config);
/// The same checks, without binding the port.
Result<void> check_gateway(const HubConfig& config);

}  // namespace processhub::gateway
