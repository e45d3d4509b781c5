// The part of ClientCore that publishes and subscribes, and passes on publications and losses.
#include <algorithm>
#include <utility>

#include "core/protocol/clients/client_core.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {

/// A subscription as the oldest nodes take it: they refuse fields that they do not know.
struct OnlyPatterns {
  std::vector<std::string> patterns{};
  PROCESSHUB_FIELDS(patterns)
};

}  // namespace

/// A node that was left behind lacks the new patterns: what it tells would pass over their messages.
bool ClientCore::subscribe(LinkId id, std::uint64_t number) {
  subscribes_ = true;
  for (auto& [other, link] : links_) link.tells_topics = other == id;
  const auto args = port_.subscriptions(told_.knows_all(id, number));
  heard_.want(args, now_);
  auto wish = args.change ? encode(args) : encode(OnlyPatterns{args.patterns});
  const bool sent = links_.at(id).session.request({number, "subscribe", std::move(wish)});
  if (!sent) told_.forget();
  return sent;
}

void ClientCore::subscribe_at_gateway() {
  subscribing_ = 0;
  if (gateway_ == 0) return;
  const auto all = port_.subscriptions(false);
  heard_.move_to(links_.at(gateway_).session.reports_losses());
  heard_.want(all, now_);
  if (all.patterns.empty()) return;
  subscribing_ = ++last_number_;
  told_.forget();
  told_.knows_all(gateway_, subscribing_);
  auto& link = links_.at(gateway_);
  link.tells_topics = true;
  link.session.request({subscribing_, "subscribe", encode(heard_.resume(link.greeted))});
}

void ClientCore::send_publications() {
  if (publications_.waiting() == 0 || !usable(gateway_)) return;
  auto& link = links_.at(gateway_);
  if (publications_.send(now_, gateway_, link.session, last_number_)) link.one_way = true;
}

void ClientCore::take_news(Link& link) {
  while (auto next = link.session.take_news()) {
    if (!link.tells_topics) continue;
    if (const auto* gap = get_if<TopicGap>(&*next)) {
      for (const auto& loss : heard_.take(*gap)) port_.on_missed(loss);
      continue;
    }
    auto& news = get<TopicNews>(*next);
    const auto unreported = heard_.take(news, now_);
    if (!unreported) continue;
    if (*unreported > 0 && !link.session.reports_losses())
      port_.on_missed({news.topic, news.publisher, *unreported, news.reliable, true});
    port_.on_news(std::move(news));
  }
}

bool ClientCore::send_drops(std::uint64_t count) {
  const auto link = std::ranges::find_if(links_, [this](const auto& one) {
    return open_session(one.first) && one.second.session.reports_losses();
  });
  if (link == links_.end()) return false;
  if (!link->second.session.request({++last_number_, "missed", encode(MissedArgs{count})})) return false;
  flush();
  return true;
}

}  // namespace processhub::protocol
