#include "core/protocol/topics/topics.hpp"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {

constexpr std::size_t kMaxEarly = 10'000;   // that wait for one before them
constexpr std::size_t kMaxNames = 100'000;  // topics that are counted
constexpr Duration kAskForMissed = std::chrono::milliseconds(200);
constexpr Duration kFirstMark = std::chrono::milliseconds(50);
constexpr Duration kLastMark = std::chrono::seconds(5);

}  // namespace

// -- from here

void Topics::on(event::PublishTopic&& e) {
  if (auto done = publish(std::move(e)); !done)
    ctx_.log(LogPart::clients, LogLevel::warn, done.error().message);
}

Result<void> Topics::publish(event::PublishTopic&& e) {
  if (auto good = check_publication(e.topic, e.message, e.body); !good) return good;
  if (numbers_.size() >= kMaxNames) numbers_.clear();  // they begin anew
  TopicNews news;
  news.number = ++numbers_[{e.reliable, e.topic}];
  news.topic = std::move(e.topic);
  news.message = std::move(e.message);
  news.body = std::move(e.body);
  news.reliable = e.reliable;
  news.order = e.reliable ? ++reliable_ : ++lossy_;
  publications_.publish(news);
  // The last one may be lost, and nobody would notice: marks follow, ever more rarely.
  if (news.reliable) mark_wait_ = kFirstMark;
  if (news.reliable) mark_due_ = ctx_.now + mark_wait_;
  deliver(ctx_.self(), nullptr, std::move(news));
  return {};
}

void Topics::on(const event::UnsubscribeTopic& e) {
  if (e.pattern.empty()) return tree_.remove_all({e.kind, e.key});
  tree_.remove({e.kind, e.key}, e.pattern);
}

// -- from others

void Topics::on(NodeId from, TopicNews&& news) {
  auto& stream = streams_[from];
  if (news.reliable) return take_reliable(from, stream, std::move(news));
  if (news.order <= stream.lossy) return;  // overtaken: it counts as missed
  stream.lossy = news.order;
  deliver(from, &stream, std::move(news));
}

void Topics::take_reliable(NodeId from, Stream& stream, TopicNews&& news) {
  stream.known = std::max(stream.known, news.order);
  if (news.order <= stream.taken) return;
  if (news.order == stream.taken + 1) {
    stream.taken = news.order;
    deliver(from, &stream, std::move(news));
  } else if (stream.early.size() < kMaxEarly && stream.early_bytes < TopicLog::kMostBytes) {
    keep_early(stream, std::move(news));
  }
  take_early(from, stream);
  look_for_gap(from, stream);
}

void Topics::keep_early(Stream& stream, TopicNews&& news) {
  const auto size = size_of(news);
  if (stream.early.emplace(news.order, std::move(news)).second) stream.early_bytes += size;
}

void Topics::take_early(NodeId from, Stream& stream) {
  auto& early = stream.early;
  while (!early.empty() && early.begin()->first <= stream.taken + 1) {
    auto news = std::move(early.begin()->second);
    early.erase(early.begin());
    stream.early_bytes -= size_of(news);
    if (news.order <= stream.taken) continue;
    stream.taken = news.order;
    deliver(from, &stream, std::move(news));
  }
}

/// Asked again as long as there is one.
void Topics::look_for_gap(NodeId from, Stream& stream) {
  if (stream.taken >= stream.known) {
    stream.ask_due = kNever;
  } else if (stream.ask_due == kNever || ctx_.now >= stream.ask_due) {
    links_.send(from, Lane::control, TopicAsk{stream.taken + 1});
    stream.ask_due = ctx_.now + kAskForMissed;
  }
}

void Topics::on(NodeId from, const TopicMark& mark) {
  auto& stream = streams_[from];
  stream.known = std::max(stream.known, mark.order);
  look_for_gap(from, stream);
}

void Topics::on(NodeId from, const TopicAsk& ask) {
  const auto kept = own_.first(ctx_.self(), reliable_ + 1);
  const auto since = since_.contains(from) ? since_.at(from) + 1 : 1;
  TopicReplay replay;
  replay.first = std::max({ask.from, kept, since});
  replay.before_your_time = replay.first == since && since > ask.from;
  std::size_t bytes = 0;
  own_.after(ctx_.self(), replay.first - 1, [&](const auto& item) {
    replay.news.push_back(item->news());
    bytes += size_of(replay.news.back());
    return bytes < kReplayBytes;
  });
  links_.send(from, Lane::data, replay, Sending::in_flow(0));
}

void Topics::on(NodeId from, TopicReplay&& replay) {
  auto& stream = streams_[from];
  if (replay.first > stream.taken + 1) {
    if (!replay.before_your_time) ctx_.stats.topics_missed += replay.first - stream.taken - 1;
    stream.taken = replay.first - 1;
    stream.known = std::max(stream.known, stream.taken);
  }
  stream.ask_due = kNever;  // what is missing now is to be asked for at once
  for (auto& news : replay.news) {
    if (news.order > stream.taken) keep_early(stream, std::move(news));
  }
  take_early(from, stream);
  look_for_gap(from, stream);
}

