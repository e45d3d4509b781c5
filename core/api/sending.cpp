#include "core/api/sending.hpp"

#include <algorithm>
#include <array>
#include <utility>

#include "core/api/msgpack_json.hpp"
#include "core/api/span.hpp"
#include "core/base/hash.hpp"
#include "core/base/text/strings.hpp"
#include "processhub/send_answer.hpp"
#include "processhub/time.hpp"

namespace processhub {

SendEnvelope envelope_of(std::string_view message, Bytes body, const SendOptions& options) {
  const Duration after = std::max(in_range(options.after), std::chrono::milliseconds(0));
  return {std::string(message), std::move(body), static_cast<std::uint64_t>(after.count())};
}

namespace {
constexpr char kBeforeTrace = '~';
}  // namespace

std::string tag_with_trace(std::string tag, const Trace& trace) {
  if (is_sampled(trace)) tag += kBeforeTrace + trace.str();
  return tag;
}

Trace trace_in_tag(std::string_view tag) {
  const auto at = tag.find(kBeforeTrace);
  if (at == std::string_view::npos) return {};
  const auto trace = Trace::parse(tag.substr(at + 1));
  return trace ? *trace : Trace();
}

std::string tag_without_trace(std::string_view tag) {
  return std::string(trace_in_tag(tag) ? tag.substr(0, tag.find(kBeforeTrace)) : tag);
}

SentOrigin SentOrigin::of(CallerPtr caller, const Trace& trace) {
  return {std::move(caller), is_sampled(trace) ? trace.state() : std::string()};
}

std::string SentOrigin::text() const {
  Json out;
  if (caller) out[std::string(to_string(caller->kind))] = caller->name;
  if (caller && !caller->user.empty()) out["user"] = caller->user;
  if (!trace_state.empty()) out["tracestate"] = trace_state;
  if (reply_to) {
    out["reply_to"] = reply_to->id;
    out["label"] = reply_to->label;
    out["reply_hash"] = static_cast<std::uint32_t>(hash64(reply_to->id));  // SQL cannot compute its partition
  }
  return out.is_null() ? std::string() : json_line(out);
}

SentOrigin SentOrigin::parse(std::string_view text) {
  if (text.empty()) return {};
  const auto all = Json::parse(text, nullptr, false);
  const auto text_of = [&all](std::string_view name) {
    const auto found = all.find(name);
    return found != all.end() && found->is_string() ? found->get<std::string>() : std::string();
  };
  SentOrigin out{nullptr, text_of("tracestate")};
  if (auto id = text_of("reply_to"); !id.empty()) out.reply_to = {std::move(id), text_of("label")};
  for (const auto kind : {CallerInfo::Kind::key, CallerInfo::Kind::token})
    if (auto name = text_of(to_string(kind)); !name.empty())
      out.caller = counted(CallerInfo{kind, std::move(name), text_of("user")});
  return out;
}

Result<Bytes> embeddable_value(std::string_view msgpack) {
  using Nested = std::array<std::array<std::array<detail::EncodedValue, 1>, 1>, 1>;
  if (msgpack.empty()) return Bytes();
  if (msgpack.size() > kMaxSentBody)
    return {ErrorCode::invalid,
            "it has " + std::to_string(msgpack.size()) + " bytes, and the limit is 1 MiB"};
  auto nested = decode<Nested>("\x91\x91\x91" + Bytes(msgpack));
  if (!nested) return {ErrorCode::invalid, "it is not valid msgpack, or is nested too deep"};
  return std::move((*nested)[0][0][0].bytes);
}

Bytes answer_body(const std::string& label, const Result<Bytes>& answer) {
  const auto unsendable = [&](const std::string& why) {
    return encode(SendAnswer{label, {}, {{ErrorCode::no_reply, "the answer cannot be sent: " + why, true}}});
  };
  auto value = embeddable_value(answer ? std::string_view(*answer) : std::string_view());
  if (!value) return unsendable(value.error().message);
  auto body =
      encode(SendAnswer{label,
                        {std::move(*value)},
                        answer ? std::nullopt : std::optional(detail::StoredError::of(answer.error()))});
  return body.size() <= kMaxSentBody ? std::move(body) : unsendable("it is larger than 1 MiB");
}

Bytes dropped_body(std::string_view label) {
  const auto error = Error::of("dropped", "an operator has dropped the message", ErrorCode::discarded);
  Bytes body("\x93\xdb");
  for (const unsigned shift : {24U, 16U, 8U, 0U}) body += static_cast<char>(label.size() >> shift);
  return body.append(label).append("\xc0").append(encode(detail::StoredError::of(error)));
}

Result<void> check_stored_name(std::string_view what, std::string_view name) {
  constexpr std::size_t kLongestStoredName = 255;
  const auto is_visible = [](unsigned char c) { return c > ' ' && c != 0x7f; };
  if (!name.empty() && name.size() <= kLongestStoredName && std::ranges::all_of(name, is_visible) &&
      is_utf8(name))
    return {};
  return {ErrorCode::invalid, std::string(what) + " must be 1 to 255 bytes of UTF-8 without spaces, not '" +
                                  storable_text(shortened(name)) + "'"};
}

Result<void> check_send(std::string_view to, const SendEnvelope& envelope) {
  constexpr std::uint64_t kLongestDelay = std::uint64_t{1} << 56U;
  if (auto good = check_stored_name("send: the receiver's id", to); !good) return good;
  if (envelope.message.empty() || storable_text(envelope.message) != envelope.message)
    return {ErrorCode::invalid, "send: the name of a message must be 1 to 1,000 bytes of UTF-8"};
  if (envelope.after_us > kLongestDelay) return {ErrorCode::invalid, "send: the delay is too long"};
  if (envelope.body.size() <= kMaxSentBody) return {};
  return {ErrorCode::invalid, "send: the message '" + envelope.message + "' has " +
                                  std::to_string(envelope.body.size()) + " bytes, and the limit is 1 MiB"};
}

std::string storable_text(std::string_view text) {
  constexpr std::size_t kLongestText = 1'000;
  std::string out(text.substr(0, kLongestText));
  while (text.size() > kLongestText && out.size() + 3 > kLongestText && !is_utf8(out)) out.pop_back();
  const bool is_text = is_utf8(out);
  std::ranges::replace_if(
      out, [&](unsigned char c) { return c == 0 || (c >= 0x80 && !is_text); }, '?');
  return out;
}

}  // namespace processhub
