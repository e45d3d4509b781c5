// The child specs of `hubctl start`, from the command line or from a file of JSON objects.
#pragma once

#include "tools/hubctl/forms/json_input.hpp"
#include "tools/hubctl/line/command_line.hpp"
#include "transport/assembly/part_order.hpp"

namespace processhub::hubctl {

/// Specs as the `start` request carries them. They are made as they are asked for: a million take no memory.
struct Specs {
  std::size_t count = 0;
  assembly::NextSpec next{};
};

/// All are checked. Errors are usage errors: they name the option, or file and line.
Result<Specs> specs_of(const Command& command);

}  // namespace processhub::hubctl
