#include "core/runtime/hosts/host_frames.hpp"

#include <array>
#include <bit>
#include <utility>

namespace processhub::runtime::host {

namespace {
struct TraceParent {
  decltype(Trace::id) id;
  decltype(Trace::span) span;
  std::uint8_t flags;
};
using TraceBytes = std::array<char, sizeof(TraceParent)>;
}  // namespace

Result<Bytes> Frame::result() {
  auto error = next<MaybeError>();
  const auto body = text();
  if (!error) return Bytes(body);
  if (error->code < ErrorCode::invalid || error->code > ErrorCode::discarded)
    throw Broken("sent an unknown error code");
  return Error{error->code, std::move(error->message), error->answered, std::move(error->reason)};
}

To Frame::target() {
  const auto target = next<std::optional<Target>>().value_or(Target{});
  switch (target.which) {
    case To::Which::active:
      return {};
    case To::Which::any:
      return To::any;
    case To::Which::node:
      return To::node(target.node);
    case To::Which::all:
      return To::all;
  }
  throw Broken("sent an unknown target");
}

Trace Frame::trace() {
  TraceBytes bytes{};
  text().copy(bytes.data(), bytes.size());
  const auto [id, span, flags] = std::bit_cast<TraceParent>(bytes);
  return Trace{id, span, flags}.with_state(text());
}

std::optional<Target> target_of(const To& to) {
  return to.which() == To::Which::active ? std::nullopt : std::optional(Target{to.which(), to.name()});
}

void append_trace(Bytes& out, const Trace& trace) {
  const auto bytes = std::bit_cast<TraceBytes>(TraceParent{trace.id, trace.span, trace.flags});
  append_frame(out, "trace", Binary{{bytes.data(), bytes.size()}}, trace.state());
}

}  // namespace processhub::runtime::host
