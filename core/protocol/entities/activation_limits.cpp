#include "core/protocol/entities/activation_limits.hpp"

#include <algorithm>
#include <utility>

namespace processhub::protocol {

namespace {
constexpr Duration kEvictionTakes = std::chrono::milliseconds(500);
constexpr Duration kEvictAgain = std::chrono::milliseconds(40);
constexpr std::size_t kMostWaitingForRoom = 10'000;
constexpr std::size_t kSmallestSample = 64;
constexpr std::size_t kMostEvictions = 1'000;  // in one turn of the loop
}  // namespace

Error ActivationLimits::refusal(const char* what, const char* option, std::uint64_t limit) {
  last_refusal_ =
      std::string(ctx_.self().name()) + what + " (" + option + " is " + std::to_string(limit) + ")";
  refusal_shown_until_ = ctx_.now + std::chrono::seconds(10);
  return {ErrorCode::overloaded, last_refusal_};
}

void ActivationLimits::list(std::vector<Concern>& out) const {
  if (ctx_.now >= refusal_shown_until_) return;
  out.push_back({"activations_refused", false, last_refusal_,
                 "raise that option, or add nodes; an entity that is not durable, or has a timer or an open "
                 "call, cannot be evicted"});
}

Result<bool> ActivationLimits::admit(const std::string& id, bool is_cast, std::size_t active,
                                     std::size_t starting) {
  const auto& config = ctx_.config;
  if (ctx_.now - second_began_ >= std::chrono::seconds(1)) {
    second_began_ = ctx_.now;
    in_this_second_ = 0;
  }
  // Waiting casts would take the whole rate at the beginning of each second.
  if (in_this_second_ >= config.activation_rate - (is_cast ? config.activation_rate / 4 : 0)) {
    if (is_cast && lets_wait(id)) return false;
    return refusal(" activates too many entities a second", "activation_rate", config.activation_rate);
  }
  if (active < config.max_active_entities && !has_too_many_bytes()) return ++in_this_second_, true;
  if (evictable_.size() + starting != 0 && makes_room_for(id, is_cast)) return false;
  if (has_too_many_bytes())
    return refusal(" has too much state in active entities", "max_active_bytes", config.max_active_bytes);
  return refusal(" has too many active entities", "max_active_entities", config.max_active_entities);
}

bool ActivationLimits::lets_wait(const std::string& id) {
  if (waiting_.size() < kMostWaitingForRoom && waiting_ids_.insert(id).second) waiting_.push_back(id);
  return waiting_ids_.contains(id);
}

/// While all entities are busy it refuses a call at once, but keeps trying.
bool ActivationLimits::makes_room_for(const std::string& id, bool is_cast) {
  if (waiting_ids_.contains(id)) return true;
  if (waiting_.size() >= kMostWaitingForRoom) return false;
  if (fruitless_since_ == kNever || (due_ == kNever && ctx_.now - last_eviction_ > kEvictionTakes / 2))
    fruitless_since_ = ctx_.now;
  const bool all_are_busy = ctx_.now - fruitless_since_ >= kEvictionTakes;
  ++wanted_;
  due_ = std::min(due_, all_are_busy ? last_eviction_ + kEvictAgain : ctx_.now);
  return (is_cast || !all_are_busy) && lets_wait(id);
}

void ActivationLimits::on(const event::EntityResized& resized) {
  const auto found = evictable_.find(resized.serial);
  if (found == evictable_.end()) return;
  bytes_ = bytes_ - std::exchange(found->second, resized.bytes) + resized.bytes;
  if (has_too_many_bytes()) due_ = std::min(due_, last_eviction_ + kEvictAgain);
}

std::optional<std::string> ActivationLimits::on_down(std::uint64_t serial) {
  if (const auto ended = evictable_.extract(serial)) bytes_ -= ended.mapped();
  fruitless_since_ = kNever;
  if (waiting_.empty()) return std::nullopt;
  auto id = std::move(waiting_.front());
  waiting_.pop_front();
  waiting_ids_.erase(id);
  return id;
}

void ActivationLimits::forget_waiting() {
  waiting_.clear();
  waiting_ids_.clear();
}

/// The oldest of a sample go, so that no message has to update a list of the least recently used.
void ActivationLimits::tick() {
  if (ctx_.now < due_) return;
  last_eviction_ = ctx_.now;
  wanted_ = std::min(wanted_, evictable_.size());
  effect::EvictIdle order{.count = std::min(wanted_, kMostEvictions)};
  wanted_ -= order.count;
  due_ = wanted_ != 0 ? ctx_.now : kNever;
  if (has_too_many_bytes()) {
    const auto average = bytes_ / evictable_.size() + 1;
    const auto excess = (bytes_ - ctx_.config.max_active_bytes) / average + 1;
    order.count = std::clamp<std::size_t>(excess, order.count, kMostEvictions);
    due_ = std::min(due_, ctx_.now + kEvictAgain);
  }
  if (order.count == 0) return;
  // The oldest ones may have a reason to stay, such as a timer. So each fruitless order doubles the next.
  if (const auto rounds = (ctx_.now - std::min(fruitless_since_, ctx_.now)) / kEvictAgain;
      rounds < kEvictionTakes / kEvictAgain)
    order.count = std::min(order.count << rounds, kMostEvictions);
  auto next = evictable_.upper_bound(last_sampled_);
  for (auto left = std::min(evictable_.size(), kSmallestSample + 4 * order.count); left > 0; --left, ++next) {
    if (next == evictable_.end()) next = evictable_.begin();
    order.serials.push_back(last_sampled_ = next->first);
  }
  ctx_.emit(std::move(order));
}

}  // namespace processhub::protocol
