"""Runs the coroutines of a worker. There is no event loop: a coroutine continues in the step that completes
what it awaits, because the protocol allows requests only during a step."""

from typing import TYPE_CHECKING, Any, Generator, Generic, TypeVar

if TYPE_CHECKING:
    from processhub.activation import Activation

T = TypeVar('T')

NO_ASYNCIO = ('a worker has no asyncio event loop. Await self.ctx.call(), self.ctx.sleep() or '
              'self.ctx.blocking(); for asyncio code, use '
              '`await self.ctx.blocking(lambda: asyncio.run(coroutine()))`')


class Pending(Generic[T]):
    """The outcome of `call`, `sleep`, `saved` or `blocking`. The operation has already started, so a worker
    can start several and then await each. Only coroutines of the same worker may await it."""

    __slots__ = '_owner', '_done', '_value', '_error', '_tasks'

    def __init__(self, owner: object) -> None:
        self._owner, self._done = owner, False
        self._value: Any = None
        self._error: BaseException | None = None
        self._tasks: list[Task] = []

    def __await__(self) -> Generator[Any, None, T]:
        if not self._done:
            yield self
        if self._error is not None:
            raise self._error
        return self._value


def complete(pending: Pending[Any], value: Any = None, error: BaseException | None = None) -> None:
    """Sets the outcome, and continues the coroutines that wait for it."""
    pending._done, pending._value, pending._error = True, value, error
    while pending._tasks:
        pending._tasks.pop(0).resume()


class Task:
    """A coroutine that nothing awaits. It is a member of `group` while it waits, and belongs to the handler
    whose code started it."""

    __slots__ = '_owner', '_coroutine', '_group', 'handler'

    def __init__(self, owner: 'Activation', coroutine: Any, group: 'dict[Task, None]') -> None:
        self._owner, self._coroutine, self._group = owner, coroutine, group
        self.handler = owner.handler

    def resume(self) -> None:
        if self in self._group:  # else it was closed
            self._owner.switch_to(self.handler)
            self.advance()

    def advance(self) -> None:
        """Runs the coroutine until it waits or ends. Its exception propagates, and crashes the worker."""
        self._group.pop(self, None)
        try:
            awaited = self._coroutine.send(None)
            while type(awaited) is not Pending or awaited._owner is not self._owner:
                why = 'that operation belongs to another worker' if type(awaited) is Pending else NO_ASYNCIO
                awaited = self._coroutine.throw(RuntimeError(why))  # the traceback then shows the `await`
        except StopIteration:
            return
        self._group[self] = None
        awaited._tasks.append(self)

    def close(self) -> None:
        self._coroutine.close()
