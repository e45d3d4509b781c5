#include "core/store/postgresql/batched_requests.hpp"

#include <algorithm>
#include <list>
#include <tuple>
#include <unordered_map>
#include <utility>

#include "core/store/postgresql/binary_list.hpp"
#include "core/store/postgresql/schema.hpp"
#include "core/store/tables.hpp"

namespace processhub::store {

namespace {

constexpr auto kText = BinaryList::text;
constexpr auto kNumber = BinaryList::int8;
constexpr auto kBytes = BinaryList::bytea;

/// All reads of entries in one statement get so many pages together.
constexpr std::uint64_t kSharedPages = 16;

/// One statement sees the writer's row and its entries at the same moment. A writer that no longer holds its
/// row gets no row, and one without entries gets a row of nulls.
constexpr const char* kReadEntries = R"sql(
SELECT n, page.* FROM unnest($1::text[], $2::text[], $3::bigint[], $4::bigint[], $5::bigint[], $6::text[], $7::bigint[],
    $8::bigint[], $9::bytea[]) WITH ORDINALITY t (uid, id, lease, epoch, restarts, node, incarnation, after_table, after_key, n)
LEFT JOIN LATERAL (
  SELECT table_number, key, CASE WHEN sum(octet_length(value)) OVER (ORDER BY table_number, key ROWS UNBOUNDED PRECEDING)
    - octet_length(value) < $11 THEN value END
  FROM processhub_entries WHERE (table_number, key) > (after_table, after_key) AND
    entry_set = (SELECT number FROM processhub_entry_sets WHERE owner = t.id AND of_entity = (t.uid = ''))
  ORDER BY table_number, key LIMIT $10::bigint + 1) page ON true
WHERE CASE t.uid WHEN '' THEN t.lease IN (SELECT number FROM processhub_leases) AND
    (SELECT (lease, activation) = (t.lease, t.epoch) FROM processhub_entities WHERE id = t.id)
  ELSE (SELECT NOT erased AND (epoch, restarts, node, incarnation) = (t.epoch, t.restarts, t.node, t.incarnation)
    FROM processhub_children WHERE uid = t.uid) END)sql";

/// Format 3. One more message than a page has; bodies beyond its bytes are left out.
constexpr const char* kReadInboxes = R"sql(
SELECT n, (SELECT processhub_now()), page.* FROM unnest($1::text[], $2::bigint[]) WITH ORDINALITY t (id, of_part, n), LATERAL (
  SELECT receiver, number, tag, name,
    CASE WHEN sum(octet_length(body)) OVER (ORDER BY number ROWS UNBOUNDED PRECEDING) - octet_length(body) < $4::bigint
      THEN body END, delay, sent, attempts, retry_at, error, reply_to
  FROM processhub_messages WHERE part = of_part AND receiver = id ORDER BY number LIMIT $3::bigint + 1) page)sql";

constexpr const char* kListKeys = R"sql(
SELECT n, k.* FROM unnest($1::bigint[], $2::text[], $3::bigint[]) WITH ORDINALITY t (of_part, id, most, n), LATERAL (
  SELECT caller, key FROM processhub_keys WHERE part = of_part AND receiver = id AND kind = 0
  ORDER BY caller, key LIMIT most) k)sql";

constexpr const char* kPostpone = R"sql(
WITH t AS (SELECT * FROM unnest($1::bigint[], $2::text[], $3::bigint[], $4::text[], $5::bigint[], $6::bigint[], $7::text[],
    $8::bigint[]) t (part, id, number, tag, attempts, retry_at, error, dead)),
  kept AS (UPDATE processhub_messages m SET attempts = t.attempts, retry_at = t.retry_at, error = t.error FROM t
    WHERE dead = 0 AND m.part = ANY(ARRAY[t.part]) AND (m.receiver, m.number, m.tag) = (t.id, t.number, t.tag) AND
      m.attempts <= t.attempts),
  gone AS (DELETE FROM processhub_messages m USING t
    WHERE dead = 1 AND m.part = ANY(ARRAY[t.part]) AND (m.receiver, m.number, m.tag) = (t.id, t.number, t.tag) AND
      m.attempts <= t.attempts
    RETURNING m.part, receiver, m.number, m.tag, name, body, delay, sent, t.attempts, t.retry_at, t.error /*3 , reply_to */)
