#include "core/runtime/admin/export_views.hpp"

#include <memory>
#include <utility>

#include "core/api/idempotency.hpp"
#include "core/protocol/children/stored_spec.hpp"
#include "core/runtime/admin/export_lines.hpp"
#include "core/worker/durable/record.hpp"
#include "processhub/view.hpp"

namespace processhub::runtime {

namespace {

constexpr std::uint64_t kOutdatedShape = 1;  // no class has it
constexpr const char* kViewsChecksum = "views_checksum";

/// Of a Row or a Contents::Owner.
std::string type_of_owner(const auto& owner) {
  if (!owner.uid) return std::string(entity_type_in(owner.id));
  if (!owner.spec) return {};
  const auto stored = protocol::read_spec(*owner.spec);
  return stored ? stored->spec.whole().type : std::string();
}

std::uint64_t state_hash_of(const auto& owner, const Bytes& state, std::uint64_t shape) {
  return request_hash(owner.id + ' ' + type_of_owner(owner) + ' ' + hex16(shape), state);
}

/// PostgreSQL refuses it.
bool has_escaped_nul(std::string_view json) {
  for (auto at = json.find('\\'); at != std::string_view::npos; at = json.find('\\', at + 2))
    if (json.substr(at + 1).starts_with("u0000")) return true;
  return false;
}

store::View view_of_line(const Json& line) {
  AdminArgs args("view", line);
  store::View out{.id = args.text("view_of"), .shape = take_hash(args, "shape")};
  const auto view = args.take("view").value_or(Json());
  args.done();
  if (!view.is_object()) args.refuse("view", "must be an object");
  out.json = view.dump();
  if (out.json.size() > kMaxViewBytes) args.refuse("view", "is longer than 16 KiB");
  if (has_escaped_nul(out.json)) args.refuse("view", "must not contain a zero byte");
  return out;
}

}  // namespace

void ViewsChecksum::add(const Json& line) {
  const bool is_owner = line.contains("state_hash");
  has_views = has_views || is_owner;
  const bool is_entry = line.contains("entry_of_entity") || line.contains("entry_of_child");
  if (is_owner || line.contains("view_of") || (has_views && is_entry))
    sum += request_hash({}, bytes_of(is_owner ? line["state_hash"] : line));
  sum &= store::kLastNumber;
}

Json ViewsChecksum::line() const { return {{kViewsChecksum, hex16(sum & store::kLastNumber)}}; }

void put_view_shape(Json& line, const store::Row& row, const Bytes& state, std::uint64_t shape) {
  line["view_shape"] = hex16(shape);
  line["state_hash"] = hex16(state_hash_of(row, state, shape));
}

Json line_of_view(const store::View& view) {
  auto value = Json::parse(view.json, nullptr, false);
  if (!value.is_object()) return {};
  return {{"view_of", view.id}, {"shape", hex16(view.shape)}, {"view", std::move(value)}};
}

bool ImportedViews::add(const Json& line, std::uint64_t& bytes) {
  checksum_.add(line);
  if (line.contains(kViewsChecksum)) {
    AdminArgs args("checksum", line);
    exported_sum_ = take_hash(args, kViewsChecksum);
    args.done();
    return true;
  }
  if (!line.contains("view_of")) return false;
  const auto view = view_of_line(line);
  bytes += view.json.size();
  if (!rows_.try_emplace(view.id, view).second)
    throw BadRequest("an earlier line has the view of '" + view.id + "', too");
  return true;
}

void ImportedViews::add_owner(const Json& line, std::size_t index) {
  if (!line.contains("view_shape") || !line.contains("state_hash")) return;
  AdminArgs args("view", {{"view_shape", line["view_shape"]}, {"state_hash", line["state_hash"]}});
  owners_.push_back({index, take_hash(args, "view_shape"), take_hash(args, "state_hash")});
}

/// A row without an owner is dropped.
std::uint64_t ImportedViews::move_into(store::Contents& contents) {
  std::uint64_t outdated = 0;
  for (const auto& [index, shape, state_hash] : owners_) {
    auto& owner = contents.owners[index];
    if (!owner.record) continue;
    auto record = decode_record(*owner.record).value();
    auto row = rows_.extract(owner.id);
    const bool is_intact = exported_sum_ == checksum_.sum && shape > kOutdatedShape &&
                           state_hash == state_hash_of(owner, record.state, shape) &&
                           (!row || row.mapped().shape == shape);
    outdated += is_intact ? 0 : 1;
    if (!is_intact && !row) continue;
    record.view_shape = is_intact ? shape : kOutdatedShape;
    record.last_table = record.last_table.value_or(0);
    owner.record = std::make_shared<const Bytes>(encode_record(record));
    if (row)
      contents.views.push_back(
          {owner.id, type_of_owner(owner), record.view_shape, std::move(row.mapped().json)});
  }
  return outdated;
}

}  // namespace processhub::runtime
