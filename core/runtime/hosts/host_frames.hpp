// The frames between a node and its host; see docs/reference/host-protocol.md. The C++ host also uses these:
//
//   both ways   trace, bin, tracestate   of the next step, or of the requests that follow in this step
//   requests    table_write, table, key, value or nil
//   with result submit, callback, request as request_codec.hpp writes it; an `answer` step follows
//               topic; hub, HubQuery, key, flag, flag
//               table_meet, has_changed; table_keep, storage, number; table_read, number
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "core/protocol/wire/codec.hpp"
#include "core/protocol/wire/frame.hpp"
#include "processhub/result.hpp"
#include "processhub/to.hpp"
#include "processhub/trace.hpp"

namespace processhub::runtime::host {

inline constexpr std::uint32_t kVersion = 1;
inline constexpr int kSocketFd = 3;
inline constexpr int kSharedFd = 4;
/// Set in the environment of a host.
inline constexpr const char* kHostVariable = "PROCESSHUB_HOST";

/// The start of the shared file.
struct Progress {
  static constexpr std::size_t kFileSize = 64 * 1024;
  static constexpr std::size_t kStackAt = 64;
  static constexpr std::uint64_t kNobody = ~std::uint64_t{0};

  std::uint64_t step = 0;    ///< the last one that the host has begun
  std::uint64_t blamed = 0;  ///< an object, or kNobody; 0: that of the step
};

/// Of the frame `done`.
enum Flag : std::uint32_t {
  kHandlerWaits = 1,
  kSpawnedWaits = 2,
  kHasBackgroundWork = 4,
  kSkipsRest = 8,
  kDefersMove = 16,
  kHasMayMove = 32,
};

enum class HubQuery : std::uint8_t { lookup, list, by_tag, children_of, nodes, status, by_metadata };

/// Bytes that are written as msgpack's `bin`. Reading takes nil for empty.
struct Binary {
  std::string_view bytes{};
};

struct ErrorFields {
  ErrorCode code{};
  std::string message{};
  bool answered = false;
  std::string reason{};
  PROCESSHUB_FIELDS(code, message, answered, reason)
};
using MaybeError = std::optional<ErrorFields>;

template <class T>
MaybeError error_of(const Result<T>& result) {
  if (result) return std::nullopt;
  const auto& error = result.error();
  return ErrorFields{error.code, error.message, error.answered, error.reason};
}
inline Binary body_of(const Result<Bytes>& result) { return {result ? *result : std::string_view()}; }

/// It points into its frame, or into the To that it was made of.
struct Target {
  To::Which which{};
  std::string_view node{};
  PROCESSHUB_FIELDS(which, node)
};

struct HandlerInfo {
  std::string name{};
  bool reads = false;
  bool is_coroutine = false;
  bool exclusive = false;
  bool takes_reply = false;
  Bytes schemas{};
  bool transactional = false;
  bool reentrant = false;
  PROCESSHUB_FIELDS(name, reads, is_coroutine, exclusive, takes_reply, schemas, transactional, reentrant)
};
struct TypeInfo {
  std::string name{};
  std::vector<HandlerInfo> handlers{};
  bool has_state = false;
  bool merges = false;
  bool takes_any_message = false;
  bool restores = false;
  Bytes view_schema{};  ///< empty: it has no view
  PROCESSHUB_FIELDS(name, handlers, has_state, merges, takes_any_message, restores, view_schema)
};

/// A file with code that a process has loaded. Two hosts that differ in a version run different code.
struct CodeFile {
  std::string name{};
  std::string version{};
  PROCESSHUB_FIELDS(name, version)
};

struct Message {
  std::string_view name{};
  Binary body{};
  bool wants_answer = false;
  bool named = false;
  bool outcome_only = false;
  PROCESSHUB_FIELDS(name, body, wants_answer, named, outcome_only)
};

}  // namespace processhub::runtime::host

namespace processhub::protocol::detail {
template <>
struct Codec<std::string_view> {
  static void put(Writer& w, std::string_view v) { w.text(v); }
  static void get(Reader& r, std::string_view& v) { v = r.take_nil() ? std::string_view() : r.text(); }
};
template <>
struct Codec<runtime::host::Binary> {
  static void put(Writer& w, runtime::host::Binary v) { w.binary(v.bytes); }
  static void get(Reader& r, runtime::host::Binary& v) { protocol::get(r, v.bytes); }
};
}  // namespace processhub::protocol::detail

namespace processhub::runtime::host {

inline constexpr std::size_t kLengthSize = 4;

template <class... Fields>
void append_frame(Bytes& out, std::string_view kind, const Fields&... fields) {
  const auto start = out.size();
  out.append(kLengthSize, '\0');
  protocol::Writer writer(out);
  protocol::detail::put_fields(writer, kind, fields...);
  protocol::store_le(out.data() + start, static_cast<std::uint32_t>(out.size() - start - kLengthSize));
}

/// The other side has broken the protocol, or is gone.
class Broken : public std::runtime_error {
 public:
  using std::runtime_error::runtime_error;
};

/// Reads the elements of one frame in order. Views point into the frame. Every function throws Broken if the
/// frame is malformed.
class Frame {
 public:
  explicit Frame(std::string_view bytes)
      : reader_(bytes), left_(reader_.array()), kind_(next<std::string_view>()) {}

  std::string_view kind() const { return kind_; }
  template <class T>
  T next() {
    T value{};
    if (left_ > 0) {
      --left_;
      protocol::get(reader_, value);
    }
    if (reader_.bad()) throw Broken("sent a malformed frame");
    return value;
  }
  std::uint64_t number() { return next<std::uint64_t>(); }
  bool flag() { return next<bool>(); }
  std::string_view text() { return next<std::string_view>(); }
  /// An error and a body.
  Result<Bytes> result();
  To target();
  Trace trace();

 private:
  protocol::Reader reader_;
  std::size_t left_;
  std::string_view kind_;
};

std::optional<Target> target_of(const To& to);
void append_trace(Bytes& out, const Trace& trace);

}  // namespace processhub::runtime::host
