"""A client of a ProcessHub cluster: list, start, stop, erase, call, cast, send, find, publish, subscribe.

    import processhub
    with processhub.Client(['tcp://127.0.0.1:7001', 'tcp://127.0.0.1:7101']) as client:
        print(client.call('c1', 'add', {'by': 2}))      # {'total': 7}

Needs processhub_session.py beside the package, pyzmq and msgpack (Debian: python3-zmq, python3-msgpack).
Used by one thread of one process at a time; processhub_shared.py is for many, and for asyncio. Talks to one
node, and to the next one when it dies, hangs or leaves. No request is handled twice.
Every request ends no later than its timeout, with a value or an Error whose `delivered` is 'no', 'yes' or 'unknown'.
"""

import contextlib
import inspect
import math
import os
import re
import secrets
import time
from typing import Any, Callable

import msgpack
import zmq

from processhub.call_frames import NAMED as NAMED
from processhub.call_frames import (SWEEP, _call_request, _call_result, _pack_message, _raise_unless_retried,
                                    _reply_token)
from processhub.encoding import decode_answer
from processhub.errors import CODES as CODES  # noqa: F401
from processhub.errors import Error, _code_name
from processhub.keys import Key
from processhub.queries import FIND, Filter, Query, ViewPage
from processhub.routes import Route
from processhub.subscriptions import MOST_NUMBERS as MOST_NUMBERS  # noqa: F401
from processhub.subscriptions import OnMissed, Subscriptions
from processhub.subscriptions import TopicMessage as TopicMessage
from processhub_session import CONTROL, DATA, QUIET, Broken, Session, envelope, pack, unpack
from processhub_session import matches as matches  # noqa: F401
from processhub_session import confirmed_publication, with_key
from processhub_session import to_datetime as to_datetime  # noqa: F401

CALL_REQUEST, CALL_REPLY, ADMIN_REQUEST, ADMIN_REPLY = 16, 17, 18, 19  # places in docs/reference/wire.md
IDLE_LIMIT = 60.0  # a node forgets clients that it has not heard of for two minutes
KEEP_ALIVE = 20.0  # between signs of life of one that only listens
LISTEN_EVERY = 0.02  # while publications are queued; the node waits ten times as long for an acknowledgement
PATIENCE_WITH_ONE = 1.0
PATIENCE_WITH_SWEEPS = 2.0
RETRY_PAUSE = 0.01
FIRST_PAGE, LONGEST_PAGE = 1_000, 10_000  # children
LONGEST_PART = 100_000  # children of one start
LONGEST_KEY_FILE = 64 << 10  # characters that are read
DROPS_EVERY = 1.0  # seconds between the counts of dropped publications that a node gets
CLOSED = 'this client is closed, or this process was forked: create a new client in this process'


def _check_size(session: Session, body: bytes) -> None:
    if len(body) > session.longest:
        raise Error('invalid', f'{len(body)} bytes, more than max_message_size of {session.endpoint}')


def _refused(why: str) -> Error:
    return Error('refused', f'no node could be reached; nothing was sent ({why})')


def _key(path: Any, name: str) -> bytes:
    with open(path, encoding='utf-8', errors='replace') as file:
        text = file.read(LONGEST_KEY_FILE)
    found = re.search(rf'^[^\S\n]*{name}\s*=\s*"?([^"\s]{{40}})"?\s*$', text, re.MULTILINE)
    if not found:
        raise Error('invalid', f'{path} has no `{name}`')
    return found[1].encode()


