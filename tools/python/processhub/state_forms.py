"""The *form* of a state is the tree of plain values that msgpack stores. This module packs forms.

Writers pass a value on unchecked if its hint is a scalar or `Any`. The packer then finds whatever is not
plain, at the speed of C.
"""

import codecs
import dataclasses
import enum
import threading
from collections import defaultdict
from datetime import datetime
from typing import Any, Callable, Iterator, NamedTuple

import msgpack

from processhub.binding import LABEL, Misfit, Reader, _by_label, _quote, _unchanged
from processhub.custom_types import plain_type_of_numpy
from processhub.encoding import TEXT_ERRORS, _simplify
from processhub.state_attributes import is_whole_as_base

TAG, VALUE = 'ph.type', 'ph.value'
SCALARS = frozenset({int, float, str, bytes, bool, type(None)})
_STABLE_TEXT = 'processhub.stable_text'
# Each returns an instance of exactly the plain type, with what msgpack packs for a subclass.
_AS_PLAIN: dict[type, Callable[[Any], Any]] = {
    tuple: list, list: list, dict: lambda value: dict(value.items()), str: str.__str__, int: int.__int__,
    float: float.__float__, bytes: lambda value: bytes(memoryview(value))}

Writer = Callable[[Any], Any]


class StateCodec(NamedTuple):
    """A compiled hint. `write` returns the form of a value, and `read` the value of a form. Both may raise
    Misfit. `write` accepts only None and instances of `cls`."""

    write: Writer
    read: Reader
    cls: Any


PLAIN = StateCodec(_unchanged, _unchanged, object)


class Key:
    """Lets a list or a dict be the key of a map in a form."""

    __slots__ = 'form',

    def __init__(self, form: Any) -> None:
        self.form = form


class Converted:
    """The form of a value that is loaded as another class."""

    __slots__ = 'form', 'value', 'loaded_as'

    def __init__(self, form: Any, value: Any, loaded_as: type) -> None:
        self.form, self.value, self.loaded_as = form, value, loaded_as


def tagged(name: str, fields: dict[str, Any]) -> list[Any]:
    """A labelled array, because inside a union release 0.2 refuses a map with an unknown field."""
    return [name, *fields.values(), {LABEL: [TAG, *fields]}]


def _unwrap_key(value: Any) -> Any:
    if type(value) is not Key:
        raise TypeError('not a plain value')
    return value.form


def _escape_stably(error: UnicodeError) -> tuple[bytes, int]:
    """Like TEXT_ERRORS, but refuses escaped bytes that would be loaded as a character, and so as another
    key."""
    assert isinstance(error, UnicodeEncodeError)  # only packers use it
    rest = error.object[error.start:]
    data = rest.encode(errors=TEXT_ERRORS)
    if data.decode(errors=TEXT_ERRORS) != rest:
        raise error
    return data, len(error.object)


codecs.register_error(_STABLE_TEXT, _escape_stably)


def _retype(value: Any) -> Any:
    """Refuses a value unless its plain type certainly holds all of its content."""
    if type(value) is tuple:  # the usual cases come first
        return list(value)
    if type(value) is defaultdict:
        return dict(value)
    if type(value) is Key or type(value) is Converted and is_whole_as_base(value.value):
        form = value.form
        return form if type(form) in (list, dict) or type(form) in SCALARS else _retype(form)
    if is_whole_as_base(value):
        for base in type(value).__mro__:
            if base in _AS_PLAIN:
                return _AS_PLAIN[base](value)
    elif cls := plain_type_of_numpy(type(value)):
        return cls(value)
    raise TypeError('it may be loaded with less content')


def _convert(value: Any) -> Any:
    if type(value) not in (Key, Converted):
        if cls := plain_type_of_numpy(type(value)):
            return cls(value)
        if isinstance(value, int):
            raise OverflowError('the integer has more than 64 bits')
        raise TypeError(f'{type(value).__name__} cannot be loaded without a hint that names it, in a field '
                        "of a dataclass or in the annotation of the worker's `state`")
    while type(value) in (Key, Converted):
        value = value.form
    return value


