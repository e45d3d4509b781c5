"""Tells by the structure of a stored form whether it may be a value of a hint."""

import collections.abc
import enum
import functools
import typing
from collections import deque
from datetime import datetime
from types import NoneType, UnionType
from typing import Any

from processhub.binding import (MAPPINGS, Misfit, Readers, _by_label, fields_of, is_record, is_typed_dict,
                                key_and_item)
from processhub.custom_types import codec_of
from processhub.state_declarations import renamed_fields
from processhub.state_forms import SCALARS, TAG

SEQUENCES = list, tuple, set, frozenset, deque, collections.abc.Sequence

_fields_of = functools.cache(fields_of)  # a list may have many elements of one class


def is_stored_by_fields(cls: Any) -> bool:
    return is_record(cls) and not codec_of(cls) and not isinstance(cls, enum.EnumMeta)


def entries_of(form: Any) -> dict[Any, Any]:
    return form if isinstance(form, dict) else _by_label(form) or {}


def is_map(form: Any) -> bool:
    return isinstance(form, dict) or _by_label(form) is not None


def alternatives(hint: Any) -> list[Any]:
    """A member of an enum in a Literal stands for its class."""
    origin, arguments = typing.get_origin(hint), typing.get_args(hint)
    if origin is typing.Literal:
        return [type(one) if one is None or type(one) not in SCALARS else typing.Literal[one]
                for one in arguments]
    if origin in (typing.Union, UnionType):
        return [one for argument in arguments for one in alternatives(argument)]
    return [hint]


def allows_none(hint: Any) -> bool:
    return any(one in (NoneType, Any, object) for one in alternatives(hint))


def may_be(form: Any, hint: Any) -> bool:
    """By its structure alone. A reader cannot answer this, because a scalar hint reads every form."""
    cls, arguments = typing.get_origin(hint) or hint, typing.get_args(hint)
    entries = entries_of(form)
    if form is None:
        return True
    if isinstance(hint, typing.NewType):  # type: ignore[arg-type]
        return may_be(form, hint.__supertype__)
    if cls in (typing.Union, UnionType):
        return TAG in entries or any(may_be(form, one) for one in arguments if one is not NoneType)
    if codec := codec_of(cls):
        return may_be(form, codec.hint)
    if is_stored_by_fields(cls) or is_typed_dict(cls):
        return TAG in entries or _may_be_record(form, cls)
    if cls in MAPPINGS:
        key, item = key_and_item(arguments)
        return is_map(form) and all(may_be(one, key) and may_be(entries[one], item) for one in entries)
    if cls in SEQUENCES:
        return type(form) in (list, tuple) or cls is deque and 'maxlen' in entries
    if cls in SCALARS or cls is typing.Literal or isinstance(cls, enum.EnumMeta):
        return type(form) in SCALARS
    return True


def _may_be_record(form: Any, cls: Any) -> bool:
    hints, required = _fields_of(cls)
    if is_map(form):
        renamed = renamed_fields(cls)
        entries = {renamed.get(name, name): item for name, item in entries_of(form).items()}
    elif type(form) in (list, tuple) and not is_typed_dict(cls):
        entries = dict(zip(hints, form))
    else:
        return False
    known = entries.keys() & hints.keys()
    return (bool(known or not entries) and known.issuperset(required)
            and all(may_be(entries[name], hints[name]) for name in known))


def has_type(form: Any, hint: Any) -> bool:
    """Unlike may_be, this also tells scalars apart. Hints are not enforced, so one fitting element is enough
    for a collection, and the names of its fields for a record."""
    return any(_has_type(form, one) for one in alternatives(hint))


def _has_type(form: Any, hint: Any) -> bool:
    cls, arguments = typing.get_origin(hint) or hint, typing.get_args(hint)
    if isinstance(hint, typing.NewType):  # type: ignore[arg-type]
        return has_type(form, hint.__supertype__)
    if codec := codec_of(cls):
        return form is not None and has_type(form, codec.hint)
    if form is None:
        return allows_none(hint)
    if cls in SCALARS or cls is typing.Literal or isinstance(cls, enum.EnumMeta):
        try:
            Readers().of(hint)(form)
        except Misfit:
            return False
        return True
    if cls is datetime:
        return type(form) in (int, str)
    if TAG in entries_of(form):
        return True
    if cls in MAPPINGS and is_map(form):
        key, item = key_and_item(arguments)
        pairs = entries_of(form).items()
        return not pairs or any(has_type(one, key) and _is_element(content, item) for one, content in pairs)
    if cls in SEQUENCES and type(form) in (list, tuple):
        hints = arguments if cls is tuple and ... not in arguments else arguments[:1] * len(form)
        return not hints or any(map(_is_element, form, hints))
    return may_be(form, hint)


def _is_element(form: Any, hint: Any) -> bool:
    return form is None or has_type(form, hint)