class Client:
    """`nodes`: addresses of some nodes. `key_file`: this client's pair, `server_key_file`: the public key that nodes
    present (both as `hubctl keygen` writes them). `second_key_file`: another public key that nodes may
    present, while the cluster's key is rotated."""

    def __init__(self, nodes: str | list[str], key_file: str | None = None,
                 server_key_file: str | None = None, timeout: float = 5.0,
                 second_key_file: str | None = None) -> None:
        self._given = [nodes] if isinstance(nodes, str) else list(nodes)
        if not self._given:
            raise Error('invalid', 'name at least one node')
        self._nodes = list(self._given)
        keys = (key_file, 'public'), (key_file, 'secret'), (server_key_file or key_file, 'public')
        self._keys = [_key(*one) for one in keys] if key_file else None
        if second_key_file:
            if not self._keys:
                raise Error('invalid', 'second_key_file needs key_file')
            self._keys.append(_key(second_key_file, 'public'))
        self._routes: dict[str, Route] = {}
        self._process, self._context = os.getpid(), zmq.Context()
        self._session: Any = None
        self._hub_id: str | None = None  # of the first node that has answered
        self._number = 0
        self._caller, self._last_call, self._has_store = secrets.randbits(64), 0, False
        self._died: set[int] = set()  # incarnations of nodes that were lost with the present call
        self._unanswered: set[str] = set()  # children whose last message was a cast
        self._topics, self._drops_due, self._last_listened = Subscriptions(), 0.0, 0.0
        self._told: set[str] | None = None  # the patterns that our node knows; None: it is told all
        self._why = ''  # why the last attempt to connect failed
        self._open(timeout)

    def _open(self, timeout: float) -> None:
        try:
            self._connected(time.monotonic() + timeout)
        except BaseException:
            self.close()
            raise

    def __enter__(self) -> 'Client':
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        self._last_listened = -math.inf  # next_message() checks first whether the client is open
        if os.getpid() == self._process:
            with contextlib.suppress(Broken):
                self._send_drops()
            self._drop()
            self._context.term()

    @property
    def endpoint(self) -> str | None:
        """The address of the node that is asked at present, or None."""
        return self._session.endpoint if self._session else None

    # -- messages
    def call(self, child: str, message: str, body: Any = None, timeout: float = 5.0, *,
             idempotency_key: Key = None) -> Any:
        """The handler's answer; a message type's fields are a dict (or a list in their order).
        A durable receiver handles one call for each `idempotency_key`, and repeats its answer."""
        name, content = with_key(message, _pack_message(body), idempotency_key)
        return decode_answer(self.call_raw(child, name, content, timeout))

    def call_raw(self, child: str, message: str, body: bytes = b'', timeout: float = 5.0,
                 named: bool = True, *, idempotency_key: Key = None) -> bytes:
        """Where a store is, a call whose node is lost is sent again: a durable child handles it once.
        It may be what ends the nodes, so the second one is the last."""
        message, body = with_key(message, body, idempotency_key)
        deadline, lost = time.monotonic() + timeout, None
        self._died.clear()
        self._last_call = max(self._last_call + 1, time.time_ns() // 1000)
        while True:
            left = max(0, deadline - time.monotonic())
            try:
                answer = self._ask(DATA, left, lambda token: self._call(
                    child, message, body, left, NAMED * named, token, lost))
                self._unanswered.discard(child)
                return answer
            except Error as error:
                _raise_unless_retried(error, lost, self._died, self._has_store, child)
                lost = error
                time.sleep(RETRY_PAUSE)

    def cast(self, child: str, message: str, body: Any = None, timeout: float = 5.0) -> None:
        """Sent, and no more: whether it arrived shows in a later call only."""
        self._ask(DATA, timeout, lambda _: self._call(child, message, _pack_message(body), timeout), False)
        self._unanswered.add(child)

    def send(self, child: str, message: str, body: Any = None, timeout: float = 5.0,
             after: float = 0.0, *, idempotency_key: Key = None) -> None:
        """Returns when the store has the message. A durable child or entity handles it exactly once, no
        earlier than `after` seconds from now. The store takes one message for each `idempotency_key`."""
        self.call(child, 'ph.send', envelope(message, body, after), timeout, idempotency_key=idempotency_key)

    def find(self, type: str, equal: Filter = None, *, after: str = '', limit: int = 100,
             view: type[Any] | None = None, timeout: float = 5.0) -> ViewPage[Any]:
        """One page of the stored views of a worker type whose fields have the values in `equal`.
        `after`: the previous page's `next`. `view`: a dataclass for the views, which are dicts otherwise."""
        query = Query(type, equal, after, limit, view)
        return query.page(self.call(query.id, FIND, query.body, timeout))

    def broadcast(self, tag: str, message: str, body: Any = None, timeout: float = 5.0) -> None:
        """To every child with the tag, each once; in no order with other messages."""
        self.request('broadcast', timeout, tag=tag, message=message, body=_pack_message(body))

    # -- topics
    def publish(self, topic: str, message: str, body: Any = None, reliable: bool = False,
                timeout: float = 5.0, *, confirm: bool = False, idempotency_key: Key = None) -> None:
        """To all subscribers of a matching pattern; `message` names its type. With `confirm`, or a key, it
        returns when the store has a copy for each durable subscription: one for each `idempotency_key`."""
        if confirm or idempotency_key is not None:
            self.call(*confirmed_publication(topic, message, body, reliable), timeout,
                      idempotency_key=idempotency_key)
            return
        self.request('publish', timeout, topic=topic, message=message, body=_pack_message(body), reliable=reliable)

    def subscribe(self, *patterns: str, timeout: float = 5.0, on_missed: OnMissed | None = None) -> None:
        """`*` is one token, `>` at the end one or more. What is published from now on comes out of
        next_message(). That also calls `on_missed` with a Missed for what these patterns have lost."""
        if on_missed is not None and (not callable(on_missed) or inspect.iscoroutinefunction(on_missed)):
            raise Error('invalid', 'on_missed must be a function, and not `async def`')
        functions = {} if on_missed is None else dict.fromkeys(patterns, on_missed)
        self._want(self._topics.since.keys() | patterns, timeout, functions)

    def unsubscribe(self, *patterns: str, timeout: float = 5.0) -> None:
        self._want(self._topics.since.keys() - patterns, timeout, {})

    def next_message(self, timeout: float = 5.0) -> TopicMessage | None:
        """A TopicMessage, or None if none comes in time. Goes on with another node when its own dies or
        leaves. Raises `no_such_message` for a body that is not msgpack; the next call continues after it."""
        if time.monotonic() < self._last_listened + LISTEN_EVERY and os.getpid() == self._process:
            if news := self._topics.take():
                return news
        self._check_open()
        deadline = time.monotonic() + timeout
        while True:
            self._listen(deadline)
            if (news := self._topics.take()) or time.monotonic() >= deadline:
                return news

    def _listen(self, deadline: float) -> None:
        """Reading is faster than handling. So a backlog stays at the node, as far as the session allows."""
        if self._topics.is_half_full() and self._session and time.monotonic() - self._last_listened < QUIET:
            return
        try:
            session = self._connected(deadline)
            if time.monotonic() - session.last_used > KEEP_ALIVE:
                self._learn(deadline)
            session.replies.clear()  # nobody waits for them
            if not self._topics:
                session.pump(min(deadline, time.monotonic() + KEEP_ALIVE / 2))
        except (Broken, Error):
            self._drop()
        self._last_listened = time.monotonic()

    def _send_drops(self) -> None:
        """For the node's metrics and log."""
        if self._topics.drops and self._session and self._session.reports_losses:
            self._number += 1
            self._drops_due = time.monotonic() + DROPS_EVERY
            request = pack([self._number, 'missed', pack([self._topics.drops])])
            if self._session.send(CONTROL, ADMIN_REQUEST, request, 0):
                self._topics.drops = 0

    def _want(self, patterns: set[str], timeout: float, on_missed: dict[str, OnMissed]) -> None:
        def request(number: int) -> bytes:  # by then our node may be another one, which knows less
            return pack([number, 'subscribe', self._wish(patterns)])

        asked = time.monotonic()
        try:
            answer = self._ask(CONTROL, timeout, request)
        except Error:
            self._told = None
            raise
        self._topics.want(patterns, asked, on_missed)
        self._note_told(answer)

    def _wish(self, patterns: set[str]) -> bytes:
        if self._told is None:
            return pack({'patterns': sorted(patterns)})
        new, gone = sorted(patterns - self._told), sorted(self._told - patterns)
        return pack({'patterns': new, 'change': True, 'gone': gone})

    def _resume(self, greeted: float, deadline: float) -> Any:
        """The next node goes on where the last one stopped. An old one refuses that, and begins now."""
        try:
            return self._quick('subscribe', pack(self._topics.resume_arguments(greeted)), deadline)
        except Broken as why:
            if not isinstance(why.__cause__, Error) or why.__cause__.code != 'no_such_message':
                raise
        return self._quick('subscribe', self._wish(set(self._topics.since)), deadline)

    def _note_told(self, answer: Any) -> None:
        self._told = set(self._topics.since) if answer and answer.get('changes') else None

    # -- the cluster
    def request(self, verb: str, timeout: float = 5.0, **arguments: Any) -> Any:
        """An admin request by its verb: docs/reference/wire.md."""
        deadline, body = time.monotonic() + timeout, pack(arguments)
        return self._ask(CONTROL, timeout,
                         lambda number: pack([number, verb, body, self._session.on_their_clock(deadline)]))

    def list(self, timeout: float = 5.0, *, metadata: dict[str, str] | None = None) -> Any:
        """All children by id, or those that have all pairs of `metadata`. They come in pages."""
        wanted: dict[str, Any] = {'metadata': metadata} if metadata else {}
        deadline, size, most = time.monotonic() + timeout, FIRST_PAGE, LONGEST_PAGE
        children: Any = []
        while True:
            behind = {'after': children[-1]['id']} if children else {}
            left = max(0.0, deadline - time.monotonic())
            try:
                page = self.request('list', left, limit=size, **behind, **wanted)
            except Error as error:
                if error.code == 'overloaded' and size > 1:  # large metadata: the answer would be too long
                    size = most = max(size // 8, 1)
                    continue
                if error.code != 'invalid' or not behind:
                    raise
                # A node that knows no pages.
                every = self.request('list', left, **wanted)
                return children + [child for child in every if child['id'] > behind['after']]
            children += page
            if len(page) < size:
                return children
            size = min(size * 8, most)

    def lookup(self, child: str, timeout: float = 5.0) -> Any:
        """None if there is no such child."""
        try:
            return self.request('lookup', timeout, id=child)
        except Error as error:
            if error.code != 'no_such_child':
                raise
            return None

    def nodes(self, timeout: float = 5.0) -> Any:
        return self.request('nodes', timeout)

    def start(self, *specs: dict[str, Any], timeout: float = 10.0) -> Any:
        """Each spec is a dict with id and type, and args, tag, restart … as hubctl's. Many go in parts."""
        deadline, cause = time.monotonic() + timeout, None
        children: Any = []
        for at in range(0, max(len(specs), 1), LONGEST_PART):
            part, left = specs[at:at + LONGEST_PART], max(0.001, deadline - time.monotonic())
            try:
                answer = self.request('start', left + 0.5, specs=part, timeout_ms=int(left * 1000))
                children += answer['children']
            except Error as error:
                told = (error.answer or {}).get('children')
                if not told and not children:
                    raise
                cause = cause or error
                why = {'instances': [], 'code': error.code, 'error': error.text}
                children += told or [{'id': spec.get('id'), **why} for spec in specs[at:]]
                if not told:
                    break
        answer = {'status': 'ok', 'rolled_back': False, 'children': children}
        if not cause:
            return answer
        status = 'failed' if all('error' in child for child in children) else 'partial'
        answer.update(status=status, code=cause.code, error=cause.text)
        raise Error(cause.code, cause.text, answer)

    def stop(self, *children: str, timeout: float = 10.0) -> Any:
        """Removes ordinary children. A durable child or entity keeps running, with the error `refused`."""
        return self._remove('stop', children, timeout)

    def erase(self, *children: str, timeout: float = 10.0) -> Any:
        """Removes children and entities, and deletes their stored state."""
        deadline = time.monotonic() + timeout
        try:
            return self._remove('erase', children, timeout)
        except Error as error:  # ROLLS_WITH_0_5: such a node lacks the verb, and its `stop` erases
            if error.code != 'invalid' or not error.text.startswith("there is no verb 'erase'"):
                raise
        return self._remove('stop', children, max(0.001, deadline - time.monotonic()))

    def _remove(self, verb: str, children: tuple[str, ...], timeout: float) -> Any:
        return self.request(verb, timeout + 0.5, ids=list(children), timeout_ms=int(timeout * 1000))

    # -- how
    def _call(self, child: str, message: str, body: bytes, timeout: float, flags: int = 0, token: int = 0,
              lost: Error | None = None) -> bytes:
        self._session.check_knows(child, message)
        name = self._caller, self._last_call
        return _call_request(self._has_store, child, message, body, timeout, flags, token, name, lost)

    def _ask(self, lane: int, timeout: float, make: Callable[[int], bytes], answers: bool = True) -> Any:
        deadline = time.monotonic() + timeout
        session = self._connected(deadline)
        self._number += 1
        try:
            body = make(self._number)
            _check_size(session, body)
            if not session.send(lane, CALL_REQUEST if lane == DATA else ADMIN_REQUEST, body, deadline):
                raise Error('overloaded', 'the node is not accepting requests')
            return self._answer(session, self._number, deadline) if answers else session.pump(0)
        except Broken as why:
            self._died.add(session.incarnation)
            self._drop()
            raise Error('node_down', f'{why}, with the request in flight') from why

    def _answer(self, session: Session, number: int, deadline: float) -> Any:
        while True:
            while session.replies:
                kind, body = session.replies.popleft()
                if kind == CALL_REPLY and _reply_token.unpack_from(body)[0] == number:
                    return _call_result(body, self._died)
                if kind == ADMIN_REPLY:
                    token, code, *_ = answer = msgpack.unpackb(body, raw=True)
                    session.note_clock(dict(enumerate(answer)).get(3, 0))
                    if token == number and code:
                        value = unpack(answer[2])
                        raise Error(_code_name(code), value.get('error', ''), value)
                    if token == number:
                        return unpack(answer[2]) if answer[2] else None
            if time.monotonic() >= deadline:
                raise Error('timeout', 'no answer in time')
            session.pump(deadline)

    def _check_open(self) -> None:
        if os.getpid() != self._process or self._context.closed:
            raise Error('stopped', CLOSED)

    def _connected(self, deadline: float) -> Session:
        self._check_open()
        if self._session:
            try:
                if time.monotonic() - self._session.last_used > IDLE_LIMIT:
                    self._learn(deadline)  # whether it still knows us; news that wait are read, too
                self._session.pump(0)  # a connection that broke meanwhile shows here, before anything is sent
                if time.monotonic() >= self._drops_due:
                    self._send_drops()
                if not self._session.leaving:
                    return self._session
                self._sweep(min(deadline, time.monotonic() + PATIENCE_WITH_SWEEPS))
            except Broken:
                pass
            self._drop()
        while True:
            for node in list(self._nodes):
                try:
                    one = min(deadline, time.monotonic() + PATIENCE_WITH_ONE)
                    route = self._routes.setdefault(node, Route(node))
                    self._session = Session(self._context, route, self._keys, self._topics, one)
                    greeted = time.monotonic()
                    self._check_hub(self._session)
                    self._learn(deadline)
                    self._told, self._why = None, ''
                    if self._topics.since:
                        self._note_told(self._resume(greeted, deadline))
                    self._topics.on_new_session(self._session.reports_losses)
                    return self._session
                except Broken as broken:
                    if not self._why or time.monotonic() < deadline:  # one cut short says nothing
                        self._why = str(broken)
                    self._nodes.sort(key=lambda other: other == node)  # the next request tries it last
                    self._drop()
                if time.monotonic() >= deadline:
                    raise _refused(self._why)
            time.sleep(min(0.05, max(0.0, deadline - time.monotonic())))  # all refused: one may just be starting

    def _check_hub(self, session: Session) -> None:
        """A node of another cluster may have got the address of ours."""
        if self._hub_id is None:
            self._hub_id = session.hub_id
        if session.hub_id != self._hub_id:
            raise Broken(f"{session.endpoint}: this is hub '{session.hub_id}', not '{self._hub_id}'")

    def _learn(self, deadline: float) -> None:
        """The other nodes, for the day when this one dies."""
        known = self._quick('nodes', b'', deadline)
        learnt = [node['endpoint'] for node in known if node['state'] not in ('leaving', 'left', 'down')]
        here, self._has_store = self._session.endpoint, self._session.has_store
        self._nodes = [n for n in dict.fromkeys([*learnt, *self._given]) if n != here] + [here]
        self._session.is_only_way = len(self._nodes) == 1

    def _sweep(self, deadline: float) -> None:
        """The node leaves. No cast must be overtaken on another way: a question is answered where its child is."""
        for child in self._unanswered:
            self._number += 1
            question = self._call(child, '', b'', PATIENCE_WITH_SWEEPS, SWEEP, self._number)
            try:
                self._session.send(DATA, CALL_REQUEST, question, deadline)
                self._answer(self._session, self._number, deadline)
            except Error:
                pass  # no such child any more, or not in time

    def _quick(self, verb: str, arguments: bytes, deadline: float) -> Any:
        self._number += 1
        self._session.send(CONTROL, ADMIN_REQUEST, pack([self._number, verb, arguments]), deadline)
        try:
            return self._answer(self._session, self._number, min(deadline, time.monotonic() + PATIENCE_WITH_ONE))
        except Error as error:
            raise Broken(str(error)) from error

    def _drop(self) -> None:
        self._unanswered.clear()
        if self._session:
            self._session.close()
            self._session = None
