// Publish and subscribe with ProcessHub, for peer-processhub.
#pragma once

#include <memory>

#include "tools/peers/bus.hpp"

namespace processhub::peers {

std::unique_ptr<Bus> make_processhub_bus();

}  // namespace processhub::peers
