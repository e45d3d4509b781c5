"""Runs the steps that a node sends, on the worker objects of one host."""

import _thread
import struct
import time
import traceback
from typing import Any

from processhub.activation import DEFERS_MOVE, SKIPS_REST, Activation, Environment
from processhub.channel import frame, padded, printable
from processhub.context import Context
from processhub.coroutines import NO_ASYNCIO
from processhub.worker_type import WorkerType

LONGEST_BATCH = 0.001  # seconds; the node's other workers wait meanwhile
LONGEST_TEXT, LONGEST_STACK = 1_000, 12_000  # characters; even at four bytes each, `threw` is below 64 KiB
ASYNCIO_COMPLAINTS = 'no running event loop', 'There is no current event loop'

_DONE = [frame('done', flags) for flags in range(64)]
_store_step = struct.Struct('<Q').pack_into


def describe_exception(error: BaseException) -> tuple[str, str]:
    """One line for the caller, and the traceback for the log."""
    try:
        detail = str(error)
    except Exception:
        detail = '(its __str__ failed)'
    text = f'{type(error).__name__}: {detail}' if detail else type(error).__name__
    if isinstance(error, RuntimeError) and detail.startswith(ASYNCIO_COMPLAINTS):
        text += f': {NO_ASYNCIO}'
    stack = printable(''.join(traceback.format_exception(error)))
    if len(stack) > LONGEST_STACK:  # the innermost frames and the exception are at the end
        stack = f'{stack[:LONGEST_STACK // 2]}\n[...]\n{stack[-LONGEST_STACK // 2:]}'
    return printable(text)[:LONGEST_TEXT], stack


class Steps:
    """The objects of a host. For one thread. `page`: the shared memory for the number of the current step."""

    def __init__(self, types: dict[str, WorkerType], environment: Environment, page: Any) -> None:
        self.activations: dict[int, Activation] = {}
        self._types, self._environment, self._page = types, environment, page
        self._channel = environment.channel

    def run(self, step: list[Any]) -> None:
        """Runs one step, and writes its frames. MemoryError propagates, because it affects the whole host."""
        kind, number, key = step[:3]
        _store_step(self._page, 0, number)
        activation = self.activations.get(key)
        try:
            if activation:
                activation.thread, activation.handler = _thread.get_ident(), 0
            if kind == 'messages':
                self._run_messages(self.activations[key], number, step[3])
            elif kind == 'create':
                self._create(key, *padded(step[3:], 5))
            elif kind == 'destroy':
                self._destroy(key)
            else:
                self._run_other(self.activations[key], kind, padded(step[3:], 4))
        except MemoryError:
            raise
        except BaseException as error:
            self._channel.queue(('threw', *describe_exception(error)))
        finally:
            if activation:
                activation.thread = None
        self._channel.flush()

    def _run_messages(self, activation: Activation, number: int, messages: list[Any]) -> None:
        page, queue, clock = self._page, self._channel.queue_encoded, time.monotonic
        deadline = clock() + LONGEST_BATCH
        activation.skips_rest = False
        for step, message in enumerate(messages, number):
            _store_step(page, 0, step)
            if len(message) < 3:
                message = padded(message, 3)
            activation.handle(step, message[0], message[1], message[2], len(message) > 4 and message[4])
            if activation.skips_rest or clock() > deadline:
                return queue(_DONE[activation.flags() | SKIPS_REST])
            queue(_DONE[activation.flags()])

    def _create(self, key: int, child: str, type_name: str, args: bytes, _recovered: bool,
                durable: bool | None) -> None:
        if type_name not in self._types:  # the files have changed since the node read its first `hello`
            raise LookupError(f"this host has no worker type '{type_name}'")
        activation = Activation(self._environment, key, child, self._types[type_name], args, durable)
        activation.worker.ctx = Context(activation)
        self.activations[key] = activation
        self._channel.queue_encoded(_DONE[activation.flags()])

    def _destroy(self, key: int) -> None:
        if activation := self.activations.pop(key, None):  # else its constructor threw
            activation.destroy()
        self._channel.queue_encoded(_DONE[0])

    def _run_other(self, activation: Activation, kind: str, elements: list[Any]) -> None:
        worker_type, worker, first = activation.type, activation.worker, elements[0]
        flags, state, view = 0, b'', None
        match kind:
            case 'answer':
                activation.complete_call(*elements[:3])
            case 'timer':
                activation.run_timer(first)
            case 'resume':
                activation.resume(first, elements[1])
            case 'restore':
                activation.restore(first)
            case 'save':
                state = activation.save(first)
                view = activation.view_for_save() if elements[3] else None
            case 'view':
                view = activation.view()
            case 'load':
                activation.state.load(worker, first)
            case 'start' | 'stop' | 'role':
                activation.run_hook(f'on_{kind}', first)
            case 'merge':
                if (other := activation.state.decode(first)) is not None:
                    activation.run_hook('merge_state', other)
            case 'may_move':
                flags = DEFERS_MOVE if worker_type.has_may_move and not worker.may_move() else 0
            case _:
                raise LookupError(f"this host does not know the step '{kind}'")
        done = 'done', activation.flags() | flags, state
        self._channel.queue(done if view is None else (*done, view))
