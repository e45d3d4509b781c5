// A process that is stopped while it holds the lock of an SQLite store must not hold up others without end.
#include "core/store/sqlite/store_file.hpp"

#include <doctest/doctest.h>

#include <unistd.h>

#include <chrono>
#include <future>
#include <string>
#include <system_error>

#include "tests/support/temporary_directory.hpp"

namespace file_lock_test {

using processhub::TemporaryDirectory;
using processhub::store::FileLock;
using namespace std::chrono_literals;

TEST_CASE("file lock: a waiter gives up, names the holder, and gets the lock once it is free") {
  const TemporaryDirectory folder;
  FileLock holder(folder / "lock");
  FileLock waiter(folder / "lock");
  holder.lock(0ms);
  const auto named = "process " + std::to_string(::getpid()) + " holds the lock";
  CHECK_THROWS_WITH_AS(waiter.lock(10ms), doctest::Contains(named.c_str()), std::system_error);
  holder.unlock();
  CHECK_NOTHROW(waiter.lock(20s));
  CHECK_THROWS_AS(holder.lock(0ms), std::system_error);
  waiter.unlock();
}

TEST_CASE("file lock: a node that stops does not wait for it") {
  const TemporaryDirectory folder;
  FileLock holder(folder / "lock");
  FileLock waiter(folder / "lock");
  const FileLock::Held held(holder, 0ms);
  auto waiting = std::async(std::launch::async, [&] { waiter.lock(1h); });
  waiter.interrupt();
  CHECK_THROWS_AS(waiting.get(), std::system_error);
}

}  // namespace file_lock_test
