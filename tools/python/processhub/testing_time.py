"""The virtual time of processhub.testing.Node. Not a public interface."""

import functools
import heapq
import itertools
from datetime import datetime, timedelta
from typing import Any, Callable

from processhub.context import Duration, milliseconds


class VirtualTime:
    """A clock, and the actions that wait for it. For one thread."""

    def __init__(self, now: datetime) -> None:
        self.now = now
        self._numbers = itertools.count(1)
        self._events: list[tuple[datetime, int, Callable[[], Any]]] = []

    def advance(self, duration: Duration) -> None:
        """Passes virtual time, and runs the timers, reminders and timeouts that become due."""
        self._run_until(self.now + timedelta(milliseconds=milliseconds(duration)))

    def _run_until(self, end: datetime) -> None:
        while self._events and self._events[0][0] <= end:
            self.now, _, action = heapq.heappop(self._events)
            action()
        self.now = end

    def _schedule(self, delay: float, action: Callable[..., Any], *arguments: Any) -> None:
        """`delay` is in milliseconds."""
        due = self.now + timedelta(milliseconds=max(delay, 0))
        bound: Callable[[], Any] = functools.partial(action, *arguments)
        heapq.heappush(self._events, (due, next(self._numbers), bound))
