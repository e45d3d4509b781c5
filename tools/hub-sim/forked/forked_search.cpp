#include "tools/hub-sim/forked/forked_search.hpp"

#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <exception>
#include <sstream>
#include <string_view>
#include <system_error>

// Only in a program with gcov, whose counters _exit() would drop.
extern "C" [[gnu::weak, gnu::visibility("default")]] void write_coverage() asm("__gcov_dump");

namespace processhub::sim {

namespace {

// The child reports on its standard error, in lines that begin with these words.
constexpr std::string_view kStep = "step: ";
constexpr std::string_view kViolation = "violation: ";
constexpr std::string_view kAssertion = "processhub: assertion failed: ";

void write_line(std::string_view prefix, const std::string& text) {
  std::fprintf(stderr, "%s%s\n", std::string(prefix).c_str(), text.c_str());
}

/// noexcept: an exception must not unwind into the child's copy of the test runner.
[[noreturn]] void run_child(const Search& search, unsigned cpu_seconds) noexcept {
  prctl(PR_SET_PDEATHSIG, SIGKILL);
  prctl(PR_SET_DUMPABLE, 0);
  // doctest's handlers would print a failed test case.
  for (const int number : {SIGABRT, SIGSEGV, SIGILL, SIGFPE, SIGINT, SIGTERM}) std::signal(number, SIG_DFL);
  std::set_terminate(nullptr);
  const rlimit cpu{cpu_seconds, cpu_seconds + 1};
  setrlimit(RLIMIT_CPU, &cpu);
  if (const auto what = search(); !what.empty()) write_line(kViolation, what);
  if (write_coverage != nullptr) write_coverage();
  _exit(0);
}

std::string read_to_end(int descriptor) {
  std::string text;
  std::array<char, 4096> buffer{};
  while (true) {
    const auto size = read(descriptor, buffer.data(), buffer.size());
    if (size <= 0) return text;
    text.append(buffer.data(), static_cast<std::size_t>(size));
  }
}

Finding classify(const std::string& output, int status) {
  Finding finding;
  std::string last_line;
  std::istringstream lines(output);
  for (std::string line; std::getline(lines, line); last_line = line) {
    if (line.starts_with(kStep)) finding.step = line.substr(kStep.size());
    if (line.starts_with(kViolation))
      finding = {Finding::violation, finding.step, line.substr(kViolation.size())};
  }
  if (status == 0) return finding;
  if (!WIFSIGNALED(status))
    return {Finding::crash, finding.step, "exit code " + std::to_string(WEXITSTATUS(status))};
  if (WTERMSIG(status) == SIGABRT && last_line.starts_with(kAssertion))
    return {Finding::assertion, finding.step, "assertion " + last_line.substr(kAssertion.size())};
  return {Finding::crash, finding.step,
          std::string(strsignal(WTERMSIG(status))) + " after '" + last_line + "'"};
}

}  // namespace

Finding search_in_child(const Search& search, unsigned cpu_seconds) {
  std::array<int, 2> ends{};
  if (pipe(ends.data()) != 0) throw std::system_error(errno, std::generic_category(), "pipe");
  std::fflush(nullptr);
  const auto child = fork();
  if (child < 0) throw std::system_error(errno, std::generic_category(), "fork");
  if (child == 0) {
    dup2(ends[1], STDERR_FILENO);
    run_child(search, cpu_seconds);
  }
  close(ends[1]);
  const auto output = read_to_end(ends[0]);
  close(ends[0]);
  int status = 0;
  if (waitpid(child, &status, 0) != child) throw std::system_error(errno, std::generic_category(), "waitpid");
  return classify(output, status);
}

void announce_step(const std::string& step) { write_line(kStep, step); }

}  // namespace processhub::sim
