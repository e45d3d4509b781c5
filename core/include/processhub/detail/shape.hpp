// Shape: a description of a message's type that can be read at run time. Schemas and the names of fields and
// enum values in JSON come from it.
#pragma once

#include <algorithm>
#include <array>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <memory>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>

#include "processhub/detail/contents.hpp"
#include "processhub/export.hpp"

namespace processhub::detail {

/// `enum Kind { a, b }` does not say which numbers it can hold; it may have MSGPACK_ADD_ENUM.
template <class T>
concept NumberedEnum = std::is_enum_v<T> && requires {
  T{0};
};

template <class F>
inline constexpr bool kIsRemoved = false;
template <class F>
inline constexpr bool kIsRemoved<Removed<F>> = true;

/// Empty if no enumerator has this value: compilers then print a cast, such as "(Kind)5".
template <class T, T kValue>
constexpr std::string_view enumerator_name() {
  std::string_view text = __PRETTY_FUNCTION__;
  text.remove_prefix(text.rfind("kValue = ") + 9);
  text = text.substr(0, text.find_first_of(";]"));
  text.remove_prefix(text.find_last_of(":)") + 1);
  const bool is_name = !text.empty() && static_cast<unsigned char>(text[0]) >= 'A';
  return is_name ? text : std::string_view();
}

/// The names of the values 0 to 127, by value.
template <NumberedEnum T>
inline constexpr auto kEnumNames = []<std::size_t... kNumber>(std::index_sequence<kNumber...>) {
  return std::array{enumerator_name<T, static_cast<T>(kNumber)>()...};
}
(std::make_index_sequence<std::is_same_v<std::underlying_type_t<T>, bool> ? 2 : 128>());

/// Throws std::invalid_argument, which lists the names.
PROCESSHUB_API std::size_t enum_value_named(std::string_view name, std::span<const std::string_view> names);

/// For each entry of T::ph_renamed, its `was` and then its `is`.
template <class T>
inline constexpr auto kRenames = [] {
  if constexpr (requires { T::ph_renamed; }) {
    std::array<std::string_view, 2 * std::size(T::ph_renamed)> names{};
    auto next = names.begin();
    for (const Renamed& field : T::ph_renamed) {
      *next++ = field.was;
      *next++ = field.is;
    }
    return names;
  } else {
    return std::span<const std::string_view>();
  }
}();

/// Gets the value that a field has in a default-constructed record, if it is a simple one.
class DefaultValues {
 public:
  virtual ~DefaultValues() = default;
  virtual void flag(std::size_t field, bool value) = 0;
  virtual void integer(std::size_t field, std::int64_t value) = 0;
  virtual void natural(std::size_t field, std::uint64_t value) = 0;
  virtual void number(std::size_t field, double value) = 0;
  virtual void text(std::size_t field, std::string_view value) = 0;
  /// A container without elements, or an optional without a value.
  virtual void empty(std::size_t field) = 0;
};

template <class F>
void report_default(DefaultValues& to, std::size_t at, const F& value) {
  if constexpr (HasCodec<F> || HasFields<F>) {
    return;
  } else if constexpr (std::is_same_v<F, bool>) {
    to.flag(at, value);
  } else if constexpr (std::is_floating_point_v<F>) {
    to.number(at, static_cast<double>(value));
  } else if constexpr (std::is_enum_v<F> || (std::is_integral_v<F> && std::is_signed_v<F>)) {
    to.integer(at, static_cast<std::int64_t>(value));
  } else if constexpr (std::is_integral_v<F>) {
    to.natural(at, static_cast<std::uint64_t>(value));
  } else if constexpr (kIsStandard<F>) {
    if constexpr (std::is_convertible_v<const F&, std::string_view>)
      to.text(at, value);
    else if constexpr (requires { typename F::clock; })
      detail::report_default(to, at, value.time_since_epoch().count());
    else if constexpr (requires { typename F::period; })
      detail::report_default(to, at, value.count());
    else if constexpr (requires { value.has_value(), *value; })
      value.has_value() ? detail::report_default(to, at, *value) : to.empty(at);
    else if constexpr (requires { value.empty(); })
      value.empty() ? to.empty(at) : void();
  }
}

template <class T>
void report_defaults(DefaultValues& to) {
  if constexpr (std::is_default_constructible_v<T>) {
    const auto record = std::make_unique<T>();  // it may be too large for a stack
    detail::fields_of (*record)([&](const auto&... field) {
      [[maybe_unused]] std::size_t at = 0;
      (detail::report_default(to, at++, field), ...);
    });
  }
}

struct Shape;
/// A function, because a type may contain itself.
using ShapeOf = Shape (*)();

struct Shape {
  enum class Kind : std::uint8_t {
    any,
    nothing,
    removed,
    boolean,
    integer,
    natural,
    number,
    text,
    enumeration,
    list,      ///< of its one part
    optional,  ///< the same
    map,       ///< parts: key and value
    tuple,
    variant,
    record,
  };
  Kind kind = Kind::any;
  std::span<const ShapeOf> parts{};
  std::string_view name{};                    ///< of a record or an enumeration
  std::string_view fields{};                  ///< of a record: "a, b, c"
  std::span<const std::string_view> names{};  ///< of an enumeration: kEnumNames; of a record: kRenames

  // What only the lossless JSON of the gateway tells apart.
  enum class Meaning : std::uint8_t { plain, bytes, duration, time, multimap };
  Meaning meaning = Meaning::plain;
  std::uint8_t width = 0;                      ///< of a number, in bytes
  std::int64_t nanoseconds = 0;                ///< the unit of a duration or time
  void (*defaults)(DefaultValues&) = nullptr;  ///< of a record

