// Generated protobuf messages as messages, answers, args, state and fields. Optional: only this header needs
// protobuf. Include it before such a message is first sent or handled.
//
// A message travels and is stored as its protobuf bytes. For hubctl and Python it is also read from, and
// answered as, protobuf's JSON form; a message of the lite runtime has none.
#pragma once

#include <google/protobuf/io/coded_stream.h>
#include <google/protobuf/io/zero_copy_stream_impl_lite.h>
#include <google/protobuf/message.h>
#include <google/protobuf/util/json_util.h>

#include <concepts>
#include <cstdint>
#include <stdexcept>
#include <string>

#include "processhub/message.hpp"

namespace processhub::detail {

template <std::derived_from<google::protobuf::MessageLite> T>
struct Form<T> {
  static constexpr bool kHasJson = std::derived_from<T, google::protobuf::Message>;

  /// Deterministic, so that an unchanged state has unchanged bytes.
  static void put(auto& out, const T& value) {
    std::string bytes;
    {
      google::protobuf::io::StringOutputStream target(&bytes);
      google::protobuf::io::CodedOutputStream stream(&target);
      stream.SetSerializationDeterministic(true);
      if (!value.SerializePartialToCodedStream(&stream))
        throw std::length_error("a protobuf message is too large");
    }
    const auto size = static_cast<std::uint32_t>(bytes.size());
    out.pack_bin(size).pack_bin_body(bytes.data(), size);
  }

  static void put_named(auto& out, const T& value) requires kHasJson {
    google::protobuf::util::JsonPrintOptions options;
    options.preserve_proto_field_names = true;
    std::string json;
    if (!google::protobuf::util::MessageToJsonString(value, &json, options).ok()) return put(out, value);
    const auto packed = msgpack_of_json(json);
    out.pack_bin_body(packed.data(), static_cast<std::uint32_t>(packed.size()));  // appends them as they are
  }

  static void take(const msgpack::object& from, T& value) {
    if (from.type == msgpack::type::BIN) {
      if (value.ParseFromArray(from.via.bin.ptr, static_cast<int>(from.via.bin.size))) return;
      throw std::invalid_argument("the bytes are not a valid " + std::string(value.GetTypeName()));
    }
    if constexpr (kHasJson) {
      value.Clear();
      const auto status = google::protobuf::util::JsonStringToMessage(json_of_msgpack(from), &value);
      if (!status.ok()) throw std::invalid_argument(std::string(status.message()));
    } else {
      throw std::invalid_argument("expected the bytes of a " + std::string(value.GetTypeName()));
    }
  }
};

}  // namespace processhub::detail
