#include "core/protocol/topics/client_feeds.hpp"

#include <algorithm>
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {
constexpr std::ptrdiff_t kMaxPatterns = 1'000;  // of one client
constexpr std::size_t kCatchUpSlice = 8'192;    // messages of the logs that one turn looks at
}  // namespace

Result<void> ClientFeeds::subscribe(std::uint64_t client, AdminRequest& request) {
  const auto args = decode<SubscribeArgs>(request.args);
  if (!args) return args.error();
  if (auto may = links_.clients().authorize_subscription(client, args->patterns); !may) return may;
  for (const auto& pattern : args->patterns)
    if (auto good = check_topic_pattern(pattern); !good) return good;
  const bool resumes = !args->ages.empty();
  if (resumes && (args->change || args->ages.size() != args->patterns.size()))
    return {ErrorCode::invalid, "ages: one for each pattern is needed, and no `change`"};
  const Subscriber subscriber{SubscriberKind::client, client};
  static const std::set<std::string> none;
  const auto& kept = args->change ? tree_.patterns_of(subscriber) : none;
  const auto among = [&kept](const std::string& pattern) { return kept.contains(pattern); };
  const auto fresh = std::count_if(args->patterns.begin(), args->patterns.end(), std::not_fn(among));
  const auto gone = std::count_if(args->gone.begin(), args->gone.end(), among);
  if (std::ssize(kept) + fresh - gone > kMaxPatterns)
    return {ErrorCode::overloaded, "a client may subscribe to 1,000 patterns"};
  if (!args->change) tree_.remove_all(subscriber);
  for (const auto& pattern : args->gone) tree_.remove(subscriber, pattern);
  for (const auto& pattern : args->patterns) tree_.add(subscriber, pattern);
  if (const auto behind = catch_ups_.find(client); behind != catch_ups_.end())
    behind->second.want(tree_.patterns_of(subscriber), ctx_.now);
  else if (resumes)
    catch_ups_.try_emplace(client, *args, links_.clients().greeted(client));
  return {};
}

void ClientFeeds::offer(std::uint64_t client, const TopicLog::Item& publication) {
  if (!publication->reliable || !catch_ups_.contains(client))
    send(client, *publication);  // else it is in the log
}

/// One client after the other: all of a lost node come at once, and each may have to read the whole logs.
void ClientFeeds::tick() {
  if (catch_ups_.empty()) return;
  const auto first = catch_ups_.begin();
  const auto pass_on = [&](const NumberedTopic& told) { send(first->first, told); };
  auto budget = kCatchUpSlice;
  first->second.read(history_.own(), budget, pass_on);
  first->second.read(history_.others(), budget, pass_on);
  if (budget > 0 || !links_.clients().contains(first->first)) catch_ups_.erase(first);
}

void ClientFeeds::send(std::uint64_t client, const NumberedTopic& told) {
  auto copy = told.news();
  copy.publisher = told.publisher;
  copy.missed = told.missed;
  if (links_.clients().send(client, copy, Lane::data, Sending::in_flow(0))) return;
  if (!links_.clients().contains(client)) return tree_.remove_all({SubscriberKind::client, client});
  ++ctx_.stats.topics_missed;  // it reads too slowly, and will see the gap
}

}  // namespace processhub::protocol
