// How enums, durations, variants and removed fields travel, of which msgpack knows nothing, and one readable
// error for what cannot travel. Belongs to message.hpp.
#pragma once

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <msgpack.hpp>
#include <stdexcept>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>

#include "processhub/detail/contents.hpp"
#include "processhub/detail/shape.hpp"
#include "processhub/export.hpp"
#include "processhub/payload.hpp"
#include "processhub/short_text.hpp"

namespace processhub::detail {

// -- how types travel that msgpack does not know

template <class T>
struct Form;  ///< put() and take(); undefined: msgpack's affair, or that of an adaptor of the user's

/// As its number. People may also write its name.
template <NumberedEnum T>
struct Form<T> {
  using Number = std::underlying_type_t<T>;
  static void put(auto& out, T value) { out.pack(static_cast<Number>(value)); }
  static void take(const msgpack::object& from, T& value) {
    Number number{};
    if (from.type == msgpack::type::STR)
      number =
          static_cast<Number>(detail::enum_value_named({from.via.str.ptr, from.via.str.size}, kEnumNames<T>));
    else
      from.convert(number);
    value = static_cast<T>(number);
  }
};
/// As a number of its own unit.
template <class Rep, class Period>
struct Form<std::chrono::duration<Rep, Period>> {
  static void put(auto& out, std::chrono::duration<Rep, Period> value) { out.pack(value.count()); }
  static void take(const msgpack::object& from, std::chrono::duration<Rep, Period>& value) {
    Rep count{};
    from.convert(count);
    value = std::chrono::duration<Rep, Period>(count);
  }
};
/// As the time since 1970.
template <class Duration>
struct Form<std::chrono::sys_time<Duration>> {
  static void put(auto& out, std::chrono::sys_time<Duration> value) { out.pack(value.time_since_epoch()); }
  static void take(const msgpack::object& from, std::chrono::sys_time<Duration>& value) {
    Duration since{};
    from.convert(since);
    value = std::chrono::sys_time<Duration>(since);
  }
};
template <class T>
struct Form<Removed<T>> {
  static void put(auto& out, const Removed<T>&) { out.pack(T{}); }
  static void take(const msgpack::object&, Removed<T>&) {}
};
template <>
struct Form<ShortText> {
  static void put(auto& out, std::string_view value) { out.pack(value); }
  static void take(const msgpack::object& from, ShortText& value) { value = from.as<std::string>(); }
};
template <>
struct Form<std::monostate> {
  static void put(auto& out, std::monostate) { out.pack_nil(); }
  static void take(const msgpack::object&, std::monostate) {}
};

/// The pair that a variant travels as: which alternative, and its value. Throws for one of a newer program.
PROCESSHUB_API const msgpack::object* alternative(const msgpack::object& from, std::size_t known);

/// For types that have a JSON form of their own. Both throw what is wrong.
PROCESSHUB_API Bytes msgpack_of_json(std::string_view json);
PROCESSHUB_API std::string json_of_msgpack(const msgpack::object& value);

template <class... A>
struct Form<std::variant<A...>> {
  static void put(auto& out, const std::variant<A...>& value) {
    out.pack_array(2);
    out.pack(value.index());
    std::visit([&](const auto& v) { out.pack(v); }, value);
  }
  static void take(const msgpack::object& from, std::variant<A...>& value) {
    const auto* pair = alternative(from, sizeof...(A));
    take_one(pair[0].via.u64, pair[1], value, std::index_sequence_for<A...>());
  }

 private:
  template <std::size_t... kIndex>
  static void take_one(std::uint64_t index, const msgpack::object& from, std::variant<A...>& value,
                       std::index_sequence<kIndex...>) {
    const auto take = [&](auto& alternative) { from.convert(alternative); };
    ((index == kIndex ? take(value.template emplace<kIndex>()) : void()), ...);
  }
};

template <class T>
concept HasForm = HasCodec<T> || requires(const msgpack::object& from, T& value) {
  Form<T>::take(from, value);
};

// -- what cannot travel: one readable error, where msgpack has a page of its own

template <class... T>
constexpr bool all_travel();

/// msgpack may have no adaptor for it: a JSON value, a UUID, a path, a std::flat_map, a std::weak_ptr.
template <class T>
concept SeemsContainer = requires {
  typename T::value_type;
}
|| requires { typename T::element_type; };

}  // namespace processhub::detail

