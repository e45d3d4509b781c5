#include "core/protocol/messaging/find_page.hpp"

#include <set>
#include <utility>

#include "core/api/sending.hpp"

namespace processhub::protocol {

namespace {

using FindForm = FindRequest::Form;

/// The ids with a prefix, or one id.
struct IdRange {
  std::string begin{};
  bool is_whole = false;
  auto operator<=>(const IdRange&) const = default;
};

/// Sorted ranges that do not overlap, of the ids that begin with `common` and that the caller reaches.
std::vector<IdRange> reached_ranges(const Rights& reach, const std::string& common) {
  if (reach.reaches_all()) return {{common}};
  std::set<IdRange> reached;
  for (const auto& prefix : reach.ids) reached.insert({prefix});
  for (const auto& id : reach.whole_ids) reached.insert({id, true});
  const auto includes = [](const IdRange& range, const std::string& id) {
    return !range.is_whole && id.starts_with(range.begin);
  };
  std::vector<IdRange> ranges;
  for (const auto& range : reached) {
    if (includes(range, common)) return {{common}};
    if (range.begin.starts_with(common) && (ranges.empty() || !includes(ranges.back(), range.begin)))
      ranges.push_back(range);
  }
  return ranges;
}

struct FindPlan {
  FindRequest request;
  std::shared_ptr<const ViewType> view;
  std::uint64_t most_bytes;
  std::vector<store::FindViews::Condition> equal{};

  Bytes operator()(store::Snapshot& store) const {
    return bytes_of_tagged(request.form == FindForm::outdated ? outdated(store) : matching(store));
  }

  store::FindViews::Answer read(store::Snapshot& store, const std::string& prefix, std::uint32_t most) const {
    if (view) return store.read(store::FindViews{request.type, equal, prefix, request.after, most});
    auto entities = store.read(store::ListEntities{prefix, request.after, most});
    store::FindViews::Answer answer{.more = entities.more};
    for (auto& row : entities.rows) answer.views.push_back({std::move(row.id)});
    return answer;
  }

  store::FindViews::Answer read(store::Snapshot& store, const IdRange& range, std::uint32_t most) const {
    if (!range.is_whole) return read(store, range.begin, most);
    auto answer = read(store, range.begin, 1);  // an id is the first of those that begin with it
    const bool is_found = !answer.views.empty() && answer.views.front().id == range.begin;
    answer.views.resize(is_found && most != 0 ? 1 : 0);
    answer.more = is_found && most == 0;
    return answer;
  }

  Json matching(store::Snapshot& store) const {
    auto rows = Json::array();
    std::uint64_t bytes = 0;
    const auto page = [&rows](bool more) {
      Json next = more ? rows.back()["id"] : Json("");
      return Json{{"next", std::move(next)}, {"rows", std::move(rows)}};
    };
    for (const auto& range : reached_ranges(request.reach(), view ? "" : request.type + '/')) {
      const auto answer = read(store, range, request.limit - static_cast<std::uint32_t>(rows.size()));
      for (const auto& found : answer.views) {
        if (bytes > most_bytes) return page(true);
        auto& row = rows.emplace_back(Json{{"id", found.id}});
        bytes += found.id.size();
        if (!view || request.form == FindForm::ids) continue;
        row["view"] = view->from_json(found.json, request.masked, request.form == FindForm::typed);
        bytes += found.json.size();
      }
      if (answer.more) return page(true);
    }
    return page(false);
  }

  Json outdated(store::Snapshot& store) const {
    const auto answer =
        store.read(store::FindOutdated{{request.type, request.after, request.limit}, view->shape()});
    auto rows = Json::array();
    for (const auto& found : answer.views) rows.push_back({{"id", found.id}, {"missing", found.shape == 0}});
    return {{"rows", std::move(rows)}, {"next", answer.next}, {"examined", answer.examined}};
  }
};

Result<void> check_find(const FindRequest& request) {
  constexpr std::size_t kMostConditions = 16;
  if (request.limit == 0 || request.limit > kMaxFindLimit)
    return {ErrorCode::invalid, "limit must be 1 to 1000, not " + std::to_string(request.limit)};
  if (request.equal.size() > kMostConditions) return {ErrorCode::invalid, "a filter has up to 16 fields"};
  if (storable_text(request.after) != request.after) return {ErrorCode::invalid, "after must be an id"};
  if (request.form > FindForm::outdated) return {ErrorCode::invalid, "the form of the answer is unknown"};
  if (request.form == FindForm::outdated && !request.reach().reaches(request.type + '/'))
    return {ErrorCode::refused, "the search for outdated views needs a key that reaches all ids of the type"};
  return {};
}

}  // namespace

Result<ReadPage> plan_find(FindRequest request, std::shared_ptr<const ViewType> view,
                           std::uint64_t most_bytes) {
  const auto refusal = [](const Error& error) { return Error{error.code, "find: " + error.message}; };
  if (const auto good = check_find(request); !good) return refusal(good.error());
  FindPlan plan{std::move(request), std::move(view), most_bytes};
  for (const auto& condition : plan.request.equal) {
    const auto value = plan.view->wanted_value(condition, plan.request.masked);
    if (!value) return refusal(value.error());
    plan.equal.push_back({condition.field, value->dump()});
  }
  return ReadPage(std::move(plan));
}

}  // namespace processhub::protocol
