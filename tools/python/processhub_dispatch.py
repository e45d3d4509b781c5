"""The threads behind SharedClient, and the Reply through which they answer. Programs use
processhub_shared.py."""

import asyncio
import collections
import contextlib
import copy
import dataclasses
import heapq
import math
import os
import secrets
import socket
import threading
import time
import weakref
from concurrent.futures import Future, ThreadPoolExecutor, TimeoutError
from typing import Any, Callable, Coroutine, Generator

import zmq

from processhub.call_frames import (LONGEST_TIMEOUT, NAMED, SWEEP, _call_request, _call_result, _pack_message,
                                    _raise_unless_retried, _reply_token)
from processhub.client import (CALL_REPLY, CALL_REQUEST, CLOSED, IDLE_LIMIT, PATIENCE_WITH_SWEEPS,
                               RETRY_PAUSE, Client, _check_size, _refused)
from processhub.encoding import decode_answer
from processhub.errors import Error
from processhub.keys import Key
from processhub_session import DATA, QUIET, Broken, Session, with_key

CONNECT_SLICE = 3.0  # seconds after which a thread that connects notices a cancellation
SEND_GRACE = 5.0  # seconds for which a request with timeout=0 may wait for its turn


class Reply(Coroutine[Any, Any, Any]):
    """What comes back: `result()` waits for it, and so does `await`. Both raise processhub.Error.
    The request starts without being awaited. A Reply is a coroutine so that `asyncio.create_task` takes it,
    but any number of threads and tasks may wait for it."""

    def __init__(self, timeout: float, late: Callable[[], Error]) -> None:
        self._deadline, self._late = time.monotonic() + timeout, late
        self._send_by = self._deadline if timeout > 0 else time.monotonic() + SEND_GRACE
        self._future: Future[Any] = Future()
        self._future.set_running_or_notify_cancel()  # so that asyncio cannot cancel it for other waiters
        self._claimed = threading.Lock()  # never released: the request is either sent or withdrawn
        self._tasks: dict[object, Coroutine[Any, Any, Any]] = {}

    def result(self) -> Any:
        try:
            return self._future.result(self._left())
        except TimeoutError:
            self._withdraw(self._late())  # a request that was sent ends by itself
            return self._future.result()

    def cancel(self) -> bool:
        """True: the request is never sent, and ends `stopped`. False: it was sent, or has ended."""
        return self._withdraw(Error('stopped', 'nothing was sent: the request was cancelled'))

    def __await__(self) -> Generator[Any, None, Any]:
        return self._wait().__await__()

    def send(self, value: Any) -> Any:
        return self._step(lambda waiter: waiter.send(value))

    def throw(self, *error: Any) -> Any:
        if isinstance(error[0], asyncio.CancelledError):  # the task may not have reached _wait() yet
            self.cancel()
        return self._step(lambda waiter: waiter.throw(*error))

    def close(self) -> None:
        self.cancel()

    def _step(self, resume: Callable[[Coroutine[Any, Any, Any]], Any]) -> Any:
        task = asyncio.current_task()
        waiter = self._tasks.pop(task, None) or self._wait()
        awaited = resume(waiter)
        self._tasks[task] = waiter
        return awaited

    async def _wait(self) -> Any:
        future = asyncio.wrap_future(self._future)
        try:
            done, _ = await asyncio.wait({future}, timeout=self._left())
            if not done:
                self._withdraw(self._late())
            return await future
        except asyncio.CancelledError:
            future.cancel()  # or asyncio logs that its error was never retrieved
            self.cancel()
            raise

    def _left(self) -> float:
        return min(max(0.0, self._deadline - time.monotonic()), LONGEST_TIMEOUT)

    def _claim(self) -> bool:
        return self._claimed.acquire(blocking=False)

    def _withdraw(self, error: BaseException) -> bool:
        if claimed := self._claim():
            self._future.set_exception(error)
        return claimed

    def _is_wanted(self) -> bool:
        """For a request that was not sent yet. Ends it if its time is up."""
        if time.monotonic() >= self._send_by:
            self._withdraw(self._late())
        return not self._claimed.locked()


class LazyClient(Client):
    """Does not connect in its constructor, so it remembers across attempts which nodes and keys failed."""

    def _open(self, timeout: float) -> None:
        pass


