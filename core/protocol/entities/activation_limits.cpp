#include "core/protocol/entities/activation_limits.hpp"

#include <algorithm>
#include <utility>

namespace processhub::protocol {

namespace {
constexpr Duration kEvictionTakes = std::chrono::milliseconds(500);
constexpr Duration kEvictAgain = std::chrono::milliseconds(40);
constexpr std::size_t kSmallestSample = 64;
constexpr std::size_t kMostEvictions = 1'000;  // in one turn of the loop
// Quarters of activation_rate. Whatever waits would otherwise take the whole rate at the beginning of each
// second.
constexpr std::uint32_t kLeftToCalls = 1;
constexpr std::uint32_t kLeftToCallsAndCasts = 2;
}  // namespace

Error ActivationLimits::refusal(const char* what, const char* option, std::uint64_t limit) {
  last_refusal_ =
      std::string(ctx_.self().name()) + what + " (" + option + " is " + std::to_string(limit) + ")";
  ++ctx_.meters.activations_refused;
  refusal_shown_until_ = ctx_.now + std::chrono::seconds(10);
  return {ErrorCode::overloaded, last_refusal_};
}

void ActivationLimits::list(std::vector<Concern>& out) const {
  if (ctx_.now >= refusal_shown_until_) return;
  out.push_back({"activations_refused", false, last_refusal_,
                 "raise that option, or add nodes; an entity that is not durable, or has a timer or an open "
                 "call, cannot be evicted"});
}

/// Waiting doorbells are tried only every kEvictAgain, and calls can use up the rate sooner. So up to half of
/// the rate is kept for them. At a rate of 1, that is every other activation.
bool ActivationLimits::has_rate(Cause cause, std::uint32_t quarters_left) {
  if (ctx_.now - second_began_ >= std::chrono::seconds(1)) {
    second_began_ = ctx_.now;
    in_this_second_ = doorbells_in_this_second_ = 0;
  }
  const auto rate = ctx_.config.activation_rate;
  const auto most = rate - rate / 4 * quarters_left;
  const auto share = std::max(rate / 2, was_last_a_doorbell_ ? 0U : 1U);
  const std::size_t unused = share - std::min(share, doorbells_in_this_second_);
  if (cause == Cause::doorbell) return in_this_second_ < (unused != 0 ? rate : most);
  return in_this_second_ + std::min(unused, doorbells_.size()) < most;
}

Result<bool> ActivationLimits::admit(const std::string& id, Cause cause, std::size_t active,
                                     std::size_t starting) {
  const auto& config = ctx_.config;
  const bool is_within_rate = has_rate(cause, cause == Cause::call ? 0 : kLeftToCalls);
  if (is_within_rate && has_room(active + reserved_)) {
    was_last_a_doorbell_ = cause == Cause::doorbell;
    if (was_last_a_doorbell_) ++doorbells_in_this_second_;
    doorbells_.remove(id);  // each activation reads the inbox and the reminders
    return ++in_this_second_, true;
  }
  auto& queue = cause == Cause::doorbell ? doorbells_ : waiting_;
  if (cause == Cause::doorbell) doorbells_due_ = std::min(doorbells_due_, ctx_.now + kEvictAgain);
  if (!is_within_rate) {
    if (cause != Cause::call && queue.add(id)) return false;
    return refusal(" activates too many entities a second", "activation_rate", config.activation_rate);
  }
  if (evictable_.size() + starting + reserved_ != 0 && makes_room_for(id, cause, queue)) return false;
  if (has_too_many_bytes())
    return refusal(" has too much state in active entities", "max_active_bytes", config.max_active_bytes);
  return refusal(" has too many active entities", "max_active_entities", config.max_active_entities);
}

std::optional<std::string> ActivationLimits::next_doorbell(std::size_t active, bool may_start) {
  if (ctx_.now < doorbells_due_) return std::nullopt;
  reserved_ = 0;
  doorbells_due_ = doorbells_.empty() ? kNever : ctx_.now + kEvictAgain;
  if (doorbells_.empty() || !may_start || !has_rate(Cause::doorbell, kLeftToCallsAndCasts))
    return std::nullopt;
  if (has_room(active)) return doorbells_due_ = ctx_.now, doorbells_.take_first();
  if (ctx_.now - last_eviction_ >= kEvictAgain) order_evictions(doorbells_.size());
  return std::nullopt;
}

/// While all entities are busy it refuses a call at once, but keeps trying. A doorbell waits even then, and
/// is refused only so that the limit is reported.
bool ActivationLimits::makes_room_for(const std::string& id, Cause cause, WaitingIds& queue) {
  if (queue.contains(id)) return cause != Cause::doorbell || !are_all_busy();
  if (queue.is_full()) return false;
  order_evictions(1);
  return (cause != Cause::call || !are_all_busy()) && queue.add(id);
}

void ActivationLimits::order_evictions(std::size_t count) {
  if (fruitless_since_ == kNever || (due_ == kNever && ctx_.now - last_eviction_ > kEvictionTakes / 2))
    fruitless_since_ = ctx_.now;
  wanted_ += count;
  due_ = std::min(due_, are_all_busy() ? last_eviction_ + kEvictAgain : ctx_.now);
}

bool ActivationLimits::are_all_busy() const { return fruitless_since_ <= ctx_.now - kEvictionTakes; }

void ActivationLimits::on(const event::EntityResized& resized) {
  const auto found = evictable_.find(resized.serial);
  if (found == evictable_.end()) return;
  bytes_ = bytes_ - std::exchange(found->second, resized.bytes) + resized.bytes;
  if (has_too_many_bytes()) due_ = std::min(due_, last_eviction_ + kEvictAgain);
}

std::optional<std::string> ActivationLimits::on_down(std::uint64_t serial) {
  if (const auto ended = evictable_.extract(serial)) bytes_ -= ended.mapped();
  fruitless_since_ = kNever;
  const bool is_turn_of_calls = was_last_a_doorbell_ && !waiting_.empty();
  if (is_turn_of_calls || doorbells_.empty() || !has_rate(Cause::doorbell, kLeftToCallsAndCasts))
    return waiting_.take_first();
  ++reserved_;
  doorbells_due_ = ctx_.now;
  return std::nullopt;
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