INSERT INTO processhub_dead_letters SELECT * FROM gone)sql";

template <class R>
using Placed = std::vector<std::pair<const R*, AnswerTo<R>*>>;

std::string uid_of_child(const Writer& by) { return by.is_entity() ? std::string() : by.uid.str(); }
std::uint64_t epoch_of(const Writer& by) { return by.is_entity() ? by.uid.counter : by.generation.epoch; }

template <class... All>
struct KindList {
  using Lists = std::tuple<Placed<All>...>;
  template <class R>
  static constexpr bool kHas = IsOneOf<R, All...>;
};
using BatchedKinds =
    KindList<Commit, Postpone, Release, Activate, Send, ReadInbox, ReadEntries, ReadRevision, ReadKeys>;

std::string call_of_function(const char* name, const Connection::Values& values) {
  auto sql = std::string("SELECT * FROM ") + name;
  for (std::size_t i = 1; i <= values.size(); ++i) sql += (i == 1 ? "($" : ", $") + std::to_string(i);
  return sql + ')';
}

/// The keys and origins of sent messages, one for each. They are empty if the message has none.
struct SentExtras {
  BinaryRows keys{kText, kBytes, kNumber, kNumber};
  BinaryRows origins{kText};
  bool has_origin = false;

  static bool are_needed(const Message& message) { return message.key || !message.origin.empty(); }
  void add(const Message& message) {
    static const Key kNone;
    const auto& key = message.key ? *message.key : kNone;
    keys.add(key.name.caller, key.name.key, key.request, key.retention);
    origins.add(message.origin);
    has_origin = has_origin || !message.origin.empty();
  }
  /// The last parameter, which the functions of earlier revisions lack.
  void move_origins_to(Connection::Values& values) {
    if (has_origin) origins.move_to(values);
  }
};

/// The further parameters of processhub_commit_all. False: these commits need none.
bool add_keys_and_views(const Placed<Commit>& commits, Connection::Values& values) {
  const auto has_any = [](const auto& commit) {
    const Changes& changes = *commit.first->changes;
    return changes.view || !changes.keys.empty() || std::ranges::any_of(changes.sent, SentExtras::are_needed);
  };
  if (std::ranges::none_of(commits, has_any)) return false;
  SentExtras sent;
  BinaryRows keys{kNumber, kText, kBytes, kNumber, kNumber, kNumber, kBytes};
  BinaryRows views{kNumber, kText, kNumber, kText};
  for (std::uint64_t of = 1; of <= commits.size(); ++of) {
    const auto& changes = *commits[of - 1].first->changes;
    for (const auto& message : changes.sent) sent.add(message);
    for (const auto& key : changes.keys)
      keys.add(of, key.name.caller, key.name.key, key.request, key.retention,
               static_cast<std::uint64_t>(key.outcome), key.answer);
    if (const auto& view = changes.view) views.add(of, view->type, view->shape, view->json);
  }
  for (auto* rows : {&sent.keys, &keys, &views}) rows->move_to(values);
  sent.move_origins_to(values);
  return true;
}

/// Requests that may be reordered by kind, into the order of BatchedKinds.
class Round {
 public:
  Round(Connection& db, std::uint32_t format) : db_(db), format_(format) {}

  /// False: it must wait for the next round.
  bool add(const Task& task) {
    return std::visit(
        [&]<class R>(const R& request) {
          if constexpr (BatchedKinds::kHas<R>) {
            if (!this->fits(request)) return false;
            std::get<Placed<R>>(kinds_).emplace_back(&request, &answer_to<R>(*task.answer));
          }
          return true;
        },
        *task.request);
  }

