// docs/reference/wire.md lists every message with its number and its fields; the list is made from the
// definitions, and this fails when they differ. PH_REWRITE=1 regenerates it.
#include <doctest/doctest.h>

#include <algorithm>
#include <cstdint>
#include <cstdlib>
#include <fstream>
#include <map>
#include <memory>
#include <sstream>
#include <string>
#include <vector>

#include "core/protocol/wire/frame.hpp"
#include "core/protocol/wire/messages.hpp"
#include "core/protocol/wire/note_text.hpp"
#include "tests/support/folders.hpp"

namespace wire_doc_test {

using namespace processhub;
using namespace processhub::protocol;

namespace {

constexpr std::string_view kBegin = "<!-- made from core/protocol/wire/messages.hpp: begin -->\n";
constexpr std::string_view kEnd = "<!-- end -->\n";

/// Types that are met on the way, with their fields.
using Structs = std::map<std::string, std::string>;

template <class T>
struct TypeText {
  static std::string of(Structs& structs);
};
template <>
struct TypeText<NodeId> {
  static std::string of(Structs&) { return "node"; }
};
template <>
struct TypeText<Uid> {
  static std::string of(Structs&) { return "uid"; }
};
template <>
struct TypeText<std::string> {
  static std::string of(Structs&) { return "str"; }
};
template <>
struct TypeText<SharedSpec> {
  static std::string of(Structs&) { return "spec"; }
};
template <class T>
struct TypeText<std::vector<T>> {
  static std::string of(Structs& s) { return "[" + TypeText<T>::of(s) + "]"; }
};
template <class T, std::size_t N>
struct TypeText<SmallVector<T, N>> {
  static std::string of(Structs& s) { return "[" + TypeText<T>::of(s) + "]"; }
};
template <class T>
struct TypeText<std::optional<T>> {
  static std::string of(Structs& s) { return TypeText<T>::of(s) + " or nil"; }
};
template <class T>
struct TypeText<CountedPtr<T>> : TypeText<T> {};
template <class T>
struct TypeText<std::shared_ptr<const T>> {
  static std::string of(Structs& s) { return TypeText<T>::of(s); }
};
template <class A, class B>
struct TypeText<std::map<A, B>> {
  static std::string of(Structs& s) { return "{" + TypeText<A>::of(s) + ": " + TypeText<B>::of(s) + "}"; }
};
template <class Rep, class Period>
struct TypeText<std::chrono::duration<Rep, Period>> {
  static std::string of(Structs&) { return Period::den == 1'000'000 ? "uint µs" : "uint ms"; }
};

template <class T>
std::string fields_of(Structs& structs) {
  std::string out;
  T value{};
  value.ph_fields()([&](auto&... field) {
    std::size_t i = 0;
    [[maybe_unused]] const auto add = [&](const auto& f) {
      out +=
          (out.empty() ? "" : ", ") + std::string(processhub::detail::field_name(T::ph_field_names(), i++));
      out += " " + TypeText<std::decay_t<decltype(f)>>::of(structs);
    };
    (add(field), ...);
  });
  return out;
}

template <class T>
std::string TypeText<T>::of(Structs& structs) {
  if constexpr (processhub::detail::HasFields<T>) {
    const std::string name(processhub::detail::SnakeName<T>::chars.data(),
                           processhub::detail::SnakeName<T>::chars.size());
    if (!structs.contains(name)) {
      structs[name] = {};
      structs[name] = fields_of<T>(structs);
    }
    return name;
  } else if constexpr (std::is_same_v<T, bool>) {
    return "bool";
  } else if constexpr (std::is_floating_point_v<T>) {
    return "float";
  } else if constexpr (std::is_unsigned_v<T> || std::is_enum_v<T>) {
    return "uint";
  } else {
    return std::string(processhub::detail::raw_type_name<T>());
  }
}

/// Calls and replies are no msgpack: the text above the table says how they look.
template <class M>
std::string body_of(Structs& structs) {
  if constexpr (std::is_same_v<M, CallRequest> || std::is_same_v<M, CallReply>) return "flat, see above";
  return fields_of<M>(structs);
}

template <std::size_t... I>
std::string message_rows(Structs& structs, std::index_sequence<I...>) {
  std::string out;
  ((out += "| " + std::to_string(I) + " | `" + std::string(message_kind_name(I)) + "` | " +
           body_of<Message::At<I>>(structs) + " |\n"),
   ...);
  return out;
}

std::string generated() {
  Structs structs;
  std::string out = "| kind | message | fields, in order |\n|---|---|---|\n";
  out += "| - | `hello` | " + fields_of<Hello>(structs) + " |\n";
  out += "| - | `refusal` | " + fields_of<Refusal>(structs) + " |\n";
  out += message_rows(structs, std::make_index_sequence<kMessageKinds>());
  out += "\n| value | fields, in order |\n|---|---|\n";
  for (const auto& [name, fields] : structs) out += "| `" + name + "` | " + fields + " |\n";
  out += "\n| error code | name |\n|---|---|\n";
  for (int code = 1; to_string(static_cast<ErrorCode>(code)) != "?"; ++code)
    out +=
        "| " + std::to_string(code) + " | `" + std::string(to_string(static_cast<ErrorCode>(code))) + "` |\n";
  return out;
}

std::string wire_doc() {
  std::stringstream in;
  in << std::ifstream(folders::source() + "/docs/reference/wire.md").rdbuf();
  return in.str();
}

/// What the layout of a flat message says, "header(1) flags(1) …": the value at each name in `bytes`, which
/// are little-endian. Brackets are left out; `skip` bytes come before.
std::map<std::string, std::uint64_t> read_as(std::string layout, std::string_view bytes,
                                             std::size_t skip = 0) {
  std::map<std::string, std::uint64_t> out;
  std::erase_if(layout, [](char c) { return c == '[' || c == ']' || c == '\n'; });
  std::size_t from = 0;
  for (auto open = layout.find('('); open != std::string::npos; open = layout.find('(', from)) {
    const auto name =
        layout.substr(layout.find_first_not_of(' ', from), open - layout.find_first_not_of(' ', from));
    const auto size = std::stoul(layout.substr(open + 1));
    REQUIRE(skip + size <= bytes.size());
    for (auto i = std::min<std::size_t>(size, 8); i-- > 0;)
      out[name] = out[name] << 8 | static_cast<unsigned char>(bytes[skip + i]);
    skip += size;
    from = layout.find(')', open) + 1;
  }
  out["end"] = skip;
  return out;
}

/// From `begin` to `end` in the text, without both.
std::string between(const std::string& text, const std::string& begin, const std::string& end) {
  const auto from = text.find(begin);
  REQUIRE_MESSAGE(from != std::string::npos, begin);
  const auto to = text.find(end, from + begin.size());
  REQUIRE_MESSAGE(to != std::string::npos, end);
  return text.substr(from + begin.size(), to - from - begin.size());
}

}  // namespace

TEST_CASE("wire.md says where the fields of calls and replies are") {
  const auto text = wire_doc();
  CallRequest request;
  request.id = "child";
  request.message = "add";
  request.body = "body";
  request.token = 0x1122334455667788;
  request.timeout = Duration(5'000'000);
  request.hops = 3;
  const auto layout = between(text, "    call_request ", "[trace id");
  auto fields = read_as(layout, encode_body(request));
  using Fields = std::map<std::string, std::uint64_t>;
  const auto header = fields["end"];
  CHECK(fields == Fields{{"header", header},
                         {"flags", 0},
                         {"hops", 3},
                         {"origin name size", 0},
                         {"id size", 5},
                         {"message size", 3},
                         {"token", request.token},
                         {"timeout µs", 5'000'000},
                         {"end", header}});
  CHECK(encode_body(request).substr(header) == "childaddbody");

  request.origin = NodeId::of("node-a", 12'345);
  request.trace = std::make_shared<const Trace>(Trace{{1, 2, 3}, {4}, 1});
  const auto bytes = encode_body(request);
  auto trace = read_as("trace id" + between(text, "[trace id", "] [number"), bytes, header);
  CHECK(trace["trace id"] == 0x030201);
  CHECK(trace["span"] == 4);
  CHECK(trace["flags"] == 1);
  CHECK(read_as(layout, bytes)["header"] == trace["end"]);
  const auto origin_layout = "origin" + between(text, "] [origin", " origin name]");
  auto origin = read_as(origin_layout, bytes, trace["end"]);
  CHECK(origin["origin incarnation"] == 12'345);
  CHECK(bytes.substr(origin["end"]) == "node-achildaddbody");

  request.number = boxed(CallNumber{77, 9, 8, true, false, true});
  const auto again = encode_body(request);
  auto number = read_as(between(text, "[number: ", "] [node name]"), again, trace["end"]);
  CHECK(number["caller"] == 77);
  CHECK(number["number"] == 9);
  CHECK(number["settled"] == 8);
  CHECK(number["flags"] == 5);
  CHECK(read_as(layout, again)["header"] == number["end"]);
  CHECK(again.substr(read_as(origin_layout, again, number["end"])["end"]) == "node-achildaddbody");

  const CallReply reply{9, ErrorCode::moved, "gone", NodeId::of("node-a", 12'345)};
  const auto answer = encode_body(reply);
  auto head = read_as(between(text, "    call_reply ", "[incarnation"), answer);
  CHECK(head["code"] == static_cast<std::uint64_t>(ErrorCode::moved));
  CHECK(head["token"] == 9);
  auto place = read_as("incarnation" + between(text, "[incarnation", " name] body"), answer, head["end"]);
  CHECK(place["incarnation"] == 12'345);
  CHECK(head["header"] == place["end"] + 6);
  CHECK(answer.substr(place["end"]) == "node-agone");
}

TEST_CASE("wire.md names the flags of calls") {
  const auto text = wire_doc();
  const auto flags = [](auto set) {
    CallRequest request;
    set(request);
    return std::to_string(static_cast<int>(encode_body(request)[1]));
  };
  for (const auto& line :
       {"Flag " + flags([](auto& r) { r.named_reply = true; }) + " asks for an answer with field names",
        "Flag " + flags([](auto& r) { r.flush = true; }) + " is no message",
        "Flag " + flags([](auto& r) {
          r.trace = std::make_shared<const Trace>(Trace{{1}, {1}, 0});
        }) + ": the header goes on with a trace"})
    CHECK_MESSAGE(text.find(line) != std::string::npos, line);
}

TEST_CASE("wire.md says what the definitions of the messages say") {
  const std::string path = folders::source() + "/docs/reference/wire.md";
  const auto text = wire_doc();
  const auto begin = text.find(kBegin);
  const auto end = text.find(kEnd);
  REQUIRE(begin != std::string::npos);
  REQUIRE(end != std::string::npos);
  const auto from = begin + kBegin.size();
  if (std::getenv("PH_REWRITE") != nullptr)
    std::ofstream(path) << text.substr(0, from) << generated() << text.substr(end);
  else
    CHECK(text.substr(from, end - from) == generated());
}

TEST_CASE("wire.md names the sizes and flags of the frames") {
  const auto text = wire_doc();
  for (const std::string& line :
       {"protocol version " + std::to_string(kProtocolVersion),
        "frame target " + std::to_string(kFrameTarget),
        "session header " + std::to_string(kSessionHeaderSize) + " bytes",
        "part header " + std::to_string(kPartHeaderSize) + " bytes",
        "fragment " + std::to_string(kFlagFragment) + ", last fragment " + std::to_string(kFlagLastFragment) +
            ", gap " + std::to_string(kFlagGap),
        "question " + std::to_string(kFlagQuestion) + ", answer " + std::to_string(kFlagAnswer)}) {
    CHECK_MESSAGE(text.find(line) != std::string::npos, line);
  }
}

}  // namespace wire_doc_test
