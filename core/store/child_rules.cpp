// ChildRules: the rules for the requests of format 1, applied to any Tables. It has no state of its own.
#include <algorithm>
#include <tuple>

#include "core/store/transactions.hpp"

namespace processhub::store {

namespace {

struct ChildRules {
  Tables& tables;
  Transactions& transactions;
  const std::uint64_t now;

  Claim::Answer on(const Claim& claim) const {
    auto row = tables.child(claim.uid);
    if (!row) return create(claim);
    if (row->erased) return {Outcome::erased};
    if (claim.generation < row->generation) return {Outcome::outdated, row->generation};
    if (claim.generation != row->generation)
      tables.set_generation(claim.uid, claim.generation, row->bookmark.change = tables.next_change());
    return {.revision = row->revision, .record = row->record, .bookmark = row->bookmark};
  }

  Claim::Answer create(const Claim& claim) const {
    if (tables.format() >= 2 && tables.is_purged(claim.uid)) return {Outcome::erased};
    if (tables.has_living_child(claim.id)) return {Outcome::taken};
    if (tables.format() >= 3) tables.mark_stray(claim.id, false);
    const auto change = tables.next_change();
    return {
        .bookmark = {tables.put_child({claim.uid, claim.id, claim.spec, claim.generation}, change), change}};
  }

  Save::Answer on(const Save& save) const {
    if (tables.save_at_bookmark(save)) return {};
    const auto head = tables.child_head(save.uid);
    if (!head || head->generation < save.generation) return {Outcome::erased};
    if (std::tie(save.generation, save.revision) < std::tie(head->generation, head->revision))
      return {Outcome::outdated, head->generation};
    tables.save_child(save.uid, save.revision, save.record);
    return {};
  }

  Erase::Answer on(const Erase& erase) const {
    const auto row = tables.child(erase.uid);
    if (row && row->erased) return {};
    if (row && erase.only_if_unsaved && row->revision != 0) return {Outcome::outdated};
    if (row && !erase.only_if_unsaved) clear_later_tables(row->id);
    write_tombstone(row.value_or(ChildRow{{erase.uid, erase.id, erase.spec}}));
    return {};
  }

  void write_tombstone(const Row& row) const {
    tables.put_child({row.uid, row.id, row.spec, row.generation, true, row.revision, now},
                     tables.next_change());
  }

  void clear_later_tables(const std::string& id) const {
    if (tables.format() >= 2) tables.drop_entry_set(id, false);
    if (tables.format() < 3) return;
    tables.erase_delayed(id, kLastNumber);
    tables.erase_view(id);
  }

  Read::Answer on(const Read& read) const {
    Read::Answer answer{.rows = tables.living_children(read.from, std::uint64_t{read.most} + 1)};
    answer.more = answer.rows.size() > read.most;
    if (answer.more) answer.rows.pop_back();
    for (auto& row : answer.rows)
      if (!row.record) row.saved = 0;
    return answer;
  }

  Edit::Answer on(const Edit& edit) const {
    auto row = tables.child(edit.uid);
    if (!row || row->erased) return {};
    const auto stored = std::exchange(row->spec, edit.spec);
    auto answer = judge_edit(*edit.spec, *stored);
    // A new version enters the change feed, for the nodes that its writer has not reached.
    const bool is_new = spec_version(*edit.spec) > spec_version(*stored);
    if (answer.outcome == Outcome::done)
      tables.put_child(*row, is_new ? tables.next_change() : row->bookmark.change);
    return answer;
  }

  Reset::Answer on(const Reset& reset) const {
    if (!tables.has_living_child(reset.id)) return {Outcome::unknown};
    auto row = tables.living_children(reset.id, 1).at(0);
    if (row.uid != reset.uid || row.generation.epoch != reset.epoch)
      return {Outcome::outdated, row.generation};
    row.generation = {reset.epoch + 1, 0, {}};
    row.record = nullptr;
    tables.put_child(row, tables.next_change());
    clear_later_tables(row.id);
    return {};
  }

  Renew::Answer on(const Renew& renew) const {
    if (tables.child(renew.heir)) return {};  // a retry
    const auto row = tables.child(renew.uid);
    if (!row || row->erased) return {Outcome::erased};
    write_tombstone(*row);  // first, because an id has only one living row
    tables.put_child({renew.heir, row->id, renew.spec, {}, false, row->revision, row->saved, row->record},
                     tables.next_change());
    return {};
  }

  Look::Answer on(const Look& look) const {
    tables.note_poll(look.node);
    Look::Answer answer{.upto = look.since, .alive = tables.polled_since(0), .format = tables.format()};
    if (look.counts && answer.format >= 2) answer.totals = transactions.totals();
    for (auto& row : tables.changed_children(look.since, kChangesPage + 1)) {
      if ((answer.more = answer.rows.size() == kChangesPage)) break;
      answer.upto = row.bookmark.change;
      answer.rows.push_back(std::move(row));
    }
    return answer;
  }

  Upgrade::Answer on(const Upgrade& upgrade) const {
    if (tables.format() == kLatestFormat) return {};
    auto nodes = tables.polled_since(now - std::min(now, kAliveTime));
    std::erase_if(nodes, [&](NodeId node) { return !node || std::ranges::count(upgrade.ready, node) != 0; });
    if (!nodes.empty()) return {.outcome = Outcome::taken, .not_ready = std::move(nodes)};
    tables.upgrade();
    return {};
  }

  ReadNotes::Answer on(const ReadNotes& read) const { return {.notes = tables.notes(read.prefix)}; }

  PutNote::Answer on(const PutNote& put) const {
    auto answer = compare_note(put, tables.notes(put.name)[put.name]);
    if (answer.outcome == Outcome::done) tables.put_note(put.name, put.value);
    return answer;
  }
};

}  // namespace

Answer apply_rules(Tables& tables, const Request& request, std::uint64_t now, std::uint64_t node_now) {
  Transactions transactions(tables, now, node_now);
  const ChildRules children{tables, transactions, now};
  if (needs_format_2(request) && tables.format() < 2) return Status{Outcome::conflict};
  const auto apply = [&]<class R>(const R& one) -> Answer {
    if constexpr (requires { children.on(one); })
      return children.on(one);
    else if constexpr (std::is_same_v<R, Query>)
      return Status{Outcome::unknown};  // it runs on a connection of its own
    else
      return transactions.on(one);
  };
  return std::visit(apply, request);
}

}  // namespace processhub::store
