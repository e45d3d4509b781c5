"""Fits a stored state to a class that has changed: `ph_bare_value` and `ph_dropped`, as in C++."""

import collections.abc
import enum
import typing
from collections import deque
from types import NoneType, UnionType
from typing import Any, Callable

from processhub.binding import (MAPPINGS, Misfit, _by_label, _quote, fields_of, is_record, is_typed_dict,
                                key_and_item)
from processhub.custom_types import codec_of
from processhub.encoding import decode
from processhub.state_forms import SCALARS, TAG, StateCodec, tagged

DROPS_ALL = '*'
# A key in the form of a class with `ph_bare_value`, whose value is that attribute. Without it, the earlier
# class would load the struct as its dict.
MARK = 'ph.bare_value'
_MARK_BYTES = MARK.encode()
# The headers of a map and an array with a 32-bit size. No struct has enough fields to need one.
_WIDE_MAP, _WIDE_ARRAY = b'\xdf', b'\xdd'


def dropped_fields(cls: type) -> frozenset[str]:
    dropped = getattr(cls, 'ph_dropped', ())
    names = dropped.split(',') if isinstance(dropped, str) else dropped
    return frozenset(name.strip() for name in names if name.strip())


def is_stored_by_fields(cls: Any) -> bool:
    return is_record(cls) and not codec_of(cls) and not isinstance(cls, enum.EnumMeta)


def _entries(form: Any) -> dict[Any, Any]:
    return form if isinstance(form, dict) else _by_label(form) or {}


def _is_map(form: Any) -> bool:
    return isinstance(form, dict) or _by_label(form) is not None


def _is_marked(form: Any) -> bool:
    entries = _entries(form)
    name = entries.get(MARK)
    return type(name) is str and name != MARK and name in entries


def is_wide(data: bytes) -> bool:
    """If so, MARK can only be a key of the user's data."""
    return data[:1] in (_WIDE_MAP, _WIDE_ARRAY)


def _widened(data: bytes) -> bytes:
    """The same map or array, for every reader of msgpack."""
    is_map = data[0] == 0xde or data[0] < 0x90
    size, rest = (bytes([data[0] & 0x0f]), data[1:]) if data[0] < 0xa0 else (data[1:3], data[3:])
    return (_WIDE_MAP if is_map else _WIDE_ARRAY) + size.rjust(4, b'\0') + rest


def _may_be(form: Any, hint: Any) -> bool:
    """By its structure alone. A reader cannot answer this, because a scalar hint reads every form."""
    cls, arguments = typing.get_origin(hint) or hint, typing.get_args(hint)
    entries = _entries(form)
    if form is None:
        return True
    if isinstance(hint, typing.NewType):  # type: ignore[arg-type]
        return _may_be(form, hint.__supertype__)
    if cls in (typing.Union, UnionType):
        return TAG in entries or any(_may_be(form, one) for one in arguments if one is not NoneType)
    if codec := codec_of(cls):
        return _may_be(form, codec.hint)
    if is_stored_by_fields(cls) or is_typed_dict(cls):
        return TAG in entries or _may_be_record(form, cls)
    if cls in MAPPINGS:
        key, item = key_and_item(arguments)
        return _is_map(form) and all(_may_be(one, key) and _may_be(entries[one], item) for one in entries)
    if cls in (list, tuple, set, frozenset, deque, collections.abc.Sequence):
        return type(form) in (list, tuple) or cls is deque and 'maxlen' in entries
    if cls in SCALARS or cls is typing.Literal or isinstance(cls, enum.EnumMeta):
        return type(form) in SCALARS
    return True


def _may_be_record(form: Any, cls: Any) -> bool:
    hints, required = fields_of(cls)
    if _is_map(form):
        entries = _entries(form)
    elif type(form) in (list, tuple) and not is_typed_dict(cls):
        entries = dict(zip(hints, form))
    else:
        return False
    known = entries.keys() & hints.keys()
    return (bool(known or not entries) and known.issuperset(required)
            and all(_may_be(entries[name], hints[name]) for name in known))


