// The encodings that carry the names of fields. Belongs to message.hpp.
#pragma once

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <iterator>
#include <map>
#include <msgpack.hpp>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <type_traits>
#include <utility>
#include <variant>
#include <vector>

#include "processhub/detail/contents.hpp"
#include "processhub/detail/omitted_members.hpp"
#include "processhub/forms.hpp"
#include "processhub/payload.hpp"

namespace processhub {

namespace detail {
/// msgpack writes a few bytes at a time. They are gathered, so that a small message is allocated once.
class Gathering {
 public:
  /// Inlined, most sizes are constants, and the copy is one instruction.
  [[gnu::always_inline]] void write(const char* data, std::size_t size) {
    if (size > small_.size() - used_) return spill(data, size);
    std::copy_n(data, size, small_.data() + used_);
    used_ += size;
  }
  Bytes take() {
    if (large_.empty()) return {small_.data(), used_};
    return take_large();
  }

 private:
  [[gnu::noinline]] Bytes take_large() { return std::move(large_.append(small_.data(), used_)); }
  [[gnu::noinline]] void spill(const char* data, std::size_t size) {
    large_.reserve(large_.size() + used_ + size + small_.size());
    large_.append(small_.data(), std::exchange(used_, 0)).append(data, size);
  }
  std::array<char, 256> small_;  // filled as far as used_
  std::size_t used_ = 0;
  Bytes large_{};  ///< comes before
};

/// Unless its user has told msgpack to read it in another way.
template <class T>
concept ReadByFields = HasFields<T> && requires {
  typename msgpack::adaptor::convert<T>::ByFields;
};

using NamedPacker = msgpack::packer<Gathering>;

enum class Naming : std::uint8_t { everywhere, of_answers, labelled };

template <Naming kHow, class T>
void pack_named(NamedPacker& out, const T& value);

template <class T>
inline constexpr bool kNamedInAnswers = false;
template <class T>
inline constexpr bool kNamedInAnswers<std::vector<T>> = true;
template <class T>
inline constexpr bool kNamedInAnswers<std::optional<T>> = true;
template <class T>
inline constexpr bool kNamedInAnswers<std::map<std::string, T>> = true;
template <class... T>
inline constexpr bool kNamedInAnswers<std::variant<T...>> = true;

inline void pack_text(NamedPacker& out, std::string_view text) {
  out.pack_str(static_cast<std::uint32_t>(text.size()));
  out.pack_str_body(text.data(), static_cast<std::uint32_t>(text.size()));
}

/// Removes the first name from "a, b, c", unless it is the last one, and returns it.
constexpr std::string_view take_field_name(std::string_view& names) {
  const auto name = field_name(names, 0);
  names.remove_prefix(names.find(',') + 1);
  return name;
}

/// Calls `use` with each name that a field is written under: its own, and those it had.
template <class T, class F>
void each_name([[maybe_unused]] std::string_view name, const F&, const auto& use) {
  if constexpr (!kIsRemoved<F>) {
    use(name);
    if constexpr (requires { T::ph_renamed; }) {
      for (const Renamed& field : T::ph_renamed)
        if (field.is == name) use(field.was);
    }
  }
}

template <Naming kHow, class T, class... F>
void pack_fields_as_map(NamedPacker& out, const F&... field) {
  std::uint32_t names = 0;
  [[maybe_unused]] auto rest = field_names<T>();
  (detail::each_name<T>(detail::take_field_name(rest), field, [&](std::string_view) { ++names; }), ...);
  out.pack_map(names);
  rest = field_names<T>();
  [[maybe_unused]] const auto put = [&](const auto& f) {
    detail::each_name<T>(detail::take_field_name(rest), f, [&](std::string_view name) {
      pack_text(out, name);
      if constexpr (travels<std::remove_cvref_t<decltype(f)>>()) detail::pack_named<kHow>(out, f);
    });
  };
  (put(field), ...);
}

template <class T, class... F>
void pack_fields_labelled(NamedPacker& out, const F&... field) {
  constexpr auto kCount = static_cast<std::uint32_t>(sizeof...(F));
  out.pack_array(kCount == 0 ? 0 : kCount + 1);
  if constexpr (kCount != 0 && all_travel<F...>()) {
    (detail::pack_named<Naming::labelled>(out, field), ...);
    pack_text(out.pack_map(1), kFieldsLabel);
    out.pack_array(kCount);
    auto rest = field_names<T>();
    for (std::size_t i = 0; i < kCount; ++i) detail::pack_text(out, detail::take_field_name(rest));
  }
}

/// A type of the standard library, in the form that msgpack gives it. The keys of a map get no names.
template <Naming kHow, class T>
void pack_container(NamedPacker& out, const T& value) {
  const auto put = [&](const auto&... element) { (detail::pack_named<kHow>(out, element), ...); };
  if constexpr (requires { typename T::mapped_type; }) {
    out.pack_map(static_cast<std::uint32_t>(value.size()));
    for (const auto& [key, element] : value) detail::pack_named<kHow>(out.pack(key), element);
  } else if constexpr (IsRange<const T>) {
    out.pack_array(static_cast<std::uint32_t>(std::distance(std::begin(value), std::end(value))));
    for (const auto& element : value) put(element);
  } else if constexpr (requires { value.valueless_by_exception(); }) {
    out.pack_array(2).pack(value.index());
    std::visit(put, value);
  } else if constexpr (requires { std::tuple_size<T>::value; }) {
    out.pack_array(std::tuple_size_v<T>);
    std::apply(put, value);
  } else if constexpr (requires { *value; }) {
    value ? put(*value) : static_cast<void>(out.pack_nil());
  } else {
    out.pack(value);
  }
}

/// Like packer.pack, with the names of fields.
template <Naming kHow, class T>
void pack_named(NamedPacker& out, const T& value) {
  constexpr bool kOfAnswers = kHow == Naming::of_answers;
  if constexpr (HasCodec<T>) {
    detail::pack_named<kHow>(out, CodecForm<T>::encode(value));
  } else if constexpr (kOfAnswers && requires { Form<T>::put_named(out, value); }) {
    Form<T>::put_named(out, value);
  } else if constexpr (!HasFields<T>) {
    if constexpr (contains_fields<T>() && (!kOfAnswers || kNamedInAnswers<T>))
      detail::pack_container<kHow>(out, value);
    else
      out.pack(value);
  } else if constexpr (!kOfAnswers && !ReadByFields<T>) {
    out.pack(value);
  } else if constexpr (kHow == Naming::labelled) {
    detail::reject_omitted_members<T>();
    detail::fields_of(value)([&](const auto&... field) { detail::pack_fields_labelled<T>(out, field...); });
  } else {
    detail::reject_omitted_members<T>();
    detail::fields_of(value)(
        [&](const auto&... field) { detail::pack_fields_as_map<kHow, T>(out, field...); });
  }
}

template <Naming kHow, class T>
Bytes packed_named(const T& value) {
  Gathering sink;
  NamedPacker out(sink);
  if constexpr (travels<T>()) detail::pack_named<kHow>(out, value);
  return sink.take();
}

template <class T>
Bytes encode_labelled(const T& value) {
  return detail::packed_named<Naming::labelled>(value);
}

template <class T>
Bytes encode_named_answer(const T& value) {
  return detail::packed_named<Naming::of_answers>(value);
}
}  // namespace detail

template <class T>
Bytes encode_named(const T& value) {
  return detail::packed_named<detail::Naming::everywhere>(value);
}

}  // namespace processhub
