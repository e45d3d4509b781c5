// The two ends of a table of publications between two nodes. Moving workers mostly wait for the same
// publications, so each crosses the link once, and is one object at the receiver again. They do no I/O. Loop
// thread.
#pragma once

#include <cstddef>
#include <cstdint>
#include <tuple>
#include <vector>

#include "core/base/containers.hpp"
#include "core/protocol/topics/topic_log.hpp"

namespace processhub::protocol {

/// With its publisher, and the losses that it repeats.
TopicNews news_of_backlog(const NumberedTopic& publication);

class BacklogEncoder {
 public:
  /// Begins the next part. The receiver must get all parts in order, until the next clear().
  void begin(TopicPlace& part) const { part.table_size = numbers_.size(); }
  /// Returns about how many bytes it has added.
  std::size_t add(const NumberedTopic& publication, TopicPlace& part);
  bool has(const NumberedTopic& publication) const { return numbers_.contains(key_of(publication)); }
  void clear() { numbers_ = {}; }

 private:
  /// The publisher's hash, the order, the kind and `missed`.
  using Key = std::tuple<std::uint64_t, std::uint64_t, bool, std::uint64_t>;
  static Key key_of(const NumberedTopic& one) {
    return {one.publisher.hash(), one.order, one.reliable, one.missed};
  }

  HashMap<Key, std::uint64_t> numbers_{};
};

class BacklogDecoder {
 public:
  /// Appends the publications of the part. It leaves out those that it lacks, so their count shows the loss.
  void take(TopicPlace&& part, Time now, std::vector<TopicLog::Item>& backlog);

 private:
  std::vector<TopicLog::Item> table_{};
};

}  // namespace processhub::protocol
