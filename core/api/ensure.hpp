// ensure_children, of a Hub and of a Client.
#pragma once

#include <utility>
#include <vector>

#include "processhub/child.hpp"
#include "processhub/future.hpp"

namespace processhub {

/// `start(specs, options)` asks for them. An error unless all run.
template <class Start>
Future<StartResult> ensure_all(std::vector<ChildSpec> specs, StartOptions options, Start start) {
  if (specs.empty())
    return Future<StartResult>({ErrorCode::invalid, "ensure_children: no children are named"});
  options.ensure = true;
  const Promise<StartResult> promise;
  start(std::move(specs), std::move(options)).then([promise](const Result<StartResult>& result) {
    promise.complete(all_or_error(result));
  });
  return promise.future();
}

}  // namespace processhub
