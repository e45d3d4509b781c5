// hubd: a node from a file and flags. First lines on stdout: the bound address of each hub, in file order;
// logs go to stderr. SIGTERM or SIGINT drains and leaves; a second one, half a second or more later, does not
// wait. SIGHUP reads the configuration again. Exit codes: 0 left in order, 1 failed while running, 2 wrong
// usage or configuration.
#include <malloc.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "core/base/text/strings.hpp"
#include "core/config/describe.hpp"
#include "processhub/config.hpp"
#include "tools/hubd/arguments.hpp"
#include "tools/hubd/check.hpp"
#include "tools/hubd/daemon.hpp"
#include "tools/hubd/host_mode.hpp"
#include "tools/hubd/init_process.hpp"
#include "tools/hubd/reload.hpp"
#include "tools/hubd/service_manager.hpp"

namespace {

using namespace processhub;

constexpr const char* kUsage =
    "usage: hubd [--config FILE] [--OPTION=VALUE | --OPTION VALUE]...\n"
    "\n"
    "Runs a node: its hubs, its plugins and its static children, as set by the config file and the flags.\n"
    "\n"
    "  --config FILE         an INI file; flags override it\n"
    "  --name NAME           node name, unique in the cluster (default: host, process and a number)\n"
    "  --hub.id ID           nodes with the same id form a cluster (default: default)\n"
    "  --listen tcp://H:P    address of this node; port 0 picks a free port\n"
    "  --seed tcp://H:P      another node of the cluster; repeatable\n"
    "  --plugin FILE         shared library with worker types; repeatable\n"
    "  --metrics HOST:PORT   serves /metrics for Prometheus, and /live and /ready for probes\n"
    "  --log_level LEVEL     trace, debug, info, warn, error or off; info,links=debug for components\n"
    "  --log-json            each log line is a JSON object\n"
    "  --log_file FILE       writes the log to FILE; SIGHUP reopens it\n"
    "  --print-config        lists every option with its default, unit and meaning; each is also a flag.\n"
    "                        With --config or other flags: shows the resulting values, or the\n"
    "                        error with which a start would fail\n"
    "  --check [FILE]        checks the configuration without starting the node\n"
    "  --cluster tcp://H:P   with --check: also checks whether that cluster would admit this node\n"
    "  --version, --help\n"
    "\n"
    "Each option can also be set in the environment, as in PROCESSHUB_LOG_LEVEL. A variable overrides\n"
    "the file, and a flag overrides both.\n"
    "\n"
    "Prints the bound address of each hub, one line each, when all run. SIGTERM or SIGINT: drain and leave.\n"
    "SIGHUP: read the configuration again; the log lists the changes that need a restart.\n"
    "Exit codes: 0 clean shutdown, 1 failed while running, 2 usage or configuration error.\n";

/// What to print instead of running, or nothing.
std::string information(int argc, const char* const* argv) {
  for (int i = 1; i < argc; ++i) {
    const std::string_view flag = argv[i];
    if (flag == "--help" || flag == "-h") return kUsage;
    if (flag == "--version") return "hubd " PROCESSHUB_VERSION "\n";
    if (flag == "--print-config" && argc == 2) return NodeConfig::describe_options();
  }
  return {};
}

int complain(const Error& error, int exit) {
  std::fprintf(stderr, "hubd: %s\n", shortened(error.message, kLongestError).c_str());
  return exit;
}

int complain(const Error& error) {
  return complain(error, error.code == ErrorCode::invalid ? hubd::kUsageError : hubd::kRuntimeError);
}

/// By default glibc gives the end of a heap back as soon as it is 128 KiB: every message of 64 KiB then costs
/// a call to the system, an interrupt of the other processors, and a dozen page faults. A call keeps its body
/// in up to six buffers at once; with these limits bodies of 8 MiB do not reach them.
/// It also puts small pieces aside, and merges them all in some later allocation: after the stop of a million
/// children, for 300 ms on the loop.
void tune_heap() {
#ifdef __GLIBC__
  mallopt(M_TRIM_THRESHOLD, 64 << 20);
  mallopt(M_MMAP_THRESHOLD, 32 << 20);
  mallopt(M_MXFAST, 0);
#endif
}

int run(const NodeConfig& config, const config::Places& places, hubd::Signals& signals,
        hubd::ServiceManager& manager, hubd::Reload::Read read_again) {
  auto daemon = hubd::Daemon::start(config, places);
  // SIGTERM during a slow start is an ordinary stop.
  if (!daemon && daemon.error().code == ErrorCode::stopped) return complain(daemon.error(), hubd::kOk);
  if (!daemon) return complain(daemon.error());
  for (const auto& address : daemon->addresses()) std::printf("%s\n", address.c_str());
  std::fflush(stdout);
  hubd::Reload reload(config, std::move(read_again));
  return daemon->run(signals, manager, [&] { reload(); });
}

int check(const NodeConfig& config, const config::Places& places, const std::string& cluster) {
  const auto doubts = hubd::rehearse(config, places);
  if (!doubts) return complain(doubts.error());
  const auto same = cluster.empty() ? Result(std::string()) : hubd::compare(config, cluster);
  if (!same) return complain(same.error());
  for (const auto& line : hubd::warnings_about(config, environ))
    std::fprintf(stderr, "hubd: %s\n", line.c_str());
  for (const auto& line : *doubts) std::fprintf(stderr, "hubd: %s\n", line.c_str());
  for (const auto& line : hubd::ports_in_use(config)) std::fprintf(stderr, "hubd: %s\n", line.c_str());
  std::puts("no mistake was found");
  if (!same->empty()) std::puts(same->c_str());
  return hubd::kOk;
}

}  // namespace

int main(int argc, char** argv) {
  hubd::serve_if_host();
  const auto text = information(argc, argv);
  if (!text.empty()) {
    std::fputs(text.c_str(), stdout);
    return hubd::kOk;
  }
  hubd::fork_if_init();
  tune_heap();
  hubd::Signals signals;
  hubd::ServiceManager manager;
  const hubd::Arguments arguments(argc, argv);
  auto draft = arguments.draft();
  if (!draft) return complain(draft.error(), hubd::kUsageError);
  const config::Places places(*draft);
  const auto config = config::finish(std::move(*draft));
  if (!config) return complain(config.error(), hubd::kUsageError);
  if (arguments.task == hubd::Arguments::Task::check) return check(*config, places, arguments.cluster);
  if (arguments.task == hubd::Arguments::Task::run)
    return run(*config, places, signals, manager, [&] { return arguments.config(); });
  if (auto usable = hubd::verify(*config, places); !usable)
    return complain(usable.error(), hubd::kUsageError);
  std::fputs(config::describe(*config).c_str(), stdout);
  return hubd::kOk;
}
