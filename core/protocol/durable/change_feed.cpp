#include "core/protocol/durable/change_feed.hpp"

#include <algorithm>
#include <utility>

#include "core/api/store_id.hpp"
#include "core/base/check.hpp"
#include "core/base/mutation.hpp"

namespace processhub::protocol {

bool ChangeFeed::lacks_store(NodeId member) const {
  const auto found = membership_.members().find(member);
  if (found == membership_.members().end()) return false;
  const auto& types = found->second.record.types;
  return types && !offers_store(types);
}

std::string ChangeFeed::silence() const {
  return is_silent() ? "the store has not answered for " + seconds_text(ctx_.now - asked_at_) : std::string();
}

bool ChangeFeed::look_for(const std::string& id) {
  if (!knows_all()) return true;
  if (!vacancies_.seek(id)) return false;
  poll_soon();
  return true;
}

bool ChangeFeed::has_polled_since(Time time) const {
  if (!has_store() || polled_at_ >= time || mutated(Mutation::answers_stops_early)) return true;
  return is_silent() && is_read_ && !membership_.misses_a_member() && registry_sync_.tables_current();
}

/// A node that may run no children does not register as alive, so that others can claim its children.
void ChangeFeed::poll() {
  // One poll at a time: Vacancies relies on the next answer being the answer to this poll.
  PH_CHECK(asked_at_ == kNever);
  next_poll_ = kNever;  // until it is answered
  asked_at_ = ctx_.now;
  vacancies_.on_poll();
  const bool counts = ctx_.now >= next_count_;
  if (counts) next_count_ = ctx_.now + kInterval;
  ctx_.emit(effect::AskStore{store::Look{since_, events_.runs_children() ? ctx_.self() : NodeId(), counts}});
}

/// While this node alone does not reach the store, others have to run its durable children. Both must have
/// been so for a while: when a store comes back, nodes notice one after the other.
void ChangeFeed::check_reach() {
  const Duration wait = ctx_.config.store_wait;
  const auto silent = asked_at_ == kNever ? Duration::zero() : Duration(ctx_.now - asked_at_);
  if (silent >= kPatience) steady_from_ = kNever;
  const bool steady = steady_from_ != kNever && ctx_.now - steady_from_ >= wait;
  const auto reach = silent >= wait ? StoreReach::lost : steady ? StoreReach::steady : StoreReach::unsure;
  const bool has_changed = reach != std::exchange(reach_, reach);
  if (has_changed && reach == StoreReach::lost)
    ctx_.log(LogPart::children, LogLevel::warn,
             silence() + ": nodes that reach it take over this node's durable children");
  if (has_changed) events_.on_store_reach(reach);
  fence_reads();
}

/// A member that cannot be reached may have taken over the children of a node that cannot poll the store.
/// Reads wait behind a save, so each child saves: it answers again when the store has confirmed that it may.
void ChangeFeed::fence_reads() {
  if (!is_silent()) return fenced_upto_.reset();
  if (!fenced_upto_ && !membership_.misses_a_member()) return;
  if (const auto from = fenced_upto_.value_or(0); from != kNoNumber)
    fenced_upto_ = supervisor_.save_again(from);
}

Time ChangeFeed::next_deadline() const {
  if (fenced_upto_.value_or(kNoNumber) != kNoNumber) return ctx_.now;
  if (asked_at_ == kNever || reach_ == StoreReach::lost) return next_poll_;
  return std::min(next_poll_, is_silent() ? asked_at_ + ctx_.config.store_wait : asked_at_ + kPatience);
}

std::optional<Time> ChangeFeed::on_answer(const store::Look::Answer& answer) {
  PH_CHECK(asked_at_ != kNever);
  const auto asked_at = std::exchange(asked_at_, kNever);
  concerns_.on_polled(answer, ctx_.now - asked_at);
  if (steady_from_ == kNever) steady_from_ = ctx_.now;
  if (std::exchange(server_, answer.server).value_or(answer.server) != answer.server) {
    ctx_.log(LogPart::children, LogLevel::warn,
             "the store has restarted, failed over or been restored: durable children save again");
    since_ = 0;  // it may count from further back, and have children that were removed
    to_save_again_ = 0;
    events_.on_store_rewound();
    return poll(), std::nullopt;
  }
  const auto format_before = std::exchange(format_, answer.format);
  if (format_before != 0 && format_ > format_before) {
    ctx_.log(LogPart::children, LogLevel::info, "the store has format " + std::to_string(format_) + " now");
    if (!ctx_.identity.views.empty()) to_save_again_ = 0;  // so that the running workers get their rows
  }
  if (format_before == 1 && format_ > 1) {
    since_ = 0;  // for the tombstones that must be kept
    return poll(), std::nullopt;
  }
  if (answer.totals) events_.on_store_counted(*answer.totals);
  alive_ = answer.alive;
  concerns_.see_strangers(alive_, events_.runs_children());
  return asked_at;
}

void ChangeFeed::on_applied(const store::Look::Answer& answer, Time asked_at) {
  since_ = std::max(since_, answer.upto);
  if (!answer.more && !is_read_) note_read(answer.totals.value_or(store::Totals{}));
  // Some save after each poll, which waits behind their saves: the store sets the pace.
  to_save_again_ = supervisor_.save_again(to_save_again_);
  next_poll_ = ctx_.now + kInterval;  // sooner if somebody still looks for an id
  if (!answer.more) {
    polled_at_ = asked_at;
    events_.on_looked_for(vacancies_.close());
  }
  if (answer.more || to_save_again_ != kNoNumber) poll();
}

/// A store that was lost, or whose name is misspelt, otherwise looks like a first start.
void ChangeFeed::note_read(const store::Totals& totals) {
  is_read_ = true;
  const bool is_new =
      since_ == 0 && totals.entities + totals.messages + totals.dead_letters + totals.delayed == 0;
  ctx_.log(
      LogPart::children, LogLevel::info,
      (is_new ? "the store is new, it has no children, entities or messages: " : "the store is loaded: ") +
          store::shown_store(ctx_.config.store));
  events_.on_store_read();
}

}  // namespace processhub::protocol
