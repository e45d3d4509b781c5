#include "core/runtime/hosts/host_connection.hpp"

#include <algorithm>
#include <system_error>
#include <utility>

#include "core/base/text/shown_text.hpp"
#include "core/base/text/strings.hpp"

namespace processhub::runtime {

namespace {

constexpr std::chrono::milliseconds kExitTime{1'000};
constexpr std::size_t kFrameOverhead = 64 * 1024;
constexpr std::uint64_t kMostFrames = 1'000'000;
constexpr std::uint64_t kMostBytes = 1ULL << 30;

/// The last line of a traceback says what went wrong.
std::string last_words(std::string_view stack) {
  constexpr std::size_t kLongest = 400;
  while (stack.ends_with('\n')) stack.remove_suffix(1);
  stack.remove_prefix(stack.rfind('\n') + 1);
  return stack.empty() ? "" : ": " + shown_text(shortened(stack, kLongest));
}

}  // namespace

HostConnection::HostConnection(HostSystem& system, const HostCommand& command, const HubConfig& config)
    : system_(system),
      process_(system.start_process(command, config.host_memory)),
      socket_(process_->socket(), std::max(config.max_message_size, config.max_state) + kFrameOverhead),
      handler_deadline_(config.handler_deadline),
      load_deadline_(config.host_load_deadline) {}

Result<std::unique_ptr<HostConnection>> HostConnection::start(HostSystem& system, const HostCommand& command,
                                                              const HubConfig& config) try {
  return std::make_unique<HostConnection>(system, command, config);
} catch (const std::system_error& e) {
  return {ErrorCode::system, std::string("the host cannot be started: ") + e.what()};
}

Result<bool> HostConnection::poll_hello(bool should_receive) try {
  auto hello = read_unasked(should_receive);
  hello ? read_hello(*hello) : check_wait();
  return hello.has_value();
} catch (const HostGone&) {
  const auto remains = end(kExitTime);
  return {ErrorCode::invalid, "the host " + remains.cause + " at its start" + last_words(remains.stack)};
} catch (const std::runtime_error& e) {
  return {ErrorCode::invalid, std::string("at its start the host ") + e.what()};
}

void HostConnection::read_hello(host::Frame& hello) {
  if (hello.kind() != "hello") throw host::Broken("sent no hello");
  if (const auto version = hello.number(); version != host::kVersion)
    throw host::Broken("asked for version " + std::to_string(version) +
                       " of the host protocol, and this node has " + std::to_string(host::kVersion));
  types_ = hello.next<std::vector<host::TypeInfo>>();
  code_files_ = hello.next<std::vector<host::CodeFile>>();
}

void HostConnection::begin_step(bool loads) {
  loads_ = loads;
  frames_ = bytes_ = 0;
  waited_ = {};
  checked_at_ = {};
}

/// A pause of the whole machine is not the host's fault, so no single wait counts for much more than its
/// timeout.
void HostConnection::check_wait() {
  const auto now = system_.now();
  if (const auto last = std::exchange(checked_at_, now); last != SteadyTime{})
    waited_ += std::min<SteadyTime::duration>(now - last, 2 * HostProcess::kPollInterval);
  if (waited_ < HostProcess::kPollInterval) return;
  if (process_->has_ended()) throw HostGone();  // a process that it has started holds the socket open
  const bool may_load = loads_ && load_deadline_ >= handler_deadline_;
  if (const auto deadline = may_load ? load_deadline_ : handler_deadline_; waited_ >= deadline) {
    if (process_->has_crashed()) throw HostGone();  // an abort would replace its cause and its stack
    throw HostStalled("did not answer within " + std::to_string(deadline.count()) +
                      (may_load ? " ms (host_load_deadline)" : " ms (handler_deadline)"));
  }
  if (watch_) watch_(waited_);
}

/// A host that has died may have sent frames before, so only reading reports its end.
void HostConnection::flush() {
  for (std::string_view rest = out_; !rest.empty() && socket_.send(rest);)
    if (!rest.empty()) check_wait();
  if (out_.capacity() > 2 * kFrameOverhead) Bytes().swap(out_);
  out_.clear();
}

host::Frame HostConnection::read() {
  if (!out_.empty()) flush();
  auto bytes = socket_.take_frame();
  for (; !bytes; bytes = socket_.take_frame()) {
    check_wait();
    if (!socket_.receive()) throw HostGone();
  }
  bytes_ += bytes->size();
  if (++frames_ > kMostFrames || bytes_ > kMostBytes)
    throw host::Broken("sent more than a million frames or 1 GiB in one step");
  return host::Frame(*bytes);
}

std::string HostConnection::oversize() const {
  if (socket_.oversize() == 0) return {};
  return "has " + std::to_string(socket_.oversize()) + " bytes, and the limit is " +
         std::to_string(socket_.longest() - kFrameOverhead);
}

std::optional<host::Frame> HostConnection::read_unasked(bool is_readable) {
  if (is_readable && !socket_.receive()) throw HostGone();
  const auto bytes = socket_.take_frame();
  return bytes ? std::optional(host::Frame(*bytes)) : std::nullopt;
}

HostProcess::Remains HostConnection::end(std::chrono::milliseconds patience) {
  process_->close_socket();
  return process_->end(patience);
}

}  // namespace processhub::runtime
