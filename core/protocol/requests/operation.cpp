#include "core/protocol/requests/operation.hpp"

#include <algorithm>

namespace processhub::protocol {

Operation::Item& Operation::add_item(std::string id) {
  auto& listed =
      kind == Kind::start ? start.result.children[items.size()].id : stop.result.children.emplace_back().id;
  listed = std::move(id);
  ++open;
  return items.emplace_back();
}

std::optional<Error>& Operation::error_of(std::size_t item) {
  return kind == Kind::start ? start.result.children[item].error : stop.result.children[item].error;
}

const std::string& Operation::id_of(std::size_t item) const {
  return kind == Kind::start ? start.result.children[item].id : stop.result.children[item].id;
}

void Operation::item_done(std::size_t item, std::optional<Error> error) {
  if (items[item].done) return;
  PH_CHECK(open > 0);
  items[item].done = true;
  --open;
  if (!error) return;
  error_of(item) = std::move(error);
  ++failed;
}

/// `item` is `of`, or has it below itself.
bool Operation::is_above(std::size_t item, std::size_t of) const {
  while (item != of) {
    const auto up = stop.family.above.find(of);
    if (up == stop.family.above.end()) return false;
    of = up->second;
  }
  return true;
}

/// Nothing more comes below the item, or one that was there has ended.
void Operation::release(std::size_t item) {
  PH_CHECK(stop.family.below[item] > 0);
  if (--stop.family.below[item] == 0) stop.family.ready.push_back(item);
}

/// The publication that announces this item.
std::uint64_t Operation::publication_of(std::size_t item) const {
  const auto in = std::partition_point(start.published.begin(), start.published.end(),
                                       [&](const auto& part) { return part.first <= item; });
  return in != start.published.end() ? in->second : publication;
}

/// A million small pieces that are freed at once, on whichever thread, stall the heap of this one.
void Operation::forget_stop(std::size_t item) {
  stop.family.above.erase(item);
  stop.family.below.erase(item);
  if (token == 0) std::exchange(stop.result.children[item], {});  // nobody reads it
}

bool Operation::counts_are_right() const {
  const auto not_done =
      std::count_if(items.begin(), items.end(), [](const Item& item) { return !item.done; });
  return open == static_cast<std::size_t>(not_done);
}

std::uint32_t OpenOperations::add(Operation::Kind kind, Token token, Time deadline) {
  auto& operation = all[++last_id];
  operation.kind = kind;
  operation.token = token;
  operation.deadline = deadline;
  return last_id;
}

std::uint32_t OpenOperations::promote_stop(const Uid& uid) {
  const auto found = followers.find(uid);
  if (found == followers.end()) return 0;
  for (const auto id : found->second) {
    const auto op = all.find(id);
    if (op == all.end() || op->second.kind != Operation::Kind::stop) continue;
    op->second.items[op->second.index.find(uid)].followed = false;
    unfollow(id, uid);
    return id;
  }
  return 0;
}

void OpenOperations::unfollow(std::uint32_t id, const Uid& uid) {
  const auto found = followers.find(uid);
  if (found == followers.end()) return;
  auto& ids = found->second;
  ids.erase(std::remove(ids.begin(), ids.end(), id), ids.end());
  if (ids.empty()) followers.erase(found);
}

}  // namespace processhub::protocol
