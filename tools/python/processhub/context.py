"""`self.ctx`: a worker's access to the cluster."""

import functools
import math
from datetime import datetime, timedelta
from typing import TYPE_CHECKING, Any, Callable, NamedTuple, TypeVar

from processhub.channel import padded
from processhub.coroutines import Pending, complete
from processhub.encoding import decode
from processhub.errors import Error, refusal_of
from processhub.keys import Key, key_bytes, key_unsupported
from processhub.queries import FIND, Filter, Query, ViewPage, find_unsupported
from processhub.times import _encode_time

if TYPE_CHECKING:
    from processhub.activation import Activation

T = TypeVar('T')
Duration = float | timedelta  # a number is seconds

LONGEST_DELAY = 100 * 365 * 24 * 3600.0  # seconds; the node counts nanoseconds in 64 bits
ROLES = 'none', 'active', 'passive'
CALLER_KINDS = '', 'key', 'token'


class Generation(NamedTuple):
    """Distinguishes the activations of a child. A later activation compares greater."""

    epoch: int
    restarts: int


class CallerInfo(NamedTuple):
    """Who has sent a message. It is false if the sender is not identified."""

    kind: str = ''  # 'key' or 'token'
    name: str = ''
    user: str = ''  # from the token's `user_header`

    def __bool__(self) -> bool:
        return bool(self.kind)


def milliseconds(duration: Duration) -> int:
    seconds = duration.total_seconds() if isinstance(duration, timedelta) else duration
    return math.ceil(round(min(max(seconds, 0), LONGEST_DELAY) * 1000, 3))


def _text(value: str) -> str:
    """The node would kill the host, with all its workers, for a frame with another type."""
    if not isinstance(value, str):
        raise TypeError(f'ids, names and topics are strings, not {type(value).__name__}')
    return value


