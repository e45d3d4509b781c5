// The verb `snapshot`: all that the store has, as the lines of an export. The store keeps the snapshot
// between two pages, and the client keeps the position.
#include <utility>

#include "core/base/hex.hpp"
#include "core/runtime/admin/admin_verbs.hpp"
#include "core/runtime/admin/export_lines.hpp"
#include "core/runtime/admin/export_views.hpp"
#include "processhub/message.hpp"

namespace processhub::runtime {
namespace {

enum class ExportPart : std::uint8_t {
  children,
  entities,
  entries,
  messages,
  dead_letters,
  views,
  keys,
  end
};

/// After the last line that the client has.
struct ExportPosition {
  ExportPart part = ExportPart::children;
  std::string id{};
  std::uint64_t number = 0;  ///< of a message, or of a set of entries
  std::uint32_t table = 0;
  Bytes key{};
  bool of_send = false;
  std::string caller{};
  ViewsChecksum checksum{};  ///< of all lines so far
  PROCESSHUB_FIELDS(part, id, number, table, key, of_send, caller, checksum)
};

store::Request request_after(const ExportPosition& at, std::uint32_t most) {
  if (at.part == ExportPart::children) return store::Read{store::id_after(at.id), most};
  if (at.part == ExportPart::entities) return store::ListEntities{{}, at.id, most, true};
  if (at.part == ExportPart::entries) return store::ListEntries{at.number, at.table, at.key, most};
  if (at.part == ExportPart::views) return store::ListViews{at.id, most};
  if (at.part == ExportPart::keys) return store::ListKeys{{at.id, at.of_send, {{at.caller, at.key}}}, most};
  return store::ListMessages{at.part == ExportPart::dead_letters, at.id, at.number, most};
}

/// Collects the lines of one page, and moves the position past them.
struct ExportPage {
  const AdminHub& hub;
  Json& lines;
  ExportPosition at;

  void add(const store::Read::Answer& read) { add_rows(read); }
  void add(const store::ListEntities::Answer& read) { add_rows(read); }
  void add(const store::ListMessages::Answer& read) {
    for (const auto& message : read.messages) {
      lines.push_back(line_of_message(hub, message, at.part == ExportPart::dead_letters));
      at.id = message.receiver;
      at.number = message.number;
    }
  }
  void add(const store::ListEntries::Answer& read) {
    for (auto entry = read.entries.begin(); const auto& set : read.entry_sets) {
      for (const auto end = entry + set.entries; entry != end; ++entry) {
        lines.push_back(line_of_entry(set, *entry));
        std::tie(at.number, at.table, at.key) = std::tie(set.number, entry->table, entry->key);
      }
    }
  }
  void add(const store::ListViews::Answer& read) {
    for (const auto& view : read.views) {
      if (auto line = line_of_view(view); !line.is_null())
        lines.push_back(std::move(line));
      else
        ++at.checksum.sum;  // so an import notices that a row is missing
      at.id = view.id;
    }
  }
  void add(const store::ListKeys::Answer& read) {
    for (const auto& row : read.keys) {
      lines.push_back(line_of_key(row));
      std::tie(at.id, at.key, at.of_send, at.caller) =
          std::tie(row.receiver, row.key.name.key, row.of_send, row.key.name.caller);
    }
  }
  void add_rows(const auto& read) {
    for (const auto& row : read.rows) {
      if (auto line = line_of_row(hub, row); !line.is_null()) lines.push_back(std::move(line));
      at.id = row.id;
    }
  }
  /// The last page of each part is empty.
  ExportPosition next(bool has_more) {
    for (const auto& line : lines) at.checksum.add(line);
    if (has_more || !lines.empty()) return at;
    if (at.part == ExportPart::views && at.checksum.has_views) lines.push_back(at.checksum.line());
    return {.part = static_cast<ExportPart>(static_cast<int>(at.part) + 1), .checksum = at.checksum};
  }
};

}  // namespace

/// The first request only opens the snapshot, so that a client may repeat any later one with a smaller page.
void stored::snapshot(AdminAsked& r) {
  auto number = r.args.number_or("snapshot", 0);
  const auto position = r.args.text_or("after", {});
  const auto most = r.args.page_size();
  r.args.done();
  auto* store = r.hub.store();
  if (lacks_store(store, r.answer)) return;
  const bool opens = number == 0;
  auto at = opens ? ExportPosition() : decode<ExportPosition>(bytes_in_hex(position));
  if (!at || at->part >= ExportPart::end) r.args.refuse("after", "is not from an answer of this verb");
  if (opens) r.hub.note_change(change_of(r.who, {"export", Deed::look_inside, {}, Json()}));
  const auto read = store->read_snapshot(number, request_after(*at, opens ? 1 : most));
  if (!read) return r.fail(read.error());
  Json out{{"snapshot", number}, {"lines", Json::array()}};
  ExportPage page{r.hub, out["lines"], *at};
  const auto add_page = [&](const auto& answer) {
    if constexpr (requires { page.add(answer); }) return page.add(answer), page.next(answer.more);
    return page.next(false);  // a store of an older format has no such part
  };
  const auto next = opens ? *at : visit(add_page, *read);
  if (next.part == ExportPart::end) return store->end_snapshot(number), r.ok(out);
  append_hex((out["after"] = "").get_ref<std::string&>(), encode(next));
  r.ok(out);
}

}  // namespace processhub::runtime
