// Typed messages: PROCESSHUB_FIELDS gives a struct its msgpack form (an array of its fields), its field names
// (so that a map with those names decodes too, and JSON tools need no schema) and leaves it an aggregate.
// This header, forms.hpp and named_forms.hpp are the only public ones that see msgpack. Any thread; nothing
// here keeps state.
#pragma once

#include <algorithm>
#include <array>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <map>
#include <memory>
#include <msgpack.hpp>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <typeinfo>
#include <utility>
#include <variant>
#include <vector>

#include "processhub/adapt.hpp"
#include "processhub/detail/answer.hpp"
#include "processhub/detail/named_forms.hpp"
#include "processhub/export.hpp"
#include "processhub/flat_reader.hpp"
#include "processhub/forms.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"

/// In one file of a program, outside of namespaces: PROCESSHUB_ENCODING(bank::Deposit). Other files can then
/// send and read that type without this header.
#define PROCESSHUB_ENCODING(...)                                                                   \
  template processhub::Bytes processhub::encode<__VA_ARGS__>(const __VA_ARGS__&);                  \
  template processhub::Bytes processhub::detail::encode_labelled<__VA_ARGS__>(const __VA_ARGS__&); \
  template processhub::Result<__VA_ARGS__> processhub::decode<__VA_ARGS__>(std::string_view);

namespace processhub {

namespace detail {
template <class T>
Bytes packed(const T& value) {
  Gathering sink;
  if constexpr (travels<T>()) msgpack::pack(sink, value);
  return sink.take();
}
/// Left to itself, g++ calls a function for each few bytes. Only for flat types, whose code stays short.
template <class T>
[[gnu::flatten]] Bytes packed_flat(const T& value) {
  return detail::packed(value);
}
}  // namespace detail

template <class T>
Bytes encode(const T& value) {
  if constexpr (detail::Flat<T>) {
    return detail::packed_flat(value);
  } else {
    return detail::packed(value);
  }
}

namespace detail {
/// The objects of a msgpack text; they point into it. Throws what is wrong with the text. Stays on its
/// thread, whose memory it borrows.
class PROCESSHUB_API Unpacked {
 public:
  explicit Unpacked(std::string_view bytes);
  Unpacked(const Unpacked&) = delete;
  Unpacked& operator=(const Unpacked&) = delete;
  ~Unpacked();
  const msgpack::object& get() const { return root_; }