class Lane:
    """A client with its thread: what it is given is done one after another."""

    def __init__(self, create: Callable[[], Client]) -> None:
        self._create = create
        self._client: Client | None = None
        self._connecting = self._ended = False
        self._thread = ThreadPoolExecutor(1, 'processhub')
        self._process = os.getpid()

    def give(self, method: str, *arguments: Any, timeout: float, **options: Any) -> Reply:
        reply = Reply(timeout, self.late)
        arguments, options = copy.deepcopy((arguments, options))  # the caller may change them meanwhile

        def do() -> None:
            try:
                while reply._is_wanted() and not self._connect(reply._send_by):
                    pass
            except Exception as error:
                reply._withdraw(error)
            if reply._is_wanted() and reply._claim():
                left = max(0.0, reply._deadline - time.monotonic())
                _settle(reply, lambda: getattr(self._client, method)(*arguments, timeout=left, **options))

        if not self._submit(do):
            reply._withdraw(Error('stopped', CLOSED))
        return reply

    def late(self) -> Error:
        """The error of a request whose time ran out before it was sent."""
        if self._connecting:
            return _refused(self._client and self._client._why or 'no node answered in time')
        return Error('overloaded', 'nothing was sent: the request timed out behind earlier requests')

    def take_session(self, deadline: float, preferred: str | None) -> 'Future[Session | None]':
        """Connects for another thread, which then owns the session."""
        def take() -> Session | None:
            if self._client:
                self._client._nodes.sort(key=lambda node: node != preferred)
            if not self._connect(deadline) or not self._client:
                return None
            session, self._client._session = self._client._session, None
            return session

        self._connecting = True
        if not (taken := self._submit(take)):  # the program exits, and its last casts must still be sent
            taken = Future()
            taken.set_result(take())
        return taken

    def _connect(self, deadline: float) -> bool:
        if self._ended:
            raise Error('stopped', CLOSED)
        self._connecting = True
        self._client = self._client or self._create()
        with contextlib.suppress(Error):  # `refused`, which late() reports
            self._client._connected(min(deadline, time.monotonic() + CONNECT_SLICE))
            self._connecting = False
        return not self._connecting

    def _submit(self, work: Callable[[], Any]) -> 'Future[Any] | None':
        if os.getpid() == self._process:
            with contextlib.suppress(RuntimeError):  # it is shut down
                return self._thread.submit(work)
        return None

    def close(self) -> None:
        self._submit(self._end)
        if os.getpid() == self._process:
            self._thread.shutdown()

    def close_later(self, then: Callable[['Lane'], None]) -> None:
        if ended := self._submit(self._end):
            ended.add_done_callback(lambda _: then(self))
            self._thread.shutdown(wait=False)

    def _end(self) -> None:
        self._ended = True
        if self._client is not None:
            self._client.close()


def _settle(reply: Reply, compute: Callable[[], Any]) -> None:
    try:
        reply._future.set_result(compute())
    except Exception as error:
        reply._future.set_exception(error)


def _close_all(*sockets: socket.socket) -> None:
    for one in sockets:
        one.close()


@dataclasses.dataclass
class _Call:
    """A call, a cast (no flags) or a sweep, from its submission to its end."""

    reply: Reply
    child: str
    message: str
    body: bytes
    flags: int
    number: int = 0  # also its token
    session: Session | None = None  # None: not sent yet, or waiting for a retry
    lost: Error | None = None
    retry_at: float = 0.0
    died: set[int] = dataclasses.field(default_factory=set)


