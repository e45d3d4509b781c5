#include "transport/gateway/event_stream.hpp"

#include <algorithm>

namespace processhub::gateway {

/// A page that creates a new EventSource cannot set the header. Once it reconnects, the header is newer,
/// and so is the parameter that polyfills send in its place.
EventStream::EventStream(ExchangePtr exchange) : exchange_(std::move(exchange)) {
  exchange_->write("retry: 1000\n\n");
  auto last = exchange_->connection.header("Last-Event-ID");
  for (const char* name : {"lastEventId", "last_event_id"})
    if (last.empty()) last = exchange_->connection.parameter(name);
  if (last.empty()) return;
  if (auto id = EventId::parse(last))
    reader = protocol::TopicReader(std::move(*id));
  else
    missed_ = 1;
}

std::string EventStream::event(std::string_view data, std::string_view id) {
  return std::string("data: ").append(data).append("\nid: ").append(id).append("\n\n");
}

/// The event `missed` has only a number. For an inexact loss that is its upper bound, or 1.
void EventStream::add_loss(const Missed& loss) {
  early_losses_ += std::max<std::uint64_t>(loss.count, 1);
  report_missed();
}

/// The next id has to pass the loss, or a reader that resumes would get the report again.
void EventStream::report_missed() {
  if (!reader.is_catching_up()) missed_ += std::exchange(early_losses_, 0);
  if (missed_ != 0 && write({})) needs_id = true;
}

bool EventStream::write(std::string_view events, bool exceeds_limit) {
  const auto written =
      missed_ == 0
          ? exchange_->write(events, exceeds_limit)
          : exchange_->write("event: missed\ndata: " + std::to_string(missed_) + "\n\n" + std::string(events),
                             exceeds_limit);
  has_ended_ = written == Exchange::Written::reader_is_gone;
  if (written == Exchange::Written::yes) missed_ = 0;
  return written == Exchange::Written::yes;
}

void EventStream::write_id(std::string_view id) {
  if (write("event: position\n" + event("{}", id), is_last_id)) needs_id = false;
}

/// Each publication and position ends with an id.
std::size_t EventStream::count_unread() const {
  return exchange_->count_unread("\nid: ") - exchange_->count_unread("event: position\n");
}

void EventStream::end() {
  has_ended_ = true;
  exchange_->end_stream();
}

}  // namespace processhub::gateway
