#include "core/runtime/identity.hpp"

#include <unistd.h>

#include <random>
#include <string>

#include "core/base/clock.hpp"

namespace processhub::runtime {

std::uint64_t random_number() {
  std::random_device device;
  return std::uint64_t{device()} << 32 | device();
}

NodeId fresh_client(std::string_view program) {
  const auto name = std::string(program) + "-" + std::to_string(::getpid()) + "-" +
                    std::to_string(random_number() % 1'000'000);
  return NodeId::of(name, wall_clock_us());
}

}  // namespace processhub::runtime