/// An adaptor in msgpack::v1 looks like msgpack's general one. This one marks the absence of any.
template <processhub::detail::SeemsContainer T>
requires(!requires(const T& value, msgpack::packer<processhub::Bytes>& out) {
  value.msgpack_pack(out);
}) struct msgpack::v1::adaptor::pack<T> {
  using Missing = void;
  template <class Stream>
  msgpack::packer<Stream>& operator()(msgpack::packer<Stream>& out, const T&) const {
    static_assert(sizeof(Stream) == 0, "msgpack has no adaptor for this type");
    return out;
  }
};

namespace processhub::detail {

template <class T>
concept HasAdaptor = !requires {
  typename msgpack::adaptor::pack<T>::Missing;
};

template <class T>
concept IsContainer = requires {
  typename T::value_type;
}
&&!std::is_same_v<typename T::value_type, T> && HasAdaptor<T>;

/// What a container, a pair or the like is made of; undefined for what is none.
template <class T>
struct Parts;
template <class T>
requires std::is_array_v<T>
struct Parts<T> {
  static constexpr bool travel() { return all_travel<std::remove_all_extents_t<T>>(); }
};
template <class T>
requires IsContainer<T>
struct Parts<T> {
  static constexpr bool travel() {
    if constexpr (requires { typename T::mapped_type; })
      return all_travel<typename T::key_type, typename T::mapped_type>();
    else
      return all_travel<typename T::value_type>();
  }
};
template <class T>
requires(
    requires { typename T::element_type; } && !requires { typename T::value_type; } &&
    HasAdaptor<T>)  // a smart pointer
    struct Parts<T> {
  static constexpr bool travel() { return all_travel<typename T::element_type>(); }
};
template <class... T>
struct Several {
  static constexpr bool travel() { return all_travel<T...>(); }
};
template <class A, class B>
struct Parts<std::pair<A, B>> : Several<A, B> {};
template <class... T>
struct Parts<std::tuple<T...>> : Several<T...> {};
template <class... T>
struct Parts<std::variant<T...>> : Several<T...> {};
template <class T>
struct Parts<std::reference_wrapper<T>> : Several<T> {};
template <class T>
concept HasParts = requires {
  Parts<T>::travel;
};

/// Whether msgpack, or somebody for it, has a form for the class. An adaptor for all that has none would have
/// taken the place of the general one, which derives from v1's.
template <class T>
constexpr bool has_wire_form() {
  constexpr auto name = full_type_name<T>();
  return HasFields<T> || HasForm<T> || HasParts<T> || name.starts_with("msgpack::") || name == "timespec" ||
         !std::is_base_of_v<msgpack::v1::adaptor::pack<T>, msgpack::adaptor::pack<T>> ||
         requires(const T& value, msgpack::packer<Bytes>& out) {
    value.msgpack_pack(out);
  };
}

template <class T>
constexpr bool travels() {
  using Target = std::remove_cv_t<std::remove_pointer_t<T>>;
  constexpr bool is_value = !std::is_member_pointer_v<T> && !std::is_null_pointer_v<T> &&
                            (!std::is_pointer_v<T> || std::is_same_v<Target, char>);  // a text
  static_assert(is_value,
                "a field is a pointer, which means nothing to another process: send a value, or "
                "std::optional");
  constexpr bool is_numbered = !std::is_enum_v<T> || has_wire_form<T>();
  static_assert(is_numbered, "an enum that is sent needs a type: enum class Kind, or enum Kind : int");
  constexpr bool is_known = !std::is_class_v<T> || has_wire_form<T>();
  static_assert(is_known,
                "a type that is sent (T) needs PROCESSHUB_FIELDS(its fields); if you cannot edit it, "
                "PROCESSHUB_ADAPT or a processhub::Codec");
  if constexpr (!is_value || !is_numbered || !is_known)
    return false;
  else if constexpr (HasFields<T> || HasCodec<T> || !HasParts<T>)
    return true;  // fields are looked at where they are written and read
  else
    return Parts<T>::travel();
}
template <class... T>
constexpr bool all_travel() {
  return (travels<std::remove_cv_t<T>>() && ...);
}

template <class T>
concept HasDefault = requires {
  T{};
};

template <class T>
constexpr bool can_be_made() {
  static_assert(HasDefault<T>,
                "a type that is received (T) needs a default constructor, and each field a default value. A "
                "reference has none, and means nothing to another process: send a value");
  return HasDefault<T>;
}

/// A container makes an element before it reads it. A pair, tuple or array is read in place.
template <class T>
constexpr bool elements_can_be_made() {
  if constexpr (HasCodec<T>) {
    return true;
  } else {
    return []<class... E>(TypeList<E...>) {
      constexpr bool in_place = std::is_array_v<T> || requires { std::tuple_size<T>::value; };
      [[maybe_unused]] const auto one = []<class U>(TypeList<U>) {
        if constexpr (!in_place && (HasFields<U> || HasCodec<U>))
          return can_be_made<U>();
        else
          return elements_can_be_made<U>();
      };
      return (one(TypeList<E>()) && ...);
    }(ElementsOf<T>());
  }
}

template <class T>
constexpr bool can_be_read() {
  if constexpr (can_be_made<T>())
    return travels<T>() && elements_can_be_made<T>();
  else
    return false;
}

/// Checks a user's Codec and calls it.
template <class T>
struct CodecForm {
  static constexpr bool kEncodes = requires(const T& value) { processhub::Codec<T>::encode(value); };
  static decltype(auto) encode(const T& value) {
    if constexpr (kEncodes)
      return processhub::Codec<T>::encode(value);
    else
      return 0;
  }
  using Sent = std::remove_cvref_t<decltype(encode(std::declval<const T&>()))>;
  static constexpr bool is_whole() {
    constexpr bool whole = kEncodes && requires(Sent sent) { processhub::Codec<T>::decode(std::move(sent)); };
    static_assert(whole,
                  "a Codec<T> needs two public functions: static R encode(const T&) and static T decode(R)");
    return whole;
  }

