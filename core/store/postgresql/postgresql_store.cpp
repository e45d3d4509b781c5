#include "core/store/postgresql/postgresql_store.hpp"

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>
#include <stdexcept>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/clock.hpp"
#include "core/store/backend.hpp"
#include "core/store/postgresql/batched_requests.hpp"
#include "core/store/postgresql/batches.hpp"
#include "core/store/postgresql/connection.hpp"
#include "core/store/postgresql/import.hpp"
#include "core/store/postgresql/leases.hpp"
#include "core/store/postgresql/locked_rows.hpp"
#include "core/store/postgresql/schema.hpp"
#include "core/store/postgresql/server_watch.hpp"
#include "core/store/postgresql/single_requests.hpp"
#include "core/store/postgresql/tables.hpp"
#include "core/store/postgresql/totals_reader.hpp"
#include "core/store/row_text.hpp"

namespace processhub::store {

namespace {

class PostgresqlSnapshot final : public Snapshot {
 public:
  PostgresqlSnapshot(std::string where, const std::string& store_id) : db_(std::move(where)) {
    db_.connect();
    db_.run("BEGIN ISOLATION LEVEL REPEATABLE READ READ ONLY");
    format_ = read_format(db_, store_id);
  }
  Answer read(const Request& request) override {
    if (needs_format_2(request) && format_ < 2) return Status{Outcome::conflict};
    Answer answer;
    queue_single(db_, format_, {&request, &answer});
    db_.finish();
    return answer;
  }

 private:
  Connection db_;
  std::uint32_t format_ = 1;
};

class PostgresqlReader final : public Reader {
 public:
  PostgresqlReader(std::string where, std::string store_id)
      : db_(std::move(where)), store_id_(std::move(store_id)) {}
  void interrupt() override { db_.interrupt(); }
  Answer read(const Request& request) override {
    using std::chrono::milliseconds;
    if (!db_.is_open()) db_.connect();
    if (format_ < kLatestFormat) format_ = read_format(db_, store_id_);
    if (format_ < 2) return Status{Outcome::conflict};
    const auto left = std::clamp<Duration>(deadline - boot_now(), milliseconds(1), std::chrono::hours(1));
    // A pooler keeps this connection when its server comes back as a standby, which may never catch up.
    db_.queue("SELECT set_config('statement_timeout', $1, true), pg_is_in_recovery()",
              {std::to_string(std::chrono::ceil<milliseconds>(left).count())}, [](const Rows& rows) {
                if (rows.text(0, 1) == "t") throw ServerAway("the server has become a standby");
              });
    queue_format(db_, store_id_, format_);
    Answer answer;
    queue_single(db_, format_, {&request, &answer});
    db_.finish();
    return answer;
  }

 private:
  Connection db_;
  const std::string store_id_;
  std::uint32_t format_ = 0;
};

bool is_judged(const Task& task) {
  if (const auto* erase = std::get_if<Erase>(task.request)) return !erase->only_if_unsaved;
  if (const auto* edit = std::get_if<Edit>(task.request)) return spec_version(*edit->spec) == 0;
  return is_one_of<Claim, Save, Reset>(*task.request);
}
/// What it sends depends on what the server answers first.
bool takes_steps(const Task& task) { return is_one_of<ReadNotes, PutNote, Import, Upgrade>(*task.request); }

Error refusal_for(const std::exception& e) {
  const bool away = dynamic_cast<const ServerAway*>(&e) != nullptr;
  return {away ? ErrorCode::system : ErrorCode::invalid, std::string("store: ") + e.what()};
}

/// A batch is up to three transactions: plain saves, the cases for the judge, and all the rest.
class PostgresqlBackend final : public Backend {
 public:
  PostgresqlBackend(std::string where, const std::string& hub_id, std::uint32_t format)
      : where_(std::move(where)), db_(where_) {
    db_.connect();
    if (!has_tables(db_)) make_tables(db_, hub_id, format);
    id_ = check_tables(db_, hub_id);
    format_ = read_format(db_, id_);
    keeps_notes_ = db_.holds(kPostgresqlMayWriteNotes);
    prepare_functions();
  }

  std::string id() const override { return id_; }
  bool keeps_notes() const override { return keeps_notes_; }
  std::uint32_t format() const override { return format_; }
  void interrupt() override { db_.interrupt(); }
  Result<std::unique_ptr<Snapshot>> open_snapshot() const override {
    return std::unique_ptr<Snapshot>(std::make_unique<PostgresqlSnapshot>(where_, id_));
  }
  std::unique_ptr<Reader> open_reader() const override {
    return std::make_unique<PostgresqlReader>(where_, id_);
  }
  std::unique_ptr<Backend> open_for_leases() const override { return postgresql_lease_backend(where_, id_); }