class RootClass:
    """The class of a whole state. `reads` tells whether a form can be loaded for a hint. Raises TypeError if
    the `ph_bare_value` of the class names no field."""

    def __init__(self, cls: Any, warn: Callable[[str], None], reads: Callable[[Any, Any], bool]) -> None:
        self._warn, self._reads = warn, reads
        self._cls: Any = cls if is_record(cls) else None
        self._fields = fields_of(cls)[0] if self._cls else {}
        self._has_named_fields = bool(self._fields) and is_stored_by_fields(cls)
        self._bare_value = getattr(self._cls, 'ph_bare_value', None)
        self._dropped = dropped_fields(cls)
        if self._bare_value is not None and self._bare_value not in self._fields:
            raise TypeError(f'ph_bare_value of {cls.__name__} must be the name of a field')

    def marking(self, codec: StateCodec) -> StateCodec:
        """The codec of this class, whose writer adds MARK if the class needs it."""
        def write(value: Any) -> Any:
            form = codec.write(value)
            if type(form) is dict:
                return {MARK: self._bare_value, **form}  # unknown fields must stay at the end
            fields = _entries(form)
            return tagged(fields.pop(TAG), {MARK: self._bare_value, **fields}) if TAG in fields else form

        return codec._replace(write=write) if self._has_named_fields and self._bare_value else codec

    def escaped(self, data: bytes, state: Any) -> bytes:
        """Keeps a state that has MARK among its own keys from being taken for a struct."""
        if self._has_named_fields or _MARK_BYTES not in data or is_stored_by_fields(type(state)):
            return data
        return _widened(data) if not is_wide(data) and _is_marked(decode(data)) else data

    def fit(self, data: bytes) -> Any:
        form = decode(data)
        if form is None or self._bare_value is None and not (self._fields and DROPS_ALL in self._dropped):
            return form
        if not self._has_named_fields and self._reads(form, self._cls):  # only its codec knows its form
            return form
        if self._bare_value is not None:
            is_bare = is_wide(data) or self._is_bare_value(form, self._bare_value)
            return {self._bare_value: form} if is_bare else form
        return form if self._fields.keys() & _entries(form) else {}

    def _is_bare_value(self, form: Any, name: str) -> bool:
        if _is_marked(form):
            return False
        stored, hint = _entries(form), self._fields[name]
        if name in stored and not _may_be(form, hint):
            return False
        if name in stored and _may_be(stored[name], hint) and self._reads(stored[name], hint):
            if stored.keys() - self._fields.keys() - self._dropped or not _may_be(form, self._cls):
                self._warn(f"a stored map is loaded as {self._cls.__name__}, because it has the key "
                           f"'{name}', though it may be a bare value")
            return False
        if known := [one for one in self._fields if one in stored]:
            self._warn(f"a stored map is loaded into '{name}' as a bare value, though '{known[0]}' is a "
                       'field of its class')
        return True

    def refuse_later_struct(self, form: Any, state: Any, hint: Any) -> None:
        """Release 0.4 has not escaped MARK. But a struct cannot have a scalar for a bare dict."""
        if not _is_marked(form) or self._has_named_fields or is_stored_by_fields(type(state)):
            return
        entries = _entries(form)
        bare = entries[entries[MARK]]
        if type(bare) not in SCALARS or _may_be(bare, hint):
            raise Misfit('the stored state is the struct of a later version, whose ph_bare_value is '
                         f'{_quote(entries[MARK])}; it is kept. Run that version again')

    def check(self, form: Any, state: Any) -> None:
        """`state` is what the form was loaded as, or None if that has failed."""
        if not self._has_named_fields or form is None or not isinstance(state, self._cls | None):
            return
        if isinstance(form, dict):
            strays = [key for key in form if key not in self._dropped and key != MARK]
            if not strays or any(name in form for name in self._fields):
                return
        elif _by_label(form) is not None:
            return
        elif state is not None and len(form) <= len(self._fields):
            if form and not isinstance(state, tuple):
                self._warn('the stored state is a list, whose elements are loaded into the fields in their '
                           'order; if the whole list belongs in one field, declare ph_bare_value')
            return
        found = _quote(strays[0]) if isinstance(form, dict) else 'a bare value'
        raise Misfit(f'the stored state has {found}, and none of the fields of {self._cls.__name__} '
                     f'({", ".join(self._fields)}); it is kept. To load it into a field, declare '
                     'ph_bare_value; to discard it, ph_dropped')
