"""The idempotency keys and the views of processhub.testing.Node. Not a public interface."""

import contextlib
import copy
import json
from concurrent.futures import Future
from datetime import datetime, timedelta
from typing import Any, Callable

from processhub.encoding import decode, encoder
from processhub.errors import Error
from processhub.keys import KEY_REUSED, key_unsupported
from processhub.queries import TYPED
from processhub.testing_records import Child, Crash, Letter, settle
from processhub.views import LONGEST_VIEW
from processhub.worker_type import WorkerType

KEY_RETENTION = timedelta(hours=24)
LONGEST_KEPT_ANSWER = 64 * 1024  # bytes


def _canonical(value: Any) -> Any:
    """Equal for the bodies that a node hashes alike: 1 is not 1.0, and the entries of a map have no order."""
    if isinstance(value, dict):
        return frozenset(map(_canonical, value.items()))
    return tuple(map(_canonical, value)) if isinstance(value, (list, tuple)) else repr(value)


class _Kept(Future[Any]):
    """The outcome of the first request with a key. It outlives the timeout of that request's caller."""

    def __init__(self, request: Any, expires: datetime) -> None:
        super().__init__()
        self.request, self.expires = request, expires
        self.is_partly_saved = False

    def outcome(self) -> Any:
        return self.exception() or copy.deepcopy(self.result())

    def _failure(self) -> str:
        error = self.exception()
        return error.code if isinstance(error, Error) and not error.answered else ''

    def _was_lost(self) -> bool:
        return self.is_partly_saved and self._failure() in ('unknown', 'worker_crashed')

    def is_free(self, now: datetime) -> bool:
        return self.done() and (now > self.expires or bool(self._failure()) and not self._was_lost())

    def stored_outcome(self) -> Any:
        if self._was_lost():
            return Error('unknown', 'the first call with this key saved a part of its changes, and was lost')
        if not self.exception() and len(encoder()(self.result())) > LONGEST_KEPT_ANSWER:
            return Error('no_reply', 'the call was handled, but its answer was too large to keep')
        return self.outcome()


class Store:
    """Deduplicates by key and answers queries, as a node does with its store. For one thread."""

    def __init__(self, types: dict[str, WorkerType], children: dict[str, Child],
                 now: Callable[[], datetime]) -> None:
        self._types, self._children, self._now = types, children, now
        self._keys: dict[tuple[str, bool, bytes], _Kept] = {}

    def admit(self, child: Child, letter: Letter, key: bytes) -> Letter | None:
        """The letter to deliver, or None for a repeat. Raises Error if the key is refused."""
        if not key:
            return letter
        if not child.durable:
            raise key_unsupported(f"'{child.id}' is not durable")
        handler = self._types[child.type].handlers.get(letter.name)
        if handler and handler.reads and not letter.is_sent:
            return letter
        name, request = (child.id, letter.is_sent, key), (letter.name, _canonical(decode(letter.body) or {}))
        if is_new := name not in self._keys or self._keys[name].is_free(self._now()):
            self._keys[name] = _Kept(request, self._now() + KEY_RETENTION)
        kept = self._keys[name]
        if kept.request != request:
            raise Error.of(KEY_REUSED, 'the idempotency key was used before, with another message or body')
        if letter.is_sent:
            settle(kept, None)
            return letter if is_new else None
        outcome = kept.stored_outcome if kept.done() else kept.outcome
        kept.add_done_callback(lambda _: settle(letter.answer, outcome()))
        return letter._replace(answer=kept, call_id=f'key-{child.id}-{key.hex()}') if is_new else None

    def save(self, child: Child, state: bytes, view: bytes) -> None:
        _check_view_size(child, view)
        for answer in child.object.answers.values():
            if isinstance(answer, _Kept):
                answer.is_partly_saved = True
        child.stored, child.view = state, view

    def find(self, _message: str, request: list[Any]) -> dict[str, Any]:
        type_name, conditions, after, limit, form = request
        if type_name not in self._types:
            raise Error('invalid', f"unknown type '{type_name}'")
        view = self._types[type_name].view
        if not view and (conditions or form == TYPED):
            raise Error('invalid', f"the type '{type_name}' has no view")
        fields = view.schema['properties'] if view else {}
        for field, _ in conditions:
            if field not in fields:
                raise Error('invalid', f"the view lacks the field '{field}'; it has: {', '.join(fields)}")
        rows = [{'id': name, 'view': decode(child.view)} for name, child in sorted(self._children.items())
                if child.type == type_name and child.durable and name > after
                and (child.view if view else name.startswith(f'{type_name}/'))]
        rows = [row for row in rows if all(_equals(row['view'][field], text) for field, text in conditions)]
        return {'rows': rows[:limit], 'next': rows[limit - 1]['id'] if len(rows) > limit else ''}


def _check_view_size(child: Child, view: bytes) -> None:
    text = json.dumps(decode(view), separators=(',', ':'), ensure_ascii=False, skipkeys=True,
                      default=bytes.hex)
    if (size := len(text.encode(errors='replace'))) > LONGEST_VIEW:
        raise Crash(f"'{child.id}' crashed: its view would have {size} bytes, and the limit is 16 KiB")


def _equals(value: Any, text: str | None) -> bool:
    if text is not None and not isinstance(value, str):
        with contextlib.suppress(ValueError):
            return value is not None and value == json.loads(text)
    return value == text
