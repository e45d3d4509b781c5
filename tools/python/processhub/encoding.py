"""Encodes a worker's messages and answers as msgpack, and decodes msgpack to plain values."""

import dataclasses
import enum
import functools
from collections import deque
from datetime import datetime
from typing import Any, Callable

import msgpack

from processhub.custom_types import NATIVE, Codec, codec_of, is_array_class
from processhub.errors import Error
from processhub.times import _encode_time

NIL = b'\xc0'
TEXT_ERRORS = 'surrogateescape'  # a C++ string need not be UTF-8

Encoder = Callable[[Any], bytes]


@functools.cache
def _field_names(cls: type) -> tuple[str, ...] | None:
    return tuple(field.name for field in dataclasses.fields(cls)) if dataclasses.is_dataclass(cls) else None


def _simplify(value: Any) -> Any:
    cls = value.__class__
    if codec := codec_of(cls):
        return _encode_with(codec, value)
    names = _field_names(cls)
    if names is not None:
        return {name: getattr(value, name) for name in names}
    if isinstance(value, enum.Enum):
        return value.value
    if isinstance(value, (set, frozenset)):
        return _sorted(value)
    if isinstance(value, deque):
        return list(value)
    for base in cls.__mro__:
        if codec := codec_of(base):
            return _encode_with(codec, value)
        if base is datetime:  # which is also a date
            break
        if is_array_class(base) and value.dtype.kind not in 'mM':  # times would be numbers without a unit
            return value.tolist()
    return _encode_time(value)


def _sorted(elements: set[Any] | frozenset[Any]) -> list[Any]:
    """A set's own order differs between processes, and would turn a retry with a key into `key_reused`."""
    if set(map(type, elements)) in ({str}, {int}, set()):
        return sorted(elements)
    return sorted(elements, key=encoder())


def _encode_with(codec: Codec, value: Any) -> Any:
    result = codec.encode(value)  # msgpack does not call `default` again for what it returns
    return result if result is None or isinstance(result, NATIVE) else _simplify(result)


def encoder() -> Encoder:
    """Encodes messages, answers and args: docs/reference/python-types.md. For one thread."""
    return msgpack.Packer(use_bin_type=True, unicode_errors=TEXT_ERRORS, default=_simplify).pack


class _MapKey(dict[Any, Any]):
    """A decoded map that is the key of another map."""

    def __hash__(self) -> int:  # type: ignore[override]
        return hash(frozenset(self.items()))


def _hashable(key: Any) -> Any:
    if isinstance(key, dict):
        return _MapKey({name: _hashable(item) for name, item in key.items()})
    return tuple(map(_hashable, key)) if isinstance(key, list) else key


def decode(data: bytes) -> Any:
    """Empty data is None. Raises ValueError or TypeError if the data is not msgpack that Python can hold."""
    if not data:
        return None
    try:
        return msgpack.unpackb(data, strict_map_key=False, unicode_errors=TEXT_ERRORS)
    except TypeError:  # a map has arrays or maps as keys
        pass
    try:
        return msgpack.unpackb(data, strict_map_key=False, unicode_errors=TEXT_ERRORS,
                               object_pairs_hook=lambda pairs: {_hashable(k): v for k, v in pairs})
    except RecursionError:
        raise ValueError('the key of a map is nested too deeply') from None


def decode_answer(data: bytes) -> Any:
    """For the caller of a handler, which may answer with any bytes."""
    try:
        return decode(data)
    except (ValueError, TypeError) as why:
        raise Error('no_reply', f'the answer is not valid msgpack: {reason_of(why)}') from None


def reason_of(failure: Exception) -> str:
    """Some exceptions of msgpack have no text, and the repr() of others contains all of the data."""
    return str(failure) or type(failure).__name__
