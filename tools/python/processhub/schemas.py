"""JSON schemas of a handler's message and answer, and of a view, from their type hints."""

import collections
import dataclasses
import enum
import typing
from datetime import datetime
from types import NoneType, UnionType
from typing import Any, Callable

from processhub.binding import (MAPPINGS, fields_of, hints_of, is_named_tuple, is_record, is_typed_dict,
                                signature_of)
from processhub.custom_types import codec_of, is_array_hint

Schema = dict[str, Any]
# 'exact' is for the gateway's lossless JSON, which also needs formats, the keys of maps, titles and defaults.
Use = typing.Literal['message', 'view', 'exact']

_SCALARS: dict[Any, str] = {int: 'integer', float: 'number', str: 'string', bool: 'boolean', NoneType: 'null',
                            datetime: 'integer', list: 'array', dict: 'object'}
_EXACT_SCALARS: dict[Any, Schema] = {bytes: {'type': 'string', 'format': 'byte'},
                                     datetime: {'type': 'integer', 'format': 'unix-nanoseconds'}}


def _record(hints: dict[str, Any], outer: tuple[type, ...], use: Use = 'message') -> Schema:
    return {'type': 'object', 'properties': {name: _schema(hint, outer, use) for name, hint in hints.items()}}


def _with_defaults(record: Schema, defaults: dict[str, Any]) -> Schema:
    for name, value in defaults.items():
        is_simple = type(value) in (bool, float, NoneType) or (type(value) is str and value.isprintable())
        if name in record['properties'] and (is_simple or (type(value) is int and abs(value) < 2 ** 63)):
            record['properties'][name] = record['properties'][name] | {'default': value}
    return record


def _exact_enum(cls: type[enum.Enum]) -> Schema:
    """A member travels as its value. The gateway knows names for small numbers, as in C++."""
    values = [member.value for member in cls]
    if issubclass(cls, enum.Flag):
        return {'type': 'integer'}
    if values and all(type(value) is int and 0 <= value < 128 for value in values):
        names = {member.value: member.name for member in cls}
        return {'title': cls.__name__, 'names': [names.get(value, '') for value in range(max(values) + 1)]}
    kinds = {type(value) for value in values}
    return {'type': 'string'} if kinds == {str} else {'type': 'integer'} if kinds == {int} else {}


def _schema(hint: Any, outer: tuple[type, ...], use: Use = 'message') -> Schema:
    """`outer`: the classes around it. One that contains itself accepts anything there."""
    origin, parts = typing.get_origin(hint), typing.get_args(hint)
    in_view, is_exact = use == 'view', use == 'exact'
    if use != 'message' and isinstance(hint, typing.NewType):  # type: ignore[arg-type]
        return _schema(hint.__supertype__, outer, use)
    if origin is typing.Literal:
        return {'enum': list(parts)}
    if origin in (typing.Union, UnionType):
        if in_view:  # the node expects the value of an optional first
            parts = tuple(sorted(parts, key=lambda part: part is NoneType))
        return {'anyOf': [_schema(part, outer, use) for part in parts]}
    if isinstance(origin or hint, type) and (codec := codec_of(origin or hint)):
        # A Decimal may arrive as a number, but a row always has its text.
        return _schema(str if in_view and codec.encode is str else codec.hint, outer, use)
    if is_array_hint(origin or hint):
        return {'type': 'array'}
    if origin in MAPPINGS and len(parts) == 2:
        keys = {'keys': _schema(parts[0], outer, use)} if is_exact else {}
        return {'type': 'object', 'additionalProperties': _schema(parts[1], outer, use), **keys}
    if origin is tuple and ... not in parts:
        return {'type': 'array', 'prefixItems': [_schema(part, outer, use) for part in parts]}
    if origin in (list, set, frozenset, tuple, collections.deque) and parts:
        return {'type': 'array', 'items': _schema(parts[0], outer, use)}
    if origin is not None or not isinstance(hint, type):
        return {}
    if in_view and issubclass(hint, enum.Flag):
        return {'type': 'integer'}
    if issubclass(hint, enum.Enum):
        return _exact_enum(hint) if is_exact else {'enum': [member.name for member in hint]}
    if (is_record(hint) or is_typed_dict(hint)) and hint not in outer:
        record = _record(fields_of(hint)[0], (*outer, hint), use)
        if is_named_tuple(hint) and not in_view:
            return {'type': 'array', 'prefixItems': list(record['properties'].values())}
        if not is_exact:
            return record
        fields = dataclasses.fields(hint) if dataclasses.is_dataclass(hint) else ()
        return _with_defaults(record, {one.name: one.default for one in fields}) | {'title': hint.__name__}
    if is_exact and hint in _EXACT_SCALARS:
        return _EXACT_SCALARS[hint]
    return {'type': _SCALARS[hint]} if hint in _SCALARS else {}


def schema_of_view(cls: type) -> Schema:
    return _schema(cls, (), 'view')


def schemas_of(handler: Callable[..., Any]) -> Schema:
    try:
        hints = hints_of(handler)
        parameters = list(signature_of(handler).parameters.values())[1:]
        fields = {one.name: hints.get(one.name, Any) for one in parameters
                  if one.kind not in (one.VAR_POSITIONAL, one.VAR_KEYWORD)}
        answer, defaults = hints.get('return', Any), {one.name: one.default for one in parameters}
        return {'schema': _record(fields, ()), 'answer': _schema(answer, ()),
                'exact': {'schema': _with_defaults(_record(fields, (), 'exact'), defaults),
                          'answer': _schema(answer, (), 'exact')}}
    except NameError:  # a hint of the answer that only a type checker can resolve
        return {}
