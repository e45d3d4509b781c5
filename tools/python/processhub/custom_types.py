"""Classes that are encoded as another type: Decimal, UUID, date, numpy's types and registered classes.

A program that has a value or a hint of numpy, decimal or uuid has imported that module, so this one does not.
"""

import contextlib
import functools
import sys
from datetime import date
from typing import Any, Callable, NamedTuple, TypeVar, get_args, get_origin

T = TypeVar('T')

NATIVE = int, float, str, bytes, bytearray, list, tuple, dict  # msgpack also encodes their subclasses itself
_NUMPY_KINDS: dict[str, type] = {'b': bool, 'i': int, 'u': int, 'f': float}


class Codec(NamedTuple):
    """`hint` describes what `encode` returns and `decode` receives."""

    encode: Callable[[Any], Any]
    decode: Callable[[Any], Any]
    hint: Any


_registered: dict[type, Codec] = {}


def register_codec(cls: type[T], encode: Callable[[T], Any], decode: Callable[[Any], T],
                   hint: Any = Any) -> None:
    """Allows `cls` in messages, answers, args and states. Call it when the module is imported.

    `encode` returns a value that fits `hint`, from which `decode` makes an equal object. An exception from
    `decode` refuses the message.
    """
    if not isinstance(cls, type):
        raise TypeError(f'register_codec needs a class, not {cls!r}')
    for base in NATIVE:
        if issubclass(cls, base) and getattr(hint, '__origin__', hint) is not base:
            raise TypeError(f'{cls.__name__} is always sent as {base.__name__}: pass hint={base.__name__}')
    _registered[cls] = Codec(encode, decode, hint)
    codec_of.cache_clear()


@functools.cache
def codec_of(cls: Any) -> Codec | None:
    """Of exactly this class."""
    if cls in _registered:
        return _registered[cls]
    if cls is date:
        return Codec(date.isoformat, date.fromisoformat, str)
    if cls is _imported('decimal', 'Decimal'):
        return Codec(str, lambda number: cls(str(number)), str | int | float)  # JSON callers write 9.99
    if cls is _imported('uuid', 'UUID'):
        return Codec(str, cls, str)
    if hint := plain_type_of_numpy(cls):
        return Codec(hint, lambda number: to_array(number, cls)[()], hint)
    return None


def _imported(module: str, name: str) -> Any:
    return getattr(sys.modules.get(module), name, _imported)  # the default is no class


def is_array_class(cls: Any) -> bool:
    return cls is _imported('numpy', 'ndarray')


def is_array_hint(origin: Any) -> bool:
    """In recent versions of numpy, `NDArray` is an alias of a `type` statement, and is its own origin."""
    return is_array_class(get_origin(getattr(origin, '__value__', None)) or origin)


def plain_type_of_numpy(cls: Any) -> type | None:
    """bool, int or float, if that type can hold every value of this class of numpy scalars."""
    numpy = sys.modules.get('numpy')
    if numpy is None or cls not in numpy.sctypeDict.values() or numpy.dtype(cls).itemsize > 8:
        return None
    return _NUMPY_KINDS.get(numpy.dtype(cls).kind)


def element_class(array_arguments: tuple[Any, ...]) -> type | None:
    """`float32` for the arguments of `NDArray[float32]`. None unless they name one class of numbers."""
    elements = get_args(array_arguments[1]) if len(array_arguments) == 2 else array_arguments
    return elements[0] if elements and plain_type_of_numpy(elements[0]) else None


def to_array(value: Any, element: type | None) -> Any:
    """Raises ValueError where numpy would wrap around, truncate, parse text or make an array of objects."""
    numpy = sys.modules['numpy']
    array = numpy.array(value)
    if array.dtype.kind not in ('biuf' if element else 'biufU'):
        raise ValueError('expected numbers, in lists of equal length')
    if element is None or plain_type_of_numpy(element) is float:
        return array.astype(element or array.dtype, copy=False)
    if array.dtype.kind == 'f':  # integers may have been rounded
        array = numpy.array(value, dtype=object)
    with contextlib.suppress(OverflowError):
        if (exact := array.astype(element)).tolist() == value:
            return exact
    raise ValueError(f'a number does not fit {element.__name__}')
