#include "core/store/postgresql/batched_requests.hpp"

#include <algorithm>
#include <map>
#include <tuple>
#include <utility>

#include "core/store/postgresql/binary_list.hpp"
#include "core/store/tables.hpp"

namespace processhub::store {

namespace {

constexpr auto kText = BinaryList::text;
constexpr auto kNumber = BinaryList::int8;
constexpr auto kBytes = BinaryList::bytea;

template <class R>
using Placed = std::vector<std::pair<const R*, Answer*>>;

/// Requests that may be reordered by kind: commits, releases, activations, sends, and then reads.
class Round {
 public:
  /// False: it must wait for the next round.
  bool add(const Request& request, Answer& answer) {
    if (const auto* commit = std::get_if<Commit>(&request)) return add(commits_, 1, *commit, answer);
    if (const auto* release = std::get_if<Release>(&request)) return add(releases_, 2, *release, answer);
    if (const auto* activate = std::get_if<Activate>(&request))
      return add(activations_, 3, *activate, answer);
    if (const auto* send = std::get_if<Send>(&request)) sends_.emplace_back(send, &answer);
    if (const auto* read = std::get_if<ReadInbox>(&request)) reads_.emplace_back(read, &answer);
    return true;
  }

  void carry_out(Connection& db) {
    if (!commits_.empty()) commit(db);
    if (!releases_.empty()) release(db);
    if (!activations_.empty()) activate(db);
    if (!sends_.empty()) send(db);
    if (!reads_.empty()) read(db);
  }

 private:
  template <class R>
  bool add(Placed<R>& to, int stage, const R& request, Answer& answer) {
    const auto& by = request.by;
    const auto node = by.is_entity() ? by.uid.origin : by.generation.node;
    const bool other_fence = by.is_entity() && lease_ != 0 && (by.lease != lease_ || by.batch != batch_);
    if ((node_ && node != node_) || other_fence || std::exchange(stages_[by.id], stage) >= stage)
      return false;
    node_ = node;
    if (by.is_entity()) std::tie(lease_, batch_) = std::tie(by.lease, by.batch);
    to.emplace_back(&request, &answer);
    return true;
  }

  /// Also puts the requests into the order in which all nodes lock rows.
  template <class R>
  std::vector<std::string> begin(Placed<R>& requests) const {
    std::ranges::sort(requests, {}, [](const auto& one) {
      const auto& by = one.first->by;
      return std::pair<std::string, const std::string&>(by.is_entity() ? "" : by.uid.str(), by.id);
    });
    return {binary_number(lease_), binary_number(batch_), std::string(node_.name()),
            binary_number(node_.incarnation())};
  }

  template <class R>
  Rows ask_about_rows(Connection& db, const char* sql, Placed<R>& requests) const {
    auto values = begin(requests);
    BinaryRows rows{kText, kNumber, kNumber};
    for (const auto& [request, answer] : requests)
      rows.add(request->by.id, partition_of(request->by.id), request->by.uid.counter);
    rows.move_to(values);
    return db.ask(sql, values, Connection::binary);
  }

  void commit(Connection& db) {
    auto values = begin(commits_);
    BinaryRows rows{kText, kText, kNumber, kNumber, kNumber, kNumber, kBytes, kNumber, kNumber, kNumber};
    BinaryRows taken{kNumber, kNumber, kText};
    BinaryRows sent{kNumber, kNumber, kText, kText, kText, kBytes, kNumber};
    BinaryRows dropped{kNumber, kNumber};
    BinaryRows entries{kNumber, kNumber, kBytes, kBytes};
    std::uint64_t of = 0;
    for (const auto& [request, answer] : commits_) {
      const auto& [by, revision, changes] = *request;
      ++of;
      rows.add(by.is_entity() ? std::string() : by.uid.str(), by.id, partition_of(by.id),
               by.is_entity() ? by.uid.counter : by.generation.epoch, by.generation.restarts, revision,
               changes->record, changes->next_reminder, changes->empty, changes->newest_call);
      for (const auto& m : changes->taken) taken.add(of, m.number, m.tag);
      for (const auto& m : changes->sent)
        sent.add(of, partition_of(m.receiver), m.receiver, m.tag, m.name, m.body, m.delay);
      if (changes->drops_entries) dropped.add(of, std::uint64_t{0});
      for (const auto table : changes->dropped_tables) dropped.add(of, table);
      for (const auto& entry : changes->entries) entries.add(of, entry.table, entry.key, entry.value);
    }
    for (auto* lists : {&rows, &taken, &sent, &dropped, &entries}) lists->move_to(values);
    const auto refused = db.ask(
        "SELECT * FROM processhub_commit($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, "
        "$16, "
        "$17, $18, $19, $20, $21, $22, $23, $24, $25, $26, $27, $28, $29, $30)",
        values, Connection::binary);
    for (int row = 0; row < refused.count(); ++row) {
      auto& answer = *commits_.at(refused.number(row, 0) - 1).second;
      answer.outcome = static_cast<Outcome>(refused.number(row, 1));
      if (answer.outcome == Outcome::outdated) answer.generation = refused.generation(row, 2);
    }
  }

