// The encoding of requests, for passing them between processes: an array of the request's position in
// request::All, followed by its fields. As in wire messages, unknown trailing fields are skipped and missing
// ones keep their defaults. Any thread.
#pragma once

#include <optional>
#include <string_view>

#include "core/api/requests.hpp"
#include "core/protocol/wire/codec.hpp"
#include "core/protocol/wire/spec_record.hpp"

namespace processhub::protocol {

namespace detail {

template <>
struct Codec<int> {
  static void put(Writer& w, int v) { w.uint(static_cast<std::uint32_t>(v)); }
  static void get(Reader& r, int& v) {
    std::uint32_t bits = 0;
    protocol::get(r, bits);
    v = static_cast<int>(bits);
  }
};

template <>
struct Codec<ChildSpec> {
  static void put(Writer& w, const ChildSpec& v) {
    with_spec_fields(v, SpecLength::all, [&](const auto&... fields) { put_fields(w, fields...); });
  }
  static void get(Reader& r, ChildSpec& v) {
    with_spec_fields(v, SpecLength::all, [&](auto&... fields) { get_fields(r, fields...); });
  }
};

template <class... Requests>
struct RequestMaker {
  static std::optional<request::Any> make(std::uint64_t position) {
    std::optional<request::Any> out;
    ((request::Any::kIndexOf<Requests> == position ? void(out.emplace(Requests{})) : void()), ...);
    return out;
  }
};

}  // namespace detail

inline Bytes encode_request(const request::Any& request) {
  Bytes out;
  Writer writer(out);
  visit(
      [&]<class R>(const R& one) {
        std::size_t count = 1;
        R::fields(one, [&](auto&&...) { ++count; });
        writer.array(count);
        writer.uint(request.index());
        R::fields(one, [&](std::string_view, const auto& value, auto...) { put(writer, value); });
      },
      request);
  return out;
}

/// Nothing: the bytes are damaged, or the request is from a later version.
inline std::optional<request::Any> decode_request(std::string_view bytes) {
  Reader reader(bytes);
  auto left = reader.array();
  auto request = left > 0 ? request::All<detail::RequestMaker>::make(reader.uint()) : std::nullopt;
  if (!request) return std::nullopt;
  --left;
  const auto read = [&](std::string_view, auto& value, auto...) {
    if (left == 0) return;
    --left;
    get(reader, value);
  };
  visit([&]<class R>(R& one) { R::fields(one, read); }, *request);
  for (; left > 0 && !reader.bad(); --left) reader.skip();
  if (reader.bad() || !reader.at_end()) return std::nullopt;
  return request;
}

}  // namespace processhub::protocol
