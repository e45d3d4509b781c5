"""Tests worker classes without a cluster or a process, in virtual time.

    node = processhub.testing.Node(Tally)
    node.start('t1', 'tally')
    assert node.call('t1', 'add', {'by': 2}) == {'total': 2}

The workers run in the code of the real host. This module plays the node's side of the host protocol.
"""

import functools
from concurrent.futures import Future
from datetime import datetime, timedelta, timezone
from typing import Any, Callable

from processhub.activation import COROUTINE_WAITS, DEFERS_MOVE, HANDLER_WAITS, Environment
from processhub.channel import LENGTH, Channel, decode_error, encode_error, padded
from processhub.context import CallerInfo, Duration, milliseconds
from processhub.encoding import decode, encoder
from processhub.errors import Error
from processhub.keys import Key, key_bytes
from processhub.queries import FIND, Filter, Query, ViewPage
from processhub.steps import Steps
from processhub.testing_records import Child, Letter, Object, Transaction, run_to_end, settle
from processhub.testing_records import Crash as Crash
from processhub.testing_records import Message as Message
from processhub.testing_results import result_of
from processhub.testing_store import Store
from processhub.testing_time import VirtualTime
from processhub.times import EPOCH
from processhub.topics import MISSED, Missed, MissedFields, concerns, matches
from processhub.topics import DurableSubscription as DurableSubscription
from processhub.worker_type import types_by_name

START = datetime(2030, 1, 1, tzinfo=timezone.utc)
RETRY_DELAYS = 1000, 2000, 4000, 8000, 16000  # milliseconds
NOT_HELD = 'call', 'after', 'every', 'cancel', 'wake'  # the frames that take effect during a transaction

Crash.__module__ = Message.__module__ = __name__  # the names in tracebacks and pickles


