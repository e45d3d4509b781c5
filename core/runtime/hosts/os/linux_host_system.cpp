#include "core/runtime/hosts/os/linux_host_system.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <array>
#include <fstream>
#include <system_error>
#include <utility>

#include "core/base/thread_name.hpp"
#include "core/runtime/hosts/os/child_process.hpp"
#include "core/runtime/hosts/os/host_command.hpp"
#include "core/runtime/hosts/os/mapped_code_files.hpp"

namespace processhub::runtime {

namespace {

class LinuxHostPoller final : public HostPoller {
 public:
  LinuxHostPoller() : wake_(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)) {
    if (!wake_) throw std::system_error(errno, std::generic_category(), "eventfd");
  }

  void wake() override { ::eventfd_write(wake_.get(), 1); }
  Events wait(HostProcess* process, std::optional<std::chrono::milliseconds> timeout) override {
    std::array<pollfd, 3> sources{{{wake_.get(), POLLIN, 0}, {-1, POLLIN, 0}, {-1, POLLIN, 0}}};
    if (auto* child = static_cast<ChildProcess*>(process)) {
      sources[1].fd = child->socket_fd();
      sources[2].fd = child->exit_fd();
    }
    const int ready =
        ::poll(sources.data(), sources.size(), timeout ? static_cast<int>(timeout->count()) : -1);
    if (eventfd_t count = 0; sources[0].revents != 0) ::eventfd_read(wake_.get(), &count);
    return {ready == 0, sources[1].revents != 0, sources[2].revents != 0};
  }

 private:
  const UniqueFd wake_;
};

class LinuxHostSystem final : public HostSystem {
 public:
  explicit LinuxHostSystem(ThreadRoster& roster) : roster_(roster) {}

  SteadyTime now() const override { return std::chrono::steady_clock::now(); }
  Result<HostCommand> command(const HubConfig& config, bool is_foreign) const override {
    if (is_foreign) return shell_command(config.host_command);
    if (auto own = own_program_as_host()) return std::move(*own);
    return {ErrorCode::start_failed, kNeedsRunIfHost};
  }
  std::vector<host::CodeFile> code_files() const override { return mapped_code_files(); }
  std::uint64_t resident_memory(int pid) const override {
    std::uint64_t size = 0;
    std::uint64_t resident = 0;
    std::ifstream("/proc/" + std::to_string(pid) + "/statm") >> size >> resident;
    return resident * static_cast<std::uint64_t>(::sysconf(_SC_PAGESIZE));
  }
  std::unique_ptr<HostProcess> start_process(const HostCommand& command, std::uint64_t memory) override {
    return std::make_unique<ChildProcess>(command, memory);
  }
  void start_thread(std::function<void()> body) override {
    roster_.spawn([body = std::move(body)](ThreadRoster::Id) {
      name_this_thread("ph-host");
      body();
    });
  }
  std::unique_ptr<HostPoller> make_poller() override { return std::make_unique<LinuxHostPoller>(); }

 private:
  ThreadRoster& roster_;
};

}  // namespace

std::unique_ptr<HostSystem> linux_host_system(ThreadRoster& roster) {
  return std::make_unique<LinuxHostSystem>(roster);
}

}  // namespace processhub::runtime