  bool send_ahead(const std::vector<Request>& batch) override try {
    PH_CHECK(!is_sent_);  // or the reply to the previous batch would confirm this one
    if (batch.empty() || !db_.is_open() || locked_.are_likely()) return false;
    begin(batch);
    if (std::ranges::any_of(tasks_, takes_steps) || must_read_format()) return false;
    queue_next();
    db_.send();
    return is_sent_ = true;
  } catch (const std::exception&) {  // carry_out() connects again, or says why not
    db_.close();
    return false;
  }

  Result<std::vector<Answer>> carry_out(const std::vector<Request>& batch) override try {
    if (!is_sent_) {
      if (!db_.is_open()) reconnect();
      begin(batch);
      if (must_read_format()) format_ = read_format(db_, id_);
      if (locked_.are_likely()) locked_.set_aside(db_, format_, tasks_);
    }
    while (!tasks_.empty()) carry_out_next();
    if (std::exchange(suspects_stall_, false)) end_stalled_sessions(db_);
    return std::move(answers_);
  } catch (const LockedOut&) {
    return {ErrorCode::refused, describe_lock(db_)};
  } catch (const InvalidValue& e) {
    if (std::ranges::any_of(tasks_, takes_steps)) db_.close();  // their transaction may be open
    return {ErrorCode::invalid, e.what()};
  } catch (const std::exception& e) {
    db_.close();  // a session may keep what is wrong, such as that it is read-only
    return {dynamic_cast<const StatementRefused*>(&e) != nullptr ? ErrorCode::refused : ErrorCode::unknown,
            e.what()};
  }

 private:
  enum class Step : std::uint8_t { saves, cases, rest };

  void reconnect() try {
    db_.connect();
    format_ = read_format(db_, id_);
    check_sequences(db_, format_);
    prepare_functions();
  } catch (const StatementRefused& e) {
    throw std::runtime_error(e.what());  // no request is at fault
  }

  void prepare_functions() {
    if (drop_leftovers(db_, format_)) polls_to_report_restore_ = 600;
    update_functions(db_, format_);
    can_write_ = db_.holds("SELECT has_function_privilege(to_regproc('processhub_write'), 'EXECUTE')");
  }

  void begin(const std::vector<Request>& batch) {
    answers_ = std::vector<Answer>(batch.size());
    tasks_.clear();
    for (std::size_t i = 0; i < batch.size(); ++i) tasks_.push_back({&batch[i], &answers_[i]});
    step_ = Step::saves;
  }

  /// Another node may have upgraded the store. These requests would not fail then, but get a wrong answer.
  bool must_read_format() const {
    return format_ < kLatestFormat && std::ranges::any_of(tasks_, [this](const Task& task) {
             return format_ < 2 ? needs_format_2(*task.request)
                                : is_one_of<ListMessages, Resolve, Import>(*task.request);
           });
  }

  void carry_out_next() try {
    if (!std::exchange(is_sent_, false)) queue_next();
    db_.finish();
    if (step_ == Step::rest) tasks_.clear();
    step_ = step_ == Step::saves ? Step::cases : Step::rest;
  } catch (const LockedOut&) {
    end_stalled_sessions(db_);
    forget_answers();
    if (!locked_.set_aside(db_, format_, tasks_)) throw;
  } catch (const UnknownFunction&) {
    forget_answers();
    if (const auto format = read_format(db_, id_); format_.exchange(format) != format) return;
    if (format_ >= 3) refuse_old_functions(db_);
    throw;
  }

  void forget_answers() {
    for (const auto& task : tasks_) *task.answer = {};
  }

  void queue_next() {
    if (step_ == Step::saves && !queue_saves()) step_ = Step::cases;
    if (step_ == Step::cases && !queue_cases()) step_ = Step::rest;
    if (step_ == Step::rest) queue_rest();
  }

