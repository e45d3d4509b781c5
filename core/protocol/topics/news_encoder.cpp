#include "core/protocol/topics/news_encoder.hpp"

#include <memory>
#include <string_view>

#include "core/protocol/wire/note_text.hpp"

namespace processhub::protocol {

namespace {

constexpr std::size_t kFieldsOfNews = 8;

/// A short body is quicker to copy along with the other fields.
bool keeps_body_apart(const TopicMessage& publication) {
  constexpr std::size_t kShortBody = 256;
  return publication.body.size() > kShortBody &&
         publication.topic.size() + publication.message.size() < kFrameTarget / 4;
}

}  // namespace

FeedPart NewsEncoder::news(const TopicLog::Item& publication, NodeId publisher, std::uint64_t missed) {
  const auto& item = *publication;
  if (const Key key{item.publisher, item.reliable, item.order, publisher, missed}; key != encoded_) {
    encoded_ = key;
    bytes_.clear();
    Writer writer(bytes_);
    writer.array(kFieldsOfNews);
    writer.text(item.topic);
    writer.text(item.message);
    writer.text_head(item.body.size());
    body_at_ = keeps_body_apart(item) ? bytes_.size() : 0;
    if (body_at_ == 0) writer.raw(item.body);
    writer.uint(item.number);
    writer.uint(item.order);
    writer.boolean(item.reliable);
    writer.node(publisher);
    writer.uint(missed);
  }
  if (body_at_ == 0) return {bytes_};
  const std::string_view bytes = bytes_;
  FeedPart part{bytes.substr(0, body_at_), item.body, bytes.substr(body_at_)};
  if (kPartHeaderSize + part.size() > kFrameTarget) part.owner = {publication, &item.body};
  return part;
}

FeedPart NewsEncoder::gap(const TopicGap& gap) {
  return replay({.first = gap.reliable && gap.upto != 0 ? gap.upto + 1 : 0, .lost = {gap}});
}

FeedPart NewsEncoder::replay(const TopicReplay& replay) {
  encoded_ = {};
  bytes_ = encode_body(replay);
  return {bytes_};
}

}  // namespace processhub::protocol
