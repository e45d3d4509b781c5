"""How processhub.testing.Node answers the requests for which a host waits. Not a public interface."""

import itertools
from typing import Any

from processhub.channel import encode_error, frame
from processhub.context import CALLER_KINDS, CallerInfo
from processhub.encoding import encoder
from processhub.errors import Error
from processhub.testing_records import Child, Letter
from processhub.worker_type import WorkerType


def result_of(request: list[Any], child: Child, worker_type: WorkerType) -> tuple[bytes, bool]:
    """The frame `result`, and whether the request takes effect."""
    if request[0] == 'remind' and (not child.durable or request[1].startswith('ph.running/')):
        why = "its name cannot begin with 'ph.running/'" if child.durable else 'the child is not durable'
        return _refusal('invalid', why), False
    letter = child.object.letters.get(child.object.handler)
    if request[0] == 'saved':
        return _result_of_saved(child, letter, worker_type, for_blocking=request[2])
    call_id = letter.call_id if letter and child.durable else ''
    kind, name, user = letter.caller if letter else CallerInfo()
    details = ['none', child.epoch, child.restarts, child.object.recovered, call_id,
               list(itertools.chain(*child.metadata.items())), CALLER_KINDS.index(kind), name, user]
    return _value(details), True


def _result_of_saved(child: Child, letter: Letter | None, worker_type: WorkerType,
                     for_blocking: bool) -> tuple[bytes, bool]:
    saves_at_end = letter and (letter.is_sent or child.object.transaction)
    if not (letter and saves_at_end and worker_type.handlers[letter.name].is_coroutine):
        return _value(True), True
    why = 'a transactional handler, or that of a sent message, saves nothing until it ends'
    return _value(False) if for_blocking else _refusal('refused', why), False


def _value(value: Any) -> bytes:
    return frame('result', None, encoder()(value))


def _refusal(code: str, why: str) -> bytes:
    return frame('result', encode_error(Error(code, why), False))
