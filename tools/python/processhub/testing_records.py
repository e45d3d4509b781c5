"""What processhub.testing.Node keeps for its children. Not a public interface."""

import collections
import dataclasses
import threading
from concurrent.futures import Future
from typing import Any, Callable, NamedTuple

from processhub.context import CallerInfo
from processhub.errors import Error


class Message(NamedTuple):
    """What a worker emitted. `to` is an id, a tag or a topic."""

    to: str
    name: str
    body: Any


class Crash(Exception):
    """A worker raised an exception; the text is its traceback. A worker that had started is restarted."""


def run_to_end(job: Callable[[], None]) -> None:
    """On a thread as in a host, but in a repeatable order."""
    thread = threading.Thread(target=job)
    thread.start()
    thread.join()


def settle(answer: 'Future[Any] | None', outcome: Any) -> None:
    if answer and not answer.done():
        answer.set_exception(outcome) if isinstance(outcome, Error) else answer.set_result(outcome)


class Letter(NamedTuple):
    name: str
    body: bytes
    answer: 'Future[Any] | None' = None
    call_id: str = ''
    is_sent: bool = False
    reminder: str | None = None  # its name
    failures: int = 0
    caller: CallerInfo = CallerInfo()

    def is_stored(self) -> bool:
        return self.is_sent or self.reminder is not None


@dataclasses.dataclass
class Transaction:
    """A transactional handler that has not ended. Its frames are `held`, and other steps are `deferred`."""

    step: int
    letter: Letter
    held: list[list[Any]] = dataclasses.field(default_factory=list)
    deferred: list[tuple[Any, ...]] = dataclasses.field(default_factory=list)

    def defer(self, *step: Any) -> None:
        if step not in self.deferred:  # a periodic timer runs once for all periods that it has missed
            self.deferred.append(step)


@dataclasses.dataclass
class Object:
    """What the node keeps for one activation."""

    key: int
    recovered: bool
    flags: int = 0
    handler: int = 0  # the step of the message to which the running code belongs
    transaction: Transaction | None = None
    exclusive_step: int = 0  # of the exclusive handler that has not answered yet
    ending: str = ''  # 'finish', 'stop_self' or 'erase_self'
    answers: 'dict[int, Future[Any]]' = dataclasses.field(default_factory=dict)
    timers: set[int] = dataclasses.field(default_factory=set)
    patterns: set[str] = dataclasses.field(default_factory=set)
    letters: dict[int, Letter] = dataclasses.field(default_factory=dict)  # of handlers that have not replied
    owners: dict[int, int] = dataclasses.field(default_factory=dict)  # the handler of each callback

    def begin_step(self, kind: str, message_step: int, elements: tuple[Any, ...]) -> None:
        self.handler = self.owners[elements[0]] if kind in ('timer', 'answer') else message_step

    def track(self, request: list[Any]) -> None:
        """Follows which handler runs, and what it starts."""
        match request:
            case ['handler', step]:
                self.handler = step
            case ['after' | 'every' | 'call' | 'saved', callback, *_]:
                self.owners[callback] = self.handler
            case ['reply', step, *_]:
                self.letters.pop(step, None)


@dataclasses.dataclass
class Child:
    id: str
    type: str
    args: bytes
    durable: bool
    tag: str
    metadata: dict[str, str]
    object: Object
    restart: str  # 'permanent' or 'transient'
    failure: str = ''  # why the child is `failed`; it then has no worker
    epoch: int = 1
    restarts: int = 0
    stored: bytes | None = None
    view: bytes = b''
    mailbox: collections.deque[Letter] = dataclasses.field(default_factory=collections.deque)
    reminders: dict[str, Letter] = dataclasses.field(default_factory=dict)
    inbox_paused: bool = False  # the first sent message waits for its retry, and later ones wait behind it

    def take(self) -> Letter | None:
        """Removes the next message that may be handled."""
        for index, letter in enumerate(self.mailbox):
            if not (letter.is_sent and self.inbox_paused):
                del self.mailbox[index]
                return letter
        return None