class Context:
    """Available from `on_start` on, in the worker's handlers, hooks and timers. Not for other threads.

    A `body` is a dict or a dataclass with the message's fields. A duration is seconds or a timedelta.
    """

    def __init__(self, activation: 'Activation') -> None:
        self._activation = activation

    @property
    def id(self) -> str:
        return self._activation.id

    @property
    def key(self) -> str:
        """Of an entity: '17' for 'cart/17'. For an id without a slash, the whole id."""
        return self.id.split('/', 1)[-1]

    @property
    def node(self) -> str:
        """The name of the node that runs this worker."""
        return self._activation.environment.node

    @property
    def role(self) -> str:
        """'active' or 'passive' under replication, else 'none'."""
        role = self._details()[0] or 0
        return role if isinstance(role, str) else ROLES[role]

    @property
    def generation(self) -> Generation:
        epoch, restarts = self._details()[1:3]
        return Generation(epoch or 0, restarts or 0)

    @property
    def recovered(self) -> bool:
        """Whether the state was loaded from the store, or after a passivation."""
        return bool(self._details()[3])

    @property
    def call_id(self) -> str:
        """In a durable worker, the same for each retry of the handler's call, sent message or reminder."""
        return self._details()[4] or ''

    @property
    def caller(self) -> CallerInfo:
        """Who has sent the handler's message, until it has answered. Grant nothing because it is empty."""
        kind, name, user = self._details()[6:9]
        return CallerInfo(CALLER_KINDS[kind], name, user) if kind in (1, 2) else CallerInfo()

    @property
    def metadata(self) -> dict[str, str]:
        flat = self._details()[5] or []
        return dict(zip(flat[::2], flat[1::2]))

    def now(self) -> datetime:
        """The wall clock in UTC. In processhub.testing it is virtual."""
        return self._activation.environment.now()

    def _details(self) -> list[Any]:
        return padded(decode(self._activation.ask('context')), 9)

    def _message(self, name: str, body: Any) -> tuple[str, bytes]:
        self._activation.check_thread()  # the encoder is for one thread
        return _text(name), self._activation.environment.encode({} if body is None else body)

    # -- messages
    def cast(self, child: str, message: str, body: Any = None) -> None:
        """Sends without waiting and without an answer."""
        self._activation.request('cast', _text(child), *self._message(message, body), None)

    def broadcast(self, tag: str, message: str, body: Any = None) -> None:
        """Casts to every child with the tag."""
        self._activation.request('broadcast', _text(tag), *self._message(message, body), False)

    def call(self, child: str, message: str, body: Any = None, timeout: Duration = 5.0,
             retry: bool = False, *, idempotency_key: Key = None) -> Pending[Any]:
        """Starts a call. Awaiting the result returns the answer, or raises processhub.Error.
        A durable receiver handles one call for each `idempotency_key`, and repeats its answer."""
        try:
            key = self._key(idempotency_key)
        except Error as error:
            return self._failed(error)
        return self._activation.start_call(_text(child), *self._message(message, body), milliseconds(timeout),
                                           True, bool(retry), None, *key)

    def send(self, child: str, message: str, body: Any = None, after: Duration = 0.0, *,
             idempotency_key: Key = None) -> None:
        """Stores a message together with the state. A durable child or entity handles it exactly once."""
        try:
            key = self._key(idempotency_key)
        except Error as error:
            raise refusal_of('send', error) from None
        self._activation.ask('send', _text(child), *self._message(message, body), milliseconds(after), *key)

    def find(self, type: str, equal: Filter = None, *, after: str = '', limit: int = 100,
             view: type[Any] | None = None, timeout: Duration = 5.0) -> Pending[ViewPage[Any]]:
        """Starts a query, as Client.find. Awaiting the result returns a page, or raises processhub.Error."""
        if not self._activation.environment.takes_keys:
            return self._failed(find_unsupported())
        try:
            query = Query(type, equal, after, limit, view)
        except Error as error:
            return self._failed(error)
        return self._activation.start_call(query.id, *self._message(FIND, query.body), milliseconds(timeout),
                                           True, False, None, read=query.page)

    def _key(self, key: Key) -> tuple[bytes, ...]:
        """The optional last element of a request. A node of release 0.2 would ignore it."""
        if key is None:
            return ()
        if not self._activation.environment.takes_keys:
            raise key_unsupported()
        return key_bytes(key),

    def _failed(self, error: Error) -> Pending[Any]:
        pending: Pending[Any] = Pending(self._activation)
        complete(pending, error=error)
        return pending

    def publish(self, topic: str, message: str, body: Any = None, reliable: bool = False) -> None:
        self._activation.ask('publish', _text(topic), *self._message(message, body), bool(reliable))

    def subscribe(self, pattern: str) -> None:
        """Publications then arrive like casts. The subscription ends with the object: make it in on_start."""
        self._activation.ask('subscribe', _text(pattern))

    def unsubscribe(self, pattern: str) -> None:
        self._activation.request('unsubscribe', _text(pattern))

    # -- time
    def after(self, delay: Duration, action: Callable[[], object]) -> int:
        """Runs `action`, which may be `async def`, once. Returns the timer for `cancel`."""
        return self._start_timer('after', milliseconds(delay), action)

    def every(self, period: Duration, action: Callable[[], object]) -> int:
        if not milliseconds(period):
            raise ValueError(f'the period of a timer must be positive, not {period}')
        return self._start_timer('every', milliseconds(period), action)

    def _start_timer(self, kind: str, delay: int, action: Callable[[], object]) -> int:
        if not callable(action):
            raise TypeError(f'{kind}() needs a function, such as self.tick, and not its result')
        return self._activation.start_timer(kind, delay, action)

    def cancel(self, timer: int) -> None:
        self._activation.cancel_timer(timer)

    def sleep(self, delay: Duration) -> Pending[None]:
        pending: Pending[None] = Pending(self._activation)
        self.after(delay, lambda: complete(pending))
        return pending

    def remind(self, name: str, when: datetime | timedelta, message: str, body: Any = None) -> None:
        """Schedules a message to this durable child, which is saved with the state. It replaces an earlier
        reminder of the same name. `when` is a datetime with a time zone, or a timedelta from now."""
        due = self.now() + when if isinstance(when, timedelta) else when
        if not isinstance(due, datetime):
            raise TypeError(f'the time of a reminder is a datetime or a timedelta, not {type(when).__name__}')
        microseconds = max(_encode_time(due) // 1000, 0)
        self._activation.ask('remind', _text(name), microseconds, *self._message(message, body))

    def forget_reminder(self, name: str) -> None:
        self._activation.request('forget_reminder', _text(name))

    def blocking(self, function: Callable[..., T], /, *args: Any, **kwargs: Any) -> Pending[T]:
        """Starts the function on another thread. Awaiting the result returns or raises what it does.
        In a durable worker it starts when earlier changes are stored, or at once in an open transaction."""
        return self._activation.start_blocking(functools.partial(function, *args, **kwargs))

    def saved(self) -> Pending[None]:
        """Awaiting the result waits until all earlier changes of a durable worker are stored. Raises
        RuntimeError in a transactional handler or that of a sent message: they save only when they end."""
        return self._activation.start_saved()

    # -- the end
    def finish(self) -> None:
        """Ends normally after this handler. A permanent child starts again, and an entity becomes dormant.
        Any other child ends as after stop_self()."""
        self._end('finish')

    def stop_self(self) -> None:
        """Removes an ordinary child after this handler, whatever its restart kind. A durable worker becomes
        `failed` and keeps its state; erase_self() removes it."""
        self._end('stop_self')

    def erase_self(self) -> None:
        """Removes the child or entity after this handler, and deletes its stored state."""
        self._end('stop_self', True)

    def _end(self, *request: Any) -> None:
        self._activation.request(*request)
        self._activation.skips_rest = True
