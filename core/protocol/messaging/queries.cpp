#include "core/protocol/messaging/queries.hpp"

#include <algorithm>
#include <utility>

#include "core/base/text/strings.hpp"
#include "core/protocol/messaging/find_page.hpp"

namespace processhub::protocol {

bool Queries::is_declared(const std::string& type, TypeTrait trait) const {
  return std::ranges::binary_search(*partitions_.types().offers, trait_offer(hash64(type), trait));
}

bool Queries::lists_entities(const FindRequest& request) const {
  using enum FindRequest::Form;
  return request.equal.empty() && is_declared(request.type, TypeTrait::durable_entity) &&
         (request.form == ids || (request.form == json && !is_declared(request.type, TypeTrait::has_view)));
}

Result<NodeId> Queries::node_for(const FindRequest& request) const {
  const bool lists = lists_entities(request);
  const auto offer =
      lists ? hash64(kKeysAndViewsOffer) : trait_offer(hash64(request.type), TypeTrait::has_view);
  if (feed_.has_store() && offers(ctx_.identity.types, offer)) return ctx_.self();
  if (const auto member = partitions_.member_with(offer)) return member;
  const auto type = "the type '" + shortened(request.type) + "'";
  if (lists || is_declared(request.type, TypeTrait::has_view) || !membership_.joined())
    return {ErrorCode::stopped, "find: no node with a store and " + type + " is up"};
  if (!feed_.has_store() && !partitions_.member_with(hash64(kStoreOffer)))
    return {ErrorCode::refused, "find needs a store, and no node has one (option store)"};
  const bool exists = std::ranges::binary_search(*partitions_.types().offers, hash64(request.type));
  return {ErrorCode::invalid, exists ? "find: " + type + " has no view" : "find: no node has " + type};
}

void Queries::find(FindRequest request, Time until, Then then) {
  constexpr std::size_t kMostOpen = 1'024;
  constexpr Duration kLongestQuery = std::chrono::seconds(30);
  if (open_.size() >= kMostOpen) {
    ++ctx_.meters.queries_failed;
    return then(Error{ErrorCode::overloaded, "find: 1,024 queries wait at this node already"});
  }
  if (request.is_external) std::ranges::copy(ctx_.config.masked, std::back_inserter(request.masked));
  const bool is_measured = request.form != FindRequest::Form::outdated;
  auto view = lists_entities(request) ? nullptr : ctx_.identity.views.at(request.type);
  auto plan = plan_find(std::move(request), std::move(view),
                        std::min(store::kPageBytes, ctx_.config.max_message_size / 4));
  if (!plan) return then(plan.error());
  open_[++last_] = {std::move(then), ctx_.now, is_measured};
  // It ends before its caller gives up, who then learns why.
  const auto patience = std::min((until - ctx_.now) / 10 * 9, kLongestQuery);
  ctx_.emit(effect::AskStore{store::Query{last_, patience, std::move(*plan)}});
}

void Queries::on(const store::Query& query, const store::Query::Answer& answer) {
  const auto open = std::move(open_.extract(query.token).mapped());
  if (open.is_measured) ctx_.meters.query_time.note(ctx_.now - open.since);
  if (!answer.page) ++ctx_.meters.queries_failed;
  open.then(answer.page);
}

}  // namespace processhub::protocol
