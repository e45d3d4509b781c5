#include "core/protocol/wire/messages.hpp"

#include <array>
#include <utility>

#include "processhub/message.hpp"

namespace processhub::protocol {

namespace {

using DecodeFn = std::optional<Message> (*)(std::string_view, Bytes*);

template <class M>
std::optional<Message> decode_one(std::string_view body, Bytes* owner) {
  auto m = decode_body<M>(body, owner);
  if (!m) return std::nullopt;
  return Message(std::move(*m));
}

template <std::size_t... I>
constexpr auto decoders(std::index_sequence<I...>) {
  return std::array<DecodeFn, sizeof...(I)>{&decode_one<Message::At<I>>...};
}

template <std::size_t... I>
constexpr auto names(std::index_sequence<I...>) {
  return std::array<std::string_view, sizeof...(I)>{Message::At<I>::name...};
}

struct Refused {
  std::string error{};
  PROCESSHUB_FIELDS(error)
};

}  // namespace

std::optional<Message> decode_message(std::uint16_t kind, std::string_view body, Bytes* owner) {
  static constexpr auto table = decoders(std::make_index_sequence<kMessageKinds>());
  if (kind >= table.size()) return std::nullopt;
  return table[kind](body, owner);
}

std::string_view message_kind_name(std::uint16_t kind) {
  static constexpr auto table = names(std::make_index_sequence<kMessageKinds>());
  return kind < table.size() ? table[kind] : std::string_view("unknown");
}

AdminReply reply_to(const AdminRequest& request, const Result<void>& done) {
  if (done) return {request.request, 0, Bytes("\xc0", 1)};  // msgpack nil
  return {request.request, static_cast<std::uint8_t>(done.error().code),
          encode_named(Refused{done.error().message})};
}

}  // namespace processhub::protocol