/// A newcomer gets what is published from now on; one whose session only broke, what it lacks.
void Topics::on_session_up(NodeId peer) {
  since_.try_emplace(peer, reliable_);
  backlog_.on_session_up(peer, ctx_.now);
  tell_mark(peer);
}

void Topics::tell_mark(NodeId peer) {
  if (reliable_ > 0) links_.send(peer, Lane::control, TopicMark{reliable_});
}

bool Topics::has_all_of(NodeId peer) const {
  const auto stream = streams_.find(peer);
  return stream == streams_.end() || stream->second.taken >= stream->second.known;
}

/// What was published there may still be waited for by a worker that moves.
void Topics::on_left(NodeId peer) {
  since_.erase(peer);
  backlog_.on_left(peer);
  const auto found = streams_.find(peer);
  if (found == streams_.end()) return;
  auto& stream = found->second;
  for (auto& [order, news] : std::exchange(stream.early, {})) {
    stream.taken = order;
    deliver(peer, &stream, std::move(news));
  }
  stream.early_bytes = 0;
  stream.known = stream.taken;
  stream.ask_due = kNever;
}

void Topics::forget(NodeId peer) {
  if (const auto stream = streams_.find(peer); stream != streams_.end()) stream->second.over = true;
}

void Topics::tick() {
  for (auto& [from, stream] : streams_)
    if (ctx_.now >= stream.ask_due) look_for_gap(from, stream);
  look_at_listeners();
  catch_up();
  meter_.tick();
  if (ctx_.now < mark_due_) return;
  publications_.publish(TopicMark{reliable_});
  mark_wait_ = std::min(mark_wait_ * 2, kLastMark);
  mark_due_ = ctx_.now + mark_wait_;
}

Time Topics::next_deadline() const {
  if (has_places_to_tell() || !catch_ups_.empty()) return Time::zero();
  auto due = unplaced_.empty() ? mark_due_ : std::min(mark_due_, unplaced_.begin()->first);
  if (awaits_places()) due = std::min(due, parted_unplaced_.begin()->first);
  for (const auto& [from, stream] : streams_) due = std::min(due, stream.ask_due);
  return std::min(due, meter_.next_deadline());
}

// -- to those who want it

/// How many were lost right before this one.
std::uint64_t Topics::missed_before(Stream& stream, const TopicNews& news, bool wanted) {
  const Name name{news.reliable, news.topic};
  if (!wanted && !news.reliable) {  // nobody counts them: whoever subscribes next has missed nothing
    stream.numbers.erase(name);
    return 0;
  }
  if (stream.numbers.size() >= kMaxNames) stream.numbers.clear();
  const auto last = std::exchange(stream.numbers[name], news.number);
  const auto missed = last != 0 && news.number > last + 1 ? news.number - last - 1 : 0;
  ctx_.stats.topics_missed += news.reliable ? 0 : missed;
  return missed;
}

void Topics::deliver(NodeId publisher, Stream* stream, TopicNews&& news) {
  if (stream != nullptr) stream->last_came = ctx_.now;
  if (!news.reliable) note_lossy(publisher, news);
  const auto wanted_by = tree_.match(news.topic);
  if (wanted_by.empty() && !news.reliable && (stream == nullptr || stream->numbers.empty())) return;
  const auto missed = stream != nullptr ? missed_before(*stream, news, !wanted_by.empty()) : 0;
  if (wanted_by.empty() && !news.reliable) return;
  const auto told = NumberedTopic::of(std::move(news), publisher, ctx_.now);
  told->missed = missed;
  told->arrival = ++arrivals_;
  if (told->reliable) (stream != nullptr ? others_ : own_).add(told);
  for (const auto& subscriber : wanted_by) hand_out(subscriber, told);
}

void Topics::hand_out(const Subscriber& to, const std::shared_ptr<const NumberedTopic>& told) {
  switch (to.first) {
    case SubscriberKind::program:
      return ctx_.emit(effect::TopicDelivery{to.second, told});
    case SubscriberKind::worker:
      return hand_to_worker(to.second, told);
    case SubscriberKind::client:
      if (told->reliable && catch_ups_.contains(to.second)) return;  // it waits in the log
      return send_to_client(to.second, *told);
  }
}

// The part of Topics that serves clients: their verbs, and what they are owed after a change of nodes.

namespace {
constexpr std::ptrdiff_t kMaxPatterns = 1'000;  // of one client
constexpr std::size_t kCatchUpSlice = 8'192;    // messages of the logs that one turn looks at
}  // namespace

bool Topics::on_client(std::uint64_t client, AdminRequest& request) {
  const bool subscribe = request.verb == "subscribe";
  if (!subscribe && request.verb != "publish") return false;
  const auto done = subscribe ? on_client_subscribe(client, request) : on_client_publish(client, request);
  auto reply = reply_to(request, done);
  if (subscribe && done) reply.body = encode_named(Subscribed{true});
  links_.clients().send(client, reply);
  return true;
}

Result<void> Topics::on_client_subscribe(std::uint64_t client, AdminRequest& request) {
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

Result<void> Topics::on_client_publish(std::uint64_t client, AdminRequest& request) {
  auto args = decode<PublishArgs>(request.args);
  if (!args) return args.error();
  if (auto may = links_.clients().authorize(client, MessageVerb::publish, args->topic, args->message); !may)
    return may;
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
