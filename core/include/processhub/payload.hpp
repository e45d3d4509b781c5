// What everybody needs to know of messages without being able to encode one: PROCESSHUB_FIELDS, wire names
// and encoded values. encode, encode_named and decode are only declared here; their bodies (and with them
// msgpack, most of the compile time of a typical file) come with <processhub/message.hpp>. A file that sends
// or handles typed messages and does not include it needs PROCESSHUB_ENCODING in another one.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>
#include <utility>

#include "processhub/detail/lifetime_bound.hpp"
#include "processhub/export.hpp"
#include "processhub/result.hpp"

/// Inside a struct, after its fields: PROCESSHUB_FIELDS(a, b, c). An empty list is allowed. ph_fields() gives
/// something to call with a function that takes all fields: a tuple of references would cost every file that
/// only sees the struct, a generic lambda costs those that use it (and, unlike a member template, is allowed
/// in a struct inside a function).
#define PROCESSHUB_FIELDS(...)                                                   \
  PROCESSHUB_DETAIL_CHECK_FIELDS(#__VA_ARGS__)                                   \
  static constexpr std::string_view ph_field_names() { return #__VA_ARGS__; }    \
  auto ph_fields() {                                                             \
    return [&](auto&& ph_use) -> decltype(auto) { return ph_use(__VA_ARGS__); }; \
  }                                                                              \
  auto ph_fields() const {                                                       \
    return [&](auto&& ph_use) -> decltype(auto) { return ph_use(__VA_ARGS__); }; \
  }

#define PROCESSHUB_DETAIL_CHECK_FIELDS(names) \
  static_assert(::processhub::detail::repeated_names(names) == 0, "a field is listed twice");

/// Beside PROCESSHUB_FIELDS: the members that are not sent on purpose. The compiler rejects any other
/// member that the list of fields omits.
#define PROCESSHUB_OMITTED(...)                                                  \
  auto ph_omitted() const {                                                      \
    return [&](auto&& ph_use) -> decltype(auto) { return ph_use(__VA_ARGS__); }; \
  }

/// Inside a namespace, before its messages: PROCESSHUB_NAMESPACE(bank). A Deposit travels as bank.deposit
/// then, and no other Deposit is taken for it. Each header of the namespace may say it.
#define PROCESSHUB_NAMESPACE(...)                                                  \
  struct ph_here;                                                                  \
  template <class T>                                                               \
  requires(processhub::detail::same_namespace<T, ph_here>())                       \
      processhub::detail::NamespaceName<processhub::detail::Letters(#__VA_ARGS__)> \
      ph_namespace(const T*);

namespace processhub {

/// An encoded payload (msgpack unless the user sends raw bytes).
using Bytes = std::string;

/// Specialize it to send a T as another type R. Declare it before T is first sent or handled.
///
///   static R encode(const T&);
///   static T decode(const R&);  // or Result<T>; an error or an exception refuses the message
template <class T>
struct Codec;

namespace detail {

template <class T>
concept HasCodec = requires {
  sizeof(processhub::Codec<T>);
};

template <class T>
struct Adapted;  ///< defined by PROCESSHUB_ADAPT

template <class T>
concept HasOwnFields = requires(T& t) {
  { T::ph_field_names() } -> std::convertible_to<std::string_view>;
  t.ph_fields();
};
template <class T>
concept IsAdapted = requires {
  sizeof(Adapted<T>);
};
template <class T>
concept HasFields = !HasCodec<T> && (HasOwnFields<T> || IsAdapted<T>);

/// "a, b, c"
template <class T>
constexpr std::string_view field_names() {
  if constexpr (IsAdapted<T>)
    return Adapted<T>::kNames;
  else
    return T::ph_field_names();
}

/// Like value.ph_fields(), also for adapted types.
template <class T>
auto fields_of(T& value) {
  if constexpr (IsAdapted<std::remove_const_t<T>>)
    return Adapted<std::remove_const_t<T>>::fields(value);
  else
    return value.ph_fields();
}

/// Has a `Type` if M declares its answer, with `using ph_answer` or PROCESSHUB_ANSWER.
template <class M>
struct DeclaredAnswer {};
template <class M>
requires requires { typename M::ph_answer; }
struct DeclaredAnswer<M> {
  using Type = typename M::ph_answer;
};

/// The i-th name of "a, b, c".
constexpr std::string_view field_name(std::string_view names, std::size_t index) {
  while (index-- > 0) names.remove_prefix(names.find(',') + 1);
  names = names.substr(0, names.find(','));
  while (!names.empty() && names.front() == ' ') names.remove_prefix(1);
  while (!names.empty() && names.back() == ' ') names.remove_suffix(1);
  return names;
}

/// `names`: "a, b, c".
constexpr bool has_field(std::string_view names, std::string_view name) {
  while (!names.empty()) {
    if (field_name(names, 0) == name) return true;
    const auto comma = names.find(',');
    names.remove_prefix(comma == std::string_view::npos ? names.size() : comma + 1);
  }
  return false;
}

/// How many of "a, b, a" repeat an earlier name. Names are compared only if their hashes collide, because
/// compilers limit the steps of a constant expression.
constexpr std::size_t repeated_names(std::string_view names) {
  constexpr std::size_t kBits = 1U << 14;
  std::array<std::uint64_t, kBits / 64> seen{};
  std::size_t repeated = 0;
  for (std::size_t begin = 0, end = 0; begin < names.size(); begin = ++end) {
    std::size_t hash = 0;
    for (; end < names.size() && names[end] != ','; ++end)
      if (names[end] != ' ') hash = (hash * 131 + static_cast<unsigned char>(names[end])) % (kBits - 3);
    const auto bit = std::uint64_t{1} << hash % 64;
    if ((seen[hash / 64] & bit) != 0 && has_field(names.substr(0, begin), field_name(names.substr(begin), 0)))
      ++repeated;
    seen[hash / 64] |= bit;
  }
  return repeated;
}

/// With its namespaces, as the compiler writes it.
template <class T>
constexpr std::string_view full_type_name() {
  std::string_view text = __PRETTY_FUNCTION__;
  auto begin = text.find("T = ") + 4;
  auto end = text.find_first_of(";]", begin);
  return text.substr(begin, end - begin);
}

template <class T>
constexpr std::string_view raw_type_name() {
  auto text = full_type_name<T>();
  if (text.find('<') == std::string_view::npos) {
    if (auto colon = text.rfind("::"); colon != std::string_view::npos) text.remove_prefix(colon + 2);
  }
  return text;
}

constexpr bool upper(char c) { return c >= 'A' && c <= 'Z'; }
constexpr bool lower_or_digit(char c) { return (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9'); }

/// GetBoth -> get_both, HTTPRequest -> http_request.
template <class T>
struct SnakeName {
  static constexpr std::string_view source = raw_type_name<T>();
  static constexpr bool starts_word(std::size_t i) {
    if (i == 0 || !upper(source[i])) return false;
    return lower_or_digit(source[i - 1]) ||
           (i + 1 < source.size() && lower_or_digit(source[i + 1]) && source[i - 1] != '_');
  }
  static constexpr std::size_t size() {
    std::size_t n = source.size();
    for (std::size_t i = 0; i < source.size(); ++i) n += starts_word(i) ? 1 : 0;
    return n;
  }
  static constexpr auto make() {
    std::array<char, size()> out{};
    std::size_t at = 0;
    for (std::size_t i = 0; i < source.size(); ++i) {
      if (starts_word(i)) out[at++] = '_';
      out[at++] = upper(source[i]) ? static_cast<char>(source[i] - 'A' + 'a') : source[i];
    }
    return out;
  }
  static constexpr auto chars = make();
};

/// A literal as an argument of a template.
template <std::size_t kSize>
struct Letters {
  // NOLINTNEXTLINE(google-explicit-constructor,cppcoreguidelines-avoid-c-arrays): the argument is a literal
  constexpr Letters(const char (&text)[kSize]) : letters(std::to_array(text)) {}
  std::array<char, kSize> letters{};
};
template <Letters kName>
struct NamespaceName {
  static constexpr std::string_view text{kName.letters.data(), kName.letters.size() - 1};
};

/// `Here` stands directly in a namespace; T there, too, or inside a type or a function of it.
template <class T, class Here>
constexpr bool same_namespace() {
  constexpr auto here = full_type_name<Here>();
  return full_type_name<T>().starts_with(here.substr(0, here.rfind(':') + 1));
}

/// "Deposit" of "shop::Deposit<int>".
constexpr std::string_view class_name(std::string_view type) {
  for (int depth = 0; type.ends_with('>') || depth > 0; type.remove_suffix(1))
    depth += type.back() == '>' ? 1 : type.back() == '<' ? -1 : 0;
  return type.substr(type.find_last_of(":& (") + 1);
}

/// The class that declares this static member, as the compiler writes it; empty if it does not.
template <const auto* kName>
constexpr std::string_view class_of_name() {
  const std::string_view text = __PRETTY_FUNCTION__;
  const auto end = text.rfind("::ph_name");
  return end == std::string_view::npos ? std::string_view() : text.substr(0, end);
}

/// T has the ph_name of a base class. In doubt it has not.
template <class T>
constexpr bool inherits_name() {
  if constexpr (requires { class_of_name<&T::ph_name>(); }) {
    constexpr auto owner = class_of_name<&T::ph_name>();
    return !owner.empty() && detail::class_name(owner) != detail::class_name(full_type_name<T>());
  } else {
    return false;
  }
}

/// shop.deposit
template <class T>
struct NameInNamespace {
  static constexpr std::string_view space = decltype(ph_namespace(static_cast<const T*>(nullptr)))::text;
  static constexpr auto make() {
    std::array<char, space.size() + 1 + SnakeName<T>::size()> out{};
    auto* at = out.data();
    for (const char c : space) *at++ = c;
    *at++ = '.';
    for (const char c : SnakeName<T>::chars) *at++ = c;
    return out;
  }
  static constexpr auto chars = make();
};

}  // namespace detail

/// Stands where a field was that is gone: it keeps the place, and older programs read a T{}.
template <class T>
struct Removed {
  friend bool operator==(const Removed&, const Removed&) = default;
};

/// A field that has another name now; in a message: `static constexpr ph::Renamed ph_renamed[] = {{…}};`.
/// Whoever reads names takes either, whoever writes them writes both.
struct Renamed {
  std::string_view was{};
  std::string_view is{};
};

/// The name a message travels under: its unqualified type name in snake_case, behind that of its
/// PROCESSHUB_NAMESPACE if there is one, or its own `ph_name`.
template <class T>
constexpr std::string_view message_name() {
  if constexpr (requires { std::string_view(T::ph_name); }) {
    static_assert(!detail::inherits_name<T>(),
                  "this message inherits ph_name, and would be handled as its base: give it a ph_name of its "
                  "own. To keep the wire name, write `static constexpr auto ph_name = Base::ph_name;`");
    return T::ph_name;
  } else if constexpr (requires { ph_namespace(static_cast<const T*>(nullptr)); }) {
    return std::string_view(detail::NameInNamespace<T>::chars.data(),
                            detail::NameInNamespace<T>::chars.size());
  } else {
    static_assert(detail::raw_type_name<T>().find('<') == std::string_view::npos,
                  "a template has no wire name: give the type a static constexpr std::string_view ph_name");
    return std::string_view(detail::SnakeName<T>::chars.data(), detail::SnakeName<T>::chars.size());
  }
}

/// The msgpack form of a value (arrays for PROCESSHUB_FIELDS types).
template <class T>
Bytes encode(const T& value);

/// Like encode, but a PROCESSHUB_FIELDS type becomes a map from field name to value: readable without the
/// schema.
template <class T>
Bytes encode_named(const T& value);

namespace detail {
/// For args and reminders, which are stored and are read by later classes. Like encode, but each
/// PROCESSHUB_FIELDS type has one more element, {"ph.fields": [its names]}. Release 0.1 skips that element.
template <class T>
Bytes encode_labelled(const T& value);
inline constexpr std::string_view kFieldsLabel = "ph.fields";

/// For callers that ask for names. Inside pairs, sets and most maps they rely on the order of fields.
template <class T>
Bytes encode_named_answer(const T& value);

/// What decoding does with a name that the struct does not have.
enum class UnknownName : std::uint8_t {
  is_refused,
  is_skipped,
  may_be_misspelt,  ///< refused if a field of the same struct is missing
};

/// Sets that for the calling thread, while it lives.
class PROCESSHUB_API ReadsState {
 public:
  explicit ReadsState(UnknownName unknown = UnknownName::is_skipped);
  ReadsState(const ReadsState&) = delete;
  ReadsState& operator=(const ReadsState&) = delete;
  ~ReadsState();

 private:
  UnknownName outer_;
};
}  // namespace detail

/// The value of a msgpack text. Of an array, fields that nobody knows are skipped, and missing ones keep
/// their default; so it is with a map, but an unknown name is an error there, for it may be a slip. Bounded
/// in depth and size by the text itself.
template <class T>
Result<T> decode(std::string_view bytes);

/// The same for what a worker has saved, perhaps one of a newer class: unknown names are skipped, too.
template <class T>
Result<T> decode_state(std::string_view bytes);

/// Arguments of a child: made from any encodable value, or taken as they are with Payload::raw.
class Payload {
 public:
  Payload() = default;
  template <class T>
  // NOLINTNEXTLINE(google-explicit-constructor): .args = MyArgs{…}
  requires(!std::is_same_v<std::decay_t<T>, Payload>) Payload(const T& value)
      : bytes_(detail::encode_labelled(value)) {}
  static Payload raw(Bytes bytes) {
    Payload p;
    p.bytes_ = std::move(bytes);
    return p;
  }
  const Bytes& bytes() const PROCESSHUB_LIFETIMEBOUND { return bytes_; }
  bool empty() const { return bytes_.empty(); }
  friend bool operator==(const Payload&, const Payload&) = default;

 private:
  Bytes bytes_{};
};

}  // namespace processhub
