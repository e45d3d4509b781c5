#include "core/runtime/crash/crash_note.hpp"

#include <absl/debugging/symbolize.h>
#include <dlfcn.h>
#include <execinfo.h>
#include <link.h>

#include <span>

#include "core/base/clock.hpp"
#include "core/base/text/shown_text.hpp"
#include "core/protocol/wire/crash_mark.hpp"

namespace processhub::runtime {

namespace {

constexpr std::size_t kLongestMessage = 200;

const char* name_of_signal(int signal) {
  switch (signal) {
    case SIGSEGV:
      return "SIGSEGV";
    case SIGBUS:
      return "SIGBUS";
    case SIGFPE:
      return "SIGFPE";
    case SIGILL:
      return "SIGILL";
    default:
      return "SIGABRT";
  }
}

/// "Account::add() (/usr/lib/libshop.so+0x1a2b)": the offset is what addr2line takes.
template <class Text>
void add_frame(Text& text, const char* address) {
  std::array<char, 200> name{};
  text.add(absl::Symbolize(address, name.data(), name.size()) ? name.data() : "?");
  Dl_info object{};
  link_map* map = nullptr;
  if (::dladdr1(address, &object, reinterpret_cast<void**>(&map), RTLD_DL_LINKMAP) == 0) map = nullptr;
  text.add(" (").add(map != nullptr ? object.dli_fname : "?").add("+0x");
  text.add_number(reinterpret_cast<std::uintptr_t>(address) - (map != nullptr ? map->l_addr : 0), 16)
      .add(")");
}

/// shown_text() allocates. It leaves this text as it is, so the published mark and the reporter's are equal.
template <class Text>
void add_printable(Text& text, std::string_view raw) {
  while (!raw.empty()) {
    const auto piece = shown_detail::first_of(raw);
    text.add(piece.valid && !shown_detail::is_hidden(piece.code) ? piece.bytes : "?");
    raw.remove_prefix(piece.bytes.size());
  }
}

}  // namespace

void CrashNote::prepare() {
  std::array<void*, 1> frame{};
  ::backtrace(frame.data(), frame.size());  // its first call loads libgcc, and allocates
  absl::InitializeSymbolizer(nullptr);
}

void CrashNote::describe_signal(int signal, const siginfo_t& info) {
  cause.add(name_of_signal(signal));
  const bool has_address =
      (signal == SIGSEGV || signal == SIGBUS) && info.si_code > 0 && info.si_code != SI_KERNEL;
  if (has_address) cause.add(" at address 0x").add_number(reinterpret_cast<std::uintptr_t>(info.si_addr), 16);
}

void CrashNote::describe_exit(int status) { cause.add("exit(").add_number(status).add(")"); }

void CrashNote::blame(const RunningCode& code) {
  time_us = wall_clock_us();
  time.add_number(time_us);
  place.add(code.place.name);
  fingerprint_value = protocol::spec_fingerprint(*code.child->spec.kind);
  fingerprint.add_number(fingerprint_value, 16);
  type.add(code.child->spec.kind->type);
  child.add(code.child->spec.id);
  const auto& [origin, counter] = code.child->uid;
  uid.add(origin.name()).add("/").add_number(origin.incarnation()).add("#").add_number(counter);
  uid_value = code.child->uid;
  const auto* message = code.place.message != nullptr ? code.place.message : code.raw_message;
  if (message == nullptr) return;
  add_printable(place.add(" (message '"), std::string_view(*message).substr(0, kLongestMessage));
  place.add("')");
}

/// Abseil's own walk needs frame pointers.
void CrashNote::walk_stack() { ::backtrace(frames.data(), static_cast<int>(frames.size())); }

void CrashNote::name_frames(const void* handler_return) {
  auto* first = std::ranges::find(frames, handler_return);
  first = first == frames.end() ? frames.begin() : first + 1;
  std::size_t number = 0;
  for (const void* frame : std::span(first, frames.end())) {
    if (frame == nullptr || number == kMostFrames) return;
    stack.add("#").add_number(number).add(" ");
    // All but the first are return addresses, which may lie behind the end of their function.
    add_frame(stack, static_cast<const char*>(frame) - (number++ == 0 ? 0 : 1));
    stack.add("\n");
  }
}

}  // namespace processhub::runtime
