"""Encodes a worker's messages, answers and state as msgpack, and decodes msgpack to plain values."""

import dataclasses
import enum
import functools
from typing import Any, Callable

import msgpack

from processhub.times import _encode_time

NIL = b'\xc0'
TEXT_ERRORS = 'surrogateescape'  # a C++ string need not be UTF-8

Encoder = Callable[[Any], bytes]


@functools.cache
def _field_names(cls: type) -> tuple[str, ...] | None:
    return tuple(field.name for field in dataclasses.fields(cls)) if dataclasses.is_dataclass(cls) else None


def _simplify(value: Any) -> Any:
    names = _field_names(value.__class__)
    if names is not None:
        return {name: getattr(value, name) for name in names}
    if isinstance(value, enum.Enum):
        return value.value
    if isinstance(value, (set, frozenset)):
        return list(value)
    return _encode_time(value)


def _refuse(value: Any) -> Any:
    if isinstance(value, int):
        raise OverflowError('an integer in the state has more than 64 bits')
    raise TypeError(f'the state contains a {type(value).__name__}, which cannot be loaded without a type '
                    'hint: make the state a dataclass, or annotate `state` in the class')


def encoder() -> Encoder:
    """Encodes plain values, dataclasses (as maps), enums, sets and datetimes. For one thread."""
    return msgpack.Packer(use_bin_type=True, unicode_errors=TEXT_ERRORS, default=_simplify).pack


def encode_plain(state: Any) -> bytes:
    """For a state without type hints. Refuses objects that would be loaded as maps or numbers."""
    return msgpack.packb(state, use_bin_type=True, unicode_errors=TEXT_ERRORS, default=_refuse)


def _hashable(key: Any) -> Any:
    return tuple(map(_hashable, key)) if isinstance(key, list) else key


def decode(data: bytes) -> Any:
    """Empty data is None. Raises ValueError or TypeError if the data is not msgpack that Python can hold."""
    if not data:
        return None
    try:
        return msgpack.unpackb(data, strict_map_key=False, unicode_errors=TEXT_ERRORS)
    except TypeError:  # a map has tuples as keys
        return msgpack.unpackb(data, strict_map_key=False, unicode_errors=TEXT_ERRORS,
                               object_pairs_hook=lambda pairs: {_hashable(k): v for k, v in pairs})
