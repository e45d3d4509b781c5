"""One conversation of a client with one node: frames, numbers and acknowledgements as
docs/reference/wire.md describes. Programs use the package processhub."""

import collections
import contextlib
import os
import secrets
import struct
import time
import weakref
from typing import Any

import msgpack
import zmq
from zmq.utils.monitor import recv_monitor_message

from processhub.encoding import _simplify, decode
from processhub.errors import Error
from processhub.keys import KEYED, Key, key_bytes, key_unsupported
from processhub.queries import FIND, find_unsupported
from processhub.routes import Route
from processhub.subscriptions import Subscriptions
from processhub.times import EPOCH as EPOCH  # noqa: F401
from processhub.times import to_datetime as to_datetime  # noqa: F401
from processhub.topics import matches as matches  # noqa: F401

VERSION = 1
HELLO, REFUSAL, RESET, SESSION = 1, 2, 3, 4
CLOCK_DRIFT = 2e-4  # at most
CONTROL, DATA = 0, 1
FRAGMENT, LAST_FRAGMENT, QUESTION, ANSWER = 1, 2, 8, 16
LEAVING, TOPIC_NEWS, TOPIC_REPLAY = 6, 34, 37  # places in docs/reference/wire.md
A_STORE = 0xb08ea376bdf63ab8  # among the worker types of a node that has one
KEYS_AND_VIEWS = 0x4fa761f5395f87a7  # likewise, of a node that knows `ph.keyed` and `ph.find`
CONFIRMS = 0xef36847945e1cdf3  # likewise, of a node that knows `ph.publish`
PUBLISH, PUBLISH_ID = 'ph.publish', 'a publication on '  # no child has an id with a space
CLIENT_ID = 'python', 1  # the same for all, because a node keeps each distinct id for ever
FRAME_TARGET = 64 * 1024
WINDOW = 256
QUIET, SILENT = 1.0, 3.0  # seconds until a node is asked whether it is there, and for its answer
# As for nodes: TCP ends a connection within some ten seconds if the other machine is gone without a word.
TCP_OPTIONS = {zmq.TCP_KEEPALIVE: 1, zmq.TCP_KEEPALIVE_IDLE: 5, zmq.TCP_KEEPALIVE_INTVL: 2,
               zmq.TCP_KEEPALIVE_CNT: 3, zmq.TCP_MAXRT: 10_000}
BREAKS = {zmq.EVENT_CONNECT_RETRIED: 'nothing is listening at that address',
          zmq.EVENT_DISCONNECTED: 'the connection was lost',
          zmq.EVENT_HANDSHAKE_FAILED_AUTH: 'it does not accept our key'}
NO_HANDSHAKE = "the handshake failed: is this a node's address, and are the keys right?"

_header = struct.Struct('<2sBBQBBQQQ')
_part = struct.Struct('<HI')


def pack(value: Any) -> bytes:
    """As the nodes write: text and bytes alike are msgpack strings."""
    return msgpack.packb(value, use_bin_type=False, unicode_errors='surrogateescape', default=_simplify)


def unpack(data: bytes) -> Any:
    return decode(data)


def envelope(message: str, body: Any, after: float) -> list[Any]:
    """The body of the call `ph.send`."""
    return [message, pack({} if body is None else body), int(min(max(after, 0), 1e11) * 1e6), '']


def confirmed_publication(topic: str, message: str, body: Any, reliable: bool) -> tuple[str, str, list[Any]]:
    """The id, name and body of the call that confirms it."""
    content = pack({} if body is None else body)
    return f'{PUBLISH_ID}{topic}', PUBLISH, [topic, message, content, bool(reliable)]


def with_key(message: str, body: bytes, key: Key) -> tuple[str, bytes]:
    """The name and the body under which a call travels."""
    return (message, body) if key is None else (KEYED, pack([message, body, key_bytes(key), '']))


class Broken(Exception):
    """The connection ended; the text says why."""


def _close_sockets(socket: Any, monitor: Any, process: int) -> None:
    if os.getpid() == process:
        socket.disable_monitor()
        monitor.close(0)
        socket.close()


