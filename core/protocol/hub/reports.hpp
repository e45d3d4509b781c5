// The state of the core as programs and tools see it. Loop thread.
#pragma once

#include <memory>
#include <string>

#include "core/protocol/hub/parts.hpp"

namespace processhub::protocol {

ClusterSnapshot make_snapshot(Parts& hub);
/// `child`: an id to report in detail; may be empty.
std::shared_ptr<const Report> make_report(Parts& hub, const std::string& child,
                                          TroubledChildren troubled = {});
/// Updates the gauges. It runs in every turn, so it must stay cheap.
void measure(Parts& hub);
/// Counts a slice of the children for the `inspect` requests that wait. True: there is more to count.
bool take_census(Parts& hub);
/// For the verbs `topics` and `inspect-child`. It has only Report::topics.
std::shared_ptr<const Report> make_topic_report(Parts& hub, const effect::AdminQuery& query);

}  // namespace processhub::protocol
