#include "core/protocol/membership/option_change.hpp"

#include <algorithm>

#include "core/base/hash.hpp"
#include "core/protocol/cluster_options.hpp"

namespace processhub::protocol {

OptionChange::OptionChange(Context& context, Links& links, Membership& membership, OptionChangeEvents& events)
    : ctx_(context),
      links_(links),
      membership_(membership),
      events_(events),
      wish_(cluster_wide_options(context.config)) {}

std::uint64_t OptionChange::rank() const {
  return ctx_.config.adopt_options && !met_ ? kWishes : kHolds + changes_;
}

bool OptionChange::on_other(NodeId node, const std::string& options, std::uint64_t rank) {
  if (options == links_.options()) return true;  // it has answered what was said before
  if (!gives_way({this->rank(), met_, ctx_.self()}, {rank, true, node})) return false;
  const auto differs = options_difference(ctx_.self(), links_.options(), node, options);
  if (!use(options, std::max(rank, kHolds) - kHolds)) return false;
  if (met_) tell_all();  // who was out of reach together with this node
  if (options != wish_)
    ctx_.log(
        LogPart::membership, LogLevel::warn,
        differs +
            "; this node joins with the cluster's options, and its own take effect once all nodes have them");
  return true;
}

void OptionChange::on(NodeId from, const OptionNews& news) {
  const auto own = kHolds + changes_;
  if (news.rank == own) return;
  if (news.rank < own) return tell(from);
  if (news.options == links_.options()) return count(news.rank - kHolds);
  use(news.options, news.rank - kHolds);
}

void OptionChange::on_session_up(NodeId peer) {
  met_ = true;
  if (changes_ > 0) tell(peer);
}

void OptionChange::tell(NodeId peer) {
  links_.send(peer, Lane::control, OptionNews{links_.options(), kHolds + changes_});
}

void OptionChange::tell_all() {
  for (const auto peer : membership_.up_peers()) tell(peer);
}

/// Who took others while it was away wishes nothing: its configuration is older than the change.
void OptionChange::tick() {
  if (!ctx_.config.adopt_options || wish_ == links_.options() || !all_wish_the_same()) return;
  if (use(wish_, changes_ + 1)) tell_all();
}

bool OptionChange::all_wish_the_same() const {
  if (!membership_.joined() || !membership_.agreed() || !events_.may_change_options()) return false;
  const auto peers = membership_.up_peers();
  const auto wish = hash64(wish_);
  return std::all_of(peers.begin(), peers.end(),
                     [&](NodeId peer) { return membership_.members().at(peer).record.options == wish; });
}

bool OptionChange::use(const std::string& options, std::uint64_t changes) {
  if (const auto used = events_.use_options(options); !used) {
    ctx_.log(LogPart::membership, LogLevel::error,
             "cannot adopt the cluster-wide options of the other nodes: " + used.error().message);
    return false;
  }
  const auto before = links_.options();
  links_.set_options(options);
  count(changes);
  if (met_)
    ctx_.log(LogPart::membership, LogLevel::info,
             "the cluster-wide options have changed: " + options_change(before, options));
  return true;
}

/// Nobody agrees with a node that has not changed yet: nothing starts or moves before all have.
void OptionChange::count(std::uint64_t changes) {
  changes_ = changes;
  membership_.set_options(changes == 0 ? 0 : hash64(links_.options()) + changes);
}

void OptionChange::list(std::vector<Concern>& out) const {
  if (wish_ == links_.options()) return;
  if (!ctx_.config.adopt_options) {
    out.push_back(
        {"options_old", false,
         "was started with cluster-wide options that differ from those now in effect: " +
             options_change(wish_, links_.options()),
         "put the new options in the node's configuration before it restarts, or it will be refused"});
    return;
  }
  out.push_back(
      {"options_wait", false,
       "its configuration has other cluster-wide options: " + options_change(links_.options(), wish_),
       "the options take effect once all nodes have them: give the other nodes the same options, and restart "
       "them one by one"});
}

}  // namespace processhub::protocol