 private:
  void release();
  msgpack::object root_{};
  std::unique_ptr<msgpack::zone> own_{};  ///< while the thread's own is in use
};

inline constexpr std::string_view kExpectsMap = "a map";
inline constexpr std::string_view kExpectsList = "a list";

/// A container that travels as a list of its elements, and not as a text or as bytes.
template <class F>
concept IsList =
    kIsStandard<F> && IsRange<F> && !SameAsAny<typename F::value_type, char, unsigned char, std::byte> &&
    !requires {
  typename F::traits_type;
};

/// What a field takes, as a person would say it; empty for what is no simple value.
template <class F>
constexpr std::string_view expected_kind() {
  if constexpr (HasCodec<F>) {
    return expected_kind<typename CodecForm<F>::Sent>();
  } else if constexpr (std::is_same_v<F, bool>) {
    return "true or false";
  } else if constexpr (std::is_integral_v<F>) {
    return std::is_signed_v<F> ? "a whole number" : "a whole number of 0 or more";
  } else if constexpr (std::is_floating_point_v<F>) {
    return "a number";
  } else if constexpr (std::is_same_v<F, std::string>) {
    return "a string";
  } else if constexpr (NumberedEnum<F>) {
    return "the name or number of one of its values";
  } else if constexpr (requires { typename F::period; }) {
    return "a number";
  } else if constexpr (requires(F & optional) { optional.value_or(*optional); }) {
    return expected_kind<typename F::value_type>();
  } else if constexpr (requires { typename F::mapped_type; }) {
    return kExpectsMap;
  } else if constexpr (IsList<F> || IsTuple<F>) {
    return kExpectsList;
  } else {
    return {};
  }
}

/// Throws what a person can use: which field, what it takes, and what was found there.
[[noreturn]] PROCESSHUB_API void throw_misfit(std::string_view field, std::string_view expected,
                                              const msgpack::object& found, const std::exception& why);

/// "seats[1]" and "prices['tea']".
PROCESSHUB_API std::string element_name(std::string_view container, std::size_t index);
PROCESSHUB_API std::string element_name(std::string_view container, const msgpack::object& key);

template <class F>
void blame_element(const msgpack::object& from, std::string_view name);

/// `name` is only called when the value does not fit.
template <class F, class Name>
void convert_field(const msgpack::object& from, F& field, Name name) {
  if constexpr (travels<F>() && elements_can_be_made<F>()) {
    try {
      from.convert(field);
    } catch (const std::bad_cast& e) {  // msgpack's own error, which does not say what is wrong
      detail::blame_element<F>(from, name());
      detail::throw_misfit(name(), expected_kind<F>(), from, e);
    } catch (const std::exception& e) {
      detail::throw_misfit(name(), {}, from, e);
    }
  }
}

/// A name that has been computed already. One type for all elements keeps the instances few.
struct KnownName {
  std::string text;
  std::string_view operator()() const { return text; }
};

/// Throws unless it is an E. A struct names its own field.
template <class E>
void check_element(const msgpack::object& from, std::string name) {
  if constexpr (!HasFields<E> && HasDefault<E> && !std::is_array_v<E>) {
    const auto element = std::make_unique<std::remove_const_t<E>>();  // it may be too large for a stack
    detail::convert_field(from, *element, KnownName{std::move(name)});
  }
}

/// Reads the elements of a container one by one, and throws for the first that does not fit.
template <class F>
[[gnu::cold]] void blame_element(const msgpack::object& from, std::string_view name) {
  const bool is_array = from.type == msgpack::type::ARRAY;
  if constexpr (!kIsStandard<F> || HasCodec<F>) {
    return;
  } else if constexpr (requires { typename F::mapped_type; }) {
    if (from.type != msgpack::type::MAP) return;
    for (const auto& [key, value] : from.via.map) {
      detail::check_element<typename F::key_type>(key, "a key of " + std::string(name));
      detail::check_element<typename F::mapped_type>(value, detail::element_name(name, key));
    }
  } else if constexpr (IsList<F>) {
    for (std::size_t i = 0; is_array && i < from.via.array.size; ++i)
      detail::check_element<typename F::value_type>(from.via.array.ptr[i], detail::element_name(name, i));
  } else if constexpr (IsTuple<F>) {
    [&]<class... E>(TypeList<E...>) {
      [[maybe_unused]] std::size_t i = 0;
      ((is_array && i < from.via.array.size
            ? detail::check_element<E>(from.via.array.ptr[i], detail::element_name(name, i))
            : void(),
        ++i),
       ...);
    }(ElementsOf<F>());
  } else if constexpr (requires(F & optional) { optional.value_or(*optional); }) {
    detail::blame_element<typename F::value_type>(from, name);
  }
}

/// Throws if the name is refused, and says which names there are.
PROCESSHUB_API void meet_unknown(std::string_view name, std::string_view known, bool some_are_missing);
/// The names at the end of an array that encode_labelled has written; null for any other array.
PROCESSHUB_API const msgpack::object_array* labels_of(const msgpack::object& array);

/// False: ph_renamed has an `is` that names no field.
template <class T>
constexpr bool renames_fields() {
  if constexpr (requires { T::ph_renamed; }) {
    for (const Renamed& field : T::ph_renamed)
      if (!detail::has_field(field_names<T>(), field.is)) return false;
  }
  return true;
}

/// How a field is called by now that somebody calls `name`.
template <class T>
constexpr std::string_view present_name(std::string_view name) {
  if constexpr (requires { T::ph_renamed; }) {
    for (const Renamed& field : T::ph_renamed)
      if (field.was == name) return field.is;
  }
  return name;
}

template <class T>
concept ReadFlat = HasFields<T> && HasDefault<T> && Flat<T> && ReadByFields<T>;

/// Which element of a labelled array is for this field; labels.size if none is. An unknown name in the
/// field's own place is the field's earlier name.
template <class T>
std::uint32_t labelled_place(const msgpack::object_array& labels, std::uint32_t field) {
  const auto name_at = [&](std::uint32_t at) {
    return detail::present_name<T>({labels.ptr[at].via.str.ptr, labels.ptr[at].via.str.size});
  };
  for (std::uint32_t at = 0; at < labels.size; ++at)
    if (name_at(at) == detail::field_name(field_names<T>(), field)) return at;
  return field < labels.size && !detail::has_field(field_names<T>(), name_at(field)) ? field : labels.size;
}
}  // namespace detail

template <class T>
Result<T> decode(std::string_view bytes) {
  try {
    if constexpr (detail::ReadFlat<T>) {
      if (T value{}; detail::FlatReader(bytes).read(value)) return value;
    }
    const detail::Unpacked unpacked(bytes);
    if constexpr (std::is_void_v<T>) {
      return {};
    } else if constexpr (detail::HasCodec<T>) {
      return detail::CodecForm<T>::decode(unpacked.get());
    } else if constexpr (detail::can_be_read<T>()) {
      T value{};
      unpacked.get().convert(value);
      return value;
    } else {
      return {ErrorCode::invalid, std::string()};
    }
  } catch (const std::exception& e) {
    return {ErrorCode::no_such_message,
            "payload does not fit " + std::string(detail::raw_type_name<T>()) + ": " + e.what()};
  }
}

template <class T>
Result<T> decode_state(std::string_view bytes) {
  const detail::ReadsState skips_unknown_names;
  return processhub::decode<T>(bytes);
}

/// For a temporary text: the Result keeps the bytes that the `string_view` fields of its value point into.
template <detail::HasViews T, std::same_as<Bytes> Temporary>
Result<T> decode(Temporary&& bytes) {
  return detail::decode_owned<T>(bytes);
}
template <detail::HasViews T, std::same_as<Bytes> Temporary>
Result<T> decode_state(Temporary&& bytes) {
  const detail::ReadsState skips_unknown_names;
  return detail::decode_owned<T>(bytes);
}

}  // namespace processhub

