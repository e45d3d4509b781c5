// Preloaded into a node: shifts its wall clock by the seconds in the file $PH_CLOCK_STEP. Other clocks stay.
#include <fcntl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <array>
#include <charconv>
#include <cstdlib>
#include <ctime>

namespace {

time_t step_in_seconds() {
  const char* path = std::getenv("PH_CLOCK_STEP");  // NOLINT(concurrency-mt-unsafe): nothing sets it
  const int file = path == nullptr ? -1 : ::open(path, O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  std::array<char, 32> text{};
  time_t seconds = 0;
  if (const auto size = ::read(file, text.data(), text.size()); size > 0)
    std::from_chars(text.data(), text.data() + size, seconds);
  ::close(file);
  return seconds;
}

}  // namespace

// NOLINTNEXTLINE(readability-inconsistent-declaration-parameter-name): glibc's names are reserved
extern "C" [[gnu::visibility("default")]] int clock_gettime(clockid_t clock, timespec* now) noexcept {
  const auto result = static_cast<int>(::syscall(SYS_clock_gettime, clock, now));
  if (result == 0 && clock == CLOCK_REALTIME) now->tv_sec += step_in_seconds();
  return result;
}
