#include "transport/gateway/event_stream.hpp"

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

bool EventStream::write(std::string_view events) {
  const auto written = missed_ == 0 ? exchange_->write(events)
                                    : exchange_->write("event: missed\ndata: " + std::to_string(missed_) +
                                                       "\n\n" + std::string(events));
  has_ended_ = written == Exchange::Written::reader_is_gone;
  if (written == Exchange::Written::yes) missed_ = 0;
  return written == Exchange::Written::yes;
}

void EventStream::write_id(std::string_view id) {
  if (write("event: position\n" + event("{}", id))) needs_id = false;
}

void EventStream::end() {
  has_ended_ = true;
  exchange_->end_stream();
}

}  // namespace processhub::gateway
