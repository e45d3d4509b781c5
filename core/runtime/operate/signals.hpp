// Signals of the process, where a hub touches them: its threads never take any, programs that are started on
// them do not notice that, and wait_for_signal() waits for two.
#pragma once

#include <csignal>
#include <cstddef>

#include "core/base/unique_fd.hpp"

namespace processhub::runtime {

/// What the threads of a hub block. Async-signal-safe.
sigset_t all_signals_but_faults();

/// While it lives this thread takes no signals, and neither do the threads it starts, for ever.
class SignalsBlocked {
 public:
  SignalsBlocked();
  ~SignalsBlocked();
  SignalsBlocked(const SignalsBlocked&) = delete;
  SignalsBlocked& operator=(const SignalsBlocked&) = delete;

 private:
  sigset_t before_{};
};

/// While it lives a thread that takes no signals because of SignalsBlocked takes those that the program does.
/// A program that is started meanwhile begins that way.
class SignalsOfTheProgram {
 public:
  SignalsOfTheProgram();
  ~SignalsOfTheProgram();
  SignalsOfTheProgram(const SignalsOfTheProgram&) = delete;
  SignalsOfTheProgram& operator=(const SignalsOfTheProgram&) = delete;

 private:
  sigset_t before_{};
};

/// An event that poll(2) can wait for, once and for all.
class Bell {
 public:
  Bell();
  void ring();  ///< any thread
  int fd() const { return fd_.get(); }

 private:
  const UniqueFd fd_;
};

/// True if SIGTERM or SIGINT has arrived, and is blocked. It stays pending.
bool is_termination_pending();

/// Blocks until the process gets SIGTERM or SIGINT (true) or the bell rings (false), whichever thread gets
/// it. A handler of the program's own stays: it may get the signal first, on another thread.
bool wait_for_termination_signal(const Bell& bell);
/// How many threads are in that function.
std::size_t termination_waiters();

}  // namespace processhub::runtime
