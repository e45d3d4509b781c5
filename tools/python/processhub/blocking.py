"""The threads that run the functions of `ctx.blocking` in a host."""

import collections
import threading
import types
from typing import Callable, NamedTuple

MOST_ABANDONED = 256  # threads that still run a function of a destroyed object, and have been replaced


class Job(NamedTuple):
    run: Callable[[], None]  # does not raise
    object_number: int
    child: str


def _call(function: Callable[[], None]) -> None:
    function()


def _run_marked(job: Job) -> None:
    """Puts the object's number into the stack, where the node finds it after a segfault."""
    types.FunctionType(_call.__code__.replace(co_name=f'<object {job.object_number}>'), {})(job.run)


class BlockingThreads:
    """For any thread. Threads are started as they are needed, and stay. `report(child, threads)` is called
    when a job must wait and that child uses most of the threads, and with no child when that is over."""

    def __init__(self, limit: int, report: Callable[[str, int], None]) -> None:
        self._limit, self._report = limit, report
        self._changed = threading.Condition(threading.Lock())
        self._waiting: collections.deque[Job] = collections.deque()
        self._running: dict[int, Job] = {}  # by thread; without the abandoned ones
        self._threads = self._abandoned = 0  # the first does not include the second
        self._is_reported = False

    def submit(self, job: Job) -> None:
        with self._changed:
            self._start_threads(len(self._waiting) + 1)
            self._waiting.append(job)
            self._changed.notify()
            self._update_report()

    def abandon(self, object_number: int) -> None:
        """The object is destroyed. Its functions may never return, and must not hold up those of others."""
        with self._changed:
            others = (job for job in self._waiting if job.object_number != object_number)
            self._waiting = collections.deque(others)
            for thread, job in list(self._running.items()):
                if job.object_number == object_number and self._abandoned < MOST_ABANDONED:
                    del self._running[thread]
                    self._threads -= 1
                    self._abandoned += 1
            self._start_threads(len(self._waiting))
            self._update_report()

    def _start_threads(self, waiting: int) -> None:
        while self._threads < min(self._limit, len(self._running) + waiting):
            try:
                threading.Thread(target=self._work, name='blocking', daemon=True).start()
            except RuntimeError:
                if self._threads == 0:
                    raise
                return  # the existing threads take the jobs in time
            self._threads += 1

    def _work(self) -> None:
        while self._run_next(threading.get_ident()):
            pass

    def _run_next(self, thread: int) -> bool:
        """False if the thread has been replaced meanwhile."""
        with self._changed:
            self._changed.wait_for(lambda: self._waiting)
            job = self._running[thread] = self._waiting.popleft()
            self._update_report()
        _run_marked(job)
        with self._changed:
            goes_on = self._running.pop(thread, None) is not None
            self._abandoned -= not goes_on
            self._update_report()
        return goes_on

    def _update_report(self) -> None:
        is_blocked = bool(self._waiting) and len(self._running) >= self._limit
        if is_blocked != self._is_reported:
            self._is_reported = is_blocked
            users = collections.Counter(job.child for job in self._running.values())
            self._report(*(users.most_common(1)[0] if is_blocked else ('', 0)))
