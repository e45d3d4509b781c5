// Long random histories for a store: each answer has to be what the rules in memory say.
#pragma once

#include <doctest/doctest.h>

#include <map>
#include <memory>
#include <random>
#include <string>
#include <vector>

#include "core/store/backend.hpp"
#include "core/store/referee.hpp"
#include "tests/support/answer_text.hpp"

namespace processhub::store {

inline std::shared_ptr<const Bytes> bytes(const std::string& text) {
  return std::make_shared<const Bytes>(text);
}
inline Uid uid(std::uint64_t n) { return {NodeId::of("a", 1), n}; }
inline Generation gen(std::uint64_t epoch, const char* node = "a") { return {epoch, 0, NodeId::of(node, 1)}; }
inline Claim claim(std::uint64_t n, const std::string& id, const Generation& g) {
  return {uid(n), id, bytes(std::string("spec \0\"\\", 8)), g};
}

/// Each child once in a batch, as a hub does it; but one may be renewed or withdrawn behind.
class Histories {
 public:
  explicit Histories(std::uint64_t children) : children_(children) {}
  std::vector<Request> next() {
    std::vector<Request> batch;
    for (std::uint64_t n = 1; n <= children_; ++n) {
      const auto id = "c" + std::to_string(n % (children_ / 2));
      const auto g = gen(1 + below(4), below(2) == 0 ? "a" : "b");
      const auto what = below(20);
      if (what < 8) batch.emplace_back(claim(n, id, g));
      if (what == 8) batch.emplace_back(Erase{uid(n), id, bytes("spec")});
      if (what == 9)
        batch.emplace_back(Edit{uid(n), bytes(with_spec_version("edited" + std::to_string(batch.size() % 2),
                                                                batch.size() % 3 * 200))});
      if (what >= 10 && what <= 12 && n == 1) batch.emplace_back(Reset{id, uid(n), g.epoch});
      if (what > 12) batch.emplace_back(Save{uid(n), g, 1 + below(5), bytes(std::to_string(random_()))});
    }
    // Changes of different children have no order in the feed, and PostgreSQL numbers edits after claims.
    std::stable_partition(batch.begin(), batch.end(),
                          [](const Request& one) { return !std::holds_alternative<Edit>(one); });
    if (const auto n = 1 + below(static_cast<unsigned>(children_)); below(8) == 0)
      batch.emplace_back(Renew{uid(n), uid(n + children_), bytes("renewed")});
    if (const auto n = 1 + below(static_cast<unsigned>(children_)); below(4) == 0)
      batch.emplace_back(Erase{uid(n), "c" + std::to_string(n % (children_ / 2)), bytes("spec"), true});
    if (below(2) == 0) batch.emplace_back(Look{below(20), NodeId::of("a", 1)});
    if (below(4) == 0) batch.emplace_back(Read{"c0", 1});
    if (below(3) == 0) batch.emplace_back(ReadNotes{below(2) == 0 ? "n" : "n%/"});
    if (below(2) == 0) batch.emplace_back(put_note());
    return batch;
  }

 private:
  PutNote put_note() {
    const auto text = [&] { return std::string(below(3), 'v'); };
    PutNote put{below(2) == 0 ? "n%/'x" : "no/x", text()};
    if (below(4) != 0) put.expected = text();
    return put;
  }
  std::uint64_t below(unsigned n) { return static_cast<std::uint64_t>(random_() % n); }
  const std::uint64_t children_;
  std::mt19937 random_{7};
};

/// Asks a store, and returns the answer with the type of the request.
struct Ask {
  template <class R>
  AnswerTo<R> operator()(const R& request) const {
    return answer_to<R>(any(request));
  }

  std::function<Answer(const Request&)> any;
};

template <class R>
AnswerTo<R> ask(Backend& backend, const R& request) {
  return answer_to<R>(std::move(backend.carry_out({request}).value().at(0)));
}

inline void check_conditional_erasure(const Ask& ask) {
  ask(claim(1, "saved", gen(1)));
  ask(Save{uid(1), gen(1), 1, bytes("one")});
  CHECK(ask(Erase{uid(1), "saved", bytes("spec"), true}).outcome == Outcome::outdated);
  CHECK(text(ask(claim(1, "saved", gen(2))).record) == "one");
  ask(claim(2, "claimed", gen(1)));
  const auto delayed = std::make_shared<const Message>(Message{"claimed", 0, "tag", "name", {}, kRetention});
  const bool is_stored = ask(Send{1, 1, 0, delayed, 9}).outcome == Outcome::done;  // not in format 1
  for (int copy = 0; copy < 2; ++copy)
    CHECK(ask(Erase{uid(2), "claimed", bytes("spec"), true}).outcome == Outcome::done);
  CHECK(ask(ListMessages{.most = 9}).messages.size() == (is_stored ? 1 : 0));
  CHECK(ask(Save{uid(2), gen(1), 1, bytes("one")}).outcome == Outcome::erased);
  CHECK(ask(Erase{uid(3), "unknown", bytes("spec"), true}).outcome == Outcome::done);
  CHECK(ask(claim(3, "unknown", gen(1))).outcome == Outcome::erased);
}

inline void check_histories(Backend& backend, int rounds, std::uint64_t children = 6) {
  Referee referee;
  Histories histories(children);
  std::map<std::pair<Uid, Generation>, Bookmark> bookmarks;  // old ones, too
  for (int round = 0; round < rounds; ++round) {
    auto batch = histories.next();
    for (auto& request : batch)
      if (auto* save = std::get_if<Save>(&request)) save->bookmark = bookmarks[{save->uid, save->generation}];
    const auto answers = backend.carry_out(batch);
    REQUIRE_MESSAGE(answers.ok(), answers.error().message);
    for (std::size_t i = 0; i < batch.size(); ++i) {
      const auto wanted = referee.judge(batch[i], Time(0));
      const auto& got = answers->at(i);
      if (const auto* claim = std::get_if<Claim>(&batch[i]);
          claim != nullptr && outcome_of(got) == Outcome::done)
        bookmarks[{claim->uid, claim->generation}] = get<Claim::Answer>(got).bookmark;
      INFO("round " << round << ", request " << i << " of kind " << batch[i].index());
      REQUIRE(answer_text(batch[i], got) == answer_text(batch[i], wanted));
    }
  }
}

}  // namespace processhub::store
