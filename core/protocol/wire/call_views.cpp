#include "core/protocol/wire/call_views.hpp"

#include <array>
#include <memory>

#include "core/api/stray_values.hpp"
#include "core/base/hash.hpp"
#include "core/base/hex.hpp"
#include "core/protocol/wire/messages.hpp"
#include "core/protocol/wire/note_text.hpp"
#include "processhub/message.hpp"

namespace processhub::protocol {

static_assert(kCallKind == message_kind<CallRequest>() && kReplyKind == message_kind<CallReply>());

namespace {

constexpr std::size_t kMaxOriginName = 255;
constexpr std::size_t kMaxPlaceName = 200;  // within the header, whose length is one byte
constexpr std::size_t kAbbreviatedName = kMaxPlaceName - CallView::kNumberSize;
constexpr unsigned kAgain = 1;
constexpr unsigned kOfALife = 2;
constexpr unsigned kStrict = 4;
constexpr unsigned kBegun = 8;
constexpr unsigned kIdempotent = 16;

Bytes node_bytes(NodeId node) {
  Bytes out;
  if (!node) return out;
  put_u64(out, node.incarnation());
  return out.append(node.name().substr(0, kMaxOriginName));
}

NodeId node_in(std::string_view bytes) {
  if (bytes.size() <= CallView::kIncarnationSize) return {};
  return NodeId::of(bytes.substr(CallView::kIncarnationSize), load_le<std::uint64_t>(bytes.data()));
}

unsigned flag_of(const TargetPtr& to) {
  if (!to || to->which == To::Which::active) return 0;
  if (to->which == To::Which::any) return CallView::kToAny;
  return to->which == To::Which::node ? CallView::kToNode : CallView::kToAll;
}

/// For a node name that does not fit into a header: its beginning, and the hash of the whole name.
std::string abbreviated(std::string_view name) {
  std::array<char, sizeof(std::uint64_t)> hash{};
  store_le(hash.data(), hash64(name));
  std::string out(name.substr(0, kAbbreviatedName - 2 * hash.size()));
  append_hex(out, hash);
  return out;
}

/// The end of a call's header.
class HeaderOptions {
 public:
  explicit HeaderOptions(const CallRequest& call) : flags_(flag_of(call.to)) {
    if (call.trace) add(*call.trace);
    if (call.number) add(*call.number);
    if (!call.to) return;
    const auto& name = call.to->node;
    const auto room = call.number ? kAbbreviatedName : kMaxPlaceName;
    size_ += name.size() <= room ? name.copy(end(), room) : abbreviated(name).copy(end(), room);
  }
  std::string_view view() const { return {bytes_.data(), size_}; }
  unsigned flags() const { return flags_; }

 private:
  char* end() { return bytes_.data() + size_; }
  void add(const Trace& trace) {
    std::memcpy(end(), trace.id.data(), trace.id.size());
    std::memcpy(end() + trace.id.size(), trace.span.data(), trace.span.size());
    end()[CallView::kTraceSize - 1] = static_cast<char>(trace.flags);
    size_ += CallView::kTraceSize;
    flags_ |= CallView::kTraced;
  }
  void add(const CallNumber& number) {
    store_le(end(), number.caller);
    store_le(end() + 8, number.number);
    store_le(end() + 16, number.settled);
    end()[CallView::kNumberSize - 1] = static_cast<char>(
        (number.again ? kAgain : 0) | (number.of_a_life ? kOfALife : 0) | (number.strict ? kStrict : 0) |
        (number.begun ? kBegun : 0) | (number.idempotent ? kIdempotent : 0));
    size_ += CallView::kNumberSize;
    flags_ |= CallView::kNumbered;
  }

