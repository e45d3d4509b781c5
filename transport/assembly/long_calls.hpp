// Requests of a Client that travel in pages or parts. Who asks gets one answer.
#pragma once

#include <chrono>
#include <functional>
#include <memory>
#include <vector>

#include "transport/assembly/client_json.hpp"

namespace processhub::assembly {

/// Sends one request of the verb, and waits so long for its answer.
using AskPart = std::function<void(Bytes arguments, std::chrono::milliseconds timeout,
                                   std::shared_ptr<detail::CallSink> answered)>;

Future<std::vector<ChildInfo>> list_in_pages(AskPart ask, Json arguments, std::chrono::milliseconds timeout);
/// `arguments`: without the specs. Nothing is sent if one of them is wrong. `needs_all`: it is an error
/// unless all run.
Future<StartResult> start_in_parts(AskPart ask, Json arguments, std::vector<ChildSpec> specs, bool needs_all);
/// `ask_to_stop`: for a node that lacks_erase().
Future<StopResult> stop_in_parts(AskPart ask, AskPart ask_to_stop, Json arguments);

}  // namespace processhub::assembly
