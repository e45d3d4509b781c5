#include "core/runtime/hosts/host_session.hpp"

#include <atomic>
#include <sstream>
#include <utility>
#include <vector>

#include "core/base/check.hpp"
#include "core/base/text/shown_text.hpp"
#include "core/base/text/strings.hpp"
#include "core/worker/worker_cell.hpp"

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
                     limits.blocking_queue, /*takes_blocked*/ true, /*takes_keys*/ true,
                     engine.subscriptions().messages());
}

std::uint64_t HostSession::add_object(const WorkerCell& cell) {
  PH_CHECK(is_usable());
  const auto object = new_object_number();
  objects_.emplace_hint(objects_.end(), object, Object{cell.serial(), cell.id()});
  return object;
}

bool HostSession::is_woken(std::uint64_t object) const {
  const auto found = objects_.find(object);
  return found != objects_.end() && found->second.is_woken;
}

host::Frame HostSession::read() {
  for (;;) {
    auto frame = connection_->read();
    if (!take_unasked(frame)) return frame;
  }
}

void HostSession::serve_unasked(bool is_readable, bool has_exited) try {
  while (auto frame = connection_->read_unasked(std::exchange(is_readable, false)))
    if (!take_unasked(*frame)) throw host::Broken("sent a frame between two steps");
  if (has_exited) throw HostGone();
} catch (const host::Broken& fault) {
  fail(fault, 0, 0);
}

/// False: the frame is not one that a host may send at any time.
bool HostSession::take_unasked(host::Frame& frame) {
  if (frame.kind() == "wake") return on_wake(frame), true;
  if (frame.kind() != "blocked") return false;
  const auto child = frame.text();
  owner_.on_blocked(child, frame.next<std::uint32_t>());
  return true;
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

/// `running`: the object whose step the host had begun; 0: none.
BusyObject HostSession::count_death_of_busy(std::uint64_t running) {
  std::vector<BusyObject> busy;
  for (const auto& [number, one] : objects_) {
    if ((number != running && !one.handler_waits) || !engine_.find(one.serial)) continue;
    busy.insert(number == running ? busy.begin() : busy.end(), {number, owner_.count_death_of(one.child)});
  }
  return likeliest_cause(busy);
}

/// In the result, `is_certain` says that the death counts for the child.
Blame HostSession::judge(const DeathFacts& facts) {
  auto blame = blame_for(facts);
  const bool in_step = facts.step != 0 && facts.progress.step >= facts.step;
  const auto busy = blame.is_proven ? BusyObject() : count_death_of_busy(in_step ? facts.object : 0);
  if (busy.deaths >= kDeathsToIsolate) blame = {busy.object, !facts.is_shared, !facts.is_shared};
  const auto blamed = objects_.find(blame.object);
  if (blamed == objects_.end()) return {};
  // Without a host of its own it would crash its neighbours for ever.
  const bool is_isolated = facts.is_shared && owner_.isolate(blamed->second.child);
  return {blame.object, blame.is_proven || (!is_isolated && busy.deaths >= kDeathsToBlame),
          blame.is_certain || !is_isolated};
}

void HostSession::fail(const std::exception& fault, std::uint64_t step, std::uint64_t object) {
  PH_CHECK(is_usable() && !death_);
  PH_CHECK(step < next_step_ && (step == 0) == (object == 0));
  const bool is_gone = dynamic_cast<const HostGone*>(&fault) != nullptr;
  const bool is_stalled = dynamic_cast<const HostStalled*>(&fault) != nullptr;
  const auto pid = connection_->process().pid();
  if (is_stalled) connection_->process().abort();
  auto remains =
      connection_->process().end(is_gone || is_stalled ? kLastWords : std::chrono::milliseconds(0));
  connection_.reset();
  if (is_gone && remains.progress.blamed == 0) remains.progress.blamed = blamed_in_stack(remains.stack);
  const auto blame =
      judge({remains.progress, step, object, objects_.size() == 1 ? objects_.begin()->first : 0,
             owner_.is_shared(), is_gone && remains.from_outside, !is_gone && !is_stalled});
  auto cause = is_gone ? remains.cause : std::string(fault.what());
  if (is_gone && remains.stack.starts_with("out of memory")) cause = "ran out of memory (host_memory)";
  death_ = Death{cause, remains.progress.step, blame.is_proven ? blame.object : 0, blame.is_certain,
                 is_gone && remains.from_outside};
  owner_.on_death(cause);
  const auto culprit = blame.object == 0 ? ""
                                         : (blame.is_proven ? " in child '" : " while it ran child '") +
                                               objects_.at(blame.object).child + "'";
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
