// The part of Topics that serves clients: their verbs, and what they are owed after a change of nodes.
#include <algorithm>
#include <functional>
#include <utility>

#include "core/protocol/topics/topics.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {
constexpr std::ptrdiff_t kMaxPatterns = 1'000;  // of one client
constexpr std::size_t kCatchUpSlice = 8'192;    // messages of the logs that one turn looks at
}  // namespace

bool Topics::on_client(std::uint64_t client, AdminRequest& request) {
  const bool subscribe = request.verb == "subscribe";
  if (!subscribe && request.verb != "publish") return false;
  const auto done = subscribe ? on_client_subscribe(client, request) : on_client_publish(request);
  auto reply = reply_to(request, done);
  if (subscribe && done) reply.body = encode_named(Subscribed{true});
  links_.clients().send(client, reply);
  return true;
}

Result<void> Topics::on_client_subscribe(std::uint64_t client, AdminRequest& request) {
  const auto args = decode<SubscribeArgs>(request.args);
  if (!args) return args.error();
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

Result<void> Topics::on_client_publish(AdminRequest& request) {
  auto args = decode<PublishArgs>(request.args);
  if (!args) return args.error();
  return publish({std::move(args->topic), std::move(args->message), std::move(args->body), args->reliable});
}

/// One client after the other: all of a lost node come at once, and each may have to read the whole logs.
void Topics::catch_up() {
  if (catch_ups_.empty()) return;
  const auto first = catch_ups_.begin();
  const auto send = [&](const NumberedTopic& told) { send_to_client(first->first, told); };
  auto budget = kCatchUpSlice;
  first->second.read(own_, budget, send);
  first->second.read(others_, budget, send);
  if (budget > 0 || !links_.clients().contains(first->first)) catch_ups_.erase(first);
}

void Topics::send_to_client(std::uint64_t client, const NumberedTopic& told) {
  auto copy = told.news();
  copy.publisher = told.publisher;
  copy.missed = told.missed;
  if (links_.clients().send(client, copy, Lane::data, Sending::in_flow(0))) return;
  if (!links_.clients().contains(client)) return tree_.remove_all({SubscriberKind::client, client});
  ++ctx_.stats.topics_missed;  // it reads too slowly, and will see the gap
}

}  // namespace processhub::protocol
