// POST requests over keep-alive connections to 127.0.0.1, one in flight on each. One thread.
#pragma once

#include <cstdint>
#include <functional>
#include <string>

namespace processhub::hub_bench {

/// Requests a second. `next_path` is called for each request. It throws at a status other than 200.
double http_rate(std::uint16_t port, std::size_t connections, std::uint64_t count,
                 const std::function<std::string()>& next_path);

}  // namespace processhub::hub_bench