  void queue_all() {
    if (lease_ != 0 && format_ == 2) {  // the fence would not outwait the commit of a renewal
      db_.limit_lock_waits("2s");
      db_.queue("SELECT FROM processhub_leases WHERE number = $1 FOR NO KEY UPDATE", binary_values(lease_));
    }
    if (node_) db_.await_standby();
    std::apply([this](auto&... kind) { ((kind.empty() ? void() : this->queue(std::move(kind))), ...); },
               kinds_);
  }

 private:
  bool fits(const Commit& commit) {
    if (!shares_fence(commit.by) || !follows(commit.by.id, 1)) return false;
    if (!commit.changes->releases) return true;
    std::get<Placed<Release>>(kinds_).emplace_back(&implied_.emplace_back(Release{commit.by}), nullptr);
    return follows(commit.by.id, 3);
  }
  bool fits(const Postpone& postpone) { return follows(postpone.id, 2); }
  bool fits(const Release& release) { return shares_fence(release.by) && follows(release.by.id, 3); }
  bool fits(const Activate& activate) { return shares_fence(activate.by) && follows(activate.by.id, 4); }
  static bool fits(const Send& /*send*/) { return true; }
  static bool fits(const ReadInbox& /*read*/) { return true; }
  bool fits(const ReadEntries& read) { return follows(read.by.id, 5); }
  bool fits(const ReadRevision& read) { return follows(read.id, 6); }
  /// No save of the same batch has a key that its worker still asks for.
  static bool fits(const ReadKeys& /*read*/) { return true; }

  bool follows(std::string_view id, int stage) { return std::exchange(stages_[id], stage) < stage; }
  bool shares_fence(const Writer& by) {
    const auto node = by.is_entity() ? by.uid.origin : by.generation.node;
    const bool other_fence = by.is_entity() && lease_ != 0 && (by.lease != lease_ || by.batch != batch_);
    if ((node_ && node != node_) || other_fence) return false;
    node_ = node;
    if (by.is_entity()) std::tie(lease_, batch_) = std::tie(by.lease, by.batch);
    return true;
  }

  /// Into the order in which all nodes lock rows.
  template <class R>
  static void sort(Placed<R>& requests) {
    std::ranges::sort(requests, [](const auto& left, const auto& right) {
      const auto& a = left.first->by;
      const auto& b = right.first->by;
      return a.is_entity() && b.is_entity() ? a.id < b.id : uid_of_child(a) < uid_of_child(b);
    });
  }

  template <class R>
  Connection::Values fenced_rows(Placed<R>& requests) const {
    sort(requests);
    BinaryRows rows{kText, kNumber, kNumber};
    for (const auto& [request, answer] : requests)
      rows.add(request->by.id, partition_of(request->by.id), request->by.uid.counter);
    return binary_values(lease_, batch_, node_.name(), node_.incarnation(), rows);
  }