class Session:
    """As long as the connection lasts: nothing that we send is lost before that."""

    def __init__(self, context: zmq.Context, route: Route, keys: Any, topics: Subscriptions,
                 deadline: float) -> None:
        self.endpoint = endpoint = route.endpoint
        try:
            address = route.next_address(deadline)
        except OSError as error:
            raise Broken(f'{endpoint}: {error}') from error
        self._reached = self._handshake_done = False
        self.replies: collections.deque[tuple[int, bytes]] = collections.deque()
        self._topics, self.leaving, self.reports_losses = topics, False, False
        self._id = 0
        self._sent, self._received, self._confirmed = [0, 0], [0, 0], [0, 0]
        self._partial = (bytearray(), bytearray())
        self._owe_ack = False
        self._clock: tuple[float, float] | None = None  # how far the node's is ahead, and when that was noted
        self.last_used = self._last_heard = time.monotonic()
        self._asked_at: float | None = None
        self.is_only_way = True  # then it is waited for, however long it is silent
        self._socket = context.socket(zmq.DEALER)
        self._socket.setsockopt(zmq.LINGER, 0)  # a failed attempt must not keep reconnecting after close()
        # A session ends with its connection. Attempts to reconnect would fill the monitor of an idle client,
        # and ZeroMQ then blocks for ever. With -1 it would not report that nobody listens.
        self._socket.setsockopt(zmq.RECONNECT_IVL, 2**29)
        self._socket.setsockopt(zmq.SNDHWM, 0)  # WINDOW is the limit
        self._socket.setsockopt(zmq.IPV6, '[' in address or address.count(':') > 2)
        for option, value in TCP_OPTIONS.items():
            self._socket.setsockopt(option, value)
        if keys:
            public, secret, *servers = keys
            self._socket.curve_publickey, self._socket.curve_secretkey = public, secret
            self._socket.curve_serverkey = servers[route.failed_handshakes[address] % len(servers)]
        self._monitor = self._socket.get_monitor_socket()
        # Before its context is collected, which would wait for ever for sockets that are garbage, too.
        self._finalizer = weakref.finalize(self, _close_sockets, self._socket, self._monitor, os.getpid())
        self._finalizer.atexit = False  # another thread may still use them
        self._poller = zmq.Poller()
        self._poller.register(self._socket, zmq.POLLIN)
        self._poller.register(self._monitor, zmq.POLLIN)
        try:
            self._socket.connect(address)
            self._greet(deadline)
        except zmq.ZMQError as error:
            self.close()
            raise Broken(f'{endpoint}: {error}') from error
        except BaseException:
            if self._reached and not self._handshake_done:
                route.failed_handshakes[address] += 1
            self.close()
            raise

    def _greet(self, deadline: float) -> None:
        self._nonce = secrets.randbits(62) + 1
        hello = [VERSION, VERSION, '', 1, [CLIENT_ID], '', 0, self._nonce, 0, 0, 0, 0, '', 0, 0, False,
                 0, True]
        self._put(b'PH' + bytes([VERSION, HELLO]) + pack(hello))
        while not self._id:
            if time.monotonic() >= deadline:
                raise Broken(f'{self.endpoint} did not answer in time')
            self.pump(deadline)

    def send(self, lane: int, kind: int, body: bytes, deadline: float) -> bool:
        """False: the node confirms nothing, and the deadline has passed."""
        while not self.has_room(lane):
            if time.monotonic() >= deadline:
                return False
            self.pump(deadline)
        part, one = _part.pack(kind, len(body)) + body, len(body) + _part.size <= FRAME_TARGET
        for at in range(0, len(part), FRAME_TARGET):
            last = LAST_FRAGMENT if at + FRAME_TARGET >= len(part) else 0
            self._send_frame(lane, 0 if one else FRAGMENT | last, part[at:at + FRAME_TARGET])
        return True

    def check_knows(self, child: str, message: str) -> None:
        """An older node would pass these messages on as ordinary ones."""
        if not self._confirms and message in (PUBLISH, KEYED) and child.startswith(PUBLISH_ID):
            raise Error('refused', f'publish with confirm: the node at {self.endpoint} has an older version')
        if not self._takes_keys and message in (KEYED, FIND):
            raise key_unsupported() if message == KEYED else find_unsupported()

    def has_room(self, lane: int) -> bool:
        """Whether send() would return without waiting."""
        return self._sent[lane] - self._confirmed[lane] < WINDOW

    def keep_alive(self) -> None:
        """A node that leaves or is full drops a client that was silent for three seconds."""
        if time.monotonic() - self.last_used >= QUIET:
            self._emit(CONTROL, 0, 0)

    def register(self, poller: zmq.Poller) -> None:
        """The poller then wakes up when pump() has work."""
        poller.register(self._socket, zmq.POLLIN)
        poller.register(self._monitor, zmq.POLLIN)

    def _send_frame(self, lane: int, flags: int, body: bytes) -> None:
        self._sent[lane] += 1
        self._emit(lane, flags, self._sent[lane], body)

    def _emit(self, lane: int, flags: int, number: int, body: bytes = b'') -> None:
        self._owe_ack = False
        self.last_used = time.monotonic()
        head = _header.pack(b'PH', VERSION, SESSION, self._id, lane, flags, number, *self._received)
        self._put(head + body)

    def _put(self, frame: bytes) -> None:
        """ZeroMQ gives up a node that refuses our key, and would wait for ever for another one."""
        try:
            self._socket.send(frame, zmq.NOBLOCK)
        except zmq.Again as error:
            raise Broken(f'{self.endpoint}: {self._watch() or "the connection was lost"}') from error

    def pump(self, deadline: float) -> None:
        """Waits for something to happen, at most until the deadline, and deals with it."""
        ready = dict(self._poller.poll(int(max(0, min(deadline - time.monotonic(), QUIET) * 1000))))
        broke = self._watch() if self._monitor in ready else None
        while True:
            try:
                frame = self._socket.recv(zmq.NOBLOCK)
            except zmq.Again:
                break
            self._last_heard, self._asked_at = time.monotonic(), None
            self._on_frame(frame)
        if broke:
            raise Broken(f'{self.endpoint}: {broke}')
        if self._owe_ack:
            self._emit(CONTROL, 0, 0)
        if not self.is_only_way:
            self._check_life()

    def _check_life(self) -> None:
        """A node that hangs, or whose machine is off, breaks no connection."""
        now = time.monotonic()
        if self._asked_at is not None and now - self._asked_at >= SILENT:
            raise Broken(f'{self.endpoint} has not answered for {now - self._last_heard:.0f} s')
        if self._asked_at is None and now - self._last_heard >= QUIET:
            self._asked_at = now
            head = _header.pack(b'PH', VERSION, SESSION, self._id, CONTROL, QUESTION, 0, *self._received)
            self._put(head + struct.pack('<Q', 1))

    def _watch(self) -> str | None:
        """Returns the first reason why the connection has ended."""
        while self._monitor.poll(0):
            event = recv_monitor_message(self._monitor)['event']
            self._reached |= event == zmq.EVENT_CONNECTED
            self._handshake_done |= event == zmq.EVENT_HANDSHAKE_SUCCEEDED
            if event == zmq.EVENT_DISCONNECTED and not self._handshake_done:
                return NO_HANDSHAKE
            if event in BREAKS:
                return BREAKS[event]
        return None

    def _on_frame(self, frame: bytes) -> None:
        if len(frame) < 4 or frame[:2] != b'PH' or frame[2] != VERSION:
            raise Broken(f'{self.endpoint} is not a ProcessHub node of this version')
        kind = frame[3]
        if kind == HELLO:
            self._on_hello(unpack(frame[4:]))
        elif kind == REFUSAL:
            raise Broken(f'{self.endpoint} refused this client: {unpack(frame[4:])[3]}')
        elif kind == RESET and self._id and frame[4:12] == struct.pack('<Q', self._id):
            raise Broken(f'{self.endpoint} does not know this session any more')
        elif kind == SESSION and len(frame) >= _header.size:
            self._on_session(frame)

    def note_clock(self, theirs: int) -> None:
        """A reading of the node's clock in microseconds, or 0. It was in transit: the best one counts."""
        if not theirs:
            return
        now = time.monotonic()
        lead = theirs / 1e6 - now
        if self._clock:
            lead = max(lead, self._clock[0] - (now - self._clock[1]) * CLOCK_DRIFT)
        self._clock = lead, now

    def on_their_clock(self, deadline: float) -> int:
        """For the node, which does not begin a request after its deadline. 0: its clock is not known."""
        return max(int(min(deadline + self._clock[0], 1e12) * 1e6), 1) if self._clock else 0

    def _on_hello(self, hello: Any) -> None:
        if self._id or hello[8] != self._nonce:
            return
        if not hello[9]:
            raise Broken(f'{self.endpoint} is too old for this client')
        self.longest = dict(enumerate(hello)).get(13) or 64 << 20
        offers = dict(enumerate(hello[4])).get(10) or ()
        self.has_store, self._takes_keys = A_STORE in offers, KEYS_AND_VIEWS in offers
        self._confirms = CONFIRMS in offers
        self.hub_id, self.incarnation = hello[2], hello[4][0][1]
        self.note_clock(dict(enumerate(hello)).get(16, 0))
        self.reports_losses = dict(enumerate(hello)).get(17, False)
        self._id = hello[9]
        self._socket.setsockopt(zmq.LINGER, 500)

    def _on_session(self, frame: bytes) -> None:
        _, _, _, session, lane, flags, number, *acks = _header.unpack_from(frame)
        if session != self._id or lane > DATA:
            return
        self._confirmed = acks
        if number == 0:
            if flags & QUESTION:  # what has arrived? The node sends the rest again
                self._emit(CONTROL, ANSWER, 0, frame[_header.size:])
            return
        self._owe_ack = True
        if number != self._received[lane] + 1:
            return
        self._received[lane] = number
        self._take(lane, flags, frame[_header.size:])

    def _take(self, lane: int, flags: int, body: bytes) -> None:
        if flags & FRAGMENT:
            self._partial[lane].extend(body)
            if not flags & LAST_FRAGMENT:
                return
            body = bytes(self._partial[lane])
            self._partial[lane].clear()
        at = 0
        while at < len(body):
            kind, size = _part.unpack_from(body, at)
            at += _part.size
            self.leaving |= kind == LEAVING
            if kind == TOPIC_NEWS:
                self._topics.on_news(body[at:at + size], self.reports_losses)
            elif kind == TOPIC_REPLAY:
                self._topics.on_replay(body[at:at + size])
            else:
                self.replies.append((kind, body[at:at + size]))
            at += size

    def close(self) -> None:
        if self._id:
            with contextlib.suppress(Broken):
                self._put(b'PH' + bytes([VERSION, RESET]) + struct.pack('<Q', self._id))
        if self._finalizer.detach():
            _close_sockets(self._socket, self._monitor, os.getpid())
