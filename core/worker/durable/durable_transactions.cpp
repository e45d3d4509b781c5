#include "core/worker/durable/durable_transactions.hpp"

#include <utility>

#include "core/api/sending.hpp"
#include "core/base/containers.hpp"
#include "core/protocol/messaging/call_numbers.hpp"

namespace processhub::runtime {

DurableTransactions::DurableTransactions(Saves& saves, const Inbox::Rules& rules, std::uint64_t max_state,
                                         std::uint64_t name, std::uint64_t activation)
    : inbox(saves, rules),
      tables(name, saves.store(), max_state),
      saves_(saves),
      activation_(activation),
      is_used_(saves.is_entity()) {}

StoredView& DurableTransactions::view() {
  if (!view_) view_ = std::make_unique<StoredView>(saves_);
  return *view_;
}

void DurableTransactions::load(std::uint32_t last_table) {
  is_used_ = true;
  tables.set_last(last_table);
  if (!saves_.is_entity()) inbox.ring();
  read_tables();
}

void DurableTransactions::read_tables() {
  if (tables.last() != 0) read_entries(0, {});
}

void DurableTransactions::read_entries(std::uint32_t table, Bytes key) {
  is_loading_ = true;
  saves_.ask(store::ReadEntries{saves_.writer(), table, std::move(key)}, [this](const auto& answer) {
    is_loading_ = false;
    if (answer.outcome != store::Outcome::done) return saves_.refuse({answer.outcome});
    tables.add_page(answer.entries);
    if (saves_.stored_size) saves_.stored_size->on_entries(answer.entries);
    if (answer.more) read_entries(answer.entries.back().table, answer.entries.back().key);
  });
}

store::Message DurableTransactions::stamp(store::Message message, std::optional<ReplyAddress> reply_to) {
  auto origin = SentOrigin::of(nullptr, present_trace());
  origin.reply_to = std::move(reply_to);
  message.tag = tag_with_trace(protocol::call_id_of({activation_, ++last_tag_}), present_trace());
  message.origin = origin.text();
  return message;
}

bool DurableTransactions::send(store::Message message, std::optional<ReplyAddress> reply_to) {
  saves_.change();
  if (message.tag.empty()) message = stamp(std::move(message), std::move(reply_to));
  sent_bytes_ += message.body.size();
  const auto& added = changes_.sent.emplace_back(std::move(message));
  return (added.delay == 0 || saves_.store().format() < 3) && rung_.insert(local_hash(added.receiver)).second;
}

void DurableTransactions::on_erase_self() {
  if (const auto cause = inbox.open_number(); cause != 0) stop_discards_below_ = cause;
}

void DurableTransactions::discard_sent() {
  changes_.sent.clear();
  rung_.clear();
  sent_bytes_ = 0;
}

bool DurableTransactions::holds_back() const {
  constexpr std::size_t kMostSent = 10'000;
  constexpr std::uint64_t kMostSentBytes = 16U << 20;
  return is_loading_ || changes_.sent.size() >= kMostSent || sent_bytes_ >= kMostSentBytes ||
         inbox.awaits_page_for_cutoff();
}

std::optional<std::uint32_t> DurableTransactions::end_save(bool clears) {
  tables.end_save(clears);
  if (clears && view_) save_view(std::nullopt);
  const bool takes_stop =
      stop_discards_below_ != store::kLastNumber && inbox.has_taken() && inbox.open_number() == 0;
  if (clears || (takes_stop && !saves_.is_entity()))
    changes_.drops_delayed_below = std::exchange(stop_discards_below_, 0);
  is_used_ = is_used_ || inbox.has_taken() || !changes_.sent.empty() || tables.last() != 0 ||
             !changes_.keys.empty() || view_shape() != 0;
  return is_used_ ? std::optional(tables.last()) : std::nullopt;
}

store::Changes DurableTransactions::take_changes() {
  changes_.taken = inbox.take_for_save();
  rung_.clear();
  sent_bytes_ = 0;
  return std::exchange(changes_, {});
}

}  // namespace processhub::runtime
