#include "processhub/trace.hpp"
#include "core/api/trace_mark.hpp"
#include "core/base/hex.hpp"

#include <pthread.h>

#include <algorithm>
#include <random>

namespace processhub {

namespace {

/// Of the flags only "sampled" has a meaning yet. What the others will mean is not said by passing them on.
constexpr std::uint8_t kSampled = 1;
constexpr std::uint8_t kMarked = 0x80;  // only within the cluster: str() and parse() drop it
constexpr std::size_t kMarkSize = 4;

thread_local Trace present{};

/// SplitMix64 from a seed of the system: unlike others, not secret.
std::uint64_t random_number() {
  auto& state = trace_generator;
  if (state == 0) {
    // A forked process would draw the same numbers as its parent.
    [[maybe_unused]] static const int watches_forks =
        ::pthread_atfork(nullptr, nullptr, [] { trace_generator = 0; });
    std::random_device device;
    state = (std::uint64_t{device()} << 32U) ^ device();
  }
  std::uint64_t z = (state += 0x9E3779B97F4A7C15ULL);
  z = (z ^ (z >> 30U)) * 0xBF58476D1CE4E5B9ULL;
  z = (z ^ (z >> 27U)) * 0x94D049BB133111EBULL;
  return z ^ (z >> 31U);
}

template <std::size_t N>
void fill(std::array<std::uint8_t, N>& out) {
  while (out == std::array<std::uint8_t, N>{}) {  // all zero means none
    for (std::size_t at = 0; at < N; at += 8) {
      const auto number = random_number();
      for (std::size_t i = 0; i < 8; ++i) out[at + i] = static_cast<std::uint8_t>(number >> (8 * i));
    }
  }
}

int digit(char c) {
  if (c >= '0' && c <= '9') return c - '0';
  return c >= 'a' && c <= 'f' ? c - 'a' + 10 : -1;
}

/// False if these are no hex digits, in lower case as the standard wants them.
bool read_hex(std::string_view text, std::uint8_t* out) {
  for (std::size_t i = 0; i + 1 < text.size(); i += 2) {
    const int high = digit(text[i]);
    const int low = digit(text[i + 1]);
    if (high < 0 || low < 0) return false;
    out[i / 2] = static_cast<std::uint8_t>(high * 16 + low);
  }
  return true;
}

}  // namespace

Trace Trace::start() {
  Trace out;
  fill(out.id);
  fill(out.span);
  return out;
}

Trace Trace::next() const {
  Trace out = *this;
  out.span = {};
  fill(out.span);
  if ((flags & kMarked) != 0) std::copy_n(span.begin(), kMarkSize, out.span.begin());
  return out;
}

Trace internal_trace() {
  auto out = Trace::start();
  out.flags = 0;
  return out;
}

Trace with_new_mark(const Trace& trace) {
  auto out = trace ? trace : internal_trace();
  out.span = {};
  fill(out.span);
  out.flags |= kMarked;
  return out;
}

Trace without_mark(Trace trace) {
  trace.flags &= static_cast<std::uint8_t>(~kMarked);
  return trace;
}

std::string mark_of(const Trace& trace) {
  if ((trace.flags & kMarked) == 0) return {};
  return std::string(trace.id.begin(), trace.id.end())
      .append(trace.span.begin(), trace.span.begin() + kMarkSize);
}

Result<Trace> Trace::parse(std::string_view text) {
  constexpr std::size_t kLength = 55;
  const Error bad{ErrorCode::invalid, "'" + std::string(text.substr(0, 80)) + "' is not a valid traceparent"};
  std::array<std::uint8_t, 1> version{};
  std::array<std::uint8_t, 1> flags{};
  Trace out;
  if (text.size() < kLength || text[2] != '-' || text[35] != '-' || text[52] != '-') return bad;
  if (!read_hex(text.substr(0, 2), version.data()) || version[0] == 0xff) return bad;
  if (text.size() > kLength && (version[0] == 0 || text[kLength] != '-')) return bad;
  if (!read_hex(text.substr(3, 32), out.id.data()) || !read_hex(text.substr(36, 16), out.span.data()) ||
      !read_hex(text.substr(53, 2), flags.data()))
    return bad;
  if (!out || out.span == std::array<std::uint8_t, 8>{}) return bad;
  out.flags = flags[0] & kSampled;
  return out;
}

std::string Trace::str() const {
  std::string out;
  if (!*this) return out;
  out = "00-";
  append_hex(out, id);
  out += '-';
  append_hex(out, span);
  out += '-';
  append_hex(out, std::array<std::uint8_t, 1>{static_cast<std::uint8_t>(flags & kSampled)});
  return out;
}

const Trace& present_trace() { return present; }

TraceScope::TraceScope(const Trace& trace) : before_(present) { present = trace; }
TraceScope::~TraceScope() { present = before_; }

}  // namespace processhub
