// Calls and replies in their wire form (little-endian), read and written in place. The first byte is the
// length of the header, so that a later version may make it longer: a reader skips what it does not know.
//
//   call    header(1) flags(1) hops(1) origin name size(1) id size(4) message size(4) token(8) timeout µs(8)
//           [trace id(16) span(8) flags(1)] [number: caller(8) number(8) settled(8) again(1)] [node name]
//           [origin incarnation(8) origin name] id message [extension size(4) extension] body
//   reply   header(1) code(1) token(8) [incarnation(8) and name of the node that runs the child] body
//
// 128 is added to the code of an error that the child's handler answered with.
// The trace is within the header, and there if flag 4 says so. A message may be for another instance than the
// active one: for the receiver's (flag 8), for that of the node named at the end of the header (flag 16), or
// for all (flag 32). A call to a durable child has a number (flag 64). The origin is named only in a call
// that another node forwards; else it is the sender. The extension (flag 128) is the msgpack array [kind of
// caller, its name, user, tracestate]. Release 0.2 does not know that flag, and is never sent it.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <cstring>
#include <memory>
#include <string_view>
#include <type_traits>
#include <utility>

#include "core/protocol/wire/call_messages.hpp"
#include "core/protocol/wire/frame.hpp"

namespace processhub::protocol {

/// As message_kind() numbers them.
inline constexpr std::uint16_t kCallKind = 16;
inline constexpr std::uint16_t kReplyKind = 17;

/// kNever if the sum would overflow.
inline Time deadline_after(Time now, Duration timeout) { return now + std::min(timeout, kNever - now); }

/// The fields of a call or cast. It owns none of its bytes.
struct CallView {
  static constexpr std::size_t kHeader = 28;
  static constexpr std::size_t kTraceSize = 25;
  static constexpr std::size_t kNumberSize = 25;
  static constexpr std::size_t kIncarnationSize = 8;
  enum Flag : std::uint8_t {
    kNamedReply = 1,
    kFlush = 2,
    kTraced = 4,
    kToAny = 8,
    kToNode = 16,
    kToAll = 32,
    kNumbered = 64,
    kExtended = 128,
  };

  std::string_view id{};
  std::string_view message{};
  std::string_view body{};
  std::uint64_t token = 0;  ///< 0: a cast
  Duration timeout{};
  std::uint8_t flags = 0;
  std::uint8_t hops = 0;
  std::string_view options{};    ///< the header behind its fixed part: trace, number and node name
  std::string_view origin{};     ///< incarnation and name; empty: the sender
  std::string_view extension{};  ///< with its size

  /// False: the bytes are malformed.
  [[gnu::always_inline]] bool read(std::string_view in) {
    if (in.size() < kHeader) return false;
    const auto byte = [&](std::size_t at) { return static_cast<std::uint8_t>(in[at]); };
    flags = byte(1);
    hops = byte(2);
    token = load_le<std::uint64_t>(in.data() + 12);
    timeout = Duration(static_cast<Duration::rep>(load_le<std::uint64_t>(in.data() + 20)));
    const std::uint64_t origin_at = byte(0);
    const std::uint64_t id_at = origin_at + (byte(3) == 0 ? 0 : kIncarnationSize + byte(3));
    const std::uint64_t message_at = id_at + load_le<std::uint32_t>(in.data() + 4);
    const std::uint64_t body_at = message_at + load_le<std::uint32_t>(in.data() + 8);
    if (origin_at < kHeader + known_options() || body_at > in.size() || timeout < Duration(0)) return false;
    const auto between = [&](std::uint64_t from, std::uint64_t to) {
      return std::string_view(in.data() + from, to - from);
    };
    options = between(kHeader, origin_at);
    origin = between(origin_at, id_at);
    id = between(id_at, message_at);
    message = between(message_at, body_at);
    body = between(body_at, in.size());
    extension = {};
    return !has(kExtended) || split_extension();
  }
  /// Writes kHeader bytes. The options, origin, id, message, extension and body follow them, in this order.
  void write_header(char* at) const {
    at[0] = static_cast<char>(kHeader + options.size());
    at[1] = static_cast<char>(flags);
    at[2] = static_cast<char>(hops);
    at[3] = static_cast<char>(origin.empty() ? 0 : origin.size() - kIncarnationSize);
    store_le(at + 4, static_cast<std::uint32_t>(id.size()));
    store_le(at + 8, static_cast<std::uint32_t>(message.size()));
    store_le(at + 12, token);
    store_le(at + 20, static_cast<std::uint64_t>(std::max(timeout, Duration(0)).count()));
  }

  bool has(unsigned any_of) const { return (flags & any_of) != 0; }
  /// It is for the active instance, comes from its origin, and is none of the library's own messages.
  bool is_usual(bool with_key) const {
    return !has(kFlush | kToAny | kToNode | kToAll) && origin.empty() &&
           (!has_system_prefix(message) || (with_key && is_keyed()));
  }
  bool is_keyed() const {
    return has(kNumbered) && token != 0 && kind_of_message(message) == MessageKind::keyed;
  }
  Time deadline(Time now) const { return deadline_after(now, timeout); }
  std::size_t known_options() const {
    return (has(kTraced) ? kTraceSize : 0) + (has(kNumbered) ? kNumberSize : 0);
  }
  /// Without a trace or caller, which no batch of a sender has.
  ChildMessage owned() const { return {std::string(message), Bytes(body), has(kNamedReply)}; }
  // Null if it has none.
  TracePtr trace() const;
  CallNumberPtr number() const;
  TargetPtr target() const;
  CallerPtr caller() const;
  /// Its number allows only a child that deduplicates calls.
  bool is_strict() const;

