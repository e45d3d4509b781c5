#include <chrono>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "core/api/msgpack_json.hpp"
#include "core/base/clock.hpp"
#include "core/protocol/children/stored_spec.hpp"
#include "core/runtime/admin/admin_verbs.hpp"
#include "core/runtime/admin/export_lines.hpp"

namespace processhub::runtime {

namespace {

AdminResult end_of_reset(const store::Reset& reset, const store::Verdict& said) {
  const bool repeated = said.latest == Generation{reset.epoch + 1, 0, {}};
  if (said.outcome == store::Outcome::done || repeated) return {0, bytes_of(Json())};
  if (std::chrono::steady_clock::now() > reset.not_after)
    return error_reply({ErrorCode::timeout, "the store has not answered in time"});
  if (said.outcome == store::Outcome::unknown)
    return error_reply({ErrorCode::no_such_child, "there is no durable child '" + reset.id + "'"});
  return error_reply({ErrorCode::unknown, "'" + reset.id +
                                              "' has restarted in the meantime, because of this reset or a "
                                              "move: inspect it before you reset it again"});
}

}  // namespace

bool lacks_store(const store::Store* store, const AnswerAdmin& answer) {
  const auto trouble = store != nullptr ? store->trouble() : std::string();
  if (store != nullptr && trouble.empty()) return false;
  answer(error_reply(store == nullptr ? Error{ErrorCode::invalid, "this node has no store (option store)"}
                                      : Error{ErrorCode::system,
                                              "nothing was done, the store does not answer: " + trouble}));
  return true;
}

void read_row(const AdminAsked& r, const std::string& id, std::function<void(const store::Row*)> then) {
  if (lacks_store(r.hub.store(), r.answer)) return;
  // Both requests return the first row at or after the id, which may be another child's.
  const auto pick = [id, then = std::move(then)](const auto& read) {
    then(!read.rows.empty() && read.rows.front().id == id ? &read.rows.front() : nullptr);
  };
  if (r.is_entity(id)) return r.hub.store()->ask(store::ListEntities{id, {}, 1, true}, pick);
  r.hub.store()->ask(store::Read{id, 1}, pick);
}

void stored::describe_record(AdminAsked& r) {
  const auto id = r.args.text("id");
  r.args.done();
  read_row(r, id, [answer = r.answer, id](const store::Row* row) {
    if (row == nullptr)
      return answer(error_reply({ErrorCode::no_such_child, "the store has no child '" + id + "'"}));
    answer({0, bytes_of(Json{{"revision", row->revision},
                             {"saved_us", row->saved},
                             {"bytes", row->record ? row->record->size() : 0},
                             {"generation", row->generation.str()}})});
  });
}

Json first_mistake(const AdminHub& hub, const Json& records, bool lenient) {
  for (std::size_t at = 0; at < records.size(); ++at) {
    try {
      const auto good = check_with_class(
          hub, owner_of_line(records[at], {NodeId::of(protocol::kImportOrigin, 1), 1}, at), lenient);
      if (!good) return {{"index", at}, {"error", good.error().message}, {"of_class", true}};
    } catch (const std::exception& e) {
      return mistake_at(at, e);
    }
  }
  return {};
}

void read_records(const AdminHub& hub, const std::string& after, std::uint32_t most,
                  const AnswerAdmin& answer) {
  auto* store = hub.store();
  if (lacks_store(store, answer)) return;
  const store::Read next{store::id_after(after), most};
  store->ask(next, [&hub, most, answer](const store::Read::Answer& read) {
    Json out{{"children", Json::array()}, {"more", read.more}};
    for (const auto& row : read.rows) {
      if (auto line = line_of_row(hub, row); !line.is_null()) out["children"].push_back(std::move(line));
    }
    // Who asks goes on behind the last one that it got.
    if (read.more && out["children"].empty()) return read_records(hub, read.rows.back().id, most, answer);
    answer({0, bytes_of(out)});
  });
}

void import_records(store::Store* store, const Json& records, const AnswerAdmin& answer) {
  if (lacks_store(store, answer)) return;
  const auto origin = new_import_origin();
  std::vector<store::Contents::Owner> imports;
  for (const auto& record : records) {
    if (record.contains("entity") || record.contains("tables"))
      throw BadRequest("import: entities and tables are imported with import-part");
    imports.push_back(owner_of_line(record, {origin, imports.size() + 1}, imports.size()));
  }
  const auto all = std::make_shared<ChildOutcomes>(imports.size(), answer);
  for (std::size_t i = 0; i < imports.size(); ++i) {
    const auto& id = imports[i].id;
    const auto& record = imports[i].record;
    store::Claim claim{imports[i].uid, id, imports[i].spec, {1, 0, origin}};
    store::Save save{claim.uid, claim.generation, 1, record};
    // Both at once: a node that sees the row without its record starts the child from its args.
    const auto claimed = std::make_shared<bool>(false);
    const auto end = [all, i, id, claimed](const auto& last) {
      if (!*claimed)
        return all->done(i, {{"id", id}}, Error{ErrorCode::already_started, "'" + id + "' already exists"});
      if (last.outcome == store::Outcome::done) return all->done(i, {{"id", id}}, std::nullopt);
      all->done(i, {{"id", id}},
                Error{ErrorCode::start_failed,
                      "'" + id + "' started before its state was imported: stop it, and import it again"});
    };
    store->ask(std::move(claim), [claimed, end, alone = !record](const auto& first) {
      *claimed = first.outcome == store::Outcome::done;
      if (alone) end(first);
    });
    if (record) store->ask(std::move(save), end);
  }
}

void stored::reset_record(AdminAsked& r) {
  const auto id = r.args.text("id");
  r.args.done();
  auto* store = r.hub.store();
  if (lacks_store(store, r.answer)) return;
  store->ask(store::Read{id, 1}, [store, answer = r.answer, id,
                                  deadline = RequestDeadline::current()](const store::Read::Answer& read) {
    if (read.rows.empty() || read.rows.front().id != id)
      return answer(end_of_reset({id}, {.outcome = store::Outcome::unknown}));
    store::Reset reset{id, read.rows.front().uid, read.rows.front().generation.epoch};
    if (deadline != kNever) reset.not_after = std::chrono::steady_clock::now() + (deadline - boot_now());
    store->ask(reset, [answer, reset](const store::Verdict& said) { answer(end_of_reset(reset, said)); });
  });
}

}  // namespace processhub::runtime
