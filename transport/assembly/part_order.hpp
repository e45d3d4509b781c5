// The order of the requests of a Client that are too large for one message: the pages of a list, and the
// parts of a start or stop.
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "core/runtime/admin/admin_json.hpp"

namespace processhub::assembly {

/// Lists of children, however many there are, come in pages by id: how long each is, and where the next one
/// begins.
class PageOrder {
 public:
  /// `list`: the arguments of the verb `list`, `tag` or `dump`.
  explicit PageOrder(Json list)
      : list_(std::move(list)), largest_(list_.contains("specs") ? kFirst : kMost) {}

  const Json& next() {
    if (!whole()) list_["limit"] = size_;
    return list_;
  }
  /// What a node said no to may be asked in another way: their metadata were so large that the answer would
  /// be too long, or the node is of a version that knows no pages and gives all at once.
  bool ask_otherwise(ErrorCode refused) {
    if (refused == ErrorCode::overloaded && !whole() && size_ > 1) {
      largest_ = size_ = std::max<std::size_t>(size_ / 8, 1);
      return true;
    }
    if (refused != ErrorCode::invalid || whole()) return false;
    after_ = list_.value("after", "");
    list_.erase("after");
    list_.erase("limit");
    return true;
  }
  /// A page came. False: it was the last.
  bool go_on(std::size_t children, const std::string& last) {
    if (whole() || children < size_) return false;
    list_["after"] = last;
    size_ = std::min(size_ * 8, largest_);
    return true;
  }
  /// It was in an earlier page, and came again because all come at once.
  bool had(const std::string& id) const { return whole() && id <= *after_; }

 private:
  bool whole() const { return after_.has_value(); }

  static constexpr std::size_t kFirst = 1'000;  // comes at once
  static constexpr std::size_t kMost = 10'000;  // no answer holds up a node's loop

  Json list_;
  std::size_t size_ = kFirst;
  std::size_t largest_;  ///< with its spec a child takes some KB, in the node and here
  /// What had come before all were asked for at once; none: they come in pages.
  std::optional<std::string> after_{};
};

/// ROLLS_WITH_0_5: such a node has no verb `erase`, and its `stop` erases.
inline bool lacks_erase(std::string_view refusal) { return refusal.contains("there is no verb 'erase'"); }

/// Gives specs one by one, then nothing. A copy goes on by itself from the same place.
using NextSpec = std::function<std::optional<Json>()>;

class PartOrder {
 public:
  /// `arguments`: of the verb, with the time for all parts; those of a start without its `specs`. `most`:
  /// children in a part. A start that is rolled back if one fails, and a stop by ids, are one part.
  PartOrder(Json arguments, NextSpec specs, std::size_t most);

  /// The arguments of the next part, as msgpack.
  Bytes next();
  /// The time that it gives the node.
  std::chrono::milliseconds time_left() const;
  /// A part was answered, that of a stop perhaps with "after". False: it was the last.
  bool go_on(const std::string& after);

 private:
  Bytes next_specs();

  Json arguments_;
  NextSpec specs_;
  std::size_t most_;
  std::optional<Json> ahead_;  ///< the first spec of the next part
  std::chrono::steady_clock::time_point deadline_;
};

}  // namespace processhub::assembly
