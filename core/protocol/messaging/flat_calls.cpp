// Calls and replies on the wire (little-endian). The first byte is the length of the fixed header, so that a
// later version may make it longer: a reader skips what it does not know.
//
//   call    header(1) flags(1) hops(1) origin name size(1) id size(4) message size(4) token(8) timeout µs(8)
//           [trace id(16) span(8) flags(1)] [number: caller(8) number(8) settled(8) again(1)] [node name]
//           [origin incarnation(8) origin name] id message body
//   reply   header(1) code(1) token(8) [incarnation(8) and name of the node that runs the child] body
//
// 128 is added to the code of an error that the child's handler answered with.
// The trace is within the header, and there if flag 4 says so. A message may be for another instance than the
// active one: for the receiver's (flag 8), for that of the node named at the end of the header (flag 16), or
// for all (flag 32). A call to a durable child has a number (flag 64). The origin is named only in a call
// that another node forwards; else it is the sender.
#include <algorithm>
#include <cstring>

#include "core/protocol/wire/frame.hpp"
#include "core/protocol/wire/messages.hpp"

namespace processhub::protocol::detail {

namespace {

constexpr std::size_t kCallHeader = 28;
constexpr std::size_t kReplyHeader = 10;
constexpr std::uint8_t kAnswered = 128;
constexpr std::uint8_t kNamedReply = 1;
constexpr std::uint8_t kFlush = 2;
constexpr std::uint8_t kTraced = 4;
constexpr std::uint8_t kToAny = 8;
constexpr std::uint8_t kToNode = 16;
constexpr std::uint8_t kToAll = 32;
constexpr std::uint8_t kNumbered = 64;
constexpr std::size_t kTrace = 25;
constexpr std::size_t kNumber = 25;
constexpr std::size_t kMaxNodeName = 255;
constexpr std::size_t kMaxPlaceName = 200;  // within the header, whose length is one byte

/// The fixed header with its length byte; empty (and the reader bad) if it is shorter than this version's.
std::string_view take_header(Reader& r, std::size_t least) {
  const auto first = r.raw(1);
  const std::size_t size = first.empty() ? 0 : static_cast<unsigned char>(first.front());
  if (size < least) {
    r.fail();
    return {};
  }
  r.raw(size - 1);
  return r.bad() ? std::string_view() : std::string_view(first.data(), size);
}

std::uint8_t flag_of(const TargetPtr& to) {
  if (!to || to->which == To::Which::active) return 0;
  return to->which == To::Which::any ? kToAny : to->which == To::Which::node ? kToNode : kToAll;
}

/// `name`: what the header has behind its fixed part and the trace.
TargetPtr load_target(std::uint8_t flags, std::string_view name) {
  if ((flags & kToNode) != 0)
    return std::make_shared<const Target>(Target{To::Which::node, std::string(name)});
  if ((flags & (kToAny | kToAll)) == 0) return nullptr;
  return std::make_shared<const Target>(Target{(flags & kToAny) != 0 ? To::Which::any : To::Which::all, {}});
}

void store_trace(char* at, const Trace& trace) {
  std::memcpy(at, trace.id.data(), trace.id.size());
  std::memcpy(at + trace.id.size(), trace.span.data(), trace.span.size());
  at[kTrace - 1] = static_cast<char>(trace.flags);
}

TracePtr load_trace(const char* at) {
  auto trace = std::make_shared<Trace>();
  std::memcpy(trace->id.data(), at, trace->id.size());
  std::memcpy(trace->span.data(), at + trace->id.size(), trace->span.size());
  trace->flags = static_cast<std::uint8_t>(at[kTrace - 1]);
  return *trace ? trace : nullptr;
}

void store_number(char* at, const CallNumber& number) {
  store_le(at, number.caller);
  store_le(at + 8, number.number);
  store_le(at + 16, number.settled);
  at[kNumber - 1] = static_cast<char>((number.again ? 1 : 0) | (number.of_a_life ? 2 : 0) |
                                      (number.strict ? 4 : 0) | (number.begun ? 8 : 0));
}

CallNumberPtr load_number(const char* at) {
  return std::make_shared<const CallNumber>(
      CallNumber{load_le<std::uint64_t>(at), load_le<std::uint64_t>(at + 8), load_le<std::uint64_t>(at + 16),
                 (at[kNumber - 1] & 1) != 0, (at[kNumber - 1] & 2) != 0, (at[kNumber - 1] & 4) != 0,
                 (at[kNumber - 1] & 8) != 0});
}

}  // namespace

void Codec<CallRequest>::put(Writer& w, const CallRequest& v) {
  const auto origin = v.origin.name().substr(0, kMaxNodeName);
  const bool numbered = v.number && !v.to;
  const auto size = kCallHeader + (v.trace ? kTrace : 0) + (numbered ? kNumber : 0);
  const auto to = v.to ? std::string_view(v.to->node).substr(0, kMaxPlaceName) : std::string_view();
  char header[kCallHeader + kTrace + kNumber + 8];
  header[0] = static_cast<char>(size + to.size());
  header[1] = static_cast<char>((v.named_reply ? kNamedReply : 0) | (v.flush ? kFlush : 0) |
                                (v.trace ? kTraced : 0) | (numbered ? kNumbered : 0) | flag_of(v.to));
  header[2] = static_cast<char>(std::min<std::uint32_t>(v.hops, 255));
  header[3] = static_cast<char>(origin.size());
  store_le(header + 4, static_cast<std::uint32_t>(v.id.size()));
  store_le(header + 8, static_cast<std::uint32_t>(v.message.size()));
  store_le(header + 12, v.token);
  store_le(header + 20, static_cast<std::uint64_t>(std::max(v.timeout.count(), Duration::rep{0})));
  if (v.trace) store_trace(header + kCallHeader, *v.trace);
  if (numbered) store_number(header + size - kNumber, *v.number);
  store_le(header + size, v.origin.incarnation());
  if (to.empty()) {
    w.raw({header, v.origin ? size + 8 : size});
  } else {
    w.raw({header, size});
    w.raw(to);
    if (v.origin) w.raw({header + size, 8});
  }
  if (v.origin) w.raw(origin);
  w.raw(v.id);
  w.raw(v.message);
  w.raw(v.body);
}

void Codec<CallRequest>::get(Reader& r, CallRequest& v) {
  const auto header = take_header(r, kCallHeader);
  if (header.empty()) return;
  const char* at = header.data();
  v.named_reply = (static_cast<unsigned char>(at[1]) & kNamedReply) != 0;
  v.flush = (static_cast<unsigned char>(at[1]) & kFlush) != 0;
  v.hops = static_cast<unsigned char>(at[2]);
  const auto id_size = load_le<std::uint32_t>(at + 4);
  const auto message_size = load_le<std::uint32_t>(at + 8);
  v.token = load_le<std::uint64_t>(at + 12);
  const auto timeout = load_le<std::uint64_t>(at + 20);
  if (timeout > static_cast<std::uint64_t>(Duration::max().count())) return r.fail();
  v.timeout = Duration(static_cast<Duration::rep>(timeout));
  const bool traced = (static_cast<unsigned char>(at[1]) & kTraced) != 0;
  const bool numbered = (static_cast<unsigned char>(at[1]) & kNumbered) != 0;
  const auto known = kCallHeader + (traced ? kTrace : 0) + (numbered ? kNumber : 0);
  if (header.size() < known) return r.fail();
  if (traced) v.trace = load_trace(at + kCallHeader);
  if (numbered) v.number = load_number(at + known - kNumber);
  v.to = load_target(static_cast<std::uint8_t>(at[1]), header.substr(known));
  if (const std::size_t name_size = static_cast<unsigned char>(at[3]); name_size > 0) {
    const auto incarnation = r.raw(8);
    const auto name = r.raw(name_size);
    if (r.bad()) return;
    v.origin = NodeId::of(name, load_le<std::uint64_t>(incarnation.data()));
  }
  v.id.assign(r.raw(id_size));
  v.message.assign(r.raw(message_size));
  r.take_rest(v.body);
}

void Codec<CallReply>::put(Writer& w, const CallReply& v) {
  const auto at = v.at.name().size() <= kMaxPlaceName ? v.at.name() : std::string_view();
  char header[kReplyHeader + 8];
  header[0] = static_cast<char>(at.empty() ? kReplyHeader : sizeof header + at.size());
  header[1] = static_cast<char>(static_cast<std::uint8_t>(v.code) | (v.answered ? kAnswered : 0));
  store_le(header + 2, v.token);
  store_le(header + kReplyHeader, v.at.incarnation());
  w.raw({header, at.empty() ? kReplyHeader : sizeof header});
  w.raw(at);
  w.raw(v.body);
}

void Codec<CallReply>::get(Reader& r, CallReply& v) {
  const auto header = take_header(r, kReplyHeader);
  if (header.empty()) return;
  const auto code = static_cast<std::uint8_t>(header[1]);
  v.code = static_cast<ErrorCode>(code & ~kAnswered);
  v.answered = (code & kAnswered) != 0;
  v.token = load_le<std::uint64_t>(header.data() + 2);
  if (header.size() > kReplyHeader + 8)
    v.at = NodeId::of(header.substr(kReplyHeader + 8), load_le<std::uint64_t>(header.data() + kReplyHeader));
  r.take_rest(v.body);
}

}  // namespace processhub::protocol::detail
