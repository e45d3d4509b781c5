#include "tools/hubd/daemon.hpp"

#include <fcntl.h>
#include <poll.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <system_error>
#include <thread>
#include <utility>

#include "core/api/longest_leave.hpp"
#include "core/base/text/strings.hpp"
#include "core/config/forms/values.hpp"
#include "tools/hubd/check.hpp"
#include "tools/hubd/preparation.hpp"
#include "transport/zmq/addresses/host_names.hpp"

namespace processhub::hubd {
namespace {

std::atomic<int> pipe_end{-1};

void note(char what) {
  const int error = errno;
  [[maybe_unused]] const auto written = ::write(pipe_end, &what, 1);  // a full pipe holds enough to read
  errno = error;
}

void handle(int signal, void (*handler)(int)) {
  struct sigaction action {};
  action.sa_handler = handler;
  action.sa_flags = SA_RESTART;
  ::sigaction(signal, &action, nullptr);
}

}  // namespace

Signals::Signals() {
  if (::pipe2(pipe_.data(), O_CLOEXEC | O_NONBLOCK) != 0)
    throw std::system_error(errno, std::generic_category(), "hubd: no file descriptor for signals");
  pipe_end = pipe_[1];
  for (const int signal : {SIGTERM, SIGINT, SIGHUP})
    handle(signal, [](int caught) { note(static_cast<char>(caught)); });
  handle(SIGPIPE, [](int) {});  // as if ignored, but programs that workers start do not inherit it
}

Signals::~Signals() {
  pipe_end = -1;
  for (const int fd : pipe_) ::close(fd);
}

Signals::Woken Signals::wait(std::optional<std::chrono::milliseconds> time) {
  pollfd readable{pipe_[0], POLLIN, 0};
  char what = 0;
  // A signal ends the poll early: whoever waits asks again.
  if (::poll(&readable, 1, time ? static_cast<int>(time->count()) : -1) <= 0) return Woken::timeout;
  if (::read(pipe_[0], &what, 1) != 1) return Woken::timeout;
  if (what == 0) return Woken::bell;
  return what == SIGHUP ? Woken::reload : Woken::end;
}

void Signals::ring() { note(0); }

ListenAddresses::ListenAddresses(const std::vector<HubConfig>& hubs) {
  for (const auto& hub : hubs) {
    const auto host = zmq_detail::numeric_host(hub.listen);
    if (host.empty()) continue;
    const bool named = hub.listen.find(host) == std::string::npos;
    all_.push_back({host,
                    {"hub '" + hub.hub_id + "' listens on " + host + ", which this machine no longer has",
                     named || !hub.store.empty()}});
  }
}

std::optional<ListenAddresses::Lost> ListenAddresses::lost() const {
  for (const auto& address : all_)
    if (zmq_detail::is_foreign(address.host)) return address.if_lost;
  return std::nullopt;
}

namespace {

/// How soon we notice that a hub ended by itself.
constexpr std::chrono::milliseconds kLookAgain{200};
/// A hub samples its metrics when they are read, and `doctor` needs their history.
constexpr std::chrono::seconds kBetweenSamples{5};
/// timeout(1), systemd and terminals signal a process and its group: the same wish, told twice.
constexpr std::chrono::milliseconds kSameSignal{500};
/// A loop that takes longer to answer is stuck. Whoever probes waits for a second, mostly.
constexpr std::chrono::milliseconds kLoopAnswers{800};
/// An address may be missing for a moment while an interface is reconfigured.
constexpr std::chrono::seconds kAddressReturns{5};
/// What a hub takes to end beside its options' limits: links come to rest, threads end.
constexpr std::chrono::seconds kEndTakes{10};

/// Under systemd a hub without a store keeps its crash marks and votes in the unit's StateDirectory.
HubConfig with_crash_file(HubConfig hub) {
  const char* directories = std::getenv("STATE_DIRECTORY");
  if (directories == nullptr || *directories == '\0' || !hub.store.empty() || !hub.crash_file.empty())
    return hub;
  const std::string all = directories;
  auto name = hub.hub_id;
  std::replace(name.begin(), name.end(), '/', ' ');  // no id has a space
  hub.crash_file = all.substr(0, all.find(':')) + "/" + name + ".crashes";
  return hub;
}

}  // namespace

Result<Daemon> Daemon::start(const NodeConfig& config, const config::Places& places) {
  const auto loaded = prepare(config, places);
  if (!loaded) return loaded.error();
  runtime::Logger::write_to({config.log_json, config.log_file});
  runtime::Logger log(kLogName, {}, config.hubs.front().log_level);
  log.info(LogPart::hub,
           "hubd " PROCESSHUB_VERSION ", process " + std::to_string(::getpid()) +
               ", plugins: " + listed(config.plugins, [](const auto& plugin) { return plugin; }));
  for (const auto& line : warnings_about(config, environ)) log.warn(LogPart::hub, line);
  const auto hubs = std::make_shared<std::vector<Hub>>();
  for (const auto& hub : config.hubs) {
    auto started = Hub::start(with_crash_file(hub), loaded->types, loaded->strategies, loaded->hooks);
    if (!started) return of_hub(hub, places, started.error());
    hubs->push_back(std::move(*started));
  }
  Daemon daemon(hubs, std::move(log), ListenAddresses(config.hubs));
  for (const auto& hub : config.hubs) {
    daemon.longest_drain_ = std::max(daemon.longest_drain_, hub.drain_timeout);
    daemon.longest_end_ =
        std::max(daemon.longest_end_, longest_leave(hub) + hub.shutdown_timeout + kEndTakes);
  }
  if (!config.metrics.empty()) {
    if (auto ok = daemon.offer_metrics(config.metrics); !ok) return of_node(places, ok.error());
  }
  return daemon;
}

Result<void> Daemon::offer_metrics(const std::string& address) {
  const auto metrics = [hubs = hubs_] {
    std::vector<Metrics> all;
    for (const auto& hub : *hubs) all.push_back(hub.metrics());
    return all;
  };
  const auto live = [hubs = hubs_] { return why_not_live(*hubs, kLoopAnswers); };
  const auto ready = [hubs = hubs_, addresses = addresses_] {
    const auto lost = addresses.lost();
    return lost ? lost->text : why_not_ready(*hubs);
  };
  auto server = serve_metrics(address, {metrics, live, ready});
  if (!server) return server.error();
  metrics_ = std::move(*server);
  const auto host = address.substr(0, address.rfind(':'));
  log_.info(LogPart::hub, "metrics: http://" + host + ":" + std::to_string(metrics_->port()) + "/metrics");
  return {};
}

std::vector<std::string> Daemon::addresses() const {
  std::vector<std::string> out;
  for (const auto& hub : *hubs_) out.push_back(hub.endpoint());
  return out;
}

int Daemon::run(Signals& signals, ServiceManager& manager, const std::function<void()>& reload) {
  check_stop_timeout(manager);
  bool terminated = false;
  for (std::uint64_t turn = 1; !terminated; ++turn) {
    manager.look(*hubs_);
    if (turn % (kBetweenSamples / kLookAgain) == 0)
      for (const auto& hub : *hubs_) static_cast<void>(hub.metrics());
    const auto woken = signals.wait(kLookAgain);
    if (woken == Signals::Woken::end) break;
    if (woken == Signals::Woken::reload) {
      manager.reload_begins();
      reload();
      manager.reload_ends();
    }
    terminated = report_terminated() || address_is_gone();
  }
  if (!terminated) log_.info(LogPart::hub, "shutdown requested");
  manager.end_begins(longest_end_);
  const bool stopped = stop_all(signals, manager);
  return stopped && !terminated ? kOk : kRuntimeError;
}

void Daemon::check_stop_timeout(const ServiceManager& manager) const {
  const auto allowed = manager.stop_timeout();
  if (!allowed || *allowed >= longest_drain_) return;
  using config::format_duration;
  log_.warn(LogPart::hub, "the unit's TimeoutStopSec (" +
                              format_duration(std::chrono::ceil<std::chrono::milliseconds>(*allowed)) +
                              ") is shorter than drain_timeout (" + format_duration(longest_drain_) +
                              "): a stop will ask systemd for more, and may take " +
                              format_duration(longest_end_) +
                              "; raise TimeoutStopSec or lower drain_timeout");
}

/// True if the node should end. Nobody can reach it, yet it would keep its durable children for as long as it
/// reaches the store.
bool Daemon::address_is_gone() {
  const auto lost = addresses_.lost();
  const auto now = std::chrono::steady_clock::now();
  if (!lost) {
    if (std::exchange(address_lost_at_, std::nullopt))
      log_.info(LogPart::hub, "the listen address is available again");
    return false;
  }
  if (!address_lost_at_) {
    address_lost_at_ = now;
    log_.error(LogPart::hub, lost->text);
  }
  if (!lost->ends_node || now - *address_lost_at_ < kAddressReturns) return false;
  log_.error(LogPart::hub, lost->text + "; the node exits and must be restarted");
  return true;
}

/// True if a hub ended by itself; says why.
bool Daemon::report_terminated() const {
  bool any = false;
  for (const auto& hub : *hubs_) {
    const auto why = hub.termination_reason();
    if (why.empty()) continue;
    std::fprintf(stderr, "hubd: hub '%s' ended: %s\n", hub.hub_id().c_str(), why.c_str());
    any = true;
  }
  return any;
}

/// Hands the hub's children over and leaves its cluster. False: not everything was handed over.
bool Daemon::leave(Hub& hub) const {
  const bool ended_before = !hub.termination_reason().empty();
  const auto name = "hub '" + hub.hub_id() + "'";
  if (!ended_before)
    log_.info(LogPart::hub,
              name + ": draining; children here: " + std::to_string(hub.status().children_local));
  if (auto ok = hub.stop(); !ok && !ended_before) {
    std::fprintf(stderr, "hubd: %s: %s\n", name.c_str(), ok.error().c_str());
    return false;
  }
  if (!ended_before) log_.info(LogPart::hub, name + ": left");
  return true;
}

/// All at the same time, because each may wait for its cluster. A second signal ends the program at once.
bool Daemon::stop_all(Signals& signals, ServiceManager& manager) {
  std::atomic<std::size_t> running = hubs_->size();
  std::atomic<bool> clean = true;
  const auto began = std::chrono::steady_clock::now();
  std::vector<std::jthread> stoppers;
  for (auto& hub : *hubs_) {
    stoppers.emplace_back([&] {
      if (!leave(hub)) clean = false;
      if (--running == 0) signals.ring();
    });
  }
  while (running > 0) {
    const auto woken = signals.wait(kLookAgain);
    manager.look(*hubs_);
    if (woken != Signals::Woken::end) continue;
    if (std::chrono::steady_clock::now() - began < kSameSignal) continue;
    std::fputs("hubd: second signal: not waiting for the drain\n", stderr);
    std::_Exit(kRuntimeError);
  }
  return clean;
}

}  // namespace processhub::hubd
