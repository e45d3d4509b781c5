// Random histories of the requests of formats 2 and 3. Each store draws its own numbers, so a history is
// played on each store apart, and what the answers say beyond those numbers is compared.
#pragma once

#include <doctest/doctest.h>

#include <algorithm>
#include <functional>
#include <iterator>
#include <map>
#include <random>
#include <set>
#include <sstream>
#include <string>
#include <vector>

#include "core/api/sending.hpp"
#include "tests/support/key_and_view_samples.hpp"
#include "tests/support/store_histories.hpp"

namespace processhub::store {

class TransactionHistory {
 public:
  using CarryOut = std::function<std::vector<Answer>(const std::vector<Request>&)>;
  TransactionHistory(CarryOut carry_out, std::uint32_t seed)
      : carry_out_(std::move(carry_out)), random_(seed), samples_(seed) {}

  /// One batch of one kind of request. Returns its answers as text.
  std::string step() {
    said_.str({});
    auto& node = nodes_.at(below(2));
    const auto what = below(135);
    if (node.lease == 0 || what < 5) {
      keep_lease(node);
    } else if (what < 20) {
      for_some(node, [&](const std::string& id) { return claim_or_activate(node, id); });
    } else if (what < 55) {
      for_some(node, [&](const std::string& id) { return commit(node, id); });
    } else if (what < 62) {
      for_some(node, [&](const std::string& id) { return end(node, id); });
    } else if (what < 77) {
      for_some(node, [](const std::string& id) { return ReadInbox{id}; });
    } else if (what < 79) {
      mark_strays(node);
    } else if (what < 81) {
      list_entries();
    } else if (what < 87) {
      play(node, {DeliverDue{some_partitions(), 1 + below(6)}});
    } else if (what < 94) {
      for_some(node, [&](const std::string& id) { return send(id); });
    } else if (what < 98) {
      for_some(node, [&](const std::string& id) { return ReadKeys{id, samples_.names(), below(5)}; });
    } else if (what < 108) {
      query(node, below(2) == 0 ? kIds.at(below(kIds.size())) : std::string());
    } else if (what < 113) {
      below(2) == 0 ? expire(node) : erase_ended(node);
    } else {
      play(node, {rare(node, kIds.at(below(kIds.size())))});
    }
    return said_.str();
  }
  std::string upgrade() {
    said_.str({});
    play(nodes_[0], {Upgrade{{nodes_[0].id, nodes_[1].id}}});
    return said_.str();
  }
  /// Before the first step.
  std::string import() {
    said_.str({});
    const auto import = samples_.import();
    for (const auto& request :
         std::vector<Request>{import, import, ListKeys{.most = 99}, ListViews{.most = 99}})
      play(nodes_[0], {request});
    return said_.str();
  }
  /// After the last step. An imported entity has no call number, so its expiry takes one from the clock.
  std::string expire_imported() {
    said_.str({});
    auto& node = nodes_[0];
    node.lease = ask_(KeepLease{node.id}).lease;
    for (const auto& request :
         std::vector<Request>{Expire{{"g"}}, ListKeys{.most = 999}, ListViews{.most = 999}})
      play(node, {request});
    said_ << (ask_(std::get<Activate>(claim_or_activate(node, "g/1"))).forgotten > kRetention);
    return said_.str();
  }
  /// The rare cases of keys and views that have occurred.
  const std::set<std::string>& cases() const { return cases_; }
  /// How often each outcome has occurred.
  const std::map<Outcome, int>& outcomes() const { return outcomes_; }

 private:
  static inline const std::vector<std::string> kIds{"child-1", "child-2", "e/a", "e/b", "e/c", "e/ü'", "f/a"};
  struct Held {
    Writer by{};
    std::uint64_t revision = 0;
    std::vector<Message> page{};
  };
  struct Node {
    NodeId id{};
    std::uint64_t lease = 0;
    std::uint64_t batch = 10;
    std::map<std::string, Held> held{};
  };

  std::uint32_t below(std::size_t n) { return static_cast<std::uint32_t>(random_() % n); }
  static bool is_child(const std::string& id) { return id.starts_with("child"); }

  static bool drops_delayed(const Request& request) {
    const auto* commit = std::get_if<Commit>(&request);
    return commit != nullptr && commit->changes->drops_delayed_below != 0;
  }

  Partitions some_partitions() {
    auto partitions = std::make_shared<std::string>(kPartitions, '1');
    partitions->at(partition_of(kIds.at(below(kIds.size())))) = '0';
    return partitions;
  }