  void queue(Placed<Commit> commits) {
    sort(commits);
    BinaryRows rows{kText, kText, kNumber, kNumber, kNumber, kNumber, kBytes, kNumber, kNumber, kNumber};
    BinaryRows taken{kNumber, kNumber, kText};
    BinaryRows sent{kNumber, kNumber, kText, kText, kText, kBytes, kNumber};
    BinaryRows dropped{kNumber, kNumber};
    BinaryRows entries{kNumber, kNumber, kBytes, kBytes};
    BinaryRows discarded{kNumber, kNumber};
    std::uint64_t of = 0;
    for (const auto& [request, answer] : commits) {
      const auto& [by, revision, changes] = *request;
      ++of;
      rows.add(uid_of_child(by), by.id, partition_of(by.id), epoch_of(by), by.generation.restarts, revision,
               changes->record, changes->next_reminder, changes->empty, changes->newest_call);
      for (const auto& m : changes->taken) taken.add(of, m.number, m.tag);
      for (const auto& m : changes->sent)
        sent.add(of, partition_of(m.receiver), m.receiver, m.tag, m.name, m.body, m.delay);
      if (changes->drops_entries) dropped.add(of, std::uint64_t{0});
      for (const auto table : changes->dropped_tables) dropped.add(of, table);
      for (const auto& entry : changes->entries) entries.add(of, entry.table, entry.key, entry.value);
      if (changes->drops_delayed_below != 0) discarded.add(of, changes->drops_delayed_below);
    }
    auto values =
        binary_values(lease_, batch_, node_.name(), node_.incarnation(), rows, taken, sent, dropped, entries);
    if (format_ >= 3) discarded.move_to(values);
    const bool needs_all = format_ >= 3 && add_keys_and_views(commits, values);
    const auto sql = call_of_function(needs_all ? "processhub_commit_all" : "processhub_commit", values);
    db_.queue_prepared(sql, values, [commits = std::move(commits)](const Rows& refused) {
      for (int row = 0; row < refused.count(); ++row) {
        auto& answer = *commits.at(refused.number(row, 0) - 1).second;
        answer.outcome = static_cast<Outcome>(refused.number(row, 1));
        if (answer.outcome == Outcome::outdated) answer.latest = refused.generation(row, 2);
      }
    });
  }

  void queue(const Placed<Postpone>& postponed) {
    BinaryRows rows{kNumber, kText, kNumber, kText, kNumber, kNumber, kText, kNumber};
    for (const auto& [p, answer] : postponed)
      rows.add(partition_of(p->id), p->id, p->message.number, p->message.tag, p->attempts, p->retry_at,
               p->error, p->dead);
    db_.always_await_standby();
    db_.plan_by_keys();
    db_.queue(for_format(kPostpone, format_), binary_values(rows));
  }

  void queue(Placed<Release> releases) {
    const auto values = fenced_rows(releases);
    db_.queue_prepared("SELECT processhub_release($1, $2, $3, $4, $5, $6, $7)", values,
                       [releases = std::move(releases)](const Rows& said) {
                         for (int row = 0; row < said.count(); ++row)
                           if (auto* answer = releases.at(row).second)
                             answer->has_messages = said.text(row, 0) == "t";
                       });
  }

  void queue(Placed<Activate> activations) {
    const auto values = fenced_rows(activations);
    db_.queue_prepared(
        "SELECT * FROM processhub_activate($1, $2, $3, $4, $5, $6, $7)", values,
        [activations = std::move(activations)](const Rows& said) { on_activated(activations, said); });
  }

  static void on_activated(const Placed<Activate>& activations, const Rows& said) {
    for (const auto& [request, answer] : activations) answer->outcome = Outcome::outdated;
    const auto id_of = [](const auto& one) { return std::string_view(one.first->by.id); };
    const int last = said.count() - 1;
    for (int row = 0; row < last; ++row) {
      auto& answer = *std::ranges::lower_bound(activations, said.text(row, 0), {}, id_of)->second;
      answer.outcome = static_cast<Outcome>(said.number(row, 1));
      if (answer.outcome == Outcome::taken)
        answer.holder = {said.number(row, 3), 0, node_of(said.text(row, 5), said.number(row, 6))};
      if (answer.outcome != Outcome::done) continue;
      answer.was_holder_lost = said.text(row, 2) == "t";
      answer.revision = said.number(row, 3);
      answer.record = said.bytes(row, 4);
      answer.forgotten = std::max(said.number(last, 3), answer.record ? 0 : said.number(row, 6));
    }
  }