 private:
  bool split_extension();
};

/// As CallView::extension; empty if there is nothing to say. Both may be null.
Bytes extension_bytes(const CallerInfo* caller, const Trace* trace);

/// Changes a call that has been written, with its part header, without moving a byte.
class WrittenCall {
 public:
  explicit WrittenCall(char* part) : call_(part + kPartHeaderSize) {}

  void set_token(std::uint64_t token) const { store_le(call_ + 12, token); }
  void set_hops(std::uint8_t hops) const { call_[2] = static_cast<char>(hops); }

 private:
  char* call_;
};

/// The fields of a reply. It owns none of its bytes.
struct ReplyView {
  static constexpr std::size_t kHeader = 10;
  static constexpr std::uint8_t kAnswered = 128;

  std::uint64_t token = 0;
  std::string_view body{};
  std::uint8_t code = 0;     ///< 0: the body is the answer
  std::string_view place{};  ///< as place_bytes() writes it; mostly empty

  /// False: the bytes are malformed.
  [[gnu::always_inline]] bool read(std::string_view in) {
    const std::size_t header = in.empty() ? 0 : static_cast<std::uint8_t>(in.front());
    if (header < kHeader || header > in.size()) return false;
    code = static_cast<std::uint8_t>(in[1]);
    token = load_le<std::uint64_t>(in.data() + 2);
    place = {in.data() + kHeader, header - kHeader};
    body = {in.data() + header, in.size() - header};
    return true;
  }
  /// Writes kHeader bytes. The place and the body follow them.
  void write_header(char* at) const {
    at[0] = static_cast<char>(kHeader + place.size());
    at[1] = static_cast<char>(code);
    store_le(at + 2, token);
  }
};

/// The place of a reply: incarnation and name. Empty for no node, and for a name that does not fit a header.
Bytes place_bytes(NodeId node);

/// Parts as they stand in a frame, one behind the other. Appending costs one comparison and the copy.
class PartBuffer {
 public:
  PartBuffer() = default;
  PartBuffer(const PartBuffer& other) { add(other.view()); }
  PartBuffer(PartBuffer&& other) noexcept { swap(other); }
  PartBuffer& operator=(PartBuffer other) noexcept {
    swap(other);
    return *this;
  }
  ~PartBuffer() = default;

  std::string_view view() const { return {bytes_.get(), size_}; }
  std::size_t size() const { return size_; }
  void clear() { size_ = 0; }

  /// Returns the copy.
  char* add(std::string_view bytes) {
    char* const at = extend(bytes.size());
    copy(at, bytes);
    return at;
  }
  /// One without options or origin.
  void add(const CallView& call) {
    char* at =
        begin_part(kCallKind, CallView::kHeader + call.id.size() + call.message.size() + call.body.size());
    call.write_header(at);
    copy(copy(copy(at + CallView::kHeader, call.id), call.message), call.body);
  }
  /// Any call.
  void add_whole(const CallView& call);
  void add(const ReplyView& reply) {
    char* at = begin_part(kReplyKind, ReplyView::kHeader + reply.place.size() + reply.body.size());
    reply.write_header(at);
    copy(copy(at + ReplyView::kHeader, reply.place), reply.body);
  }

 private:
  static char* copy(char* to, std::string_view bytes) {
    if (!bytes.empty()) std::memcpy(to, bytes.data(), bytes.size());
    return to + bytes.size();
  }
  char* begin_part(std::uint16_t kind, std::size_t size) {
    char* const at = extend(kPartHeaderSize + size);
    store_le(at, kind);
    store_le(at + 2, static_cast<std::uint32_t>(size));
    return at + kPartHeaderSize;
  }
  char* extend(std::size_t more) {
    if (size_ + more > capacity_) grow(more);
    size_ += more;
    return bytes_.get() + size_ - more;
  }
  void grow(std::size_t more);
  void swap(PartBuffer& other) noexcept {
    std::swap(bytes_, other.bytes_);
    std::swap(capacity_, other.capacity_);
    std::swap(size_, other.size_);
  }

  std::unique_ptr<char[]> bytes_{};  ///< a string would fill what it is about to be given
  std::size_t capacity_ = 0;
  std::size_t size_ = 0;
};

/// The first part of `parts` with its header, if it is complete and of this kind. Otherwise empty.
inline std::string_view first_part(std::string_view parts, std::uint16_t kind) {
  if (parts.size() < kPartHeaderSize || load_le<std::uint16_t>(parts.data()) != kind) return {};
  const std::size_t size = kPartHeaderSize + load_le<std::uint32_t>(parts.data() + 2);
  return size <= parts.size() ? std::string_view(parts.data(), size) : std::string_view();
}

/// Reads the first of `parts` into `view`, and returns it with its header. Empty if it is of another kind, or
/// malformed.
template <class View>
[[gnu::always_inline]] inline std::string_view read_first(std::string_view parts, View& view) {
  const auto part = first_part(parts, std::is_same_v<View, CallView> ? kCallKind : kReplyKind);
  const bool good =
      !part.empty() && view.read({part.data() + kPartHeaderSize, part.size() - kPartHeaderSize});
  return good ? part : std::string_view();
}

}  // namespace processhub::protocol