  template <class Make>
  void for_some(Node& node, Make make) {
    std::vector<Request> batch;
    for (const auto& id : kIds)
      if (below(2) == 0 && (node.held.contains(id) || !std::is_same_v<decltype(make(id)), Commit>))
        batch.emplace_back(make(id));
    // Messages of different senders have no order, and PostgreSQL numbers them in this one.
    std::ranges::stable_sort(batch, {}, [](const Request& request) {
      const auto* commit = std::get_if<Commit>(&request);
      return commit != nullptr && !commit->by.is_entity() ? commit->by.uid.str() : std::string();
    });
    // Nor has a stop an order with the messages that others send in its batch.
    if (const auto stop = std::ranges::find_if(batch, drops_delayed); stop != batch.end()) {
      play(node, {*stop});
      std::erase_if(batch, drops_delayed);
    }
    if (!batch.empty()) play(node, batch);
  }

  void keep_lease(Node& node) {
    KeepLease keep{node.id, node.lease};
    // Only the backend's clock runs, so a lease that expires there would not expire in the referee.
    for (const auto& other : nodes_) keep.vouched.push_back(other.id);
    if (below(2) == 0) keep.end.push_back(nodes_.at(below(2)).lease);
    const auto answer = ask_(keep);
    said_ << "lease kept " << (answer.lease == node.lease) << ", of";
    for (const auto& lease : answer.leases) said_ << ' ' << lease.node.str();
    node.lease = answer.lease;
  }

  /// No mark outlasts this step, because a store may clear it when the inbox changes.
  void mark_strays(Node& node) {
    MarkStrays mark;
    std::ranges::copy_if(kIds, std::back_inserter(mark.ids), [this](const auto&) { return below(3) != 0; });
    play(node, {mark});
    if (below(2) == 0) play(node, {claim_or_activate(node, kIds.at(below(2)))});
    for (const bool strays : {false, true})
      play(node, {FindReceivers{some_partitions(), {}, 1 + below(7), strays}});
    play(node, {MarkStrays{kIds, false}});
  }

  /// The sets that one batch creates have no order.
  void list_entries() {
    std::map<std::string, std::string> by_owner;
    ListEntries list{.most = 1 + below(8)};
    for (bool more = true; more;) {
      const auto page = ask_(list);
      said_ << " page of " << page.entries.size();
      std::size_t at = 0;
      for (const auto& set : page.entry_sets) {
        for (const auto end = at + set.entries; at < end; ++at) {
          const auto& entry = page.entries.at(at);
          by_owner[set.owner + (set.of_entity ? " entity" : " child")] +=
              ' ' + std::to_string(entry.table) + entry.key + entry.value.value();
          list = {set.number, entry.table, entry.key, list.most};
        }
      }
      more = page.more;
    }
    for (const auto& [owner, entries] : by_owner) said_ << '\n' << owner << entries;
  }

  void query(Node& node, const std::string& after) {
    for (int n = 0; n < 4; ++n) play(node, {samples_.find(below(4) == 0 ? "g/3" : after)});
    play(node, {FindOutdated{{below(2) == 0 ? "e" : "x", after, 1 + below(5)}, samples_.shape()}});
    play(node, {ListViews{after, 1 + below(70)}});
    const auto last = after.empty() ? KeyRow{} : KeyRow{after, below(2) == 0, *samples_.key_of_send()};
    play(node, {ListKeys{last, 1 + below(20)}, ListMessages{true, after, 0, 20}});
  }