  /// Saves that nobody objects to are done, and the others are left for the judge.
  bool queue_saves() {
    if (!can_write_) return false;
    PlainSaves saves(tasks_);
    if (saves.empty()) return false;
    const auto sql =
        for_format("SELECT processhub_write($1, $2, $3, $4, $5, $6, $7 /*2 , 2 */ /*3 , 3 */)", format_);
    const auto values = saves.values();
    db_.queue_prepared(sql, values, [this, saves = std::move(saves)](const Rows& left) {
      std::vector<bool> is_left(saves.size());
      for (int row = 0; row < left.count(); ++row) is_left.at(left.number(row, 0) - 1) = true;
      for (std::size_t i = 0; i < saves.size(); ++i)
        if (!is_left[i]) tasks_[saves.place(i)] = {};
      std::erase_if(tasks_, [](const Task& task) { return task.request == nullptr; });
    });
    return true;
  }

  template <class R>
  static void add(Cases& rows, const R& request) {
    if constexpr (requires { rows.add(request); }) rows.add(request);
  }

  bool queue_cases() {
    if (std::ranges::none_of(tasks_, is_judged)) return false;
    Cases rows;
    Tasks judged;
    for (const auto& task : tasks_) {
      if (!is_judged(task)) continue;
      std::visit([&](const auto& one) { add(rows, one); }, *task.request);
      judged.push_back(task);
    }
    // A plan that was kept while the table was small reads all of it for each claim.
    db_.queue("SELECT set_config('plan_cache_mode', 'force_custom_plan', true)");
    db_.plan_by_keys();
    db_.limit_lock_waits("1s");
    db_.await_standby();
    const auto sql = for_format(
        "SELECT * FROM processhub_judge($1, $2, $3, $4, $5, $6, $7, $8, $9 /*2 , 2 */ /*3 , 3 */)", format_);
    db_.queue(sql, rows.take(), [this, judged = std::move(judged)](const Rows& said) {
      if (said.count() != static_cast<int>(judged.size()))
        throw std::runtime_error("the store gave no answer");
      for (int row = 0; row < said.count(); ++row) {
        const auto& task = judged.at(said.number(row, 0) - 1);
        const auto outcome = static_cast<Outcome>(said.number(row, 1));
        const auto latest = outcome == Outcome::outdated ? said.generation(row, 2) : Generation();
        *task.answer =
            is_one_of<Save, Reset>(*task.request) ? Answer(Verdict{outcome, latest}) : Status{outcome};
        if (is_one_of<Claim>(*task.request))
          *task.answer = Claim::Answer{outcome, latest, said.number(row, 6), said.bytes(row, 7)};
      }
      std::erase_if(tasks_, is_judged);
    });
    return true;
  }

  void queue_rest() {
    const bool has_format_2 = format_ >= 2;
    if (has_format_2) queue_batched(db_, format_, tasks_);
    for (const auto& task : tasks_) {
      if (is_batched(*task.request) ? !has_format_2 : needs_format_2(*task.request) && format_ < 2)
        *task.answer = Status{Outcome::conflict};
      else if (takes_steps(task))
        *task.answer = carry_out_in_steps(*task.request);
      else if (const auto* look = std::get_if<Look>(task.request))
        queue_poll(*look, answer_to<Look>(*task.answer));
      else if (!is_batched(*task.request))
        queue_single(db_, format_, task);
    }
  }

  Answer carry_out_in_steps(const Request& request) {
    if (const auto* read = std::get_if<ReadNotes>(&request)) return read_notes(db_, *read);
    if (const auto* put = std::get_if<PutNote>(&request)) return put_note(db_, *put);
    return carry_out_bulk(request);
  }

  /// It gets two attempts, because one may meet a failover. A lost connection counts too: a server or a
  /// pooler closes it when a transaction lasts too long, or when the log's disk is full.
  Answer carry_out_bulk(const Request& request) {
    const bool gives_up = bulk_failures_ == 2;
    try {
      const auto* all = std::get_if<Import>(&request);
      auto answer = all != nullptr ? carry_out_import(*all->contents, gives_up)
                                   : carry_out_upgrade(std::get<Upgrade>(request), gives_up);
      bulk_failures_ = 0;
      return answer;
    } catch (const std::runtime_error& e) {
      if (!gives_up) {
        ++bulk_failures_;
        bulk_failure_ = e.what();
      }
      throw std::runtime_error(e.what());  // which closes the connection, and has this batch retried next
    }
  }

  Answer carry_out_import(const Contents& contents, bool gives_up) {
    if (!gives_up) return import_contents(db_, format_, contents);
    return is_imported(db_, contents) ? Answer(Import::Answer{}) : Rejected{bulk_failure_};
  }