  void release(Connection& db) {
    const auto said = ask_about_rows(db, "SELECT processhub_release($1, $2, $3, $4, $5, $6, $7)", releases_);
    for (int row = 0; auto& [request, answer] : releases_) answer->more = said.text(row++, 0) == "t";
  }

  void activate(Connection& db) {
    const auto said =
        ask_about_rows(db, "SELECT * FROM processhub_activate($1, $2, $3, $4, $5, $6, $7)", activations_);
    for (auto& [request, answer] : activations_) answer->outcome = Outcome::outdated;
    const auto id_of = [](const auto& one) { return std::string_view(one.first->by.id); };
    const int last = said.count() - 1;
    for (int row = 0; row < last; ++row) {
      auto& answer = *std::ranges::lower_bound(activations_, said.text(row, 0), {}, id_of)->second;
      answer.outcome = static_cast<Outcome>(said.number(row, 1));
      if (answer.outcome == Outcome::taken)
        answer.generation = {said.number(row, 3), 0, node_of(said.text(row, 5), said.number(row, 6))};
      if (answer.outcome != Outcome::done) continue;
      answer.more = said.text(row, 2) == "t";
      answer.revision = said.number(row, 3);
      answer.record = said.bytes(row, 4);
      answer.number = said.number(last, 3);
    }
  }

  void send(Connection& db) {
    BinaryRows rows{kNumber, kNumber, kNumber, kNumber, kNumber, kText, kText, kText, kBytes, kNumber};
    for (const auto& [request, answer] : sends_) {
      const auto& m = *request->message;
      rows.add(request->caller, request->number, request->settled, request->inbox_limit,
               partition_of(m.receiver), m.receiver, m.tag, m.name, m.body, m.delay);
    }
    std::vector<std::string> values;
    rows.move_to(values);
    const auto said =
        db.ask("SELECT processhub_send($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)", values, Connection::binary);
    for (int row = 0; auto& [request, answer] : sends_)
      answer->outcome = static_cast<Outcome>(said.number(row++, 0));
  }

  void read(Connection& db) {
    BinaryRows rows{kText, kNumber};
    for (const auto& [request, answer] : reads_) rows.add(request->id, partition_of(request->id));
    std::vector<std::string> values;
    rows.move_to(values);
    values.insert(values.end(), {binary_number(kInboxPage), binary_number(kPageBytes)});
    const auto said =
        db.ask("SELECT at, (message).* FROM processhub_inboxes($1, $2, $3, $4)", values, Connection::binary);
    std::vector<PageLimit> pages(reads_.size(), PageLimit(kInboxPage));
    for (int row = 0; row < said.count(); ++row) {
      const auto at = said.number(row, 0) - 1;
      auto message = message_in(said, row, 1);
      auto& answer = *reads_.at(at).second;
      if (pages[at].takes(message.body.size())) answer.messages.push_back(std::move(message));
      answer.more = pages[at].more();
    }
  }

  NodeId node_{};
  std::uint64_t lease_ = 0;
  std::uint64_t batch_ = 0;
  std::map<std::string_view, int> stages_{};  ///< by id: the latest that it has a request in
  Placed<Commit> commits_{};
  Placed<Release> releases_{};
  Placed<Activate> activations_{};
  Placed<Send> sends_{};
  Placed<ReadInbox> reads_{};
};

}  // namespace

bool is_batched(const Request& request) {
  return std::holds_alternative<Commit>(request) || std::holds_alternative<Activate>(request) ||
         std::holds_alternative<Release>(request) || std::holds_alternative<Send>(request) ||
         std::holds_alternative<ReadInbox>(request);
}

void carry_out_batched(Connection& db, const std::vector<Request>& batch, std::vector<Answer>& answers) {
  for (std::size_t next = 0; next < batch.size();) {
    Round round;
    while (next < batch.size() && round.add(batch[next], answers[next])) ++next;
    round.carry_out(db);
  }
}

Message message_in(const Rows& rows, int row, int column) {
  const auto text = [&](int at) { return std::string(rows.text(row, column + at)); };
  const auto number = [&](int at) { return rows.number(row, column + at); };
  const auto body = rows.bytes(row, column + 5);
  return {text(1),
          number(2),
          text(3),
          text(4),
          body ? *body : Bytes(),
          number(6),
          number(7),
          static_cast<std::uint32_t>(number(8)),
          number(9),
          text(10)};
}

}  // namespace processhub::store