  /// Something nearly always waits for the usual entities. A new one has at most one reason to stay.
  void expire(Node& node) {
    const auto before = "x/" + std::to_string(100'000 + counter_);
    const auto id = before + 'a';
    const auto reason = below(10);
    play(node, {claim_or_activate(node, id)});
    auto changes = *commit(node, id).changes;
    changes.next_reminder = reason == 0 ? 1 : 0;
    if (reason >= 1 && reason <= 3) changes.sent = {{id, 0, id, "name", {}, reason == 1 ? kRetention : 0}};
    const auto& held = node.held.at(id);
    play(node, {Commit{held.by, 1, std::make_shared<const Changes>(std::move(changes))}, ReadInbox{id}});
    if (reason == 2 && !held.page.empty())
      play(node, {Postpone{id, {held.page[0].number, id}, 1, 0, "why", true}});
    if (reason != 4) play(node, {Release{held.by}});
    play(node, {Expire{{"x", before, 1 + below(2)}, reason == 5 ? kRetention : 0}});
    play(node, {FindViews{"x", {}, id, {}, 1}});
    play(node, {claim_or_activate(node, id)});
    play(node, {ReadEntries{held.by}, ReadKeys{id, samples_.names()}});
    if (below(2) == 0) play(node, {commit(node, id)});
    play(node, {Expire{{below(2) == 0 ? "e" : "x", {}, 1 + below(20)}}});
  }

  /// As expire(), for a workflow.
  void erase_ended(Node& node) {
    static const std::vector<std::string> kStatuses{"running", "blocked", "completed", "failed", "cancelled"};
    const auto id = "w/" + std::to_string(counter_);
    const auto reason = below(8);
    play(node, {claim_or_activate(node, id)});
    Changes changes{
        .record = bytes("journal"), .next_reminder = 1, .newest_call = 1, .entries = {{1, "k", "v"}}};
    const auto view = R"({"status":")" + kStatuses.at(below(kStatuses.size())) + "\"}";
    if (reason != 0) changes.view = std::make_shared<const View>(View{id, "w", 1, view});
    if (reason == 1 || reason == 2) changes.sent = {{id, 0, id, "name", {}, reason == 1 ? kRetention : 0}};
    changes.releases = reason != 3;
    const auto by = node.held.at(id).by;
    play(node, {Commit{by, 1, std::make_shared<const Changes>(std::move(changes))}});
    play(node, {EraseEnded{{"w/none", id}, reason == 4 ? kRetention : reason == 5 ? EraseEnded::kSoon : 0}});
    play(node, {FindViews{"w", {}, id, {}, 1}});
    play(node, {Look{kLastNumber, node.id, true}});
    play(node, {claim_or_activate(node, id)});
    play(node, {ReadEntries{node.held.at(id).by}});
  }

  Request claim_or_activate(Node& node, const std::string& id) {
    ++counter_;
    auto& by = node.held[id].by;
    if (is_child(id)) {
      by = {child_uids_.try_emplace(id, uid(counter_)).first->second,
            id,
            {counter_ - below(20) / 19, 0, node.id}};
      return Claim{by.uid, id, bytes("spec"), by.generation};
    }
    by = {{node.id, counter_}, id, {counter_, 0, node.id}, node.lease};
    return Activate{by};
  }

  Commit commit(Node& node, const std::string& id) {
    auto& held = node.held.at(id);
    Changes changes{bytes("record " + std::to_string(random_())), below(3), below(6) == 0, 0, below(12) == 0};
    changes.newest_call = 1 + below(50);
    if (below(3) == 0) changes.keys = samples_.keys_of_calls();
    if (below(2) == 0)
      changes.view = std::make_shared<const View>(below(4) == 0 ? View{id} : samples_.view(id));
    if (below(2) == 0)
      changes.record = bytes(*changes.record + FindOutdated{{}, samples_.shape()}.shape_bytes());
    for (auto n = below(3); n > 0; --n) changes.sent.push_back(message(kIds.at(below(kIds.size()))));
    for (auto n = below(5); n > 0 && !held.page.empty(); --n) {
      changes.taken.push_back(
          {held.page.front().number, held.page.front().tag + (below(20) == 0 ? "x" : "")});
      held.page.erase(held.page.begin());
    }
    if (changes.empty && below(2) == 0)
      changes.drops_delayed_below = changes.taken.empty() ? kLastNumber : changes.taken.back().number;
    if (below(10) == 0) changes.dropped_tables.push_back(1 + below(2));
    for (const auto& key : {Bytes("\0", 1), Bytes("a"), Bytes("\xff")})
      if (below(3) == 0)
        changes.entries.push_back(
            {1 + below(2), key, below(4) == 0 ? std::nullopt : std::optional(Bytes(below(3), 'v'))});
    const auto revision = below(8) == 0 ? held.revision + below(3) : held.revision + 1;
    return {held.by, std::max<std::uint64_t>(revision, 1),
            std::make_shared<const Changes>(std::move(changes))};
  }

  Request end(Node& node, const std::string& id) {
    if (!is_child(id) && node.held.contains(id)) return Release{node.held.at(id).by};
    if (below(4) != 0 || !child_uids_.contains(id)) return KeepTombstone{uid(below(counter_))};
    return Erase{child_uids_.extract(id).mapped(), id, bytes("spec")};
  }

