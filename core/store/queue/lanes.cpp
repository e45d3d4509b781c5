#include "core/store/queue/lanes.hpp"

#include <algorithm>
#include <utility>

#include "core/base/check.hpp"

namespace processhub::store {

namespace {

/// Null: the request is not one of an activation.
const std::string* id_of_activation(const Request& request) {
  if (!needs_format_2(request)) return nullptr;
  return std::visit(
      [](const auto& r) -> const std::string* {
        if constexpr (requires { r.by; }) return r.by.is_entity() ? &r.by.id : nullptr;
        if constexpr (requires { r.id; }) return &r.id;
        return nullptr;
      },
      request);
}

template <class... Kinds>
bool is_one_of(const Request& request) {
  return (std::holds_alternative<Kinds>(request) || ...);
}

bool changes_feed(const Request& request) {
  return is_one_of<Claim, Erase, Edit, Reset, Renew, Import>(request);
}

}  // namespace

Lane Lanes::lane_of(const Request& request) const {
  if (is_one_of<KeepLease>(request)) return Lane::lease;
  if (is_one_of<Look>(request) || is_about_notes(request)) return Lane::control;
  const auto* activate = std::get_if<Activate>(&request);
  if ((activate != nullptr && activate->patience) || is_one_of<Release, Send>(request)) return Lane::deferred;
  const auto* id = deferred_ids_.empty() ? nullptr : id_of_activation(request);
  return id != nullptr && deferred_ids_.contains(*id) ? Lane::deferred : Lane::active;
}

void Lanes::push(Asked&& asked) {
  const auto lane = lane_of(asked.request);
  if (const auto* id = lane == Lane::deferred ? id_of_activation(asked.request) : nullptr)
    ++deferred_ids_[*id];
  if (changes_feed(asked.request)) feed_changes_.push_back(asked.ticket.number);
  of(lane).push_back(std::move(asked));
}

const Asked* Lanes::ready(Lane lane, Time now) const {
  constexpr Duration kControlWaits = std::chrono::milliseconds(250);
  if (of(lane).empty()) return nullptr;
  const auto& first = of(lane).front();
  const auto& active = of(Lane::active);
  if (lane == Lane::lease || active.empty() || first.ticket.number <= active.front().ticket.number)
    return &first;
  const bool overtakes = lane == Lane::control && now - first.ticket.asked >= kControlWaits &&
                         (feed_changes_.empty() || first.ticket.number < feed_changes_.front());
  return overtakes ? &first : nullptr;
}

Asked Lanes::pop(Lane lane) {
  auto asked = std::move(of(lane).front());
  of(lane).pop_front();
  if (changes_feed(asked.request)) {
    PH_CHECK(feed_changes_.front() == asked.ticket.number);
    feed_changes_.pop_front();
  }
  if (const auto* id = lane == Lane::deferred ? id_of_activation(asked.request) : nullptr)
    if (const auto found = deferred_ids_.find(*id); --found->second == 0) deferred_ids_.erase(found);
  return asked;
}

Time Lanes::oldest() const {
  return std::min({oldest(Lane::lease), oldest(Lane::control), oldest(Lane::active), oldest(Lane::deferred)});
}

}  // namespace processhub::store
