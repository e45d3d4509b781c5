// HubPort: the one entrance for requests to a hub, and its read-only queries. Hub, workers and admin verbs
// all use it; a real hub and a simulated node implement it. Any thread.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "core/api/call_answer.hpp"
#include "core/api/requests.hpp"
#include "processhub/future.hpp"

namespace processhub::runtime {

/// Where the answer to a request or a call goes; std::monostate: nowhere.
using Answer = std::variant<std::monostate, Promise<StartResult>, Promise<StopResult>, Promise<void>,
                            Promise<std::uint64_t>, CallAnswer>;

class HubPort {
 public:
  virtual ~HubPort() = default;

  /// Validates the request and passes it to the core. `answer` is completed exactly once, also if the request
  /// is refused. The result is for requests without an answer.
  virtual Result<void> submit(request::Any request, Answer answer) = 0;

  template <request::IsRequest R>
  Future<typename R::Answer> ask(R request) {
    const Promise<typename R::Answer> promise;
    [[maybe_unused]] const auto accepted = submit(std::move(request), promise);
    return promise.future();
  }

  virtual std::optional<ChildInfo> lookup(std::string_view id) const = 0;
  virtual std::vector<ChildInfo> list(Scope scope) const = 0;
  virtual std::vector<ChildInfo> by_tag(std::string_view tag) const = 0;
  virtual std::vector<ChildInfo> by_metadata(const Metadata& wanted) const = 0;
  virtual std::vector<ChildInfo> children_of(std::string_view parent) const = 0;
  virtual std::vector<NodeInfo> nodes(bool include_local, bool include_down) const = 0;
  virtual HubStatus status() const = 0;
};

}  // namespace processhub::runtime
