#include "core/protocol/topics/shared_backlogs.hpp"

#include <span>
#include <utility>

namespace processhub::protocol {

TopicNews news_of_backlog(const NumberedTopic& publication) {
  auto news = publication.news();
  news.publisher = publication.publisher;
  news.missed = publication.missed;
  return news;
}

std::size_t BacklogEncoder::add(const NumberedTopic& publication, TopicPlace& part) {
  const auto [entry, is_new] = numbers_.try_emplace(key_of(publication), numbers_.size());
  if (is_new) part.earlier.push_back(news_of_backlog(publication));
  const bool continues =
      !part.runs.empty() && part.runs.back().first + part.runs.back().count == entry->second;
  if (!continues) part.runs.push_back({entry->second, 0});
  ++part.runs.back().count;
  return (is_new ? TopicLog::size_of(publication) : 0) + (continues ? 0 : 2 * sizeof(TopicRun));
}

void BacklogDecoder::take(TopicPlace&& part, Time now, std::vector<TopicLog::Item>& backlog) {
  const bool is_shared = !part.runs.empty();  // ROLLS_WITH_0_5: such a node has no table
  if (is_shared && part.table_size == 0) table_ = {};
  if (is_shared && part.table_size != table_.size()) return;
  for (auto& news : part.earlier) {
    const auto publisher = news.publisher;
    (is_shared ? table_ : backlog).push_back(NumberedTopic::of(std::move(news), publisher, now));
  }
  for (const auto& [first, count] : part.runs)
    if (first <= table_.size() && count <= table_.size() - first)
      backlog.append_range(std::span(table_).subspan(first, count));
}

}  // namespace processhub::protocol