  Answer carry_out_upgrade(const Upgrade& request, bool gives_up) {
    if (gives_up && read_format(db_, id_) < kLatestFormat)
      return Upgrade::Answer{Outcome::unknown, {}, bulk_failure_};
    auto answer = upgrade_tables(db_, id_, request);
    if (answer.outcome == Outcome::done) format_ = kLatestFormat;
    return answer;
  }

  void queue_poll(const Look& look, Look::Answer& answer) {
    db_.plan_by_keys();
    db_.limit_lock_waits("5s");
    queue_format(db_, id_, answer.format);  // behind a pooler the server changes, and the connection stays
    server_.queue(db_, answer);
    if (format_ >= 3) locked_.queue_overdue(db_, answer);
    if (look.counts && format_ >= 2) totals_.queue(db_, format_, answer);
    const auto node = binary_values(look.node.name(), look.node.incarnation(), kAliveTime, id_);
    db_.queue(kPostgresqlHear, node, [this, &look, &answer](const Rows& heard) {
      format_ = answer.format;
      if (polls_to_report_restore_ > 0 && format_ < kLatestFormat && --polls_to_report_restore_ > 0)
        answer.findings.push_back(
            {"store_restored",
             "a backup of format " + std::to_string(format_) +
                 " was restored: erased the tables of later formats, which it had left behind",
             "run hubctl store upgrade if you need the later format"});
      suspects_stall_ = server_.sees_old_transaction();
      answer.server +=
          rewinds_.count(look.node, {heard.number(0, 2), heard.number(0, 3), heard.number(0, 4)});
      for (int row = 0; row < heard.count(); ++row)
        answer.alive.push_back(node_of(heard.text(row, 0), heard.number(row, 1)));
      std::sort(answer.alive.begin(), answer.alive.end());
    });
    constexpr const char* kChanges = R"sql(
SELECT uid, id, spec, epoch, restarts, node, incarnation, erased, changed FROM processhub_children
WHERE changed > $1 ORDER BY changed LIMIT $2)sql";
    db_.queue(kChanges, binary_values(look.since, kChangesPage + 1), [&look, &answer](const Rows& rows) {
      answer.upto = look.since;
      answer.more = rows.count() > static_cast<int>(kChangesPage);
      for (int row = 0; row < rows.count() - (answer.more ? 1 : 0); ++row) {
        answer.rows.push_back({uid_of(rows.text(row, 0)), std::string(rows.text(row, 1)), rows.bytes(row, 2),
                               rows.generation(row, 3), rows.text(row, 7) == "t"});
        answer.upto = rows.number(row, 8);
      }
    });
  }

  const std::string where_;
  Connection db_;
  std::string id_{};
  std::atomic<std::uint32_t> format_{1};
  bool keeps_notes_ = false;
  bool can_write_ = false;  ///< there is a processhub_write; else the judge does it all, more slowly
  Rewinds rewinds_{};
  ServerWatch server_{};
  TotalsReader totals_{};
  LockedRows locked_{};
  bool suspects_stall_ = false;
  int polls_to_report_restore_ = 0;
  // Of the current batch.
  int bulk_failures_ = 0;
  std::string bulk_failure_{};  ///< the last one
  std::vector<Answer> answers_{};
  Tasks tasks_{};
  Step step_ = Step::saves;
  bool is_sent_ = false;  ///< the transaction of `step_` was sent ahead
};

}  // namespace

Result<std::unique_ptr<Backend>> open_postgresql(const std::string& where, const std::string& hub_id,
                                                 std::uint32_t format) try {
  return std::unique_ptr<Backend>(std::make_unique<PostgresqlBackend>(where, hub_id, format));
} catch (const std::exception& e) {
  return refusal_for(e);
}

Result<std::string> check_postgresql(const std::string& where, const std::string& hub_id) try {
  Connection db(where);
  db.connect();
  if (has_tables(db)) return check_tables(db, hub_id);
  if (!db.holds("SELECT has_schema_privilege(current_schema(), 'CREATE') AND "
                "current_setting('transaction_read_only') = 'off'"))
    throw std::runtime_error("the database has no tables yet, and this role cannot create them there");
  return std::string();
} catch (const std::exception& e) {
  return refusal_for(e);
}

Result<std::unique_ptr<Snapshot>> snapshot_of_postgresql(const std::string& where,
                                                         const std::string& store_id) {
  return std::unique_ptr<Snapshot>(std::make_unique<PostgresqlSnapshot>(where, store_id));
}

}  // namespace processhub::store
