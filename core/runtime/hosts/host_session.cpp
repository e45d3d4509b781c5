#include "core/runtime/hosts/host_session.hpp"

#include <atomic>
#include <sstream>
#include <utility>

#include "core/base/check.hpp"
#include "core/base/text/shown_text.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::runtime {

namespace {

constexpr std::chrono::milliseconds kLastWords{
    1'500};  // for its stack, or for the destructors of its objects
constexpr std::size_t kLongestLine = 300;

/// Unique in the process, so that a notice for a dead host's object reaches no later one.
std::uint64_t new_object_number() {
  static std::atomic<std::uint64_t> last{0};
  return ++last;
}

}  // namespace

HostSession::HostSession(Owner& owner, WorkerEngine& engine, OnNotice on_notice,
                         std::unique_ptr<HostConnection> connection)
    : owner_(owner), engine_(engine), on_notice_(on_notice), connection_(std::move(connection)) {
  const auto& limits = engine.limits();
  host::append_frame(connection_->out(), "welcome", engine.hub_id(), engine.self().name(),
                     engine.self().incarnation(), limits.mailbox_limit, limits.blocking_threads,
                     limits.blocking_queue);
}

std::uint64_t HostSession::add_object(std::uint64_t serial) {
  PH_CHECK(is_usable());
  const auto object = new_object_number();
  objects_.emplace_hint(objects_.end(), object, Object{serial});
  return object;
}

bool HostSession::is_woken(std::uint64_t object) const {
  const auto found = objects_.find(object);
  return found != objects_.end() && found->second.is_woken;
}

host::Frame HostSession::read() {
  for (;;) {
    auto frame = connection_->read();
    if (frame.kind() != "wake") return frame;
    on_wake(frame);
  }
}

void HostSession::serve_unasked(bool is_readable, bool has_exited) try {
  while (auto frame = connection_->read_unasked(std::exchange(is_readable, false))) {
    if (frame->kind() != "wake") throw host::Broken("sent a frame between two steps");
    on_wake(*frame);
  }
  if (has_exited) throw HostGone();
} catch (const host::Broken& fault) {
  fail(fault, 0, 0);
}

void HostSession::on_wake(host::Frame& wake) {
  const auto found = objects_.find(wake.number());
  if (found != objects_.end() && found->second.is_woken && found->second.extra_wakes != 0)
    return static_cast<void>(--found->second.extra_wakes);
  if (found == objects_.end() || std::exchange(found->second.is_woken, true))
    throw host::Broken("sent a wake for an object that is unknown or already woken");
  notify(found->first, found->second.serial);
}

void HostSession::notify(std::uint64_t object, std::uint64_t serial) {
  if (const auto cell = engine_.find(serial))
    engine_.enqueue(cell, Posted{nullptr, [object, on_notice = on_notice_] { on_notice(object); }});
}

void HostSession::fail(const std::exception& fault, std::uint64_t step, std::uint64_t object) {
  PH_CHECK(is_usable() && !death_);
  PH_CHECK(step < next_step_ && (step == 0) == (object == 0));
  const bool is_gone = dynamic_cast<const HostGone*>(&fault) != nullptr;
  const bool is_stalled = dynamic_cast<const HostStalled*>(&fault) != nullptr;
  const auto pid = connection_->process().pid();
  if (is_stalled) connection_->process().abort();
  const auto remains =
      connection_->process().end(is_gone || is_stalled ? kLastWords : std::chrono::milliseconds(0));
  connection_.reset();
  auto blame = blame_for({remains.progress, step, object, objects_.size() == 1 ? objects_.begin()->first : 0,
                          owner_.is_shared(), is_gone && remains.from_outside, !is_gone && !is_stalled});
  const auto blamed = objects_.find(blame.object);
  const auto cell = blamed != objects_.end() ? engine_.find(blamed->second.serial) : nullptr;
  if (!cell) blame = {};
  // Without a host of its own it would crash its neighbours for ever.
  const bool is_isolated = cell && owner_.is_shared() && owner_.isolate(cell->id());
  auto cause = is_gone ? remains.cause : std::string(fault.what());
  if (is_gone && remains.stack.starts_with("out of memory")) cause = "ran out of memory (host_memory)";
  death_ = Death{cause, remains.progress.step, blame.is_proven ? blame.object : 0,
                 blame.is_certain || !is_isolated, is_gone && remains.from_outside};
  owner_.on_death(cause);
  const auto culprit = !cell ? "" : (blame.is_proven ? " in " : " while it ran ") + cell->describe();
  engine_.report(protocol::LogLevel::error, owner_.name() + ", process " + std::to_string(pid) + ", " +
                                                cause + culprit +
                                                "; workers in it: " + std::to_string(objects_.size()));
  log_stack(remains.stack, protocol::LogLevel::error);
  for (const auto& [number, one] : objects_) notify(number, one.serial);
}

void HostSession::close() {
  if (!connection_) return;
  std::exchange(connection_, nullptr)->end(kLastWords);
  death_ = Death{"was closed"};
}

/// The end of a long traceback is kept: it names the error.
void HostSession::log_stack(std::string_view stack, protocol::LogLevel level) const {
  constexpr std::size_t kLongest = 16 * 1024;
  constexpr int kMostLines = 100;
  std::istringstream lines{std::string(stack.substr(stack.size() - std::min(stack.size(), kLongest)))};
  int count = 0;
  for (std::string line; count < kMostLines && std::getline(lines, line);) {
    if (line.empty()) continue;
    engine_.report(level, "  " + shown_text(shortened(line, kLongestLine)));
    ++count;
  }
}

}  // namespace processhub::runtime