class Node(VirtualTime):
    """Runs children of the given classes. For one thread. Each method returns when no worker has anything to
    do at the current virtual time, and raises Crash if a worker raises an exception.

    `casts`, `sends`, `broadcasts` and `publications` list what the workers emitted; each Message is also
    delivered if its receiver runs here. `refusals` lists the errors of messages without a caller that did
    not fit a handler, and `errors` those that their handlers raised. `dead_letters` lists the sent messages
    and reminders whose transactional handler failed in every attempt. `warnings` lists what a node would log
    about the workers' states. Set `caller` to give the test's later messages that `ctx.caller`.
    Add to `subscriptions` what the config file has as sections [subscription.NAME].
    """

    def __init__(self, *classes: type, now: datetime = START) -> None:
        super().__init__(now)
        self.caller = CallerInfo()
        self.casts: list[Message] = []
        self.sends: list[Message] = []
        self.broadcasts: list[Message] = []
        self.publications: list[Message] = []
        self.refusals: list[Error] = []
        self.errors: list[Error] = []
        self.dead_letters: list[Message] = []
        self.warnings: list[str] = []
        self.subscriptions: list[DurableSubscription] = []
        self._types, self._encode = types_by_name(classes), encoder()
        self._children: dict[str, Child] = {}
        self._store = Store(self._types, self._children, lambda: self.now)
        self._mocks: dict[str, Callable[[str, Any], Any]] = {}
        self._frames: list[list[Any]] = []  # of the current step
        self._current: Child | None = None
        environment = Environment(Channel(self._result, self._receive), 'test', lambda: self.now,
                                  lambda job: run_to_end(job.run))
        self._steps = Steps(self._types, environment, bytearray(8))

    # -- children
    def start(self, child: str, type: str, args: Any = None, durable: bool = False, tag: str = '',
              metadata: dict[str, str] | None = None, *, restart: str = 'permanent') -> None:
        """`restart` is 'permanent' or 'transient', and decides what follows `ctx.finish()`."""
        if restart not in ('permanent', 'transient'):
            raise Error('invalid', f"restart must be 'permanent' or 'transient', not {restart!r}")
        if child in self._children:
            raise Error('already_started', f"'{child}' is already running")
        if type not in self._types:
            raise Error('start_failed', f"unknown type '{type}'")
        one = Child(child, type, self._encode(args), durable, tag, metadata or {}, Object(0, False), restart)
        self._children[child] = one
        self._activate(one, 'first', None)
        self.advance(0)

    def stop(self, child: str) -> None:
        if self._find(child).durable:
            raise Error('refused', f"'{child}' is durable: erase deletes it with its stored state, and "
                                   'restart recreates its worker')
        self.erase(child)

    def erase(self, child: str) -> None:
        self._remove(self._find(child), 'user')
        self.advance(0)

    def restart(self, child: str) -> None:
        """Recreates the worker without on_stop, as after the death of its host. Only a durable child keeps
        its state and reminders. The message of an open transaction is handled again, unless it is a cast.
        A failed child runs again."""
        one = self._find(child)
        if (transaction := one.object.transaction) and transaction.letter.call_id:
            one.object.answers.pop(transaction.step, None)
            one.mailbox.appendleft(transaction.letter)
        self._restart(one)
        self.advance(0)

    def move(self, child: str) -> bool:
        """Recreates the worker from its encoded state, as `hot_swap` does. Returns False, and does nothing,
        if may_move or a waiting coroutine defers the move."""
        one = self._running(child)
        self._step(one, 'may_move')
        if one.object.flags & (HANDLER_WAITS | COROUTINE_WAITS | DEFERS_MOVE):
            return False
        state = self._step(one, 'save', one.durable, True, False)
        self._deactivate(one, 'move')
        one.epoch, one.restarts = one.epoch + 1, 0
        self._activate(one, 'move', state)
        self.advance(0)
        return True

    def worker(self, child: str) -> Any:
        """The current object of a child."""
        return self._steps.activations[self._running(child).object.key].worker

    def mock(self, child: str, answer: Callable[[str, Any], Any]) -> None:
        """Answers calls to this id with `answer(message, body)`, which may raise processhub.Error."""
        self._mocks[child] = answer

    # -- messages and time
    def call(self, child: str, message: str, body: Any = None, timeout: Duration = 5.0, *,
             idempotency_key: Key = None) -> Any:
        """Returns the answer, or raises processhub.Error. Virtual time passes while the handler waits."""
        answer = self.begin_call(child, message, body, timeout, idempotency_key=idempotency_key)
        while not answer.done():
            self._run_until(self._events[0][0])
        return answer.result()

    def begin_call(self, child: str, message: str, body: Any = None,
                   timeout: Duration = 5.0, *, idempotency_key: Key = None) -> 'Future[Any]':
        """Starts a call without passing time, to test handlers that overlap. Use `advance` to complete it."""
        key = key_bytes(idempotency_key)
        answer = self._call(child, message, self._encode(body), milliseconds(timeout), key, self.caller)
        self.advance(0)
        return answer

    def cast(self, child: str, message: str, body: Any = None) -> None:
        self._deliver(self._find(child).id, Letter(message, self._encode(body), caller=self.caller))
        self.advance(0)

    def send(self, child: str, message: str, body: Any = None, *, idempotency_key: Key = None) -> None:
        letter = self._sent(message, self._encode(body))._replace(caller=self.caller)
        if self._store.admit(self._find(child), letter, key_bytes(idempotency_key)):
            self._deliver(child, letter)
        self.advance(0)

    def find(self, type: str, equal: Filter = None, *, after: str = '', limit: int = 100,
             view: type[Any] | None = None) -> ViewPage[Any]:
        """As Client.find."""
        query = Query(type, equal, after, limit, view)
        return query.page(self.call(query.id, FIND, query.body))

    def publish(self, topic: str, message: str, body: Any = None) -> None:
        self._publish(topic, Letter(message, self._encode(body)))
        self.advance(0)

    def report_missed(self, missed: Missed) -> None:
        """Reports a loss to the subscribers that it concerns and that have a handler for it."""
        for child in self._children.values():
            is_concerned = any(concerns(missed, pattern) for pattern in child.object.patterns)
            if is_concerned and MISSED in self._types[child.type].handlers:
                self._deliver(child.id, Letter(MISSED, self._encode(MissedFields.of(missed))))
        self.advance(0)

    # -- the life of a child
    def _find(self, child: str) -> Child:
        if child not in self._children:
            raise Error('no_such_child', f"no child has the id '{child}'")
        return self._children[child]

    def _running(self, child: str) -> Child:
        if failure := self._find(child).failure:
            raise Error('stopped', failure)
        return self._children[child]

    def _activate(self, child: Child, reason: str, state: bytes | None) -> None:
        child.failure = ''
        child.object = Object(next(self._numbers), recovered=child.stored is not None)
        try:
            self._step(child, 'create', child.id, child.type, child.args, child.object.recovered,
                       child.durable)
            if state is not None:
                self._step(child, 'load', state)
            self._commit(child, 'start', reason)
        except Crash as crash:
            self._remove(child, None) if child.stored is None else self._fail(child, str(crash))
            raise
        self._schedule(0, self._drain, child)

    def _deactivate(self, child: Child, reason: str | None) -> None:
        try:
            if reason and not child.failure:
                self._step(child, 'stop', reason)
                self._apply_frames(child)
        finally:
            self._step(child, 'destroy')
            for answer in child.object.answers.values():
                settle(answer, Error('unknown', 'the worker ended before it answered'))
            child.object = Object(0, False)

    def _restart(self, child: Child, stop_reason: str | None = None) -> None:
        self._deactivate(child, stop_reason)
        child.restarts += 1
        self._activate(child, 'restart', child.stored)

    def _remove(self, child: Child, stop_reason: str | None) -> None:
        del self._children[child.id]
        child.reminders.clear()
        while child.mailbox:
            settle(child.mailbox.popleft().answer, Error('stopped', f"'{child.id}' has stopped"))
        self._deactivate(child, stop_reason)

    def _fail(self, child: Child, why: str) -> None:
        """The stored state, the sent messages and the reminders stay."""
        child.failure = why
        for letter in [one for one in child.mailbox if not one.is_stored()]:
            child.mailbox.remove(letter)
            settle(letter.answer, Error('stopped', why))
        self._deactivate(child, None)

    # -- steps
    def _step(self, child: Child, kind: str, *elements: Any, number: int = 0) -> bytes:
        """Returns the state of a `save`, or the view of a `view`. The other frames stay in `_frames`."""
        self._current = child
        child.object.begin_step(kind, number, elements)
        self._steps.run([kind, number or next(self._numbers), child.object.key, *elements])
        end, first, second, view = padded(self._frames.pop(), 4)
        if end == 'threw':
            frames, self._frames = self._frames, []
            for one in frames:
                if child.object.transaction and one[0] == 'call':
                    self._apply_message(child, one)
            raise Crash(f"'{child.id}' crashed: {first}\n{second}")
        child.object.flags = first
        return view if kind == 'view' else second

    def _save(self, child: Child) -> None:
        state = self._step(child, 'save', True, False, False)
        view = self._step(child, 'view') if self._types[child.type].view else b''
        frames, self._frames = self._frames, []  # they are dropped if the save fails
        self._store.save(child, state, view)
        self._frames = frames

    def _commit(self, child: Child, kind: str, *elements: Any, number: int = 0, reads: bool = False) -> None:
        """Runs a step. The answers and messages of a durable child are released after its save."""
        self._step(child, kind, *elements, number=number)
        if child.object.transaction:
            return self._continue_transaction(child, child.object.transaction)
        if child.durable and not reads:
            self._save(child)
        self._apply_frames(child)

    def _turn(self, child: Child, target: Object, kind: str, *elements: Any, **options: Any) -> None:
        if child.object is not target:  # a timer or an answer for an earlier activation
            return
        if transaction := target.transaction:
            if kind == 'resume':
                elements = transaction.step, False
            elif kind != 'messages' and target.owners[elements[0]] != transaction.step:
                return transaction.defer(kind, *elements)
        try:
            self._commit(child, kind, *elements, **options)
        except Crash as crash:
            for answer in target.answers.values():
                settle(answer, Error('worker_crashed', str(crash)))
            if target.transaction:
                self._retry(child, target.transaction.letter)
            if child.object is target:  # else it crashed while it was recreated
                self._restart(child)
            raise
        if child.mailbox and not target.exclusive_step:
            self._schedule(0, self._drain, child)

    def _end(self, child: Child, target: Object) -> None:
        if child.object is not target:
            return
        if target.ending == 'finish' and child.restart == 'permanent':
            return self._restart(child, 'user')
        if target.ending == 'erase_self' or not child.durable:
            return self._remove(child, 'user')
        try:
            self._commit(child, 'stop', 'user')
        finally:
            self._fail(child, f"'{child.id}' is durable and has called {target.ending}, so it is failed and "
                              'keeps its state; to delete both, call erase_self instead')

    def _drain(self, child: Child) -> None:
        target = child.object
        is_held = target.exclusive_step or target.transaction or target.ending or child.failure
        if is_held or not (letter := child.take()):
            return
        number, handler = next(self._numbers), self._types[child.type].handlers.get(letter.name)
        if letter.answer:
            target.answers[number] = letter.answer
        if handler and handler.transactional:
            if not child.durable:
                why = f"the handler '{letter.name}' is transactional, but '{child.id}' is not durable"
                self._report(target.answers.pop(number, None), Error('refused', why))
                return self._schedule(0, self._drain, child)
            target.transaction = Transaction(number, letter)
        elif handler and handler.exclusive and handler.is_coroutine:
            target.exclusive_step = number
        target.letters[number] = letter
        self._turn(child, target, 'messages', [[letter.name, letter.body, True, True, not letter.answer]],
                   number=number, reads=not handler or handler.reads)

    # -- transactions
    def _continue_transaction(self, child: Child, transaction: Transaction) -> None:
        target = child.object
        reply = next((one for one in self._frames if one[:2] == ['reply', transaction.step]), None)
        transaction.held += [one for one in self._frames if one[0] not in NOT_HELD]
        self._frames = [one for one in self._frames if one[0] in NOT_HELD]
        self._apply_frames(child)
        if reply is None:
            return
        error = decode_error(reply[2]) if reply[2] else None
        if error:
            self._retry(child, transaction.letter)
        else:
            self._save(child)
        target.transaction = None
        self._frames += [reply] if error else transaction.held
        self._apply_frames(child)
        if error and error.answered:  # else the message did not fit, and the handler has not run
            if not target.flags & HANDLER_WAITS:
                return self._restart(child)
            self._commit(child, 'restore', child.stored, False, reads=True)
        for step in *transaction.deferred, ('resume',):
            self._schedule(0, self._turn, child, target, *step)

    def _retry(self, child: Child, letter: Letter) -> None:
        if not letter.is_stored():
            return
        if letter.failures == len(RETRY_DELAYS):
            return self.dead_letters.append(Message(child.id, letter.name, decode(letter.body)))
        delay, again = RETRY_DELAYS[letter.failures], letter._replace(failures=letter.failures + 1)
        if letter.reminder is None:
            child.mailbox.appendleft(again)
            child.inbox_paused = True
            self._schedule(delay, self._resume_inbox, child)
        else:
            child.reminders.setdefault(letter.reminder, again)
            self._schedule(delay, self._fire_reminder, child, letter.reminder, again)

    def _resume_inbox(self, child: Child) -> None:
        child.inbox_paused = False
        self._drain(child)

    # -- delivery
    def _sent(self, name: str, body: bytes) -> Letter:
        return Letter(name, body, None, f'sent-{next(self._numbers)}', is_sent=True)

    def _report(self, answer: 'Future[Any] | None', outcome: Any) -> None:
        if not answer and isinstance(outcome, Error):
            (self.errors if outcome.answered else self.refusals).append(outcome)
        settle(answer, outcome)

    def _deliver(self, to: str, letter: Letter, key: bytes = b'') -> None:
        if not (child := self._children.get(to)):
            return settle(letter.answer, Error('no_such_child', f"no child has the id '{to}'"))
        if child.failure and not letter.is_stored():
            return settle(letter.answer, Error('stopped', child.failure))
        try:
            if admitted := self._store.admit(child, letter, key):
                child.mailbox.append(admitted)
                self._schedule(0, self._drain, child)
        except Error as refusal:
            self._report(letter.answer, refusal)

    def _call(self, to: str, name: str, body: bytes, timeout: int, key: bytes = b'',
              caller: CallerInfo = CallerInfo()) -> 'Future[Any]':
        answer: Future[Any] = Future()
        if to in self._mocks or name == FIND:
            self._schedule(0, self._ask_mock, to, Letter(name, body, answer))
        else:
            self._deliver(to, Letter(name, body, answer, f'call-{next(self._numbers)}', caller=caller), key)
        self._schedule(timeout, settle, answer, Error('timeout', 'no answer in time'))
        return answer

    def _ask_mock(self, to: str, letter: Letter) -> None:
        try:
            settle(letter.answer, self._mocks.get(to, self._store.find)(letter.name, decode(letter.body)))
        except Error as error:
            settle(letter.answer, error)

    def _publish(self, topic: str, letter: Letter) -> None:
        for to in dict.fromkeys(one.receiver_of(topic, letter.name) for one in self.subscriptions):
            if to is not None:
                self.sends.append(Message(to, letter.name, decode(letter.body)))
                self._deliver(to, self._sent(letter.name, letter.body))
        for child in self._children.values():
            if any(matches(pattern, topic) for pattern in child.object.patterns):
                self._deliver(child.id, letter)

    def _return_answer(self, child: Child, target: Object, callback: int, answer: 'Future[Any]') -> None:
        error = answer.exception()
        outcome = ((encode_error(error, error.answered), b'') if isinstance(error, Error)
                   else (None, self._encode(answer.result())))
        self._schedule(0, self._turn, child, target, 'answer', callback, *outcome)

    def _fire_timer(self, child: Child, target: Object, callback: int, period: int) -> None:
        if child.object is target and callback in target.timers:
            if period:
                self._schedule(period, self._fire_timer, child, target, callback, period)
            self._turn(child, target, 'timer', callback)

    def _fire_reminder(self, child: Child, name: str, letter: Letter) -> None:
        if child.reminders.get(name) is letter:
            self._deliver(child.id, child.reminders.pop(name))

    # -- the host's frames
    def _receive(self, data: bytes) -> None:
        assert self._current is not None  # the host writes only during a step
        while data:
            end = LENGTH.size + LENGTH.unpack_from(data)[0]
            request = decode(data[LENGTH.size:end])
            if request[0] == 'warn':
                self.warnings.append(request[1])
            else:
                self._frames.append(request)
                self._current.object.track(request)
            data = data[end:]

    def _result(self) -> bytes:
        """Answers the request that the host has just written."""
        child = self._current
        assert child is not None  # the host asks only during a step
        result, takes_effect = result_of(self._frames[-1], child, self._types[child.type])
        if not takes_effect:
            self._frames.pop()
        return result

    def _apply_frames(self, child: Child) -> None:
        frames, self._frames = self._frames, []
        for one in frames:
            self._apply_message(child, one)
            self._apply_request(child, child.object, one)

    def _apply_message(self, child: Child, request: list[Any]) -> None:
        match request:
            case ['cast', to, name, body, _]:
                self.casts.append(Message(to, name, decode(body)))
                self._deliver(to, Letter(name, body))
            case ['send', to, name, body, delay, *key]:
                self.sends.append(Message(to, name, decode(body)))
                self._schedule(delay, self._deliver, to, self._sent(name, body), *key)
            case ['broadcast', tag, name, body, _]:
                self.broadcasts.append(Message(tag, name, decode(body)))
                for other in self._children.values():
                    if other.tag == tag:
                        self._deliver(other.id, Letter(name, body))
            case ['publish', topic, name, body, _]:
                self.publications.append(Message(topic, name, decode(body)))
                self._publish(topic, Letter(name, body))
            case ['call', callback, to, name, body, timeout, _, _, _, *key]:
                then = functools.partial(self._return_answer, child, child.object, callback)
                self._call(to, name, body, timeout, *key).add_done_callback(then)

    def _apply_request(self, child: Child, target: Object, request: list[Any]) -> None:
        match request:
            case ['reply', step, error, body]:
                if step == target.exclusive_step:
                    target.exclusive_step = 0
                self._report(target.answers.pop(step, None), decode_error(error) if error else decode(body))
            case ['saved', callback, _]:
                self._schedule(0, self._turn, child, target, 'answer', callback, None, b'')
            case ['after' | 'every' as kind, callback, delay]:
                target.timers.add(callback)
                self._schedule(delay, self._fire_timer, child, target, callback, delay * (kind == 'every'))
            case ['cancel', callback]:
                target.timers.discard(callback)
            case ['remind', reminder, microseconds, name, body]:
                letter = Letter(name, body, None, f'reminder-{next(self._numbers)}', reminder=reminder)
                child.reminders[reminder] = letter
                delay = (EPOCH + timedelta(microseconds=microseconds) - self.now) / timedelta(milliseconds=1)
                self._schedule(delay, self._fire_reminder, child, reminder, letter)
            case ['forget_reminder', reminder]:
                child.reminders.pop(reminder, None)
            case ['subscribe', pattern]:
                target.patterns.add(pattern)
            case ['unsubscribe', pattern]:
                target.patterns.discard(pattern)
            case ['finish' | 'stop_self' as kind, *erase]:
                target.ending = 'erase_self' if any(erase) else kind
                self._schedule(0, self._end, child, target)
            case ['wake', _]:
                self._schedule(0, self._turn, child, target, 'resume')
