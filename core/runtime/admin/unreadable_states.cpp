#include "core/runtime/admin/unreadable_states.hpp"

#include <map>
#include <utility>

#include "core/api/entity_declarations.hpp"
#include "core/protocol/children/stored_spec.hpp"
#include "core/runtime/admin/export_lines.hpp"
#include "core/worker/durable/record.hpp"

namespace processhub::runtime {

namespace {

class StateScan {
 public:
  StateScan(store::Snapshot& snapshot, const WorkerTypes& types) : snapshot_(snapshot), types_(types) {}

  UnreadableStates run() {
    read_rows([](const std::string& last) { return store::Read{store::id_after(last), kPage}; });
    read_rows([](const std::string& last) { return store::ListEntities{{}, last, kPage, true}; });
    if (!with_tables_.empty()) read_entries();
    for (const auto& [key, waiting] : with_tables_) check(key.first, waiting, {});
    return std::move(found_);
  }

 private:
  static constexpr std::uint32_t kPage = 100;

  struct Stored {
    const WorkerClass* type = nullptr;
    std::shared_ptr<const Bytes> record{};
  };

  /// A store of an earlier format answers a request that it does not know with a Status.
  template <class Request>
  std::optional<typename Request::Answer> read(const Request& request) {
    auto answer = snapshot_.read(store::Request(request));
    auto* page = get_if<typename Request::Answer>(&answer);
    return page != nullptr ? std::optional(std::move(*page)) : std::nullopt;
  }

  template <class After>
  void read_rows(After request_after) {
    for (auto page = read(request_after({})); page && !page->rows.empty();
         page = read(request_after(page->rows.back().id)))
      for (const auto& row : page->rows) take(row);
  }

  void take(const store::Row& row) {
    const auto spec = row.uid && row.spec ? protocol::read_spec(*row.spec) : nullptr;
    const auto type = types_.find(spec ? std::string_view(spec->spec.kind->type) : entity_type_in(row.id));
    if (row.erased || !row.record || !type || !type->check_state) return;
    if (type->has_table)
      with_tables_[{row.id, !row.uid}] = {type.get(), row.record};
    else
      check(row.id, {type.get(), row.record}, {});
  }

  /// The entries come in the order of their owners, so only those of one owner are held at a time.
  void read_entries() {
    store::EntrySet owner;
    std::vector<store::TableEntry> entries;
    const auto check_owner = [&] {
      if (const auto waiting = with_tables_.extract({owner.owner, owner.of_entity}))
        check(owner.owner, waiting.mapped(), entries);
      entries.clear();
    };
    for (auto page = read(store::ListEntries{}); page && !page->entries.empty();
         page = read(store::ListEntries{owner.number, entries.back().table, entries.back().key})) {
      auto next = page->entries.begin();
      for (const auto& set : page->entry_sets) {
        if (set.number != owner.number) check_owner();
        owner = set;
        entries.insert(entries.end(), next, next + set.entries);
        next += set.entries;
      }
    }
    check_owner();
  }

  /// A damaged record is no matter of the class; `zmq-monitor doctor` reports it.
  void check(const std::string& id, const Stored& stored, const std::vector<store::TableEntry>& entries) {
    const auto record = decode_record(*stored.record);
    if (!record || record->ended) return;
    const auto good =
        check_record(*stored.type, *record, entries, processhub::detail::UnknownName::is_skipped);
    if (good || found_.count++ != 0) return;
    found_.first_id = id;
    found_.first_why = good.error().message;
  }

  store::Snapshot& snapshot_;
  const WorkerTypes& types_;
  std::map<std::pair<std::string, bool>, Stored> with_tables_{};  ///< by id, and whether it is an entity's
  UnreadableStates found_{};
};

}  // namespace

UnreadableStates find_unreadable_states(store::Snapshot& snapshot, const WorkerTypes& types) {
  return StateScan(snapshot, types).run();
}

}  // namespace processhub::runtime
