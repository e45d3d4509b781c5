"""Writes and reads the unions of a state.

A form without a tag belongs to the first alternative that it fits, as in a message and in release 0.2.
So a value is tagged if that rule would choose another alternative. A dataclass or named tuple is tagged
unless all other alternatives are scalars, so that new fields and a new order do not change its class.
"""

import contextlib
import typing
from typing import Any

from processhub.binding import Misfit, Reader, Readers, _expected, _quote
from processhub.encoding import decode
from processhub.state_declarations import Doubt
from processhub.state_findings import Findings
from processhub.state_forms import PLAIN, SCALARS, TAG, VALUE, StateCodec, is_exact, pack
from processhub.state_records import Family

PLAIN_TAG = 'plain'


def _name(hint: Any) -> str:
    """Does not depend on the module, or on whether the hint is written `List[int]` or `list[int]`."""
    origin, arguments = typing.get_origin(hint), typing.get_args(hint)
    if origin is None:
        return getattr(hint, '__name__', repr(hint))
    name = origin.__name__.replace('UnionType', 'Union')
    return f'{name}[{", ".join(map(_name, arguments))}]' if arguments else name


def _fits(read: Reader, form: Any) -> bool:
    try:
        read(form)
    except Doubt:  # reading it again will raise it
        return True
    except (Misfit, TypeError):  # TypeError: the constructor needs an InitVar
        return False
    return True


class Union:
    """A union with at least two alternatives besides None. `family` has its record classes."""

    def __init__(self, hints: list[Any], codecs: list[StateCodec], readers: Readers, family: Family,
                 findings: Findings) -> None:
        self._findings = findings
        self._family, self._description = family, ' or '.join(map(_name, hints))
        self._strict = [(readers.of(hint), codec) for hint, codec in zip(hints, codecs)]
        self._scalars = {type(None), *(hint for hint in hints if hint in SCALARS)}
        self._hinted = [codec for codec in codecs if codec is not PLAIN]
        self._by_tag = {PLAIN_TAG: PLAIN} if PLAIN in codecs else {}
        for hint, codec in zip(hints, codecs):
            if codec is not PLAIN:
                self._by_tag[_name(hint) if _name(hint) not in self._by_tag else repr(hint)] = codec
        self._tags = {codec: tag for tag, codec in self._by_tag.items()}
        self._records = tuple(family.bases)
        self._has_any = Any in hints or object in hints
        self._has_one_hinted = len(self._hinted) == 1 and not self._has_any  # the others are scalars

    def codec(self) -> StateCodec:
        return StateCodec(self._write, self._read, object)

    def _write(self, value: Any) -> Any:
        if type(value) in self._scalars:
            return value
        if isinstance(value, self._records):
            if not self._has_one_hinted:
                return self._family.write_tagged(value)
            return self._hinted[0].write(value)
        candidates = self._candidates(value)
        for codec, form in candidates:
            if self._is_unambiguous(codec, form):
                return form
        codec, form = candidates[0]
        return {TAG: self._tags[codec], VALUE: form}

    def _candidates(self, value: Any) -> list[tuple[StateCodec, Any]]:
        """The alternatives that can store the value, with its forms. Prefers those that convert nothing."""
        codecs = [codec for codec in self._hinted if isinstance(value, codec.cls)]
        if self._has_any or not codecs and PLAIN in self._tags and not isinstance(value, (list, tuple, dict)):
            codecs.append(PLAIN)
        found, misfits = [], []
        for codec in codecs:
            try:
                form = codec.write(value)
                if len(codecs) == 1:
                    return [(codec, form)]
                pack(form)
                found.append((codec, form))
            except Misfit as misfit:
                misfits.append(misfit)
        if not found:
            raise max(misfits, key=lambda one: len(one.path), default=_expected(self._description, value))
        return [one for one in found if is_exact(one[1])] or found

    def _is_unambiguous(self, codec: StateCodec, form: Any) -> bool:
        if self._has_one_hinted and codec is not PLAIN:
            if type(form) is list or type(form) is dict and TAG not in form:
                return True
        stored = decode(pack(form))
        with contextlib.suppress(Misfit):
            if not _is_wrapped(stored) and not (self._records and self._family.find(stored)):
                return self._choose(stored) is codec
        return False

    def _read(self, form: Any) -> Any:
        if _is_wrapped(form):
            if form[TAG] not in self._by_tag:
                raise Misfit(f'the stored type {_quote(form[TAG])} is not {self._description}')
            return self._by_tag[form[TAG]].read(form[VALUE])
        return (self._records and self._family.find(form) or self._choose(form)).read(form)

    def _choose(self, form: Any) -> StateCodec:
        if type(form) in self._scalars:
            return PLAIN
        if self._has_one_hinted and type(form) not in SCALARS:
            return self._hinted[0]
        for read, codec in self._strict:
            if _fits(read, form):
                return codec
        with self._findings.trial():
            for codec in self._hinted:  # the form has unknown fields, or contradicts a scalar hint
                if _fits(codec.read, form):
                    return codec
        if PLAIN in self._tags:
            return PLAIN
        raise _expected(self._description, form)


def _is_wrapped(form: Any) -> bool:
    return isinstance(form, dict) and len(form) == 2 and TAG in form and VALUE in form
