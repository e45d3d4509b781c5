"""One worker object in a host, with its coroutines, timers and open operations."""

import _thread
import dataclasses
import traceback
import types
from datetime import datetime
from typing import Any, Callable, NamedTuple

from processhub.binding import Misfit, Reader
from processhub.blocking import Job
from processhub.channel import Channel, decode_error, encode_error, frame, padded, printable
from processhub.coroutines import Pending, Task, complete
from processhub.encoding import NIL, decode, decode_answer, encoder
from processhub.errors import Error, refusal_of
from processhub.restoring import Snapshot
from processhub.state import State
from processhub.views import LONGEST_VIEW
from processhub.worker_type import WorkerType

# The flags of `done`.
HANDLER_WAITS, COROUTINE_WAITS, HAS_OTHER_WORK, SKIPS_REST, DEFERS_MOVE, HAS_MAY_MOVE = 1, 2, 4, 8, 16, 32


@dataclasses.dataclass
class Environment:
    """What all workers of a host share. The test harness supplies its own."""

    channel: Channel
    node: str
    now: Callable[[], datetime]
    run_on_thread: Callable[[Job], object]
    abandon_threads: Callable[[int], object] = lambda object_number: None
    encode: Callable[[Any], bytes] = dataclasses.field(default_factory=encoder)
    takes_keys: bool = True  # the node knows idempotency keys and `find`


class _Timer(NamedTuple):
    handler: int
    action: Callable[[], Any]
    repeats: bool


class _Outcome(NamedTuple):
    """Of a blocking function."""

    handler: int
    pending: Pending[Any]
    value: Any
    error: BaseException | None


