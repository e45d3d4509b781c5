"""One client for many threads, and for asyncio.

    with SharedClient(['tcp://127.0.0.1:7001']) as client:         # any thread may use it
        print(client.call('c1', 'add', {'by': 2}).result())

    async with SharedClient(['tcp://127.0.0.1:7001']) as client:
        print(await asyncio.gather(*(client.call(f'c{i}', 'get') for i in range(100))))
        async for news in await client.subscribe('prices.>'):
            print(news.body)

Each request returns at once, with a Reply. Calls and casts to one child arrive in the order in which they
were made.
Calls and casts share one connection. Other requests share a second one, and each subscription has its own.
Needs the package processhub, processhub_session.py and processhub_dispatch.py beside it.
"""

import _thread
import asyncio
import collections
import inspect
import weakref
from typing import Any, AsyncIterator

from processhub import CLOSED, NAMED, Error, Missed, TopicMessage
from processhub.keys import Key
from processhub.queries import Filter
from processhub.subscriptions import OnMissed
from processhub_dispatch import Dispatcher, Lane, LazyClient
from processhub_dispatch import Reply as Reply
from processhub_session import confirmed_publication, envelope

POLL = 0.5  # seconds after which a thread that waits for news sees that it should end


class _Subscription:
    """Releases its lane when its iterator ends. An iterator that never started runs no `finally`, so
    collecting this object releases the lane, too."""

    def __init__(self, lane: Lane, lanes: set[Lane], on_missed: OnMissed | None) -> None:
        self.lane, self._on_missed = lane, on_missed
        self.reports: collections.deque[Missed] = collections.deque()  # from the lane's thread
        lanes.add(lane)
        # The garbage collector may run while any lock is held; this way to start a thread takes none.
        self.end = weakref.finalize(self, _thread.start_new_thread, lane.close_later, (lanes.discard,))
        self.end.atexit = False

    async def messages(self) -> AsyncIterator[TopicMessage]:
        try:
            while True:
                try:
                    news = await self.lane.give('next_message', timeout=POLL)
                except Error as error:
                    if error.code == 'stopped':
                        return
                    # It was late, there is no node at present, or a body was unreadable and is reported.
                    if error.code not in ('overloaded', 'refused', 'no_such_message'):
                        raise
                    continue
                while self._on_missed and self.reports:
                    if inspect.isawaitable(outcome := self._on_missed(self.reports.popleft())):
                        await outcome
                if news is not None:
                    yield news
        finally:
            self.end()


class SharedClient:
    """`connections`: how many calls can be in flight at once. Other arguments are those of Client."""

    def __init__(self, nodes: str | list[str], connections: int = 1_000, key_file: str | None = None,
                 server_key_file: str | None = None, second_key_file: str | None = None) -> None:
        if connections < 1:
            raise Error('invalid', f'connections is {connections}: it must be 1 or more')
        self._create = lambda: LazyClient(nodes, key_file, server_key_file, second_key_file=second_key_file)
        self._cluster, self._calls = Lane(self._create), Dispatcher(self._create, connections)
        self._news: set[Lane] = set()
        self._closed = False

    def close(self) -> None:
        """Waits for what is under way."""
        self._closed = True
        self._calls.close()
        for lane in [self._cluster, *self._news]:
            lane.close()

    def __enter__(self) -> 'SharedClient':
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> 'SharedClient':
        return self

    async def __aexit__(self, *_: object) -> None:
        await asyncio.to_thread(self.close)

    def call(self, child: str, message: str, body: Any = None, timeout: float = 5.0, *,
             idempotency_key: Key = None) -> Reply:
        return self._calls.give(child, message, body, timeout, NAMED, idempotency_key)

    def cast(self, child: str, message: str, body: Any = None, timeout: float = 5.0) -> Reply:
        return self._calls.give(child, message, body, timeout, 0)

    def send(self, child: str, message: str, body: Any = None, timeout: float = 5.0,
             after: float = 0.0, *, idempotency_key: Key = None) -> Reply:
        return self.call(child, 'ph.send', envelope(message, body, after), timeout,
                         idempotency_key=idempotency_key)

    def find(self, type: str, equal: Filter = None, *, after: str = '', limit: int = 100,
             view: type[Any] | None = None, timeout: float = 5.0) -> Reply:
        return self._cluster.give('find', type, equal, after=after, limit=limit, view=view, timeout=timeout)

    def broadcast(self, tag: str, message: str, body: Any = None, timeout: float = 5.0) -> Reply:
        return self._cluster.give('broadcast', tag, message, body, timeout=timeout)

    def publish(self, topic: str, message: str, body: Any = None, reliable: bool = False,
                timeout: float = 5.0, *, confirm: bool = False, idempotency_key: Key = None) -> Reply:
        if confirm or idempotency_key is not None:
            return self.call(*confirmed_publication(topic, message, body, reliable), timeout,
                             idempotency_key=idempotency_key)
        return self._cluster.give('publish', topic, message, body, reliable, timeout=timeout)

    def request(self, verb: str, timeout: float = 5.0, **arguments: Any) -> Reply:
        """An admin request by its verb: docs/reference/wire.md."""
        return self._cluster.give('request', verb, timeout=timeout, **arguments)

    def list(self, timeout: float = 5.0, *, metadata: dict[str, str] | None = None) -> Reply:
        return self._cluster.give('list', timeout=timeout, metadata=metadata)

    def lookup(self, child: str, timeout: float = 5.0) -> Reply:
        return self._cluster.give('lookup', child, timeout=timeout)

    def nodes(self, timeout: float = 5.0) -> Reply:
        return self._cluster.give('nodes', timeout=timeout)

    def start(self, *specs: dict[str, Any], timeout: float = 10.0) -> Reply:
        return self._cluster.give('start', *specs, timeout=timeout)

    def stop(self, *children: str, timeout: float = 10.0) -> Reply:
        return self._cluster.give('stop', *children, timeout=timeout)

    def erase(self, *children: str, timeout: float = 10.0) -> Reply:
        return self._cluster.give('erase', *children, timeout=timeout)

    async def subscribe(self, *patterns: str, timeout: float = 5.0,
                        on_missed: OnMissed | None = None) -> AsyncIterator[TopicMessage]:
        """What is published from now on, until this is closed. Threads use a processhub.Client for it.
        The task that iterates calls `on_missed`, which may be `async def`."""
        if self._closed:
            raise Error('stopped', CLOSED)
        subscription = _Subscription(Lane(self._create), self._news, on_missed)
        reports = subscription.reports  # the lane must not keep the subscription alive
        note = (lambda missed: reports.append(missed)) if on_missed else None  # a lane copies bound methods
        try:
            await subscription.lane.give('subscribe', *patterns, timeout=timeout, on_missed=note)
        except BaseException:
            subscription.end()
            raise
        return subscription.messages()
