// How what stands behind a Hub or a Client is destroyed, wherever the last owner lets go of it.
#pragma once

#include <functional>
#include <memory>

namespace processhub::runtime {

/// Called first by each thread that runs the program's handlers, because any of them may call exit().
void watch_for_exit();

namespace detail {
/// The calling thread is watched, and is inside exit(). So it will never return from its handler.
bool is_exiting();
/// As soon as a thread of its own gets to it, and before the program ends.
void run_elsewhere(std::function<void()> end);
/// Kept where tools that look for lost memory find it.
void leave_alone(void* object);
}  // namespace detail

/// On a thread that its end waits for, another thread does it. Nobody does it in a forked process, or if that
/// thread is inside exit(): the other threads of the program may still be using the object.
template <class T>
void let_go(std::unique_ptr<T> owner) {
  if (!owner) return;
  if (owner->home().left()) return detail::leave_alone(owner.release());
  if (!owner->on_own_thread()) return;
  if (detail::is_exiting()) return detail::leave_alone(owner.release());
  detail::run_elsewhere([object = owner.release()] { delete object; });
}

}  // namespace processhub::runtime