  std::array<char, CallView::kTraceSize + kMaxPlaceName> bytes_{};
  std::size_t size_ = 0;
  unsigned flags_;
};

constexpr std::size_t kExtensionSizeSize = 4;

struct CallExtension {
  CallerInfo::Kind kind = CallerInfo::Kind::none;
  std::string name{};
  std::string user{};
  std::string trace_state{};
  PROCESSHUB_FIELDS(kind, name, user, trace_state)
};

/// It points into the bytes that it was decoded from.
struct KeyedEnvelope {
  std::string_view message{};
  std::string_view body{};
  std::string_view key{};
  std::string_view caller{};
  PROCESSHUB_FIELDS(message, body, key, caller)
};

/// A malformed one says nothing.
CallExtension extension_of(const CallView& call) {
  auto read = decode_body<CallExtension>(call.extension.substr(kExtensionSizeSize));
  return read ? std::move(*read) : CallExtension();
}

auto pieces_behind_header(const CallView& call) {
  return std::array{call.options, call.origin, call.id, call.message, call.extension, call.body};
}

unsigned number_flags(const CallView& call) {
  return static_cast<std::uint8_t>(call.options[call.known_options() - 1]);
}

}  // namespace

TracePtr CallView::trace() const {
  if (!has(kTraced)) return nullptr;
  auto trace = std::make_shared<Trace>();
  std::memcpy(trace->id.data(), options.data(), trace->id.size());
  std::memcpy(trace->span.data(), options.data() + trace->id.size(), trace->span.size());
  trace->flags = static_cast<std::uint8_t>(options[kTraceSize - 1]);
  if (has(kExtended)) *trace = trace->with_state(extension_of(*this).trace_state);
  return *trace ? trace : nullptr;
}

bool CallView::split_extension() {
  if (body.size() < kExtensionSizeSize) return false;
  const std::size_t size = kExtensionSizeSize + load_le<std::uint32_t>(body.data());
  if (size > body.size()) return false;
  extension = body.substr(0, size);
  body.remove_prefix(size);
  return true;
}

CallerPtr CallView::caller() const {
  if (!has(kExtended)) return nullptr;
  auto read = extension_of(*this);
  if (to_string(read.kind).empty()) return nullptr;
  return counted(CallerInfo{read.kind, std::move(read.name), std::move(read.user)});
}

Bytes extension_bytes(const CallerInfo* caller, const Trace* trace) {
  if (caller == nullptr && (trace == nullptr || trace->state_number == 0)) return {};
  auto extension =
      caller != nullptr ? CallExtension{caller->kind, caller->name, caller->user} : CallExtension();
  if (trace != nullptr) extension.trace_state = trace->state();
  auto out = encode_body(extension).insert(0, kExtensionSizeSize, '\0');
  store_le(out.data(), static_cast<std::uint32_t>(out.size() - kExtensionSizeSize));
  return out;
}

void open_envelope(ChildMessage& message) {
  if (message.key || message.kind() != MessageKind::keyed) return;
  if (!check_library_body(message.message, message.body)) return;
  const auto envelope = decode<KeyedEnvelope>(message.body);
  if (!envelope) return;
  message.key = make_key(envelope->key, envelope->caller);
  message.message = envelope->message;
  message.body = envelope->body;
}

void drop_extension(CallRequest& request) {
  request.caller = nullptr;
  if (request.trace && request.trace->state_number != 0)
    request.trace = std::make_shared<const Trace>(request.trace->with_state({}));
}

CallNumberPtr CallView::number() const {
  if (!has(kNumbered)) return nullptr;
  const char* at = options.data() + known_options() - kNumberSize;
  const auto is = [bits = number_flags(*this)](unsigned bit) { return (bits & bit) != 0; };
  return boxed(CallNumber{load_le<std::uint64_t>(at), load_le<std::uint64_t>(at + 8),
                          load_le<std::uint64_t>(at + 16), is(kAgain), is(kOfALife), is(kStrict), is(kBegun),
                          is(kIdempotent)});
}

bool CallView::is_strict() const { return has(kNumbered) && (number_flags(*this) & kStrict) != 0; }

TargetPtr CallView::target() const {
  if (has(kToNode))
    return std::make_shared<const Target>(
        Target{To::Which::node, std::string(options.substr(known_options()))});
  if (!has(kToAny | kToAll)) return nullptr;
  return std::make_shared<const Target>(Target{has(kToAny) ? To::Which::any : To::Which::all, {}});
}

bool Target::names(std::string_view name) const {
  return name == node || (name.size() > kAbbreviatedName && abbreviated(name) == node);
}

Bytes place_bytes(NodeId node) { return node.name().size() <= kMaxPlaceName ? node_bytes(node) : Bytes(); }

void PartBuffer::add_whole(const CallView& call) {
  const auto pieces = pieces_behind_header(call);
  auto size = CallView::kHeader;
  for (const auto piece : pieces) size += piece.size();
  char* at = begin_part(kCallKind, size);
  call.write_header(at);
  at += CallView::kHeader;
  for (const auto piece : pieces) at = copy(at, piece);
}

/// A single message gets a block that malloc keeps at hand. The third size holds a full batch.
void PartBuffer::grow(std::size_t more) {
  constexpr std::size_t kFirst = 192;
  constexpr std::size_t kFastUntil = 16 * 1024;
  capacity_ = std::max({kFirst, capacity_ * (capacity_ < kFastUntil ? 10 : 2), size_ + more});
  auto larger = std::make_unique_for_overwrite<char[]>(capacity_);
  copy(larger.get(), view());
  bytes_ = std::move(larger);
}

namespace detail {

void Codec<CallRequest>::put(Writer& w, const CallRequest& v) {
  const HeaderOptions options(v);
  const auto origin = node_bytes(v.origin);
  const auto extension = extension_bytes(v.caller.get(), v.trace.get());
  const unsigned flags = options.flags() | (v.named_reply ? CallView::kNamedReply : 0) |
                         (v.flush ? CallView::kFlush : 0) | (extension.empty() ? 0 : CallView::kExtended);
  const auto envelope = v.key ? encode(KeyedEnvelope{v.message, v.body, v.key->key, v.key->caller}) : Bytes();
  const CallView call{v.id,
                      v.key ? traits_of(MessageKind::keyed).name : v.message,
                      v.key ? envelope : v.body,
                      v.token,
                      v.timeout,
                      static_cast<std::uint8_t>(flags),
                      static_cast<std::uint8_t>(std::min<std::uint32_t>(v.hops, 255)),
                      options.view(),
                      origin,
                      extension};
  std::array<char, CallView::kHeader> header{};
  call.write_header(header.data());
  w.raw({header.data(), header.size()});
  for (const auto bytes : pieces_behind_header(call))
    if (!bytes.empty()) w.raw(bytes);
}

void Codec<CallRequest>::get(Reader& r, CallRequest& v) {
  CallView call;
  if (!call.read(r.rest())) return r.fail();
  v.origin = node_in(call.origin);
  v.token = call.token;
  v.id = call.id;
  v.message = call.message;
  v.named_reply = call.has(CallView::kNamedReply);
  v.timeout = call.timeout;
  v.hops = call.hops;
  v.flush = call.has(CallView::kFlush);
  v.trace = call.trace();
  v.to = call.target();
  v.number = call.number();
  v.caller = call.caller();
  r.raw(r.left() - call.body.size());
  r.take_rest(v.body);
  open_envelope(v);
}

void Codec<CallReply>::put(Writer& w, const CallReply& v) {
  const auto place = place_bytes(v.at);
  const unsigned code = static_cast<std::uint8_t>(v.code) | (v.answered ? ReplyView::kAnswered : 0U);
  std::array<char, ReplyView::kHeader> header{};
  ReplyView{v.token, v.body, static_cast<std::uint8_t>(code), place}.write_header(header.data());
  w.raw({header.data(), header.size()});
  w.raw(place);
  w.raw(v.body);
}

void Codec<CallReply>::get(Reader& r, CallReply& v) {
  ReplyView reply;
  if (!reply.read(r.rest())) return r.fail();
  v.token = reply.token;
  v.code = static_cast<ErrorCode>(reply.code & ~ReplyView::kAnswered);
  v.answered = (reply.code & ReplyView::kAnswered) != 0;
  v.at = node_in(reply.place);
  r.raw(r.left() - reply.body.size());
  r.take_rest(v.body);
}

}  // namespace detail
}  // namespace processhub::protocol