  /// A delayed message is due by the next batch, or not within the history.
  Message message(const std::string& to) {
    const std::uint64_t delay = below(8) == 0 ? kRetention : below(3) / 2;
    Message made{to, 0, "tag-" + std::to_string(++counter_), "name", Bytes(below(4), '\0'), delay};
    if (below(4) == 0) made.key = samples_.key_of_send();
    if (counter_ % 3 == 0) made.origin = R"({"token":"a\"b"})";
    if (counter_ % 3 == 1 && delay == 0)
      made.origin = processhub::SentOrigin{.reply_to = {{to, "\xc3\xa9'" + made.tag}}}.text();
    if (delay != 0) last_delayed_ = made.tag;
    return made;
  }

  Send send(const std::string& id) {
    const std::uint64_t number = counter_ + 20 - below(20);
    return {~std::uint64_t{below(2)}, number, number - below(10),
            std::make_shared<const Message>(message(id)), 1 + below(8)};
  }

  Request rare(Node& node, const std::string& id) {
    const auto partitions = some_partitions();
    const auto after = below(2) == 0 ? id : std::string();
    const auto held = node.held.find(id);
    const bool has_page = held != node.held.end() && !held->second.page.empty();
    const auto what = below(15);
    if (what < 3 && has_page) {
      const auto& head = held->second.page.front();
      last_postponed_ = head.tag;
      return Postpone{id, {head.number, head.tag}, below(3), below(9), "why", below(2) == 0};
    }
    if (what == 3) return Resolve{last_postponed_, below(3) != 0};
    if (what == 4) return FindReceivers{partitions, after, 1 + below(5)};
    if (what == 5) return FindDue{partitions, below(2), after, 1 + below(3)};
    if (what == 6) return ListEntities{below(2) == 0 ? "e/" : "", after, 1 + below(4), below(2) == 0};
    if (what == 7) return ListMessages{below(2) == 0, after, 0, 1 + below(9)};
    if (what == 8) return Purge{below(2) * kRetention, below(2) * kRetention};
    if (what == 9) return Look{0, node.id, true};
    if (what == 10) return Claim{uid(below(counter_)), "late", bytes("spec"), gen(1)};
    if (what == 11) return Resolve{last_delayed_, below(2) == 0};
    if (const auto child = node.held.find(kIds.at(below(2))); what == 12 && child != node.held.end())
      return Reset{child->first, child->second.by.uid, child->second.by.generation.epoch};
    if (held != node.held.end()) return ReadEntries{held->second.by, below(2), {}};
    return ListMessages{.most = 1'000};
  }

  void play(Node& node, std::vector<Request> batch) {
    const auto number = below(15) == 0 ? node.batch - 2 : ++node.batch;
    for (auto& request : batch) stamp(request, number);
    auto answers = carry_out_(batch);
    for (std::size_t at = 0; at < batch.size(); ++at) {
      std::visit([&]<class R>(const R& request) { learn(node, request, answer_to<R>(answers.at(at))); },
                 batch[at]);
      said_ << "\nkind " << batch[at].index() << ": " << answer_text(batch[at], answers[at]);
    }
  }

  template <class R>
  void learn(Node& node, const R& request, const AnswerTo<R>& answer) {
    ++outcomes_[answer.outcome];
    note_case<R>(answer);
    if (answer.outcome != Outcome::done) return;
    if constexpr (std::is_same_v<R, Activate>) node.held.at(request.by.id).revision = answer.revision;
    if constexpr (std::is_same_v<R, Commit>) node.held.at(request.by.id).revision = request.revision;
    if constexpr (std::is_same_v<R, Claim> || std::is_same_v<R, ReadInbox>) {
      const auto held = node.held.find(request.id);
      if (held == node.held.end()) return;
      if constexpr (std::is_same_v<R, Claim>) held->second.revision = answer.revision;
      held->second.page.clear();
      if constexpr (std::is_same_v<R, ReadInbox>) held->second.page = answer.messages;
    }
  }

  template <class R>
  void note_case(const AnswerTo<R>& answer) {
    [[maybe_unused]] const auto note = [this](bool has_occurred, const char* name) {
      if (has_occurred) cases_.insert(name);
    };
    if constexpr (std::is_same_v<R, Send>) note(answer.is_repeat, "repeated send");
    if constexpr (std::is_same_v<R, Send>) note(answer.outcome == Outcome::taken, "reused key");
    if constexpr (std::is_same_v<R, ReadKeys>) note(!answer.keys.empty(), "known key");
    if constexpr (std::is_same_v<R, Expire>) note(answer.cleared != 0, "expiry");
    if constexpr (std::is_same_v<R, EraseEnded>) note(!answer.erased.empty(), "erased workflow");
    if constexpr (std::is_same_v<R, FindViews>) note(!answer.views.empty(), "found view");
    if constexpr (std::is_same_v<R, FindOutdated>) note(!answer.views.empty(), "outdated view");
    if constexpr (requires { answer.messages; })
      for (const auto& message : answer.messages) note(message.error.starts_with(kKeyReused), "dead letter");
  }

  const CarryOut carry_out_;
  const Ask ask_{[this](const Request& request) { return carry_out_({request}).at(0); }};
  std::mt19937 random_;
  KeyAndViewSamples samples_;
  std::set<std::string> cases_{};
  std::vector<Node> nodes_{{NodeId::of("a", 1)}, {NodeId::of("b", 1)}};
  std::map<std::string, Uid> child_uids_{};
  std::uint64_t counter_ = 1;
  std::string last_postponed_{};
  std::string last_delayed_{};
  std::ostringstream said_{};
  std::map<Outcome, int> outcomes_{};
};

