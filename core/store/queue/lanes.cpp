#include "core/store/queue/lanes.hpp"

#include <algorithm>
#include <utility>

#include "core/base/check.hpp"

namespace processhub::store {

namespace {

/// Null: the request is not one of an activation.
const std::string* id_of_activation(const Request& request) {
  if (!needs_format_2(request) || is_one_of<ReadKeys>(request)) return nullptr;
  return std::visit(
      [](const auto& r) -> const std::string* {
        if constexpr (requires { r.by; }) return r.by.is_entity() ? &r.by.id : nullptr;
        if constexpr (requires { r.id; }) return &r.id;
        return nullptr;
      },
      request);
}

Lane lane_of(const Request& request) {
  if (is_one_of<KeepLease>(request)) return Lane::lease;
  if (is_one_of<Look>(request) || is_about_notes(request)) return Lane::control;
  if (is_one_of<ReadKeys>(request)) return Lane::keys;
  if (is_one_of<Send>(request)) return Lane::sends;
  if (is_one_of<Release>(request)) return Lane::releases;
  const auto* activate = std::get_if<Activate>(&request);
  return activate != nullptr && activate->patience ? lane_of_activation(*activate->patience) : Lane::active;
}

}  // namespace

/// A request follows the deferred ones of its entity. A release that gets a follower is awaited, and changes
/// its lane.
Lane Lanes::keep_order(const std::string& id, Lane wanted, std::uint64_t number) {
  const auto found = deferred_.empty() ? deferred_.end() : deferred_.find(id);
  if (found == deferred_.end()) {
    if (wanted != Lane::active) deferred_.emplace(id, Deferred{wanted, 1, number});
    return wanted;
  }
  auto& [lane, count, first] = found->second;
  if (lane == Lane::releases) {
    auto& release = *std::ranges::lower_bound(lanes_[lane], first, {},
                                              [](const Asked& asked) { return asked.ticket.number; });
    PH_CHECK(count == 1 && release.ticket.number == first);
    lane = wanted == Lane::patient_activations ? wanted : Lane::activations;
    weights_[Lane::releases] -= release.ticket.weight;
    weights_[lane] += release.ticket.weight;
    lanes_[lane].push_back(std::exchange(release, {.ticket = {.number = first}}));
    skip_moved_releases();
  }
  ++count;
  return lane;
}

void Lanes::skip_moved_releases() {
  auto& releases = lanes_[Lane::releases];
  while (!releases.empty() && !is_one_of<Release>(releases.front().request)) releases.pop_front();
}

void Lanes::push(Asked&& asked) {
  auto lane = lane_of(asked.request);
  if (const auto* id = id_of_activation(asked.request)) lane = keep_order(*id, lane, asked.ticket.number);
  if (changes_feed(asked.request)) feed_changes_.push_back(asked.ticket.number);
  weights_[lane] += asked.ticket.weight;
  lanes_[lane].push_back(std::move(asked));
}

const Asked* Lanes::ready(Lane lane, Time now) const {
  constexpr Duration kControlWaits = std::chrono::milliseconds(250);
  if (lanes_[lane].empty()) return nullptr;
  const auto& first = lanes_[lane].front();
  const auto& active = lanes_[Lane::active];
  if (lane == Lane::lease || lane == Lane::keys || active.empty() ||
      first.ticket.number <= active.front().ticket.number)
    return &first;
  const bool overtakes = lane == Lane::control && now - first.ticket.asked >= kControlWaits &&
                         (feed_changes_.empty() || first.ticket.number < feed_changes_.front());
  return overtakes ? &first : nullptr;
}

Asked Lanes::pop(Lane lane) {
  auto asked = std::move(lanes_[lane].front());
  lanes_[lane].pop_front();
  weights_[lane] -= asked.ticket.weight;
  if (changes_feed(asked.request)) {
    PH_CHECK(feed_changes_.front() == asked.ticket.number);
    feed_changes_.pop_front();
  }
  if (lane == Lane::releases) skip_moved_releases();
  if (const auto* id = lane != Lane::active ? id_of_activation(asked.request) : nullptr)
    if (const auto found = deferred_.find(*id); --found->second.count == 0) deferred_.erase(found);
  return asked;
}

Time Lanes::oldest() const {
  Time first = kNever;
  for (const auto& lane : lanes_.all)
    if (!lane.empty()) first = std::min(first, lane.front().ticket.asked);
  return first;
}

}  // namespace processhub::store
