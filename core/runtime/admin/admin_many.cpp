#include "core/base/text/strings.hpp"
#include "core/runtime/admin/admin_verbs.hpp"

#include <map>
#include <utility>

#include "core/api/outcomes.hpp"
#include "core/runtime/admin/admin_messages.hpp"
#include "core/runtime/views/list_pages.hpp"

namespace processhub::runtime::many {
namespace {

using Select = protocol::event::Select;

ListFilter page_of(AdminAsked& r) {
  ListFilter filter;
  filter.after = r.args.text_or("after", {});
  filter.limit = r.args.count("limit").value_or(0);
  filter.reach.ids = r.who.rights.ids;
  filter.skips_entities = r.who.rights.only_subscribes();
  return filter;
}

/// As `lookup` would show it.
bool is_masked_metadata(const std::string& key, const Masks& masks) {
  const Json plain{{"spec", {{"metadata", Json::object({{key, ""}})}}}};
  auto shown = plain;
  mask(shown, masks);
  return shown != plain;
}

/// A start or stop answers its map in any case, with the code of the first cause if a child failed.
template <class Outcome>
std::uint8_t code_of(const Outcome& outcome) {
  return static_cast<std::uint8_t>(outcome ? ErrorCode{} : cause_of(outcome)->code);
}

AdminResult answer_to(Result<StopResult> result, std::string after = {}) {
  if (!result.has_report()) return error_reply(result.error());
  const auto code = code_of(*result);
  return {code, packed(StopPart{std::move(*result), std::move(after)})};
}

/// The first of those that a prefix, tag or parent selects.
std::vector<std::string> selected(const AdminHub& hub, ListFilter page, Select select,
                                  const std::string& by) {
  (select == Select::prefix ? page.prefix : select == Select::tag ? page.tag : page.parent) = by;
  page.skips_entities = true;  // only their ids select them
  if (page.limit == 0) page.limit = Change::kMostChosen;
  std::vector<std::string> ids;
  for (auto& child : hub.list_some(std::move(page), Scope::global)) ids.push_back(std::move(child.spec.id));
  return ids;
}

/// Nobody has named them: one that has ended meanwhile is no failure.
void stop_part(AdminAsked& r, std::vector<std::string> ids, const StopOptions& options, bool erases) {
  auto tell = [answer = r.answer, last = ids.back()](Result<StopResult> result) {
    if (result.has_report()) {
      std::erase_if(result->children, [](const ChildStopped& child) {
        return child.error && child.error->code == ErrorCode::no_such_child;
      });
      update_status(*result);
    }
    answer(answer_to(std::move(result), last));
  };
  r.hub.ask(request::Stop{Select::ids, std::move(ids), options, erases}).then(std::move(tell));
}

void end_children(AdminAsked& r, bool erases) {
  std::map<Select, std::vector<std::string>> wanted;
  if (auto ids = field_of<std::optional<std::vector<std::string>>>(r.args, "ids"))
    wanted[Select::ids] = std::move(*ids);
  if (auto prefix = r.args.text_or("prefix", {}); !prefix.empty())
    wanted[Select::prefix] = {std::move(prefix)};
  if (auto tag = r.args.text_or("tag", {}); !tag.empty()) wanted[Select::tag] = {std::move(tag)};
  if (auto parent = r.args.text_or("parent", {}); !parent.empty())
    wanted[Select::parent] = {std::move(parent)};
  if (wanted.size() != 1)
    throw BadRequest(std::string(erases ? "erase" : "stop") +
                     ": give exactly one of 'ids', 'prefix', 'tag', 'parent', and not an empty one");
  StopOptions options;
  options.timeout = field_of(r.args, "timeout_ms", options.timeout);
  const auto page = page_of(r);
  r.args.done();
  auto& [select, values] = *wanted.begin();
  if (select != Select::ids) r.change.ids = selected(r.hub, page, select, values.front());
  r.hub.note_change(r.change);
  if (select != Select::ids && page.limit > 0 && r.change.ids.size() == page.limit)
    return stop_part(r, std::move(r.change.ids), options, erases);
  r.hub.ask(request::Stop{select, std::move(values), options, erases})
      .then([answer = r.answer](const Result<StopResult>& result) { answer(answer_to(result)); });
}

}  // namespace

void list(AdminAsked& r) {
  const bool local = r.args.flag_or("local", false);
  auto filter = page_of(r);
  filter.contains = r.args.text_or("contains", {});
  filter.parent = r.args.text_or("parent", {});
  filter.metadata = field_of<Metadata>(r.args, "metadata");
  const bool specs = r.args.flag_or("specs", false);
  r.args.done();
  for (const auto& [key, value] : filter.metadata)
    if (is_masked_metadata(key, r.hub.masked()))
      return r.fail({ErrorCode::refused,
                     "the metadata '" + shortened(key) + "' is masked, and a filter would reveal its value"});
  const auto children = r.hub.list_some(std::move(filter), local ? Scope::local : Scope::global);
  if (!specs) return r.answer({0, packed(children)});
  Json out = Json::array();
  for (const auto& child : children) out.push_back(r.with_spec(child));
  r.ok(out);
}

void tree(AdminAsked& r) {
  const auto path = field_of<std::vector<std::string>>(r.args, "path");
  ListFilter top{.parent = r.args.text_or("parent", {}), .limit = r.args.count("limit").value_or(0)};
  top.reach.ids = r.who.rights.ids;
  top.skips_entities = r.who.rights.only_subscribes();
  r.args.done();
  const auto source = [&](const ListFilter& filter) { return r.hub.list_some(filter, Scope::global); };
  r.answer({0, packed(tree_page(source, top, path))});
}

void tag(AdminAsked& r) {
  auto filter = page_of(r);
  filter.tag = r.args.text("tag");
  r.args.done();
  r.answer({0, packed(r.hub.list_some(std::move(filter), Scope::global))});
}

void dump(AdminAsked& r) {
  auto filter = page_of(r);
  r.args.done();
  if (filter.limit == 0) return r.ok(r.hub.dump());
  Json out = Json::array();
  for (const auto& child : r.hub.list_some(std::move(filter), Scope::global)) {
    auto& one = out.emplace_back();
    one["id"] = child.spec.id;
    one["text"] = dump_lines(child);
  }
  r.ok(out);
}

void start(AdminAsked& r) {
  request::Start start;
  request::Start::fields(start, FieldReader(r.args));
  if (start.specs.empty()) r.args.refuse("specs", "must be a list of at least one spec");
  r.args.done();
  r.hub.ask(std::move(start)).then([answer = r.answer](const Result<StartResult>& result) {
    answer(result.has_report() ? AdminResult{code_of(*result), packed(*result)}
                               : error_reply(result.error()));
  });
}

void stop(AdminAsked& r) { end_children(r, false); }
void erase(AdminAsked& r) { end_children(r, true); }

}  // namespace processhub::runtime::many
