// DurableTransactions: what a DurableLife has beside its record if it is an entity, or uses messages, tables,
// keys or a view: its inbox, the messages that it sends, its entries and its view. From their first use on,
// each save is a transaction. Turns of the worker only.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>

#include "core/api/sending.hpp"
#include "core/base/containers.hpp"
#include "core/worker/durable/inbox.hpp"
#include "core/worker/durable/stored_tables.hpp"
#include "core/worker/durable/stored_view.hpp"

namespace processhub::runtime {

inline store::Message answer_message(const ReplyAddress& to, const Result<Bytes>& answer) {
  return {to.id, 0, {}, std::string(kAnswerMessage), answer_body(to.label, answer)};
}

class DurableTransactions {
 public:
  /// `name`: of the activation in this program. `activation`: the same in the whole cluster.
  DurableTransactions(Saves& saves, const Inbox::Rules& rules, std::uint64_t max_state, std::uint64_t name,
                      std::uint64_t activation);

  Inbox inbox;
  StoredTables tables;
  StoredView& view();
  /// Null: neither its class nor its record has one.
  StoredView* existing_view() const { return view_.get(); }
  std::uint64_t view_shape() const { return view_ ? view_->shape : 0; }

  /// Of a record that has Record::last_table. It reads the entries and the inbox.
  void load(std::uint32_t last_table);
  /// Reads the entries again, for the next load of the state.
  void read_tables();
  bool is_loading() const { return is_loading_; }
  /// With the next save. True: it is the first for the inbox of this receiver, who is to be rung.
  bool send(store::Message message, std::optional<ReplyAddress> reply_to);
  /// Gives a new message its tag and origin.
  store::Message stamp(store::Message message, std::optional<ReplyAddress> reply_to = {});
  void discard_sent();
  /// The entity stops itself. If a sent message causes that, later ones are meant for the next entity.
  void on_erase_self();
  /// After that: the delayed messages are meant for the next entity too.
  void keep_delayed_messages() { stop_discards_below_ = 0; }
  /// The worker must take no more mail for now.
  bool holds_back() const;

  void begin_save() { tables.begin_save(changes_); }
  void save_keys(std::vector<store::Key> keys) { changes_.keys = std::move(keys); }
  /// Takes the result of StoredView::encode().
  void save_view(const std::optional<Bytes>& encoded) {
    changes_.view = encoded ? view_->change_to(*encoded) : view_->erase();
  }
  /// `clears`: the entity has been stopped. Returns Record::last_table.
  std::optional<std::uint32_t> end_save(bool clears);
  /// After end_save(), if that has returned a value.
  store::Changes take_changes();
  /// Some save of it has been a transaction.
  bool is_used() const { return is_used_; }

 private:
  void read_entries(std::uint32_t table, Bytes key);

  Saves& saves_;
  const std::uint64_t activation_;
  store::Changes changes_{};
  std::unique_ptr<StoredView> view_{};
  HashSet<std::uint64_t> rung_{};  ///< hashes of the receivers in changes_
  std::uint64_t sent_bytes_ = 0;   ///< in changes_
  std::uint64_t last_tag_ = 0;
  std::uint64_t stop_discards_below_ = store::kLastNumber;  ///< of delayed messages; 0: it has done so
  bool is_used_;
  bool is_loading_ = false;
};

}  // namespace processhub::runtime
