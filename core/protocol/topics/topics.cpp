#include "core/protocol/topics/topics.hpp"

#include <algorithm>
#include <utility>

#include "core/base/mutation.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {

bool is_msgpack_map(std::string_view bytes) {
  const unsigned first = bytes.empty() ? 0U : static_cast<unsigned char>(bytes.front());
  return (first & 0xf0U) == 0x80 || first == 0xde || first == 0xdf;
}

}  // namespace

Topics::Topics(Context& context, Links& links, Membership& membership, Supervisor& supervisor,
               CallRouter& calls)
    : ctx_(context),
      links_(links),
      membership_(membership),
      receiver_(context, links, meter_, std::bind_front(&Topics::deliver, this),
                std::bind_front(&Topics::lose, this)),
      sender_(context, links, membership, history_.own()),
      workers_({context, links, membership, supervisor, tree_, receiver_, lag_, history_, meter_}),
      subscriptions_(context, membership),
      copies_({context, membership, calls, subscriptions_, sender_.gate(), meter_},
              [this](event::PublishTopic&& confirmed) { on(std::move(confirmed)); }) {}

// -- requests

void Topics::on(event::PublishTopic&& e) {
  if (auto done = publish(std::move(e)); !done)
    ctx_.log(LogPart::clients, LogLevel::warn, done.error().message);
}

Result<void> Topics::publish(event::PublishTopic&& e, std::uint64_t client, std::function<void()> on_stored) {
  if (auto good = check_publication(e.topic, e.message, e.body); !good) return good;
  if (e.copies)
    copies_.backlog().add(std::move(e.copies), client != 0 ? links_.clients().caller_of(client) : nullptr,
                          std::move(on_stored));
  subscriptions_.count_omissions(e.topic, e.message, meter_);
  ++ctx_.meters.publications;
  take({ctx_.self(), client}, std::move(e));
  return {};
}

void Topics::on(const event::SubscribeTopic& e) {
  e.kind == SubscriberKind::worker ? workers_.on(e) : tree_.add({e.kind, e.key}, e.pattern);
}

void Topics::on(const event::UnsubscribeTopic& e) {
  if (e.kind == SubscriberKind::worker) return workers_.on(e);
  if (e.pattern.empty()) return tree_.remove_all({e.kind, e.key});
  tree_.remove({e.kind, e.key}, e.pattern);
}

void Topics::on(const event::PublicationsDropped& e) {
  if (e.place != LossPlace::link) {
    meter_.count(e.place, e.count, e.subscriber);
    return tree_.count_dropped_on(e.subscriber, e.count);
  }
  for (const bool reliable : {false, true}) {
    const auto count = sender_.gate().take_dropped(reliable);
    meter_.count(LossPlace::link, count, ctx_.self().str());
    if (count != 0) lose_unpublished(reliable, count);
  }
}

/// The report is inexact, because a gap without orders is not deduplicated.
void Topics::lose_unpublished(bool reliable, std::uint64_t count, std::uint64_t client) {
  take({ctx_.self(), client}, TopicGap::of({{}, ctx_.self(), count, reliable, false}));
}

bool Topics::on_client(std::uint64_t client, AdminRequest& request) {
  if (request.verb == "publish") return on_client_publish(client, request), true;
  const bool subscribe = request.verb == "subscribe";
  const bool has_lost = request.verb == "lost";
  if (!subscribe && !has_lost && request.verb != "missed") return false;
  const auto done = has_lost    ? on_client_loss(client, request)
                    : subscribe ? clients_.subscribe(client, request)
                                : clients_.count_missed(client, request);
  auto reply = reply_to(request, done);
  if (subscribe && done) reply.body = encode_named(Subscribed{true});
  links_.clients().send(client, reply);
  return true;
}

Result<event::PublishTopic> Topics::read_publication(std::uint64_t client, const AdminRequest& request) {
  auto args = decode<PublishArgs>(request.args);
  if (!args) return args.error();
  if (auto may = links_.clients().authorize(client, MessageVerb::publish, args->topic, args->message); !may)
    return may.error();
  if (auto good = check_publication(args->topic, args->message, args->body); !good) return good.error();
  auto copies = subscriptions_.current().copies_of(
      args->topic, args->message, args->body, processhub::detail::LabelledBody::of_encoded(args->labelled));
  if (!copies) {  // the C++ client does not wait for the answer
    copies_.backlog().lose(args->topic, args->message, copies.error());
    return copies.error();
  }
  return event::PublishTopic{std::move(args->topic), std::move(args->message), std::move(args->body),
                             args->reliable, std::move(*copies)};
}

/// A client that sends a map passes the answer to its caller, so it is refused while the store is behind. The
/// C++ client sends a list, and its publish() has already succeeded: a late answer slows it down instead.
void Topics::on_client_publish(std::uint64_t client, const AdminRequest& request) {
  const auto answer = [this, client, number = request.request](const Result<void>& done) {
    links_.clients().send(client, reply_to({number}, done));
  };
  auto publication = read_publication(client, request);
  if (!publication) return answer(publication.error());
  auto& copies = publication->copies;
  if (!copies || is_msgpack_map(request.args)) {
    if (const auto admitted = sender_.gate().admit(copies, CopyBudget::kProgram); !admitted)
      return answer(admitted);
    return answer(publish(std::move(*publication), client));
  }
  auto& budget = sender_.gate().copy_budget();
  const bool is_behind = !budget.check(*copies, CopyBudget::kProgram);
  if (const auto reserved = budget.reserve(copies, CopyBudget::kPacedClient); !reserved) {
    for (const auto& receiver : copies->receivers)
      copies_.backlog().lose(receiver, copies->message, reserved.error());
    copies = nullptr;
  }
  if (!copies || !is_behind) return answer(publish(std::move(*publication), client));
  if (const auto done = publish(std::move(*publication), client, [answer] { answer({}); }); !done)
    answer(done);
}

