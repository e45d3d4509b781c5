"""One worker object in a host, with its coroutines, timers and open operations."""

import _thread
import dataclasses
import traceback
import types
from datetime import datetime
from typing import Any, Callable

from processhub.binding import Misfit
from processhub.channel import Channel, decode_error, encode_error, frame, padded
from processhub.coroutines import Pending, Task, complete
from processhub.encoding import decode, encoder
from processhub.errors import Error
from processhub.worker_type import WorkerType

# The flags of `done`.
HANDLER_WAITS, COROUTINE_WAITS, HAS_OTHER_WORK, SKIPS_REST, DEFERS_MOVE, HAS_MAY_MOVE = 1, 2, 4, 8, 16, 32


@dataclasses.dataclass
class Environment:
    """What all workers of a host share. The test harness supplies its own."""

    channel: Channel
    node: str
    now: Callable[[], datetime]
    run_on_thread: Callable[[Callable[[], None]], object]
    encode: Callable[[Any], bytes] = dataclasses.field(default_factory=encoder)


class Activation:
    """Used by the thread that runs the steps. The threads of `blocking` only hand over their outcomes."""

    def __init__(self, environment: Environment, number: int, child: str, worker_type: WorkerType,
                 args: bytes) -> None:
        self.environment, self.id, self.type = environment, child, worker_type
        self.thread: int | None = None  # set during a step of this object
        self.skips_rest = False  # of the current list of messages
        self._number, self._channel, self._encode = number, environment.channel, environment.encode
        self._handler_tasks: dict[Task, None] = {}
        self._timer_tasks: dict[Task, None] = {}
        self._background_tasks: dict[Task, None] = {}
        self._last_callback = 0
        self._timers: dict[int, tuple[Callable[[], Any], bool]] = {}  # the action, and whether it repeats
        self._calls: dict[int, Pending[Any]] = {}
        self._blocking_count = 0
        self._lock = _thread.allocate_lock()  # for the next two
        self._outcomes: list[tuple[Pending[Any], Any, BaseException | None]] = []
        self._destroyed = False
        self._constant_flags = HAS_MAY_MOVE if worker_type.has_may_move else 0
        self.worker = worker_type.construct(args)

    def flags(self) -> int:
        flags = self._constant_flags
        if self._handler_tasks:
            flags |= HANDLER_WAITS
        if self._timer_tasks:
            flags |= COROUTINE_WAITS
        if self._background_tasks or self._blocking_count:
            flags |= HAS_OTHER_WORK
        return flags

    # -- steps
    def handle(self, step: int, name: str, body: bytes, wants_answer: bool) -> None:
        handler = self.type.handlers.get(name)
        if handler is None:
            return self._refuse(step, wants_answer, f"'{self.type.name}' has no handler for '{name}'")
        try:
            arguments = handler.bind(body)
        except Misfit as misfit:
            return self._refuse(step, wants_answer or handler.is_coroutine, f"message '{name}': {misfit}")
        if handler.is_coroutine:
            waiting = len(self._handler_tasks)
            coroutine = self._reply_later(step, handler.function, arguments, wants_answer)
            Task(self, coroutine, self._handler_tasks).advance()
            self.skips_rest |= handler.exclusive and len(self._handler_tasks) > waiting
            return
        try:
            answer = handler.function(self.worker, **arguments)
        except Error as error:
            if wants_answer:
                self._channel.queue(('reply', step, encode_error(error, answered=True), b''))
            return
        if wants_answer:
            self._channel.queue(('reply', step, None, self._encode(answer)))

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
            action, repeats = self._timers[callback]
            if not repeats:
                del self._timers[callback]
            self._continue(action(), self._timer_tasks)

    def _continue(self, result: Any, group: dict[Task, None]) -> None:
        if isinstance(result, types.CoroutineType):
            Task(self, result, group).advance()

    def complete_call(self, callback: int, error: list[Any] | None, body: bytes) -> None:
        pending = self._calls.pop(callback)
        if error:
            return complete(pending, error=decode_error(error))
        try:
            answer = decode(body)
        except (ValueError, TypeError) as why:
            return complete(pending, error=Error('no_reply', f'the answer is not valid msgpack: {why!r}'))
        complete(pending, answer)

    def resume(self) -> None:
        with self._lock:
            outcomes, self._outcomes = self._outcomes, []
        self._blocking_count -= len(outcomes)
        for outcome in outcomes:
            complete(*outcome)

    def destroy(self) -> None:
        with self._lock:
            self._destroyed = True
        for group in self._handler_tasks, self._timer_tasks, self._background_tasks:
            while group:
                try:
                    group.popitem()[0].close()
                except Exception:  # from a `finally`; the worker is gone, so there is nothing left to crash
                    traceback.print_exc()
        self._timers.clear()
        self._calls.clear()
        self.worker = None  # it refers back to this object, and would wait for the garbage collector

    # -- what Context uses
    def check_thread(self) -> None:
        if self.thread != _thread.get_ident():
            raise RuntimeError("self.ctx works only in the worker's own handlers, hooks and timers, not on "
                               'other threads or in the function that is passed to blocking()')

    def request(self, *elements: Any) -> None:
        self.check_thread()
        if not self._destroyed:
            self._channel.queue(elements)

    def ask(self, *elements: Any) -> Any:
        """A refusal is not a processhub.Error: that would become the handler's answer, and a debit whose
        `send` was refused would be saved."""
        self.request(*elements)
        if self._destroyed:
            raise RuntimeError('the worker has stopped')
        self._channel.flush()
        _, error, value = padded(self._channel.receive(), 3)
        if error:
            refusal = decode_error(error)
            exception = ValueError if refusal.code == 'invalid' else RuntimeError
            raise exception(f'{elements[0]}: {refusal.text}')
        return value

    def start_timer(self, kind: str, milliseconds: int, action: Callable[[], Any]) -> int:
        self.request(kind, self._last_callback + 1, milliseconds)
        self._last_callback += 1
        self._timers[self._last_callback] = action, kind == 'every'
        return self._last_callback

    def cancel_timer(self, callback: int) -> None:
        self.check_thread()
        if self._timers.pop(callback, None):
            self.request('cancel', callback)

    def start_call(self, *elements: Any) -> Pending[Any]:
        self.request('call', self._last_callback + 1, *elements)
        self._last_callback += 1
        pending: Pending[Any] = Pending(self)
        self._calls[self._last_callback] = pending
        return pending

    def start_blocking(self, work: Callable[[], Any]) -> Pending[Any]:
        self.check_thread()
        pending: Pending[Any] = Pending(self)

        def run() -> None:
            try:
                self._hand_over(pending, work(), None)
            except BaseException as error:
                self._hand_over(pending, None, error)

        self.environment.run_on_thread(run)
        self._blocking_count += 1
        return pending

    def _hand_over(self, pending: Pending[Any], value: Any, error: BaseException | None) -> None:
        with self._lock:
            self._outcomes.append((pending, value, error))
            if len(self._outcomes) == 1 and not self._destroyed:  # one `wake` for each `resume`
                self._channel.send_now(frame('wake', self._number))