def _needs_hint(value: Any) -> bool:
    return isinstance(value, (enum.Enum, set, frozenset, datetime)) or dataclasses.is_dataclass(value)


def _without_hint(value: Any) -> Any:
    if type(value) in (Key, Converted):
        value = _convert(value)
    elif not _needs_hint(value):
        return _convert(value)
    try:
        return _simplify(value) if _needs_hint(value) else value
    except AttributeError as error:  # a field is not set
        raise TypeError(str(error)) from None


def _as_released(value: Any) -> Any:
    return list(value) if isinstance(value, (set, frozenset)) else _without_hint(value)


class _Packers(threading.local):
    """`exact` refuses every value that would be loaded as another type. `retyping` allows a change of the
    type alone, and `lenient` also one that may lose content.
    `unhinted` also packs dataclasses, enums, sets and datetimes, as in a message. `released` does the same
    without sorting sets, like release 0.2."""

    def __init__(self) -> None:
        self.exact = msgpack.Packer(use_bin_type=True, unicode_errors=_STABLE_TEXT, default=_unwrap_key,
                                    strict_types=True).pack
        self.retyping = msgpack.Packer(use_bin_type=True, unicode_errors=_STABLE_TEXT, default=_retype,
                                       strict_types=True).pack
        self.lenient = msgpack.Packer(use_bin_type=True, unicode_errors=TEXT_ERRORS, default=_convert).pack
        self.unhinted = msgpack.Packer(use_bin_type=True, unicode_errors=TEXT_ERRORS,
                                       default=_without_hint).pack
        self.released = msgpack.Packer(use_bin_type=True, unicode_errors=TEXT_ERRORS,
                                       default=_as_released).pack


packers = _Packers()
PACK_ERRORS = TypeError, ValueError, OverflowError


def is_exact(form: Any) -> bool:
    try:
        packers.exact(form)
    except PACK_ERRORS:
        return False
    return True


def pack(form: Any, unhinted: bool = False) -> bytes:
    """Allows conversions. Raises Misfit with the path of a value that cannot be stored."""
    packer = packers.unhinted if unhinted else packers.lenient
    try:
        return packer(form)
    except PACK_ERRORS as error:
        for path, part in _walk(form, '', with_keys=True):
            if not isinstance(part, (dict, list, tuple, Key, Converted)):
                try:
                    packer(part)
                except PACK_ERRORS as cause:
                    raise Misfit(str(cause)).inside(path) from None
        raise RecursionError from error  # every single value can be packed


def conversions(form: Any) -> Iterator[tuple[str, type, type]]:
    """The path, the class and the loaded class of each value that `pack` converts."""
    for path, part in _walk(form, '', with_keys=False):
        if type(part) is Converted:
            yield path, type(part.value), part.loaded_as
        elif isinstance(part, (dict, list, tuple)):
            if type(part) not in (dict, list):
                yield path, type(part), dict if isinstance(part, dict) else list
        elif type(part) not in SCALARS and type(part) is not Key:
            loaded = msgpack.unpackb(pack(part), unicode_errors=TEXT_ERRORS)
            if type(loaded) is not type(part):
                yield path, type(part), type(loaded)


def _walk(form: Any, path: str, with_keys: bool) -> Iterator[tuple[str, Any]]:
    """A key that is a tuple is loaded as a tuple, so such keys are visited only `with_keys`."""
    yield path, form
    if type(form) in (Key, Converted):
        yield from _walk(form.form, path, with_keys)
    elif (entries := form if isinstance(form, dict) else _by_label(form)) is not None:
        for key, item in entries.items():
            if type(key) is str and key.isidentifier():
                step = f'.{key}'
            else:
                step = '' if key == VALUE else f'[{_quote(key.form if type(key) is Key else key)}]'
            if with_keys or type(key) is not tuple:
                yield from _walk(key, path + step, with_keys)
            yield from _walk(item, path + step, with_keys)
    elif isinstance(form, (list, tuple)):
        for index, item in enumerate(form):
            yield from _walk(item, f'{path}[{index}]', with_keys)