  // What a record says about its stored versions.
  std::string_view bare_value{};  ///< ph_bare_value
  std::string_view dropped{};     ///< ph_dropped
  bool is_by_position = false;    ///< ph_by_position
};

template <class T>
Shape with_stored_versions(Shape record) {
  if constexpr (requires { T::ph_bare_value; }) {
    static_assert(detail::has_field(field_names<T>(), T::ph_bare_value),
                  "ph_bare_value must be the name of a field");
    record.bare_value = T::ph_bare_value;
  }
  if constexpr (requires { T::ph_dropped; }) record.dropped = T::ph_dropped;
  if constexpr (requires { T::ph_by_position; }) record.is_by_position = T::ph_by_position;
  return record;
}

template <class T>
Shape shape_of();

template <class... T>
inline constexpr std::array<ShapeOf, sizeof...(T)> kShapes{&shape_of<std::remove_cvref_t<T>>...};

template <class... T>
std::span<const ShapeOf> shapes_of(TypeList<T...> /*types*/) {
  return kShapes<T...>;
}

/// Of a duration or time point. Unless it counts whole nanoseconds, it is just a number.
template <class T>
Shape shape_of_time() {
  auto shape = shape_of<typename T::rep>();
  if constexpr (std::is_integral_v<typename T::rep> && std::nano::den % T::period::den == 0 &&
                T::period::num <= INT64_MAX / std::nano::den) {
    shape.nanoseconds = T::period::num * (std::nano::den / T::period::den);
    if constexpr (!requires { typename T::clock; })
      shape.meaning = Shape::Meaning::duration;
    else if constexpr (std::is_same_v<typename T::clock, std::chrono::system_clock>)
      shape.meaning = Shape::Meaning::time;
  }
  return shape;
}

/// Of a type of the standard library, or a Table.
template <class T>
Shape shape_of_container() {
  using Kind = Shape::Kind;
  if constexpr (requires { typename T::mapped_type; }) {
    constexpr auto name = full_type_name<T>().substr(0, full_type_name<T>().find('<'));
    return {.kind = Kind::map,
            .parts = kShapes<typename T::key_type, typename T::mapped_type>,
            .meaning = name.ends_with("multimap") ? Shape::Meaning::multimap : Shape::Meaning::plain};
  } else if constexpr (IsRange<T>) {
    using Element = typename T::value_type;
    constexpr bool is_bytes = std::is_same_v<Element, char> || std::is_same_v<Element, unsigned char> ||
                              std::is_same_v<Element, std::byte>;
    constexpr bool is_contiguous = requires(T & value) { value.data(); };
    if (is_bytes && is_contiguous) return {.meaning = Shape::Meaning::bytes};
    return is_bytes ? Shape() : Shape{Kind::list, kShapes<Element>};
  } else if constexpr (requires(T & value) { value.valueless_by_exception(); }) {
    return {Kind::variant, detail::shapes_of(ElementsOf<T>())};
  } else if constexpr (IsTuple<T>) {
    return {Kind::tuple, detail::shapes_of(ElementsOf<T>())};
  } else if constexpr (requires(T & value) { *value; }) {
    return {Kind::optional, kShapes<decltype(*std::declval<T&>())>};
  } else if constexpr (requires { typename T::rep; }) {
    return shape_of_time<T>();
  } else {
    return {};
  }
}

template <class T>
Shape shape_of() {
  using Kind = Shape::Kind;
  if constexpr (std::is_void_v<T>) {
    return {Kind::nothing};
  } else if constexpr (HasCodec<T>) {
    if constexpr (requires(const T& value) { processhub::Codec<T>::encode(value); })
      return shape_of<
          std::remove_cvref_t<decltype(processhub::Codec<T>::encode(std::declval<const T&>()))>>();
    else
      return {};
  } else if constexpr (HasFields<T>) {
    return detail::with_stored_versions<T>({.kind = Kind::record,
                                            .parts = detail::shapes_of(FieldTypes<T>()),
                                            .name = raw_type_name<T>(),
                                            .fields = field_names<T>(),
                                            .names = kRenames<T>,
                                            .defaults = &report_defaults<T>});
  } else if constexpr (kIsRemoved<T>) {
    return {Kind::removed};
  } else if constexpr (std::is_same_v<T, bool>) {
    return {Kind::boolean};
  } else if constexpr (std::is_arithmetic_v<T>) {
    return {.kind = std::is_floating_point_v<T> ? Kind::number
                    : std::is_signed_v<T>       ? Kind::integer
                                                : Kind::natural,
            .width = sizeof(T)};
  } else if constexpr (NumberedEnum<T>) {
    return {Kind::enumeration, {}, raw_type_name<T>(), {}, kEnumNames<T>};
  } else if constexpr (std::is_enum_v<T>) {
    return {.kind = Kind::integer, .width = sizeof(T)};
  } else if constexpr (requires { typename T::traits_type; } || std::is_pointer_v<T>) {
    return {Kind::text};
  } else if constexpr (kIsStandard<T> || requires { typename T::ph_is_table; }) {
    return shape_of_container<T>();
  } else {
    return {};
  }
}

/// A publication carries no names of fields. While this object lives, the gateway can add them.
class PROCESSHUB_API PublishedType {
 public:
  PublishedType(std::string_view message, ShapeOf shape);
  ~PublishedType();
  PublishedType(const PublishedType&) = delete;
  PublishedType& operator=(const PublishedType&) = delete;
};

template <class M>
inline const PublishedType kPublishedType{message_name<M>(), &shape_of<M>};

/// Like message_name(). The type is registered when the program or plugin is loaded.
template <class M>
std::string_view published_name() {
  static_cast<void>(&kPublishedType<M>);
  return message_name<M>();
}

}  // namespace processhub::detail
