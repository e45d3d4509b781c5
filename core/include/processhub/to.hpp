// To: which instance of a child a message is for. A child has several under replication only.
#pragma once

#include <cstdint>
#include <string_view>
#include <vector>

#include "processhub/detail/api_level.hpp"
#include "processhub/ids.hpp"
#include "processhub/result.hpp"
#include "processhub/short_text.hpp"

namespace processhub {

/// A plain value, which holds a copy of the name that it was given.
class To {
 public:
  enum class Which : std::uint8_t { active, any, node, all };

  /// The active instance.
  constexpr To() = default;
  /// The one on this node if there is one, else the active one. It may be passive, and a little behind.
  static const To any;
  /// Every instance, passive ones too; for casts and broadcasts (call_all asks all).
  static const To all;
  /// The one on the node of this name; an error if it has none.
  static constexpr To node(std::string_view name) { return To(Which::node, name); }

  constexpr Which which() const { return which_; }
  constexpr std::string_view name() const PROCESSHUB_LIFETIMEBOUND { return name_; }

 private:
  constexpr explicit To(Which which, std::string_view name = {}) : which_(which), name_(name) {}

  Which which_ = Which::active;
  ShortText name_{};
};

inline constexpr To To::any{Which::any};
inline constexpr To To::all{Which::all};

/// What one instance of a child answered.
template <class R>
struct InstanceAnswer {
  NodeId node{};
  Result<R> answer;
};
template <class R>
using InstanceAnswers = std::vector<InstanceAnswer<R>>;

namespace detail {
/// If this is inlined, g++ 12 falsely warns at -O2 that the absent value is uninitialized.
template <class R>
[[gnu::noinline]] InstanceAnswer<R> unasked(NodeId node) {
  return {node, Error{ErrorCode::unknown, "the request has not been made yet"}};
}
}  // namespace detail

}  // namespace processhub
