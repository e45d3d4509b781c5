#include "transport/gateway/topic_feeds.hpp"

#include "core/api/schemas.hpp"
#include "core/base/hex.hpp"
#include "transport/gateway/problems.hpp"

namespace processhub::gateway {

namespace {

std::string event_data(const TopicMessage& publication, const WorkerTypes& types) {
  Json event{{"topic", publication.topic}, {"message", publication.message}};
  if (auto body = json_to_show(publication.body)) {
    if (const auto shape = shape_of_publication(publication.message, types)) add_names(*body, shape);
    event["body"] = std::move(*body);
  } else {
    std::string hex;
    append_hex(hex, publication.body);
    event["body_hex"] = std::move(hex);
  }
  return json_line(event);
}

}  // namespace

void TopicFeeds::Readers::write(const std::string& data, std::uint64_t missed) {
  using Written = Exchange::Written;
  const auto event = data.empty() ? ":\n\n" : "data: " + data + "\n\n";
  const LockGuard lock(mutex);
  for (auto& reader : all) {
    reader.missed += missed;
    if (reader.missed != 0 && reader.exchange->write("event: missed\ndata: " + std::to_string(reader.missed) +
                                                     "\n\n") == Written::yes)
      reader.missed = 0;
    const auto written = reader.missed == 0 ? reader.exchange->write(event) : reader.exchange->write({});
    if (written == Written::reader_is_gone) reader.exchange = nullptr;
    if (!data.empty() && (written == Written::reader_is_behind || reader.missed != 0)) ++reader.missed;
  }
  std::erase_if(all, [](const Reader& reader) { return !reader.exchange; });
}

void TopicFeeds::add(const std::string& pattern, const ExchangePtr& exchange) {
  const LockGuard lock(mutex_);
  auto found = feeds_.find(pattern);
  if (found == feeds_.end()) {
    const auto readers = std::make_shared<Readers>();
    const auto begun = hub_.begin_subscribe(
        pattern, [readers, &types = *hub_.worker_types()](const TopicMessage& publication) {
          readers->write(event_data(publication, types), publication.missed);
        });
    if (!begun) return exchange->respond(problem(begun.error()));
    found = feeds_.emplace(pattern, Feed{*begun, readers}).first;
  }
  exchange->write("retry: 1000\n\n");
  {
    auto& readers = *found->second.readers;
    const LockGuard of_readers(readers.mutex);
    readers.all.push_back({exchange});
  }
  found->second.subscription.in_place.then([exchange](const Result<void>&) {
    exchange->respond(
        {.type = "text/event-stream", .headers = {{"X-Accel-Buffering", "no"}}, .is_stream = true});
  });
}

void TopicFeeds::send_heartbeats() {
  const LockGuard lock(mutex_);
  std::erase_if(feeds_, [this](const auto& one) {
    auto& readers = *one.second.readers;
    readers.write({}, 0);
    const LockGuard of_readers(readers.mutex);
    if (readers.all.empty()) hub_.unsubscribe(one.second.subscription.id);
    return readers.all.empty();
  });
}

void TopicFeeds::end_if(const std::function<bool(const Exchange&)>& condition) {
  const LockGuard lock(mutex_);
  for (const auto& [pattern, feed] : feeds_) {
    auto& readers = *feed.readers;
    const LockGuard of_readers(readers.mutex);
    std::erase_if(readers.all, [&](const Reader& reader) {
      const bool ends = condition(*reader.exchange);
      if (ends) reader.exchange->end_stream();
      return ends;
    });
  }
}

void TopicFeeds::end_all() {
  const LockGuard lock(mutex_);
  for (const auto& [pattern, feed] : std::exchange(feeds_, {})) {
    hub_.unsubscribe(feed.subscription.id);
    auto& readers = *feed.readers;
    const LockGuard of_readers(readers.mutex);
    for (const auto& reader : readers.all) reader.exchange->end_stream();
  }
}

std::size_t TopicFeeds::streams() const {
  std::size_t count = 0;
  const LockGuard lock(mutex_);
  for (const auto& [pattern, feed] : feeds_) {
    auto& readers = *feed.readers;
    const LockGuard of_readers(readers.mutex);
    count += readers.all.size();
  }
  return count;
}

}  // namespace processhub::gateway