namespace msgpack {
MSGPACK_API_VERSION_NAMESPACE(MSGPACK_DEFAULT_API_NS) {
  namespace adaptor {

  template <class T>
  struct pack<T, std::enable_if_t<processhub::detail::HasFields<T>>> {
    template <class Stream>
    msgpack::packer<Stream>& operator()(msgpack::packer<Stream>& out, const T& value) const {
      processhub::detail::reject_omitted_members<T>();
      processhub::detail::fields_of(value)([&](const auto&... field) {
        out.pack_array(static_cast<std::uint32_t>(sizeof...(field)));
        [[maybe_unused]] auto put = [&](const auto& f) {
          if constexpr (processhub::detail::travels<std::remove_cvref_t<decltype(f)>>()) out.pack(f);
        };
        (put(field), ...);
      });
      return out;
    }
  };

  template <class T>
  struct convert<T, std::enable_if_t<processhub::detail::HasFields<T>>> {
    using ByFields = void;
    const msgpack::object& operator()(const msgpack::object& from, T& value) const {
      processhub::detail::reject_omitted_members<T>();
      if (from.type == msgpack::type::ARRAY) {
        from_array(from, value);
      } else if (from.type == msgpack::type::MAP) {
        from_map(from, value);
      } else {
        throw std::invalid_argument("expected an array or a map of fields");
      }
      return from;
    }

   private:
    /// What a newer program has added at the end is skipped.
    static void from_array(const msgpack::object& from, T& value) {
      const auto& all = from.via.array;
      const bool ends_in_map = all.size != 0 && all.ptr[all.size - 1].type == msgpack::type::MAP;
      const auto* labels = ends_in_map ? processhub::detail::labels_of(from) : nullptr;
      processhub::detail::fields_of(value)([&](auto&... field) {
        [[maybe_unused]] std::uint32_t i = 0;
        [[maybe_unused]] auto take = [&](auto& f) {
          const auto at = labels != nullptr ? processhub::detail::labelled_place<T>(*labels, i) : i;
          if (at < (labels != nullptr ? labels->size : all.size))
            processhub::detail::convert_field(all.ptr[at], f, [i] {
              return processhub::detail::field_name(processhub::detail::field_names<T>(), i);
            });
          ++i;
        };
        (take(field), ...);
      });
    }
    static void from_map(const msgpack::object& from, T& value) {
      static_assert(processhub::detail::renames_fields<T>(), "ph_renamed: `is` must be the name of a field");
      int missing = processhub::detail::fields_of(value)([](const auto&... field) {
        return (0 + ... + (processhub::detail::kIsRemoved<std::remove_cvref_t<decltype(field)>> ? 0 : 1));
      });
      std::optional<std::string_view> unknown;
      for (std::uint32_t k = 0; k < from.via.map.size; ++k) {
        const auto& pair = from.via.map.ptr[k];
        if (pair.key.type != msgpack::type::STR) throw std::invalid_argument("a field name must be a string");
        const auto key = name_of(pair);
        if (said_before(from, k)) continue;
        if (set_named(key, pair.val, value))
          --missing;
        else if (!unknown)
          unknown = key;
      }
      if (unknown)
        processhub::detail::meet_unknown(*unknown, processhub::detail::field_names<T>(), missing > 0);
    }
    static std::string_view name_of(const msgpack::object_kv& pair) {
      return {pair.key.via.str.ptr, pair.key.via.str.size};
    }
    /// A renamed field may stand there under both names. The first counts: what a class does not know itself
    /// it writes behind all that it knows.
    static bool said_before(const msgpack::object& from, std::uint32_t k) {
      if constexpr (requires { T::ph_renamed; }) {
        const auto present = [&](std::uint32_t at) {
          return processhub::detail::present_name<T>(name_of(from.via.map.ptr[at]));
        };
        for (std::uint32_t before = 0; before < k; ++before)
          if (present(before) == present(k)) return true;
      }
      return false;
    }
    static bool set_named(std::string_view key, const msgpack::object& from, T& value) {
      bool found = false;
      std::size_t i = 0;
      const auto name = processhub::detail::present_name<T>(key);
      processhub::detail::fields_of(value)([&](auto&... field) {
        [[maybe_unused]] auto take = [&](auto& f) {
          if (!found && processhub::detail::field_name(processhub::detail::field_names<T>(), i) == name) {
            processhub::detail::convert_field(from, f, [key] { return key; });
            found = true;
          }
          ++i;
        };
        (take(field), ...);
      });
      return found;
    }
  };

  }  // namespace adaptor
}  // MSGPACK_API_VERSION_NAMESPACE
}  // namespace msgpack
