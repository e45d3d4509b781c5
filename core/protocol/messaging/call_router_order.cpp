// When what waits for a child goes on, and when threads of this process may hand it messages themselves.
#include <utility>

#include "core/base/mutation.hpp"
#include "core/protocol/messaging/call_router.hpp"

namespace processhub::protocol {

namespace {
constexpr std::size_t kAtOnce = 4'000;  // that waited, in one turn
}  // namespace

void CallRouter::reroute(std::vector<PostedMessage> messages, const std::string& id, bool removed) {
  held_.put_back(std::move(messages), id, removed);
  if (const auto* child = registry_.winner(id)) close_direct_way(*child);
}

/// The way to the node that runs it takes more. Else it is tried again in a moment.
bool CallRouter::has_room(const std::string& id) {
  const auto* child = registry_.winner(id);
  const auto* to = child == nullptr ? nullptr : recipients_.active(*child);
  if (to == nullptr || to->node == ctx_.self() || !links_.half_full(to->node)) return true;
  ready_.add_later(id);
  return false;
}

/// What waits for a child that goes to `to`: sent there before the word that it runs, as far as there is
/// room.
void CallRouter::forward(const std::string& id, NodeId to) {
  const auto* child = registry_.winner(id);
  if (!held_.contains(id) || child == nullptr || !links_.has_session(to)) return;
  auto budget = kAtOnce;
  held_.pass_on(id, budget, [&](CallRequest& request, Time until) {
    if (links_.half_full(to)) return false;
    // What this node said itself waits until the way over the child's former node is drained.
    if (request.hops == 0 && !keeps_order(*child, to)) return false;
    send(request, to, until);
    return true;
  });
  open_direct_way(id);
}

bool CallRouter::work() {
  auto budget = kAtOnce;
  for (const auto& id : ready_.take()) {
    if (budget > 0)
      held_.pass_on(id, budget, [&](CallRequest& request, Time until) {
        return has_room(id) && try_route(request, until);
      });
    if (budget == 0) ready_.add(id);  // the slice was too small
    open_direct_way(id);
  }
  return !ready_.empty();
}

void CallRouter::on_child_changed(const Child& child) {
  if (!child.spec) return;
  close_direct_way(child);
  look_again(child.spec->spec.id);
}

/// Instances of one child have no common order.
bool CallRouter::keeps_order(const Child& child, NodeId to) {
  if (child.entries().size() > 1 && recipients_.prefers_local()) return true;
  return drains_.keeps_order(child, to);
}

/// It serves here now, and threads of this process would hand it messages themselves: not before what waits
/// here, and all that this node sent to it elsewhere, has come.
void CallRouter::close_direct_way(const Child& child) {
  const auto& id = child.spec->spec.id;
  const bool some_wait = held_.contains(id);
  if (!some_wait && !drains_.knows_way(child)) return;  // most
  const auto* own = child.entry_of(ctx_.self());
  if (own == nullptr || !recipients_.serves(*own)) return;
  if ((!some_wait && keeps_order(child, ctx_.self())) || mutated(Mutation::direct_at_once)) return;
  if (closed_.insert(id).second) ctx_.emit(effect::DirectWay{id, false});
}

/// Called when what waited has been posted, or has gone elsewhere.
void CallRouter::open_direct_way(const std::string& id) {
  if (drains_.contains(id) || held_.contains(id)) return;
  if (closed_.erase(id) != 0) ctx_.emit(effect::DirectWay{id, true});
}

}  // namespace processhub::protocol