/// A store of format 2 is upgraded after half of the steps.
inline void check_transaction_histories(Backend& backend, int steps, std::uint32_t seed = 1,
                                        bool imports = true) {
  Referee referee(backend.format());
  Time now = std::chrono::hours(2);
  TransactionHistory wanted(
      [&](const std::vector<Request>& batch) {
        std::vector<Answer> answers;
        answers.reserve(batch.size());
        ++now;
        for (const auto& request : batch) answers.push_back(referee.judge(request, now));
        return answers;
      },
      seed);
  const auto reader = backend.open_reader();
  TransactionHistory got(
      [&](const std::vector<Request>& batch) {
        if (std::holds_alternative<FindViews>(batch[0]) || std::holds_alternative<FindOutdated>(batch[0]))
          return std::vector{reader->read(batch[0])};
        auto answers = backend.carry_out(batch);
        REQUIRE_MESSAGE(answers.ok(), answers.error().message);
        return std::move(*answers);
      },
      seed);
  const bool is_complete = imports && backend.format() >= 3;
  if (is_complete) REQUIRE(got.import() == wanted.import());
  for (int step = 0; step < steps; ++step) {
    INFO("step " << step);
    if (step == steps / 2) REQUIRE(got.upgrade() == wanted.upgrade());
    const auto expected = wanted.step();
    REQUIRE(got.step() == expected);
  }
  CHECK(got.expire_imported() == wanted.expire_imported());
  if (is_complete) CHECK(wanted.cases().size() == 8);
  CHECK(wanted.outcomes().size() == static_cast<std::size_t>(Outcome::full) + 1);
}

/// Delayed messages enter the inbox before its receiver takes a stop. The store is new, and its clock runs.
inline void check_late_stops(const Ask& ask) {
  const auto node = NodeId::of("a", 1);
  const auto lease = ask(KeepLease{node}).lease;
  const auto left_by_stop = [&](const std::string& id, std::uint64_t delay_of_stop, bool is_sent) {
    const Writer by{{node, 1}, id, {1, 0, node}, lease};
    ask(Activate{by});
    Changes sends{bytes("record")};
    sends.sent = {{id, 0, "earlier", "m", {}, 2},
                  {id, 0, "stop", "m", {}, delay_of_stop},
                  {id, 0, "later", "m", {}, 2}};
    REQUIRE(ask(Commit{by, 1, std::make_shared<const Changes>(sends)}).outcome == Outcome::done);
    while (ask(ReadInbox{id}).messages.size() < 3)
      ask(DeliverDue{std::make_shared<const std::string>(kPartitions, '1'), 9});
    const auto head = ask(ReadInbox{id}).messages.at(0).number;
    const Changes stop{.record = bytes("none"),
                       .empty = true,
                       .taken = {{head, "stop"}},
                       .drops_delayed_below = is_sent ? head : kLastNumber};
    REQUIRE(ask(Commit{by, 2, std::make_shared<const Changes>(stop)}).outcome == Outcome::done);
    std::string tags;
    for (const auto& message : ask(ReadInbox{id}).messages) tags += message.tag + ';';
    return tags;
  };
  CHECK(left_by_stop("e/called", 0, false) == "earlier;later;");
  CHECK(left_by_stop("e/sent", 0, true) == "later;");
  CHECK(left_by_stop("e/delayed", 1, true) == "later;");
  CHECK(ask(ReadInbox{"e/called"}).messages.size() == 2);
}

}  // namespace processhub::store