class Dispatcher:
    """Carries many calls on one connection, but one per child: a retry is then never overtaken.
    Any thread may use give() and close(). The rest runs in one thread, which never waits for one call."""

    def __init__(self, create: Callable[[], Client], limit: int) -> None:
        self._limit, self._connector = limit, Lane(create)
        self._thread, self._process = ThreadPoolExecutor(1, 'processhub'), os.getpid()
        self._lock = threading.Lock()  # guards _inbox, _running and _closed
        self._inbox: list[_Call] = []
        self._running = self._closed = False
        self._wake_in, self._wake_out = socket.socketpair()
        self._wake_out.setblocking(False)
        self._close_wake = weakref.finalize(self, _close_all, self._wake_in, self._wake_out)
        self._caller, self._number = secrets.randbits(64), 0
        self._queues: dict[str, collections.deque[_Call]] = {}  # by child; the first may be in flight
        self._ready: list[tuple[int, str]] = []  # heap of number and child of the first calls, oldest first
        self._open: dict[int, _Call] = {}  # sent and not ended
        self._unanswered: set[str] = set()  # children whose last message in the current session was a cast
        self._current: Session | None = None
        self._sessions: list[Session] = []  # also those of leaving nodes, until their calls have ended
        self._connecting: Future[Session | None] | None = None
        self._preferred: str | None = None  # the node to try first

    def give(self, child: str, message: str, body: Any, timeout: float, flags: int, key: Key = None) -> Reply:
        reply = Reply(timeout, self._connector.late)
        try:
            if os.getpid() != self._process:
                raise Error('stopped', CLOSED)
            hash(child)  # fails here, not in the thread that serves all calls
            call = _Call(reply, child, *with_key(message, _pack_message(body), key), flags)
            with self._lock:
                if self._closed:
                    raise Error('stopped', CLOSED)
                if not self._running:
                    self._thread.submit(self._run)
                elif not self._inbox:
                    self._wake()
                self._running = True
                self._inbox.append(call)
        except Exception as error:  # RuntimeError: the interpreter exits
            reply._withdraw(Error('stopped', CLOSED) if type(error) is RuntimeError else error)
        return reply

    def close(self) -> None:
        if os.getpid() != self._process:
            return
        with self._lock:
            self._closed = True
        self._thread.shutdown()
        with self._lock:
            while self._sessions:
                self._sessions.pop().close()
        self._connector.close()
        self._close_wake()

    def _wake(self, *_: object) -> None:
        with contextlib.suppress(OSError):  # full: a wake-up is pending anyway
            self._wake_out.send(b'.')

    def _run(self) -> None:
        """Returns when idle, so that a client that is never closed does not keep the program alive."""
        while True:
            with self._lock:
                new, self._inbox = self._inbox, []
                if not (new or self._queues or self._connecting):
                    self._running = False
                    return
            for call in new:
                self._enqueue(call)
            for session in list(self._sessions):
                self._receive(session)
            self._connect()
            self._check_open_calls()
            self._send_ready()
            if self._queues or self._connecting:
                self._poll()

    def _poll(self) -> None:
        now = time.monotonic()
        times = [call.reply._deadline if call.session else now + RETRY_PAUSE for call in self._open.values()]
        if not (self._current or self._connecting):
            times.append(now)
        poller = zmq.Poller()
        poller.register(self._wake_in.fileno(), zmq.POLLIN)
        for session in self._sessions:
            session.register(poller)
        wait = max(0.0, min([now + QUIET, *times]) - now)
        if self._wake_in.fileno() in dict(poller.poll(math.ceil(wait * 1000))):
            self._wake_in.recv(4096)

    def _enqueue(self, call: _Call) -> None:
        call.number = self._number = max(self._number + 1, time.time_ns() // 1000)
        queue = self._queues.setdefault(call.child, collections.deque())
        queue.insert(0 if call.flags == SWEEP else len(queue), call)
        if queue[0] is call:
            heapq.heappush(self._ready, (call.number, call.child))

    def _remove(self, call: _Call) -> None:
        self._open.pop(call.number, None)
        queue = self._queues[call.child]
        queue.popleft()
        if queue:
            heapq.heappush(self._ready, (queue[0].number, call.child))
        else:
            del self._queues[call.child]

    def _connect(self) -> None:
        if self._connecting and self._connecting.done():
            attempt, self._connecting = self._connecting, None
            if error := attempt.exception():  # a missing key file, for example
                for queue in self._queues.values():
                    for call in queue:
                        call.reply._withdraw(error)
            elif session := attempt.result():
                self._current = session
                self._sessions.append(session)
        elif not (self._current or self._connecting) and self._queues:
            deadline = max(queue[0].reply._send_by for queue in self._queues.values())
            self._connecting = self._connector.take_session(deadline, self._preferred)
            self._preferred = None
            self._connecting.add_done_callback(self._wake)

    def _send_ready(self) -> None:
        while self._ready:
            number, child = self._ready[0]
            queue, session = self._queues.get(child), self._current
            if not queue or queue[0].number != number or number in self._open:  # a sweep went first
                heapq.heappop(self._ready)
                continue
            call = queue[0]
            can_send = session and session.has_room(DATA) and len(self._open) < self._limit
            if call.reply._is_wanted() and not can_send:
                return
            heapq.heappop(self._ready)
            if session and call.reply._claim():
                self._send(session, call)
            else:
                self._remove(call)

    def _send(self, session: Session, call: _Call) -> None:
        self._open[call.number], call.session = call, session
        token = call.number if call.flags else 0
        # Each call says that the earlier ones of its caller have ended, which holds only for one child.
        caller = self._caller ^ (hash(call.child) % 2**64)
        try:
            session.check_knows(call.child, call.message)
            body = _call_request(session.has_store, call.child, call.message, call.body, call.reply._left(),
                                 call.flags, token, (caller, call.number), call.lost)
            _check_size(session, body)
            session.send(DATA, CALL_REQUEST, body, call.reply._deadline)
        except Broken as why:
            return self._drop(session, str(why))
        except Exception as error:
            return self._fail(call, call.lost or error)
        if not call.flags:
            self._unanswered.add(call.child)
            call.reply._future.set_result(None)
            self._remove(call)

    def _check_open_calls(self) -> None:
        now = time.monotonic()
        for call in list(self._open.values()):
            if call.number not in self._open:  # the retry of another call broke its session
                continue
            if now >= call.reply._deadline:
                self._fail(call, not call.session and call.lost or Error('timeout', 'no answer in time'))
            elif not call.session and now >= call.retry_at and self._current and self._current.has_room(DATA):
                self._send(self._current, call)

    def _receive(self, session: Session) -> None:
        broke = None
        try:
            if time.monotonic() - session.last_used > IDLE_LIMIT:
                self._preferred = None if session.leaving else session.endpoint  # others may be unreachable
                raise Broken('the node may have forgotten this idle session')
            session.pump(0)
            if session.leaving and session is self._current:
                self._sweep(session)
            session.keep_alive()
        except Exception as why:  # not only Broken: a malformed frame must not end this thread
            broke = str(why)
        while session.replies:  # also those that came just before the connection broke
            kind, body = session.replies.popleft()
            call = self._open.get(_reply_token.unpack_from(body)[0]) if kind == CALL_REPLY else None
            if call and call.session is session:
                self._on_reply(call, body)
        if broke is not None:
            self._drop(session, broke)
        elif session is not self._current and not self._calls_in(session):
            self._drop(session, 'the node left')

    def _sweep(self, session: Session) -> None:
        """The node leaves. A child gets nothing by another node until its casts have arrived."""
        children, self._unanswered, self._current = self._unanswered, set(), None
        deadline = time.monotonic() + PATIENCE_WITH_SWEEPS
        for child in children - {call.child for call in self._open.values()}:
            if session in self._sessions:
                sweep = _Call(Reply(deadline - time.monotonic(), self._connector.late), child, '', b'', SWEEP)
                self._enqueue(sweep)
                self._send(session, sweep)

    def _on_reply(self, call: _Call, reply: bytes) -> None:
        try:
            answer = _call_result(reply, call.died)
        except Error as error:
            return self._retry_or_fail(call, error)
        self._unanswered.discard(call.child)
        _settle(call.reply, lambda: decode_answer(answer))
        self._remove(call)

    def _calls_in(self, session: Session) -> list[_Call]:
        return [call for call in self._open.values() if call.session is session]

    def _drop(self, session: Session, why: str) -> None:
        if session is self._current:
            self._current = None
            self._unanswered.clear()
        if session in self._sessions:
            self._sessions.remove(session)
            session.close()
        for call in self._calls_in(session):
            call.died.add(session.incarnation)
            self._retry_or_fail(call, Error('node_down', f'{why}, with the request in flight'))

    def _retry_or_fail(self, call: _Call, error: Error) -> None:
        has_store = call.flags == NAMED and call.session is not None and call.session.has_store
        try:
            _raise_unless_retried(error, call.lost, call.died, has_store, call.child)
        except Error as final:
            return self._fail(call, final)
        call.session, call.lost, call.retry_at = None, error, time.monotonic() + RETRY_PAUSE

    def _fail(self, call: _Call, error: Exception) -> None:
        call.reply._future.set_exception(error)
        self._remove(call)
