#include "core/protocol/hub/unsent_output.hpp"

#include <fmt/format.h>

#include <algorithm>

#include "core/base/mutation.hpp"

namespace processhub::protocol {

std::optional<Time> UnsentOutput::awaited_until() {
  if (published_ != ctx_.meters.publications) {
    const bool has_receivers = topics_.clients().owe_all_so_far() || topics_.sender().has_peers();
    if (has_receivers && topics_.is_passing_on()) return ctx_.now + kSilentReceiver;
    published_ = ctx_.meters.publications;
  }
  if (mutated(Mutation::leaves_backlogs_behind)) return std::nullopt;
  const auto last = std::max({links_.last_data_progress(), topics_.sender().last_progress(),
                              topics_.clients().last_progress(), topics_.workers().last_progress()});
  return last.transform([](Time progress) { return progress + kSilentReceiver; });
}

void UnsentOutput::drop(bool is_last_node) {
  for_peers_ += topics_.sender().drop_unsent();
  if (is_last_node) reported_to_clients_ += topics_.clients().drop_unsent();
  for_clients_ = reported_to_clients_ + topics_.clients().count_unsent();
  for_workers_ += topics_.workers().drop_unsent();
}

std::string UnsentOutput::dropped_text() const {
  if (for_peers_ + for_clients_ + for_workers_ == 0) return {};
  return fmt::format("{} publications for other nodes, {} for clients and {} for moving workers", for_peers_,
                     for_clients_, for_workers_);
}

void UnsentOutput::log_remainder() {
  if (const auto dropped = dropped_text(); !dropped.empty())
    ctx_.log(LogPart::hub, LogLevel::warn, "this node has left without sending " + dropped);
  const auto to_peers = topics_.sender().count_unconfirmed();
  const auto to_clients = topics_.clients().take_unconfirmed();
  if (to_peers + to_clients != 0)
    ctx_.log(
        LogPart::hub, LogLevel::warn,
        fmt::format("this node has left before other nodes confirmed {} sent publications, and clients {}",
                    to_peers, to_clients));
}

}  // namespace processhub::protocol
