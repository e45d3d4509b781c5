// Views: a row of JSON that a durable worker saves with its state, and the queries that read those rows.
// Plain values; any thread.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>
#include <vector>

#include "processhub/detail/answer.hpp"
#include "processhub/export.hpp"
#include "processhub/payload.hpp"

namespace processhub {

inline constexpr std::size_t kMaxViewBytes = 16U << 10;  ///< as JSON
inline constexpr std::uint32_t kMaxFindLimit = 1'000;

/// A condition on a top-level field of a view. The value is a text, number, bool or enum, or nullptr for an
/// empty optional. A text is converted to the type of the field, so it can also name an enum value.
struct PROCESSHUB_API FieldEquals {
  FieldEquals() = default;
  template <class T>
  FieldEquals(std::string name, const T& wanted) : field(std::move(name)) {
    if constexpr (std::is_same_v<T, bool>)
      value = wanted ? "true" : "false";
    else if constexpr (std::is_enum_v<T>)
      value = std::to_string(static_cast<std::underlying_type_t<T>>(wanted));
    else if constexpr (std::is_integral_v<T>)
      value = std::to_string(wanted);
    else if constexpr (std::is_floating_point_v<T>)
      value = text_of(wanted);
    else if constexpr (!std::is_null_pointer_v<T>)
      value = wanted;
  }

  std::string field{};
  std::optional<std::string> value{};  ///< none: null
  PROCESSHUB_FIELDS(field, value)

 private:
  static std::string text_of(double number);
  static std::string text_of(float number);
};

struct FindOptions {
  std::vector<FieldEquals> equal{};  ///< all of them must hold; up to 16
  std::string after{};               ///< only higher ids: ViewPage::next of the previous page
  std::uint32_t limit = 100;         ///< 1 to kMaxFindLimit
  std::chrono::milliseconds timeout{5'000};
};

/// The default for V in find<V>(): only the ids are read.
struct NoView {};

template <class V = NoView>
struct ViewRow {
  std::string id{};
  V view{};
  PROCESSHUB_FIELDS(id, view)
};
template <>
struct ViewRow<NoView> {
  std::string id{};
  PROCESSHUB_FIELDS(id)
};

template <class V = NoView>
struct ViewPage {
  std::vector<ViewRow<V>> rows{};  ///< sorted by id
  std::string next{};              ///< empty: this is the last page
  PROCESSHUB_FIELDS(rows, next)
};

namespace detail {

/// A query travels as a call, which a node answers itself.
struct FindCall {
  std::string id{};
  std::string_view message{};
  Bytes body{};
};
PROCESSHUB_API FindCall find_call(std::string_view type, const FindOptions& options, bool with_views);

template <class V>
FindCall find_call_for(std::string_view type, const FindOptions& options) {
  return detail::find_call(type, options, !std::is_same_v<V, NoView>);
}

/// A row may come from an older or a newer class, so unknown fields are skipped.
template <class V>
Result<ViewPage<V>> decode_page(const Result<Bytes>& answer) {
  if (!answer) return answer.error();
  const ReadsState any_version;
  auto page = detail::decode_owned<ViewPage<V>>(*answer);
  if (page) return page;
  return {ErrorCode::invalid, "find: a row does not fit the view's type (" + page.error().message +
                                  "); after a change of the type, run `hubctl views rebuild`"};
}

}  // namespace detail
}  // namespace processhub