Result<void> Topics::on_client_loss(std::uint64_t client, const AdminRequest& request) {
  const auto args = decode<LostArgs>(request.args);
  if (!args) return args.error();
  if (auto may = links_.clients().authorize(client, MessageVerb::publish, args->topic, args->message); !may)
    return may;
  meter_.count(LossPlace::client, Missed(), links_.clients().name_of(client));
  lose_unpublished(args->reliable, std::min<std::uint64_t>(args->count, UINT32_MAX),
                   client);  // sums must not overflow
  return {};
}

// -- pacing

void Topics::queue(const Source& source, PendingPublications::Content content) {
  const auto excess = pending_.push(source, std::move(content));
  for (std::size_t freed = 0; freed < excess;) freed += pass_on_oldest();
}

std::size_t Topics::pass_on_oldest() {
  auto entry = pending_.pop();
  std::visit([&](auto& content) { pass_on(entry.source.node, entry.came, content); }, entry.content);
  return entry.bytes;
}

bool Topics::work() {
  auto& share = ctx_.shares.publications;
  workers_.continue_offers(share);
  while (!pending_.empty() && !share.is_spent()) pass_on_oldest();
  pending_.release_sources();
  return is_passing_on();
}

void Topics::stop_pacing() {
  has_ended_ = true;
  while (!pending_.empty()) pass_on_oldest();
}

// -- fan-out

void Topics::pass_on(NodeId from, Time came, event::PublishTopic& e) {
  auto news = sender_.number(std::move(e));
  receiver_.on_own(news);
  if (!news.reliable) history_.note_lossy(from, news);
  const auto publication = NumberedTopic::of(std::move(news), from, came);
  fan_out(tree_.match_delivery(publication->topic), publication);
  sender_.send(publication);
}

void Topics::deliver(NodeId publisher, TopicNews&& news) {
  if (!news.reliable) history_.note_lossy(publisher, news);
  const auto subscribers = tree_.match_delivery(news.topic);
  receiver_.check_number(publisher, news, !subscribers.empty());
  if (subscribers.empty() && !news.reliable) return ctx_.shares.publications.spend(1);
  const auto publication = NumberedTopic::of(std::move(news), publisher, ctx_.now);
  publication->missed = repeats_.take_repeat(*publication);
  fan_out(subscribers, publication);
}

/// Only workers can be too many for one turn. To copy a KiB for a client takes about as long as a delivery.
void Topics::fan_out(const Subscribers& subscribers, const std::shared_ptr<NumberedTopic>& publication) {
  workers_.finish_offers();
  history_.add(publication);
  const TopicLog::Item item = publication;
  auto& share = ctx_.shares.publications;
  if (subscribers.empty()) share.spend(1);
  for (const auto& [kind, key] : subscribers) {
    switch (kind) {
      case SubscriberKind::program:
        ctx_.emit(effect::TopicDelivery{key, item});
        break;
      case SubscriberKind::worker:
        if (has_ended_) break;
        share.is_spent() ? workers_.offer_later(key, item) : workers_.offer(key, item);
        break;
      case SubscriberKind::client:
        clients_.offer(key, item);
        share.spend(item->body.size() >> 10);
    }
    if (!mutated(Mutation::fans_out_at_once)) share.spend(1);
  }
}

/// Each subscriber gets the counts that concern it. A gap without counts goes to all, because it matters to
/// those whose position is within it.
void Topics::lose(const TopicGap& gap) {
  workers_.finish_offers();
  std::map<Subscriber, std::vector<TopicGap::Count>> counts;
  if (gap.counts.empty())
    for (const auto& subscriber : tree_.subscribers()) counts.try_emplace(subscriber);
  for (const auto& count : gap.counts) {
    if (count.topic.empty()) {
      for (const auto& subscriber : tree_.subscribers()) counts[subscriber].push_back(count);
      continue;
    }
    tree_.count_lost(count.topic, count.count);
    const auto subscribers = tree_.match(count.topic);
    for (const auto& subscriber : subscribers) counts[subscriber].push_back(count);
    if (!subscribers.empty())
      repeats_.add_repeat({count.topic, gap.publisher, count.count, gap.reliable, true});
  }
  for (auto& [subscriber, own] : counts) {
    ctx_.shares.publications.spend(1 + own.size());
    report(subscriber, {gap.publisher, gap.reliable, gap.after, gap.upto, std::move(own)});
  }
}

void Topics::report(const Subscriber& to, TopicGap gap) {
  switch (to.first) {
    case SubscriberKind::program:
      for (auto& loss : gap.losses_after(0)) ctx_.emit(effect::TopicLoss{to.second, std::move(loss)});
      return;
    case SubscriberKind::worker:
      return workers_.offer(to.second, gap);
    case SubscriberKind::client:
      return clients_.offer(to.second, std::move(gap));
  }
}

// -- peers and time

void Topics::on_left(NodeId peer) {
  sender_.on_left(peer);
  take({peer}, PendingPublications::Left());
}

void Topics::purge() {
  sender_.purge();
  workers_.purge();
  history_.backlog().purge(ctx_.now);
  for (const auto publisher : receiver_.purge()) history_.forget(publisher);
}

void Topics::tick() {
  receiver_.tick();
  workers_.tick();
  clients_.tick();
  subscriptions_.tick();
  copies_.tick();
  meter_.tick();
}

Time Topics::next_deadline() const {
  return std::min({receiver_.next_deadline(), workers_.next_deadline(), clients_.next_deadline(),
                   meter_.next_deadline(), subscriptions_.next_deadline(), copies_.next_deadline()});
}

}  // namespace processhub::protocol