  static void put(auto& out, const T& value) {
    if constexpr (is_whole() && travels<Sent>()) out.pack(encode(value));
  }
  /// Throws what is wrong.
  static T decode(const msgpack::object& from) {
    if constexpr (is_whole() && can_be_read<Sent>()) {
      Sent sent{};
      from.convert(sent);
      return unwrapped(processhub::Codec<T>::decode(std::move(sent)));
    } else {
      __builtin_unreachable();  // a static_assert has failed
    }
  }
  static void take(const msgpack::object& from, T& value) { value = decode(from); }

 private:
  static T unwrapped(T value) { return value; }
  template <class U>
  static T unwrapped(Result<U> result) {
    if (!result.ok()) throw std::invalid_argument(result.error().message);
    return std::move(*result);
  }
};

/// A Codec takes precedence, for example to send an enum by name.
template <class T>
using FormOf = std::conditional_t<HasCodec<T>, CodecForm<T>, Form<T>>;
}  // namespace processhub::detail

namespace msgpack {
MSGPACK_API_VERSION_NAMESPACE(MSGPACK_DEFAULT_API_NS) {
  namespace adaptor {

  // An adaptor of the user's for such a type is the more special one, and counts.
  template <class T>
  requires processhub::detail::HasForm<T>
  struct pack<T> {
    template <class Stream>
    msgpack::packer<Stream>& operator()(msgpack::packer<Stream>& out, const T& value) const {
      processhub::detail::FormOf<T>::put(out, value);
      return out;
    }
  };
  template <class T>
  requires processhub::detail::HasForm<T>
  struct convert<T> {
    const msgpack::object& operator()(const msgpack::object& from, T& value) const {
      processhub::detail::FormOf<T>::take(from, value);
      return from;
    }
  };

  }  // namespace adaptor
}  // MSGPACK_API_VERSION_NAMESPACE
}  // namespace msgpack