  void queue(Placed<Send> sends) {
    const auto has_key = [](const auto& send) { return send.first->message->key != nullptr; };
    if (format_ < 3) {
      for (const auto& send : sends)
        if (has_key(send)) send.second->outcome = Outcome::conflict;
      std::erase_if(sends, has_key);
    }
    BinaryRows rows{kNumber, kNumber, kNumber, kNumber, kNumber, kText, kText, kText, kBytes, kNumber};
    for (const auto& [request, answer] : sends) {
      const auto& m = *request->message;
      rows.add(request->caller, request->number, request->settled, request->inbox_limit,
               partition_of(m.receiver), m.receiver, m.tag, m.name, m.body, m.delay);
    }
    auto values = binary_values(rows);
    auto sql =
        for_format("SELECT processhub_send($1, $2, $3, $4, $5, $6, $7, $8, $9, $10 /*3 , 3 */)", format_);
    const auto has_extras = [](const auto& send) { return SentExtras::are_needed(*send.first->message); };
    if (format_ >= 3 && std::ranges::any_of(sends, has_extras)) {
      SentExtras extras;
      for (const auto& [request, answer] : sends) extras.add(*request->message);
      extras.keys.move_to(values);
      extras.move_origins_to(values);
      sql = call_of_function("processhub_send_all", values);
    }
    db_.await_standby();
    db_.queue_prepared(sql, values, [sends = std::move(sends)](const Rows& said) {
      constexpr std::uint64_t kRepeated = 100;
      for (int row = 0; const auto& [request, answer] : sends) {
        const auto verdict = said.number(row++, 0);
        answer->is_repeat = verdict == kRepeated;
        answer->outcome = answer->is_repeat ? Outcome::done : static_cast<Outcome>(verdict);
      }
    });
  }

  void queue_lists(Placed<ReadKeys> reads) {
    std::erase_if(reads, [](const auto& read) { return read.first->lists_below == 0; });
    if (reads.empty()) return;
    BinaryRows rows{kNumber, kText, kNumber};
    for (const auto& [read, answer] : reads) rows.add(partition_of(read->id), read->id, read->lists_below);
    db_.plan_by_keys();
    db_.queue(kListKeys, binary_values(rows), [reads = std::move(reads)](const Rows& said) {
      for (const auto& [read, answer] : reads) answer->hashes.emplace();
      for (int row = 0; row < said.count(); ++row)
        reads.at(said.number(row, 0) - 1)
            .second->hashes->push_back(hash_of_key(said.text(row, 1), *said.bytes(row, 2)));
      for (const auto& [read, answer] : reads)
        if (answer->hashes->size() == read->lists_below) answer->hashes.reset();
    });
  }

  void queue(const Placed<ReadKeys>& reads) {
    if (format_ < 3) return;
    queue_lists(reads);
    BinaryRows rows{kNumber, kText, kText, kBytes};
    std::vector<std::tuple<const ReadKeys*, const KeyName*, ReadKeys::Answer*>> asked;
    for (const auto& [read, answer] : reads)
      for (const auto& name : read->names) {
        rows.add(partition_of(read->id), read->id, name.caller, name.key);
        asked.emplace_back(read, &name, answer);
      }
    db_.queue_prepared("SELECT * FROM processhub_read_keys($1, $2, $3, $4)", binary_values(rows),
                       [asked = std::move(asked)](const Rows& said) {
                         for (int row = 0; row < said.count(); ++row) {
                           const auto& [read, name, answer] = asked.at(said.number(row, 0) - 1);
                           answer->keys.push_back(key_in(said, row, 1, read->id, *name));
                         }
                       });
  }

  void queue(Placed<ReadInbox> reads) {
    BinaryRows rows{kText, kNumber};
    for (const auto& [request, answer] : reads) rows.add(request->id, partition_of(request->id));
    const auto sql = format_ >= 3
                         ? kReadInboxes
                         : std::string("SELECT at, (SELECT processhub_now()), ") + kMessageColumns +
                               ", '' FROM (SELECT at, (message).* FROM processhub_inboxes($1, $2, $3, $4)) m";
    if (format_ >= 3) db_.plan_by_keys();
    db_.queue_prepared(sql, binary_values(rows, kInboxPage, kPageBytes),
                       [reads = std::move(reads)](const Rows& said) {
                         std::vector<PageLimit> pages(reads.size(), PageLimit(kInboxPage));
                         for (int row = 0; row < said.count(); ++row) {
                           const auto at = said.number(row, 0) - 1;
                           auto message = message_in(said, row, 2);
                           auto& answer = *reads.at(at).second;
                           if (pages[at].takes(message.body.size()))
                             answer.messages.push_back(std::move(message));
                           answer.more = pages[at].more();
                           answer.now = said.number(row, 1);
                         }
                       });
  }