class Activation:
    """Used by the thread that runs the steps. The threads of `blocking` only hand over their outcomes.

    A running handler is identified by the step number of its message; 0 is none. `durable` is None if the
    node is of release 0.2, which kills a host for the requests `handler` and `saved`.
    """

    def __init__(self, environment: Environment, number: int, child: str, worker_type: WorkerType,
                 args: bytes, durable: bool | None) -> None:
        self._durable, self._node_is_old = durable, durable is None
        if self._node_is_old:
            worker_type.check_runs_on_old_node()
        self.environment, self.id, self.type = environment, child, worker_type
        self.thread: int | None = None  # set during a step of this object
        self.skips_rest = False  # of the current list of messages
        self.handler = 0  # to which the running code belongs
        self._last_message = 0  # a transaction runs alone, so a `restore` undoes this handler
        self._snapshot: Snapshot | None = None
        self._number, self._channel, self._encode = number, environment.channel, environment.encode
        self._handler_tasks: dict[Task, None] = {}
        self._timer_tasks: dict[Task, None] = {}
        self._background_tasks: dict[Task, None] = {}
        self._last_callback = 0
        self._timers: dict[int, _Timer] = {}
        self._calls: dict[int, tuple[Pending[Any], Reader | None]] = {}
        self._after_save: dict[int, tuple[int, Callable[[], object]]] = {}  # the handler, and its action
        self._blocking_count = 0
        self._lock = _thread.allocate_lock()  # for the next three
        self._outcomes: list[_Outcome] = []
        self._woken = False
        self._destroyed = False
        self._closing = False  # abandoned coroutines are being closed, and may not make requests
        self._constant_flags = HAS_MAY_MOVE if worker_type.has_may_move else 0
        self.worker = worker_type.construct(args)
        self.state = State(worker_type.state, self.worker)

    def flags(self) -> int:
        flags = self._constant_flags
        if self._handler_tasks:
            flags |= HANDLER_WAITS
        if self._timer_tasks:
            flags |= COROUTINE_WAITS
        if self._background_tasks or self._blocking_count or self._after_save:
            flags |= HAS_OTHER_WORK
        return flags

    # -- steps
    def handle(self, step: int, name: str, body: bytes, wants_answer: bool, outcome_only: bool) -> None:
        self.handler = self._last_message = step
        self._snapshot = None
        gets_reply = wants_answer or outcome_only
        handler = self.type.handlers.get(name)
        if handler is None:
            return self._refuse(step, gets_reply, f"'{self.type.name}' has no handler for '{name}'")
        try:
            arguments = handler.bind(body)
        except Misfit as misfit:
            return self._refuse(step, gets_reply or handler.is_coroutine, f"message '{name}': {misfit}")
        if self._durable and (handler.transactional or outcome_only):  # a sent message is a transaction too
            self.skips_rest = True
            if self._handler_tasks or self._timers:
                self._snapshot = Snapshot(getattr(self.worker, 'state', None))
        if handler.is_coroutine:
            waiting = len(self._handler_tasks)
            coroutine = self._reply_later(step, handler.function, arguments, gets_reply and not outcome_only)
            Task(self, coroutine, self._handler_tasks).advance()
            self.skips_rest |= handler.exclusive and len(self._handler_tasks) > waiting
            return
        try:
            answer = handler.function(self.worker, **arguments)
        except Error as error:
            if gets_reply:
                self._channel.queue(('reply', step, encode_error(error, answered=True), b''))
            elif not self._node_is_old:
                self._channel.queue(('refuse', encode_error(error, answered=True)))
            return
        if gets_reply:
            self._channel.queue(('reply', step, None, NIL if outcome_only else self._encode(answer)))

    async def _reply_later(self, step: int, function: Callable[..., Any], arguments: dict[str, Any],
                           wants_answer: bool) -> None:
        try:
            answer = await function(self.worker, **arguments)
        except Error as error:
            self.request('reply', step, encode_error(error, answered=True), b'')
        else:
            self.request('reply', step, None, self._encode(answer if wants_answer else None))

    def _refuse(self, step: int, gets_reply: bool, why: str) -> None:
        error = encode_error(Error('no_such_message', why), answered=False)
        self._channel.queue(('reply', step, error, b'') if gets_reply else ('refuse', error))

    def run_hook(self, name: str, argument: Any) -> None:
        """A coroutine from a hook may be an endless loop, so a move does not wait for it."""
        if hook := getattr(self.worker, name, None):
            self._continue(hook(argument), self._background_tasks)

    def run_timer(self, callback: int) -> None:
        if callback in self._timers:  # else it was cancelled
            self.handler, action, repeats = self._timers[callback]
            if not repeats:
                del self._timers[callback]
            self._continue(action(), self._timer_tasks)

    def _continue(self, result: Any, group: dict[Task, None]) -> None:
        if isinstance(result, types.CoroutineType):
            Task(self, result, group).advance()

    def complete_call(self, callback: int, error: list[Any] | None, body: bytes) -> None:
        pending, read = self._calls.pop(callback, (None, None))
        if pending is None:
            if callback in self._after_save:  # else its transaction was undone
                self.handler, action = self._after_save.pop(callback)
                action()
            return
        if error:
            return complete(pending, error=decode_error(error))
        try:
            answer = decode_answer(body)
            answer = read(answer) if read else answer
        except Error as misfit:
            return complete(pending, error=misfit)
        complete(pending, answer)

    def resume(self, only_handler: int, with_background: bool) -> None:
        def is_due(one: _Outcome) -> bool:
            return not only_handler or one.handler == only_handler or (with_background and not one.handler)

        with self._lock:
            due = [one for one in self._outcomes if is_due(one)]
            self._outcomes = [one for one in self._outcomes if not is_due(one)]
            self._woken = False
        self._blocking_count -= len(due)
        for one in due:
            complete(one.pending, one.value, one.error)

    def save(self, for_store: bool) -> bytes:
        data = self.state.encode(self.worker, for_store and self._durable is not False)
        while self.type.state.warnings:
            self._channel.queue(('warn', printable(self.type.state.warnings.pop(0))))
        return data

    def view(self) -> bytes:
        self.thread = None  # a view makes no requests
        return self.type.view.encode(self.worker) if self.type.view else b''

    def view_for_save(self) -> bytes | None:
        """None for a bad view, because the node may need only the state. The step `view` reports it."""
        try:
            view = self.view()
        except Exception:
            return None
        return view if len(view) <= LONGEST_VIEW else None

    def restore(self, state: bytes) -> None:
        """Also ends the timers and coroutines of the failed handler, as recreating the worker would."""
        failed = self._last_message
        for callback in [callback for callback, timer in self._timers.items() if timer.handler == failed]:
            self.cancel_timer(callback)
        self._after_save = {callback: one for callback, one in self._after_save.items() if one[0] != failed}
        self._close(self._timer_tasks, [task for task in self._timer_tasks if task.handler == failed])
        snapshot, self._snapshot = self._snapshot, None
        self.state.restore(self.worker, state, snapshot)

    def _close(self, group: dict[Task, None], tasks: list[Task]) -> None:
        self._closing = True
        for task in reversed(tasks):
            del group[task]
            try:
                task.close()
            except Exception:  # from a `finally`; its changes are discarded, so there is nothing to crash
                traceback.print_exc()
        self._closing = self._destroyed

    def destroy(self) -> None:
        with self._lock:
            self._destroyed = True
        for group in self._handler_tasks, self._timer_tasks, self._background_tasks:
            self._close(group, list(group))
        if self._blocking_count:
            self.environment.abandon_threads(self._number)
        self._after_save.clear()
        self._timers.clear()
        self._calls.clear()
        self.worker = None  # it refers back to this object, and would wait for the garbage collector

    # -- what Context and Task use
    def switch_to(self, handler: int) -> None:
        self.handler = handler
        if not self._node_is_old:
            self._channel.queue(('handler', handler))

    def check_thread(self) -> None:
        if self.thread != _thread.get_ident():
            raise RuntimeError("self.ctx works only in the worker's own handlers, hooks and timers, not on "
                               'other threads or in the function that is passed to blocking()')

    def request(self, *elements: Any) -> None:
        self.check_thread()
        if not self._closing:
            self._channel.queue(elements)

    def ask(self, *elements: Any) -> Any:
        self.request(*elements)
        if self._closing:
            raise RuntimeError('the worker has stopped' if self._destroyed else 'the transaction was undone')
        self._channel.flush()
        _, error, value = padded(self._channel.receive(), 3)
        if error:
            raise refusal_of(elements[0], decode_error(error))
        return value

    def start_timer(self, kind: str, milliseconds: int, action: Callable[[], Any]) -> int:
        self.request(kind, self._last_callback + 1, milliseconds)
        self._last_callback += 1
        self._timers[self._last_callback] = _Timer(self.handler, action, kind == 'every')
        return self._last_callback

    def cancel_timer(self, callback: int) -> None:
        self.check_thread()
        if self._timers.pop(callback, None):
            self.request('cancel', callback)

    def start_call(self, *elements: Any, read: Reader | None = None) -> Pending[Any]:
        self.request('call', self._last_callback + 1, *elements)
        self._last_callback += 1
        pending: Pending[Any] = Pending(self)
        self._calls[self._last_callback] = pending, read
        return pending

    def start_saved(self) -> Pending[None]:
        if self._node_is_old:
            raise RuntimeError('saved() needs a node newer than release 0.2')
        pending: Pending[None] = Pending(self)
        self._when_saved(lambda: complete(pending), for_blocking=False)
        return pending

    def _when_saved(self, action: Callable[[], object], for_blocking: bool) -> None:
        self.check_thread()
        self._last_callback += 1
        if self._durable and decode(self.ask('saved', self._last_callback, for_blocking)):
            self._after_save[self._last_callback] = self.handler, action
        else:
            action()

    def start_blocking(self, work: Callable[[], Any]) -> Pending[Any]:
        pending: Pending[Any] = Pending(self)
        handler = self.handler

        def run() -> None:
            try:
                self._hand_over(_Outcome(handler, pending, work(), None))
            except BaseException as error:
                self._hand_over(_Outcome(handler, pending, None, error))

        def start() -> None:
            self.environment.run_on_thread(Job(run, self._number, self.id))
            self._blocking_count += 1

        self._when_saved(start, for_blocking=True)
        return pending

    def _hand_over(self, outcome: _Outcome) -> None:
        with self._lock:
            self._outcomes.append(outcome)
            if not self._woken and not self._destroyed:  # one `wake` for each `resume`
                self._woken = True
                self._channel.send_now(frame('wake', self._number))
