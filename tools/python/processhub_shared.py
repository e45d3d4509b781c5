"""One client for many threads, and for asyncio.

    with SharedClient(['tcp://127.0.0.1:7001']) as client:         # any thread may use it
        print(client.call('c1', 'add', {'by': 2}).result())

    async with SharedClient(['tcp://127.0.0.1:7001']) as client:
        print(await asyncio.gather(*(client.call(f'c{i}', 'get') for i in range(100))))
        async for news in await client.subscribe('prices.>'):
            print(news.body)

Each request returns at once, with a Reply. Calls and casts to one child arrive in the order in which they
were made.
Several processhub.Client do the work, each in a thread of its own.
"""

import asyncio
import contextlib
import copy
import os
import time
from concurrent.futures import Future, ThreadPoolExecutor, TimeoutError
from typing import Any, AsyncIterator, Callable, Generator

from processhub import CLOSED, LONGEST_TIMEOUT, Client, Error, TopicMessage

POLL = 0.5  # seconds after which a thread that waits for news sees that it should end


def _too_late() -> Error:
    return Error('overloaded', 'nothing was sent: requests before it took all its time')


class Reply:
    """What comes back: `result()` waits for it, and so does `await`. Both raise processhub.Error."""

    def __init__(self, future: 'Future[Any]', deadline: float) -> None:
        self._future, self._deadline = future, deadline

    def result(self) -> Any:
        try:
            return self._future.result(self._left())
        except TimeoutError:
            self._give_up()
            return self._future.result()

    def __await__(self) -> Generator[Any, None, Any]:
        return self._wait().__await__()

    async def _wait(self) -> Any:
        future = asyncio.wrap_future(self._future)
        done, _ = await asyncio.wait({future}, timeout=self._left())
        if not done:
            self._give_up()
        return await future

    def _left(self) -> float:
        return min(max(0.0, self._deadline - time.monotonic()), LONGEST_TIMEOUT)

    def _give_up(self) -> None:
        """One that is under way ends by itself."""
        if self._future.cancel():
            raise _too_late()


class _Lane:
    """A client with its thread: what it is given is done one after another."""

    def __init__(self, connect: Callable[[float], Client]) -> None:
        self._connect = connect
        self._client: Client | None = None
        self._thread = ThreadPoolExecutor(1, 'processhub')
        self._process = os.getpid()

    def give(self, method: str, *arguments: Any, timeout: float, **options: Any) -> Reply:
        deadline = time.monotonic() + timeout
        arguments, options = copy.deepcopy((arguments, options))  # the caller may change them meanwhile

        def do() -> Any:
            if timeout > 0 and time.monotonic() >= deadline:
                raise _too_late()
            if self._client is None:
                self._client = self._connect(max(0.0, deadline - time.monotonic()))
            left = max(0.0, deadline - time.monotonic())
            return getattr(self._client, method)(*arguments, timeout=left, **options)

        return Reply(self._submit(do), deadline)

    def _submit(self, work: Callable[[], Any]) -> 'Future[Any]':
        if os.getpid() == self._process:
            with contextlib.suppress(RuntimeError):  # it is shut down
                return self._thread.submit(work)
        refused: Future[Any] = Future()
        refused.set_exception(Error('stopped', CLOSED))
        return refused

    def close(self) -> None:
        self._submit(self._end)
        if os.getpid() == self._process:
            self._thread.shutdown()

    def _end(self) -> None:
        if self._client is not None:
            self._client.close()


class SharedClient:
    """`connections`: how many calls can be under way at once. The other arguments are those of Client."""

    def __init__(self, nodes: str | list[str], connections: int = 8, key_file: str | None = None,
                 server_key_file: str | None = None, second_key_file: str | None = None) -> None:
        if connections < 1:
            raise Error('invalid', f'connections is {connections}: it must be 1 or more')
        self._connect = lambda timeout: Client(nodes, key_file, server_key_file, timeout, second_key_file)
        self._cluster = _Lane(self._connect)
        self._children = [_Lane(self._connect) for _ in range(connections)]
        self._news: list[_Lane] = []
        self._closed = False

    def close(self) -> None:
        """Waits for what is under way."""
        self._closed = True
        for lane in [self._cluster, *self._children, *self._news]:
            lane.close()

    def __enter__(self) -> 'SharedClient':
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    async def __aenter__(self) -> 'SharedClient':
        return self

    async def __aexit__(self, *_: object) -> None:
        await asyncio.to_thread(self.close)

    def _of(self, child: str) -> _Lane:
        return self._children[hash(child) % len(self._children)]

    def call(self, child: str, message: str, body: Any = None, timeout: float = 5.0) -> Reply:
        return self._of(child).give('call', child, message, body, timeout=timeout)

    def cast(self, child: str, message: str, body: Any = None, timeout: float = 5.0) -> Reply:
        return self._of(child).give('cast', child, message, body, timeout=timeout)

    def broadcast(self, tag: str, message: str, body: Any = None, timeout: float = 5.0) -> Reply:
        return self._cluster.give('broadcast', tag, message, body, timeout=timeout)

    def publish(self, topic: str, message: str, body: Any = None, reliable: bool = False,
                timeout: float = 5.0) -> Reply:
        return self._cluster.give('publish', topic, message, body, reliable, timeout=timeout)

    def request(self, verb: str, timeout: float = 5.0, **arguments: Any) -> Reply:
        """An admin request by its verb: docs/wire.md."""
        return self._cluster.give('request', verb, timeout=timeout, **arguments)

    def list(self, timeout: float = 5.0) -> Reply:
        return self._cluster.give('list', timeout=timeout)

    def lookup(self, child: str, timeout: float = 5.0) -> Reply:
        return self._cluster.give('lookup', child, timeout=timeout)

    def nodes(self, timeout: float = 5.0) -> Reply:
        return self._cluster.give('nodes', timeout=timeout)

    def start(self, *specs: dict[str, Any], timeout: float = 10.0) -> Reply:
        return self._cluster.give('start', *specs, timeout=timeout)

    def stop(self, *children: str, timeout: float = 10.0) -> Reply:
        return self._cluster.give('stop', *children, timeout=timeout)

    async def subscribe(self, *patterns: str, timeout: float = 5.0) -> AsyncIterator[TopicMessage]:
        """What is published from now on, until this is closed. Threads use a processhub.Client for it."""
        if self._closed:
            raise Error('stopped', CLOSED)
        lane = _Lane(self._connect)
        self._news.append(lane)
        await lane.give('subscribe', *patterns, timeout=timeout)
        return self._messages(lane)

    async def _messages(self, lane: _Lane) -> AsyncIterator[TopicMessage]:
        while True:
            try:
                news = await lane.give('next_message', timeout=POLL)
            except Error as error:
                if error.code == 'stopped':
                    return
                if error.code != 'overloaded':  # else its thread was late
                    raise
                continue
            if news is not None:
                yield news
