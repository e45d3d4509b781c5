#include "transport/sim/workers/ledger.hpp"

#include <charconv>
#include <stdexcept>
#include <string>

#include "core/runtime/workers/worker_object.hpp"

namespace processhub::sim {

std::uint64_t Ledger::revision() const {
  return dynamic_cast<runtime::WorkerObject&>(ctx()).durable()->revision();
}

Result<Bytes> Ledger::handle(std::string_view message, std::string_view body) {
  if (message != "book" && message != "fail" && message != "try")
    return {ErrorCode::no_such_message, "no handler for " + std::string(message)};
  std::uint64_t number = 0;
  std::from_chars(body.data() + 1, body.data() + body.size(), number);
  entries_.numbers.push_back(number);
  if (message == "fail" || (message == "try" && entries_.numbers.size() % 2 == 0))
    throw std::runtime_error("told to fail");
  return std::to_string(entries_.numbers.size());
}

}  // namespace processhub::sim
