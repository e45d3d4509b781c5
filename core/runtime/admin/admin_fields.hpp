// Writes and reads a typed admin message by the list of its fields. The list is a function fields(message, f)
// that calls f(name, member, Field) for each; admin_messages.hpp and core/api/requests.hpp have the lists.
// Messages are written as msgpack directly: a JSON tree of a million children takes ten times their size.
#pragma once

#include <chrono>
#include <concepts>
#include <limits>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/api/outcomes.hpp"
#include "core/api/requests.hpp"
#include "core/protocol/wire/codec.hpp"
#include "core/runtime/admin/admin_json.hpp"

namespace processhub::runtime {

using request::Field;

/// Specialised for each message, with a function like that of a request.
template <class T>
struct Message;
template <request::IsRequest R>
struct Message<R> {
  static void fields(auto& message, auto&& f) { R::fields(message, f); }
};

/// Specialised for each enum that travels by name.
template <class E>
inline constexpr std::array<E, 0> kValuesOf{};

template <class E>
std::string_view name_in_message(E value) {
  if constexpr (std::same_as<E, CallStatus>)
    return status_name(value);
  else
    return to_string(value);
}

template <class T>
concept IsOptional = std::same_as<T, std::optional<typename T::value_type>>;
template <class T>
concept IsList = std::same_as<T, std::vector<typename T::value_type>>;

template <class T>
void pack(Bytes& out, const T& value);

class FieldWriter {
 public:
  explicit FieldWriter(Bytes& out) : out_(out), head_(out.size()) { out.push_back('\x80'); }

  template <class T>
  void operator()(std::string_view name, const T& value, Field field = Field::plain) {
    if constexpr (IsOptional<T>) {
      if (value) (*this)(name, *value);
    } else if (field != Field::local && (field != Field::sparse || is_set(value))) {
      count_field();
      protocol::Writer(out_).text(name);
      pack(out_, value);
    }
  }
  /// An error is two fields of the map that it belongs to.
  void operator()(const std::optional<Error>& error) {
    if (!error) return;
    (*this)("code", to_string(error->code));
    (*this)("error", error->message);
  }

 private:
  template <class T>
  static bool is_set(const T& value) {
    if constexpr (requires { value.empty(); })
      return !value.empty();
    else if constexpr (std::same_as<T, bool>)
      return value;
    else
      return true;
  }
  /// The first byte counts up to 15 fields; a longer map has a head of three bytes.
  void count_field() {
    constexpr int kMostInOneByte = 15;
    if (++count_ == kMostInOneByte + 1) out_.replace(head_, 1, "\xde\x00\x0f", 3);
    ++out_[count_ > kMostInOneByte ? head_ + 2 : head_];
  }

  Bytes& out_;
  const std::size_t head_;
  int count_ = 0;
};

/// Throws BadRequest for a Payload that JSON cannot hold.
template <class T>
void pack(Bytes& out, const T& value) {
  protocol::Writer writer(out);
  if constexpr (std::same_as<T, OnFailure>) {
    writer.boolean(value == OnFailure::rollback);
  } else if constexpr (std::same_as<T, StopBy>) {
    writer.uint(static_cast<std::uint64_t>(value));
  } else if constexpr (std::is_enum_v<T>) {
    writer.text(name_in_message(value));
  } else if constexpr (std::convertible_to<T, std::string_view>) {
    writer.text(value);
  } else if constexpr (std::same_as<T, Payload>) {
    out += bytes_of(json_of(value.bytes()));
  } else if constexpr (std::same_as<T, Metadata>) {
    out += bytes_of(Json(value));
  } else if constexpr (IsList<T>) {
    writer.array(value.size());
    for (const auto& element : value) pack(out, element);
  } else if constexpr (requires { sizeof(Message<T>); }) {
    Message<T>::fields(value, FieldWriter(out));
  } else {
    put(writer, value);
  }
}

template <class T>
Bytes packed(const T& message) {
  Bytes out;
  pack(out, message);
  return out;
}

template <class T>
T unpacked(AdminArgs args);

/// Takes each field out of the arguments. Throws BadRequest, which names the field.
class FieldReader {
 public:
  explicit FieldReader(AdminArgs& args) : args_(args) {}

