#include "core/protocol/topics/topics.hpp"

#include <algorithm>
#include <utility>
#include "processhub/message.hpp"

namespace processhub::protocol {

Topics::Topics(Context& context, Publications& publications, Links& links)
    : ctx_(context),
      links_(links),
      receiver_(context, links, std::bind_front(&Topics::deliver, this)),
      sender_(context, publications, links, history_.own()) {}

// -- requests

void Topics::on(event::PublishTopic&& e) {
  if (auto done = publish(std::move(e)); !done)
    ctx_.log(LogPart::clients, LogLevel::warn, done.error().message);
}

Result<void> Topics::publish(event::PublishTopic&& e) {
  if (auto good = check_publication(e.topic, e.message, e.body); !good) return good;
  auto news = sender_.publish(std::move(e));
  receiver_.on_own(news);
  deliver(ctx_.self(), std::move(news));
  return {};
}

void Topics::on(const event::SubscribeTopic& e, const LocalChild* child) {
  if (e.kind != SubscriberKind::worker) return tree_.add({e.kind, e.key}, e.pattern);
  if (child != nullptr) workers_.on(e, *child);
}

void Topics::on(const event::UnsubscribeTopic& e) {
  if (e.pattern.empty()) return tree_.remove_all({e.kind, e.key});
  tree_.remove({e.kind, e.key}, e.pattern);
}

bool Topics::on_client(std::uint64_t client, AdminRequest& request) {
  const bool subscribe = request.verb == "subscribe";
  if (!subscribe && request.verb != "publish") return false;
  const auto done = subscribe ? clients_.subscribe(client, request) : on_client_publish(client, request);
  auto reply = reply_to(request, done);
  if (subscribe && done) reply.body = encode_named(Subscribed{true});
  links_.clients().send(client, reply);
  return true;
}

Result<void> Topics::on_client_publish(std::uint64_t client, AdminRequest& request) {
  auto args = decode<PublishArgs>(request.args);
  if (!args) return args.error();
  if (auto may = links_.clients().authorize(client, MessageVerb::publish, args->topic, args->message); !may)
    return may;
  return publish({std::move(args->topic), std::move(args->message), std::move(args->body), args->reliable});
}

// -- fan-out

void Topics::deliver(NodeId publisher, TopicNews&& news) {
  if (!news.reliable) history_.note_lossy(publisher, news);
  const auto subscribers = tree_.match(news.topic);
  const auto missed =
      publisher != ctx_.self() ? receiver_.count_lost_before(publisher, news, !subscribers.empty()) : 0;
  if (subscribers.empty() && !news.reliable) return;
  const auto publication = NumberedTopic::of(std::move(news), publisher, ctx_.now);
  publication->missed = missed;
  history_.add(publication);
  for (const auto& subscriber : subscribers) hand_out(subscriber, publication);
}

void Topics::hand_out(const Subscriber& to, const TopicLog::Item& publication) {
  switch (to.first) {
    case SubscriberKind::program:
      return ctx_.emit(effect::TopicDelivery{to.second, publication});
    case SubscriberKind::worker:
      return workers_.hand_to_worker(to.second, publication);
    case SubscriberKind::client:
      return clients_.offer(to.second, publication);
  }
}

// -- peers and time

void Topics::on_session_up(NodeId peer) {
  history_.backlog().on_session_up(peer, ctx_.now);
  sender_.on_session_up(peer);
}

void Topics::on_left(NodeId peer) {
  sender_.on_left(peer);
  history_.backlog().on_left(peer);
  receiver_.on_left(peer);
}

void Topics::purge() {
  workers_.purge();
  for (const auto publisher : receiver_.purge()) history_.forget(publisher);
}

void Topics::tick() {
  receiver_.tick();
  workers_.tick();
  clients_.tick();
  meter_.tick();
  sender_.tick();
}

Time Topics::next_deadline() const {
  return std::min({receiver_.next_deadline(), workers_.next_deadline(), clients_.next_deadline(),
                   meter_.next_deadline(), sender_.next_deadline()});
}

}  // namespace processhub::protocol
