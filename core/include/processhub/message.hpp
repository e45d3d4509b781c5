// Typed messages: PROCESSHUB_FIELDS gives a struct its msgpack form (an array of its fields), its field names
// (so that a map with those names decodes too, and JSON tools need no schema) and leaves it an aggregate.
// This header and forms.hpp are the only public ones that see msgpack. Any thread; nothing here keeps state.
#pragma once

#include <algorithm>
#include <array>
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
#include <utility>
#include <variant>
#include <vector>

#include "processhub/export.hpp"
#include "processhub/flat_reader.hpp"
#include "processhub/forms.hpp"
#include "processhub/payload.hpp"
#include "processhub/result.hpp"

/// In one file of a program, outside of namespaces: PROCESSHUB_ENCODING(bank::Deposit). Other files can then
/// send and read that type without this header.
#define PROCESSHUB_ENCODING(...)                                                  \
  template processhub::Bytes processhub::encode<__VA_ARGS__>(const __VA_ARGS__&); \
  template processhub::Result<__VA_ARGS__> processhub::decode<__VA_ARGS__>(std::string_view);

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

template <class T>
Bytes packed(const T& value) {
  Gathering sink;
  if constexpr (travels<T>()) msgpack::pack(sink, value);
  return sink.take();
}
/// Left to itself, g++ calls a function for each few bytes. Only for flat types, whose code stays short.
template <class T>
[[gnu::flatten]] Bytes packed_flat(const T& value) {
  return packed(value);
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
/// What a field takes, as a person would say it; empty for what is no simple value.
template <class F>
constexpr std::string_view expected_kind() {
  if constexpr (std::is_same_v<F, bool>) {
    return "true or false";
  } else if constexpr (std::is_integral_v<F>) {
    return std::is_signed_v<F> ? "a whole number" : "a whole number of 0 or more";
  } else if constexpr (std::is_floating_point_v<F>) {
    return "a number";
  } else if constexpr (std::is_same_v<F, std::string>) {
    return "a text";
  } else if constexpr (NumberedEnum<F>) {
    return "the number of one of its values";
  } else if constexpr (requires { typename F::period; }) {
    return "a number";
  } else {
    return {};
  }
}

/// Throws what a person can use: which field, what it takes, and what was found there.
[[noreturn]] PROCESSHUB_API void throw_misfit(std::string_view field, std::string_view expected,
                                              const msgpack::object& found, const std::exception& why);

/// `name` is only called when the value does not fit.
template <class F, class Name>
void convert_field(const msgpack::object& from, F& field, Name name) {
  if constexpr (travels<F>()) {
    try {
      from.convert(field);
    } catch (const std::exception& e) {
      throw_misfit(name(), expected_kind<F>(), from, e);
    }
  }
}

/// While there is one on a thread, names that nobody knows are skipped there.
class PROCESSHUB_API ReadsState {
 public:
  ReadsState();
  ReadsState(const ReadsState&) = delete;
  ReadsState& operator=(const ReadsState&) = delete;
  ~ReadsState();

 private:
  bool outer_;
};
/// Throws, and says which there are, unless a state is read.
PROCESSHUB_API void meet_unknown(std::string_view name, std::string_view known);

/// False: ph_renamed has an `is` that names no field.
template <class T>
constexpr bool renames_fields() {
  if constexpr (requires { T::ph_renamed; }) {
    for (const Renamed& field : T::ph_renamed) {
      std::string_view names = T::ph_field_names();
      while (!names.empty() && field_name(names, 0) != field.is)
        names.remove_prefix(std::min(names.find(','), names.size() - 1) + 1);
      if (names.empty()) return false;
    }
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

/// Unless its user has told msgpack to read it in another way.
template <class T>
concept ReadFlat = HasFields<T> && can_be_read<T>() && Flat<T> && requires {
  typename msgpack::adaptor::convert<T>::ByFields;
};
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
  return decode<T>(bytes);
}

}  // namespace processhub

namespace msgpack {
MSGPACK_API_VERSION_NAMESPACE(MSGPACK_DEFAULT_API_NS) {
  namespace adaptor {

  template <class T>
  struct pack<T, std::enable_if_t<processhub::detail::HasFields<T>>> {
    template <class Stream>
    msgpack::packer<Stream>& operator()(msgpack::packer<Stream>& out, const T& value) const {
      value.ph_fields()([&](const auto&... field) {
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
      value.ph_fields()([&](auto&... field) {
        [[maybe_unused]] std::uint32_t i = 0;
        [[maybe_unused]] auto take = [&](auto& f) {
          if (i < from.via.array.size)
            processhub::detail::convert_field(from.via.array.ptr[i], f, [i] {
              return processhub::detail::field_name(T::ph_field_names(), i);
            });
          ++i;
        };
        (take(field), ...);
      });
    }
    static void from_map(const msgpack::object& from, T& value) {
      static_assert(processhub::detail::renames_fields<T>(), "ph_renamed: `is` must be the name of a field");
      for (std::uint32_t k = 0; k < from.via.map.size; ++k) {
        const auto& pair = from.via.map.ptr[k];
        if (pair.key.type != msgpack::type::STR) throw std::invalid_argument("a field name must be a string");
        const auto key = name_of(pair);
        if (!said_before(from, k) && !set_named(key, pair.val, value))
          processhub::detail::meet_unknown(key, T::ph_field_names());
      }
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
      value.ph_fields()([&](auto&... field) {
        [[maybe_unused]] auto take = [&](auto& f) {
          if (!found && processhub::detail::field_name(T::ph_field_names(), i) == name) {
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

namespace processhub {

namespace detail {
using NamedPacker = msgpack::packer<Gathering>;

template <class T>
void pack_named(NamedPacker& out, const T& value);
template <class T>
requires(!std::is_arithmetic_v<T>) void pack_named(NamedPacker& out, const std::vector<T>& list);
template <class T>
void pack_named(NamedPacker& out, const std::optional<T>& value);
template <class T>
void pack_named(NamedPacker& out, const std::map<std::string, T>& map);
template <class... A>
void pack_named(NamedPacker& out, const std::variant<A...>& value);

/// Calls `use` with each name that a field is written under: its own, and those it had.
template <class T, class F>
void each_name(std::size_t index, const F&, const auto& use) {
  if constexpr (!requires(F & f) { []<class R>(Removed<R>&) {}(f); }) {
    const auto name = field_name(T::ph_field_names(), index);
    use(name);
    if constexpr (requires { T::ph_renamed; }) {
      for (const Renamed& field : T::ph_renamed)
        if (field.is == name) use(field.was);
    }
  }
}

/// Like packer.pack, but field names are kept wherever a PROCESSHUB_FIELDS type is found.
template <class T>
void pack_named(NamedPacker& out, const T& value) {
  if constexpr (HasFields<T>) {
    value.ph_fields()([&](const auto&... field) {
      std::uint32_t names = 0;
      std::size_t i = 0;
      (each_name<T>(i++, field, [&](std::string_view) { ++names; }), ...);
      out.pack_map(names);
      i = 0;
      [[maybe_unused]] const auto put = [&](const auto& f) {
        each_name<T>(i++, f, [&](std::string_view name) {
          out.pack_str(static_cast<std::uint32_t>(name.size()));
          out.pack_str_body(name.data(), static_cast<std::uint32_t>(name.size()));
          if constexpr (travels<std::remove_cvref_t<decltype(f)>>()) pack_named(out, f);
        });
      };
      (put(field), ...);
    });
  } else {
    out.pack(value);
  }
}
template <class T>
requires(!std::is_arithmetic_v<T>) void pack_named(NamedPacker& out, const std::vector<T>& list) {
  out.pack_array(static_cast<std::uint32_t>(list.size()));
  for (const auto& element : list) pack_named(out, element);
}
template <class T>
void pack_named(NamedPacker& out, const std::optional<T>& value) {
  if (!value) return static_cast<void>(out.pack_nil());
  pack_named(out, *value);
}
template <class T>
void pack_named(NamedPacker& out, const std::map<std::string, T>& map) {
  out.pack_map(static_cast<std::uint32_t>(map.size()));
  for (const auto& [key, value] : map) {
    out.pack(key);
    pack_named(out, value);
  }
}
template <class... A>
void pack_named(NamedPacker& out, const std::variant<A...>& value) {
  out.pack_array(2);
  out.pack(value.index());
  std::visit([&](const auto& v) { pack_named(out, v); }, value);
}
}  // namespace detail

template <class T>
Bytes encode_named(const T& value) {
  detail::Gathering sink;
  detail::NamedPacker out(sink);
  if constexpr (detail::travels<T>()) detail::pack_named(out, value);
  return sink.take();
}

}  // namespace processhub