  template <class T>
  void operator()(std::string_view name, T& value, Field field = Field::plain) {
    if (field == Field::local) return;
    if constexpr (std::same_as<T, std::string>) {
      value = field == Field::required ? args_.text(name) : args_.text_or(name, std::move(value));
    } else if constexpr (std::same_as<T, bool>) {
      value = args_.flag_or(name, value);
    } else if constexpr (std::same_as<T, OnFailure>) {
      if (args_.flag_or(name, false)) value = OnFailure::rollback;
    } else if (auto json = args_.take(name)) {
      read(name, *json, value);
    } else if (field == Field::required) {
      args_.refuse(name, "is missing");
    }
  }
  void operator()(std::optional<Error>& error) {
    const auto code = args_.text_or("code", {});
    if (code.empty()) return;
    error = Error{ErrorCode::unknown, args_.text_or("error", {})};
    for (int known = 1; known <= std::numeric_limits<std::uint8_t>::max(); ++known)
      if (to_string(static_cast<ErrorCode>(known)) == code)
        return void(error->code = static_cast<ErrorCode>(known));
  }

 private:
  template <class T>
  void read(std::string_view name, Json& json, T& value) {
    const auto is_text = [](const Json& element) { return element.is_string(); };
    if constexpr (IsOptional<T>) {
      read(name, json, value.emplace());
    } else if constexpr (std::is_enum_v<T>) {
      read_enum(name, json, value);
    } else if constexpr (std::same_as<T, Payload>) {
      value = Payload::raw(bytes_of(json));
    } else if constexpr (std::same_as<T, Metadata>) {
      if (!json.is_object() || !std::all_of(json.begin(), json.end(), is_text))
        args_.refuse(name, "must be a map of strings");
      json.get_to(value);
    } else if constexpr (std::same_as<T, std::vector<std::string>>) {
      if (!json.is_array() || !std::all_of(json.begin(), json.end(), is_text))
        args_.refuse(name, "must be a list of strings");
      json.get_to(value);
    } else if constexpr (IsList<T>) {
      if (!json.is_array()) args_.refuse(name, "must be a list");
      value.reserve(json.size());
      for (auto& element : json)
        value.push_back(
            unpacked<typename T::value_type>({std::string(name) + "[" + std::to_string(value.size()) + "]",
                                              std::move(element), args_.unknown()}));
    } else if constexpr (std::same_as<T, std::uint64_t>) {
      if (!json.is_number_unsigned()) args_.refuse(name, "must be a number");
      json.get_to(value);
    } else {
      value = static_cast<T>(args_.as_count(name, json));
    }
  }

  template <class E>
  void read_enum(std::string_view name, const Json& json, E& value) {
    if (!json.is_string()) args_.refuse(name, "must be a string");
    const auto& text = json.get_ref<const std::string&>();
    std::string known;
    if constexpr (!kValuesOf<E>.empty()) {
      for (const auto candidate : kValuesOf<E>)
        if (name_in_message(candidate) == text) return void(value = candidate);
      for (const auto candidate : kValuesOf<E>)
        known += (known.empty() ? "" : ", ") + std::string(name_in_message(candidate));
    }
    if (args_.unknown() == AdminArgs::Unknown::refused)
      args_.refuse(name, "is '" + text + "'; it may be " + known);
  }

  AdminArgs& args_;
};

template <class T>
T unpacked(AdminArgs args) {
  T message{};
  Message<T>::fields(message, FieldReader(args));
  args.done();
  return message;
}

/// One argument that is not part of a typed message.
template <class T>
T field_of(AdminArgs& args, std::string_view name, T fallback = {}) {
  FieldReader{args}(name, fallback);
  return fallback;
}

}  // namespace processhub::runtime
