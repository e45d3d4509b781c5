// The rules of docs/concepts/guarantees.md for durable subscriptions. The first copy of a routed message has
// the rules of any sent message. These read the second copies, which stay in the store.
#include "tools/hub-sim/programs/audit/evidence.hpp"

namespace processhub::programs {

namespace {

bool has_second_copy(const Evidence& e, const Action& send) {
  return e.recorder.is_routed(send) && send.step->has("twice");
}

/// Each receiver gets one copy of a publication that was confirmed or saved, and none of one that was refused
/// or undone.
void copy_is_stored_once(const Evidence& e, const Action& send, std::ptrdiff_t copies) {
  const auto is_released = [&](const Action& one) {
    return one.message == send.message && e.released(one) != Saved::no;
  };
  require(copies <= (e.any("send", is_released) ? e.most_effects(send) : 0), "copy_is_stored_once", send,
          " has ", std::to_string(copies), " copies for one receiver");
  require(copies > 0 || e.released(send) != Saved::yes || e.may_miss_subscription(send),
          "copy_is_stored_once", send, " has no copy for its second receiver");
}

/// "Order holds for one durable publisher, and for confirmations that are awaited one by one."
bool must_precede(const Action& earlier, const Action& later) {
  if (earlier.step->has("key") || later.step->has("key")) return false;  // a repeat may have stored it
  if (earlier.origin == nullptr)
    return later.origin == nullptr && earlier.has_succeeded() && earlier.ended < later.issued;
  if (later.origin == nullptr) return false;
  const auto& first = *earlier.origin->run->object;
  const auto& second = *later.origin->run->object;
  return first.is_durable && second.is_durable && first.worker == second.worker &&
         first.child == second.child && earlier.issued < later.issued;
}

}  // namespace

void audit_subscriptions(const Evidence& e) {
  if (!e.history.copies) return;
  const auto& copies = *e.history.copies;
  for (const auto* send : e.actions("send"))
    if (has_second_copy(e, *send)) copy_is_stored_once(e, *send, std::ranges::count(copies, send->message));
  for (auto one = copies.begin(); one != copies.end(); ++one)
    for (auto behind = std::next(one); behind != copies.end(); ++behind)
      require(!must_precede(e.history.action(*behind), e.history.action(*one)), "copies_are_in_order",
              e.history.action(*one), " overtakes ", e.history.action(*behind));
}

}  // namespace processhub::programs
