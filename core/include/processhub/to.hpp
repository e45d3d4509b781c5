// To: which instance of a child a message is for. A child has several under replication only.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <vector>

#include "processhub/detail/lifetime_bound.hpp"
#include "processhub/ids.hpp"
#include "processhub/result.hpp"

namespace processhub {

/// Trivially copyable: it refers to the name it was given.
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
  static constexpr To node(std::string_view name PROCESSHUB_LIFETIMEBOUND) { return To(Which::node, name); }
  template <class Text>
  requires std::is_same_v<std::remove_const_t<Text>, std::string>
  static To node(Text&&) = delete;  // the name would dangle: keep it in a variable

  constexpr Which which() const { return which_; }
  constexpr std::string_view name() const { return name_; }

 private:
  constexpr explicit To(Which which, std::string_view name = {}) : which_(which), name_(name) {}

  Which which_ = Which::active;
  std::string_view name_{};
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

}  // namespace processhub
