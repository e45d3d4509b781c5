"""The view of a worker class, and the conversion between views and rows: docs/reference/python-types.md."""

import dataclasses
import enum
import functools
import typing
from types import NoneType, UnionType
from typing import Any, Callable

from processhub.binding import (Misfit, Reader, Readers, fields_of, hints_of, is_named_tuple, is_record,
                                is_typed_dict, signature_of)
from processhub.custom_types import NATIVE, codec_of
from processhub.encoding import _field_names, _simplify, decode, encoder
from processhub.schemas import schema_of_view

MASKED = '***'
LONGEST_VIEW = 16 * 1024  # bytes of JSON


def row_value(value: Any) -> Any:
    """As in a message, but an enum is its name and a NamedTuple is a map, as in the views of C++."""
    cls = value.__class__
    if codec := codec_of(cls):
        encoded = codec.encode(value)
        if encoded.__class__ is not cls:
            return row_value(encoded)
    if isinstance(value, enum.Enum):
        return value.value if isinstance(value, enum.Flag) else value.name
    if isinstance(value, dict):
        return {row_value(key) if isinstance(key, enum.Enum) else key: row_value(item)
                for key, item in value.items()}
    if is_named_tuple(cls):
        return row_value(value._asdict())
    if isinstance(value, (list, tuple)):
        return [row_value(item) for item in value]
    return value if value is None or isinstance(value, NATIVE) else row_value(_simplify(value))


class _ExactReaders(Readers):
    """For what row_value() returns."""

    def _of_structure(self, cls: Any, arguments: tuple[Any, ...]) -> Reader | None:
        if (found := super()._of_structure(cls, arguments)) is None:
            return None
        if not isinstance(cls, enum.EnumMeta) or codec_of(cls):
            return found
        read: Reader = found
        members: dict[str, Any] = dict(cls.__members__)
        return lambda value: members[value] if type(value) is str and value in members else read(value)


class _TolerantReaders(_ExactReaders):
    """Also skips the fields of other versions of a class, and masked fields that cannot hold the mask."""

    def _of_union(self, arguments: tuple[Any, ...]) -> Reader:
        exact, tolerant = _ExactReaders()._of_union(arguments), super()._of_union(arguments)

        def read(value: Any) -> Any:
            try:
                return exact(value)  # a class must not pass for an earlier one that has fewer fields
            except Misfit:
                return tolerant(value)

        return read

    def _of_structure(self, cls: Any, arguments: tuple[Any, ...]) -> Reader | None:
        found = super()._of_structure(cls, arguments)
        if found is None or not (is_record(cls) or is_typed_dict(cls)) or codec_of(cls):
            return found
        read: Reader = found
        hints = fields_of(cls)[0]
        return lambda value: read(_usable_fields(value, hints) if isinstance(value, dict) else value)


def _usable_fields(row: dict[str, Any], hints: dict[str, Any]) -> dict[str, Any]:
    return {name: item for name, item in row.items()
            if name in hints and (item != MASKED or _holds_mask(hints[name]))}


@functools.cache
def _holds_mask(hint: Any) -> bool:
    try:
        Readers().of(hint)(MASKED)
    except Misfit:
        return False
    return True


def is_view_class(cls: Any) -> bool:
    return isinstance(cls, type) and dataclasses.is_dataclass(cls) and not codec_of(cls)


@functools.lru_cache
def row_reader(cls: type) -> Reader:
    return _TolerantReaders().of(cls)


class ViewType:
    """The method with `@view`. The constructor raises TypeError or NameError if it is declared wrongly.
    For one thread."""

    def __init__(self, method: Callable[[Any], Any]) -> None:
        if len(signature_of(method).parameters) != 1:
            raise TypeError('a view has no parameter except self')
        hint = hints_of(method).get('return')
        choices = typing.get_args(hint) if typing.get_origin(hint) in (typing.Union, UnionType) else (hint,)
        classes: list[Any] = [one for one in choices if one is not NoneType]
        if len(classes) != 1 or not is_view_class(classes[0]):
            raise TypeError('a view needs a dataclass as its return hint, such as `-> OrderView` or '
                            '`-> OrderView | None`')
        self._method, self._class, self._is_optional = method, classes[0], NoneType in choices
        self._read, self._encode = row_reader(self._class), encoder()
        self.schema = schema_of_view(self._class)

    def encode(self, worker: Any) -> bytes:
        """Empty: the worker has no row."""
        view = self._method(worker)
        if view is None and self._is_optional:
            return b''
        if not isinstance(view, self._class):
            raise TypeError(f'cannot save the view: expected {self._class.__name__}, '
                            f'not {type(view).__name__}')
        row = self._encode({name: row_value(getattr(view, name)) for name in _field_names(self._class) or ()})
        try:
            self._read(decode(row))  # one row that does not fit would fail each query that meets it
        except Misfit as misfit:
            raise TypeError(f'cannot save the view: {misfit}') from None
        return row
