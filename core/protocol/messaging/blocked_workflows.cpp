#include "core/protocol/messaging/blocked_workflows.hpp"

#include <algorithm>

#include "core/base/text/strings.hpp"

namespace processhub::protocol {

void BlockedWorkflows::on_polled(std::uint32_t format) {
  for (const auto& [type, view] : ctx_.identity.views) {
    const auto offer = trait_offer(hash64(type), TypeTrait::workflow);
    if (format < 3 || !offers(ctx_.identity.types, offer)) continue;
    if (partitions_.member_with(offer) != ctx_.self())
      by_type_[type].count = 0;
    else if (ctx_.now >= by_type_[type].next_query)
      query(type);
  }
}

/// Without an index the query reads all views of the type, so it gets a hundredth of the time.
void BlockedWorkflows::query(const std::string& type) {
  using namespace std::chrono_literals;
  by_type_[type].next_query = kNever;
  const auto on_page = [this, type, began = ctx_.now](const Result<Bytes>& answer) {
    auto& found = by_type_.at(type);
    found.next_query = ctx_.now + std::clamp<Duration>(100 * (ctx_.now - began), 5s, 5min);
    if (!answer) return;
    const auto rows = json_of(*answer).at("rows");
    found.count = rows.size();
    if (rows.empty()) return;
    found.first = rows[0].at("id").get<std::string>();
    const auto step = rows[0].value("/view/step"_json_pointer, Json());
    found.its_step = step.is_string() ? step.get<std::string>() : std::string();
  };
  queries_.find({type, {{"status", "blocked"}}, {}, kMaxFindLimit}, ctx_.now + 30s, on_page);
}

std::uint64_t BlockedWorkflows::count() const {
  std::uint64_t all = 0;
  for (const auto& [type, found] : by_type_) all += found.count;
  return all;
}

void BlockedWorkflows::list(std::vector<Concern>& out) const {
  for (const auto& [type, found] : by_type_) {
    if (found.count == 0) continue;
    auto text = "the workflow '" + found.first + "' is blocked";
    if (!found.its_step.empty()) text += " at the step '" + shortened(found.its_step) + "'";
    if (found.count > 1)
      text += std::string(found.count == kMaxFindLimit ? " (and at least " : " (and ") +
              std::to_string(found.count - 1) + " more)";
    out.push_back({"workflows_blocked", false, std::move(text),
                   "hubctl inspect ID shows why, and hubctl restart ID retries it; hubctl entities " + type +
                       " --where status=blocked lists all"});
  }
}

}  // namespace processhub::protocol