  void queue(Placed<ReadEntries> reads) {
    BinaryRows rows{kText, kText, kNumber, kNumber, kNumber, kText, kNumber, kNumber, kBytes};
    for (const auto& [read, answer] : reads) {
      const auto& by = read->by;
      rows.add(uid_of_child(by), by.id, by.lease, epoch_of(by), by.generation.restarts,
               by.generation.node.name(), by.generation.node.incarnation(), read->table, read->key);
    }
    const std::uint64_t sharing = (reads.size() + kSharedPages - 1) / kSharedPages;
    const auto most = std::max<std::uint64_t>(kEntriesPage / sharing, 1);
    db_.plan_by_keys();
    db_.queue(kReadEntries, binary_values(rows, most, kPageBytes / sharing),
              [reads = std::move(reads), most](const Rows& said) {
                for (const auto& [read, answer] : reads) answer->outcome = Outcome::outdated;
                for (int row = 0; row < said.count(); ++row) {
                  auto& answer = *reads.at(said.number(row, 0) - 1).second;
                  answer.outcome = Outcome::done;
                  const auto key = said.bytes(row, 2);
                  const auto value = said.bytes(row, 3);
                  answer.more = key && (!value || answer.entries.size() == most);
                  if (key && !answer.more)
                    answer.entries.push_back({static_cast<std::uint32_t>(said.number(row, 1)), *key, *value});
                }
              });
  }

  void queue(Placed<ReadRevision> reads) {
    BinaryRows ids{kText};
    for (const auto& [read, answer] : reads) ids.add(read->id);
    db_.plan_by_keys();
    db_.queue("SELECT (SELECT revision FROM processhub_entities WHERE id = t) FROM unnest($1::text[]) t",
              binary_values(ids), [reads = std::move(reads)](const Rows& said) {
                for (int row = 0; const auto& [read, answer] : reads)
                  answer->revision = said.number(row++, 0);
              });
  }

  Connection& db_;
  const std::uint32_t format_;
  NodeId node_{};
  std::uint64_t lease_ = 0;
  std::uint64_t batch_ = 0;
  std::unordered_map<std::string_view, int> stages_{};  ///< by id: the latest that it has a request in
  BatchedKinds::Lists kinds_{};
  std::list<Release> implied_{};  ///< by commits; they have no answer
};

}  // namespace

bool is_batched(const Request& request) {
  return std::visit([]<class R>(const R&) { return BatchedKinds::kHas<R>; }, request);
}

void queue_batched(Connection& db, std::uint32_t format, const Tasks& tasks) {
  for (auto next = tasks.begin(); next != tasks.end();) {
    Round round(db, format);
    while (next != tasks.end() && round.add(*next)) ++next;
    round.queue_all();
  }
}

KeyRow key_in(const Rows& rows, int row, int column, std::string receiver, KeyName name) {
  const auto outcome = static_cast<ErrorCode>(rows.number(row, column + 1));
  const auto answer = rows.bytes(row, column + 2);
  Key key{std::move(name), rows.number(row, column), 0, outcome, answer ? *answer : Bytes()};
  return {std::move(receiver), false, std::move(key), rows.number(row, column + 3)};
}

Message message_in(const Rows& rows, int row, int column) {
  const auto text = [&](int at) { return std::string(rows.text(row, column + at)); };
  const auto number = [&](int at) { return rows.number(row, column + at); };
  const auto body = rows.bytes(row, column + 4);
  return message_of_columns(text, number, body ? *body : Bytes());
}

}  // namespace processhub::store
