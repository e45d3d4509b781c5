"""Saves a state that contradicts its hints, as release 0.2 did."""

import contextlib
import typing
from types import NoneType
from typing import Any

from processhub.binding import Misfit, _by_label, is_named_tuple
from processhub.custom_types import codec_of, is_array_class
from processhub.encoding import _sorted, decode
from processhub.state_codecs import StateCodecs
from processhub.state_declarations import Doubt
from processhub.state_forms import PACK_ERRORS, PLAIN, TAG, Converted, StateCodec, packers
from processhub.state_records import Record

SETS = set, frozenset
COLLECTIONS = list, tuple, *SETS


def _refuse(form: Any) -> Any:
    if form is not None:
        raise Misfit('cannot be converted')


class ConvertingCodecs(StateCodecs):
    """Writers that store a value without its hint if it does not fit, so the rest of the state keeps its
    tags. The readers decide whether that is allowed, and refuse the classes that 0.2 could not load.
    For one thread."""

    def of(self, hint: Any) -> StateCodec:
        codec = super().of(hint)
        return _converting(_or_plain(codec) if _is_literal(hint) else codec)

    def of_initial(self, cls: Any) -> StateCodec:
        codec = super().of_initial(cls)
        return _converting(_or_plain(codec, cls._fields)) if is_named_tuple(cls) else codec

    def _as_key(self, codec: StateCodec) -> StateCodec:
        return codec if codec is PLAIN else codec._replace(read=lambda form: _frozen(codec.read(form)))

    def _record(self, cls: type) -> Record:
        record = super()._record(cls)
        if not record.can_construct:
            setattr(record, 'read', _refuse)
        return record


def _frozen(value: Any) -> Any:
    """A key was hashable when it was saved, even if its hint is `Sequence` or `set`."""
    if type(value) in (list, tuple):
        return tuple(map(_frozen, value))
    return frozenset(value) if type(value) is set else value


def _is_literal(hint: Any) -> bool:
    """True for a Literal, and for an optional one."""
    origins = [typing.get_origin(one) for one in typing.get_args(hint) if one is not NoneType]
    return typing.get_origin(hint) is typing.Literal or origins == [typing.Literal]


def _or_plain(codec: StateCodec, fields: tuple[str, ...] = ()) -> StateCodec:
    """For hints that release 0.2 ignored: a form that does not fit is loaded as a plain value. A form with a
    tag or one of `fields` was written for the hint, and must fit."""
    def read(form: Any) -> Any:
        try:
            return codec.read(form)
        except Doubt:
            raise
        except (Misfit, TypeError):  # TypeError: a key is not hashable
            if (form if isinstance(form, dict) else _by_label(form) or {}).keys() & {TAG, *fields}:
                raise
            return form

    return codec if codec is PLAIN else codec._replace(read=read)


def _converting(codec: StateCodec) -> StateCodec:
    if codec is PLAIN:
        return codec
    cls = codec.cls[0] if type(codec.cls) is tuple else codec.cls
    if codec_of(cls) or is_array_class(cls):
        return codec._replace(read=_refuse)

    def write(value: Any) -> Any:
        try:
            return codec.write(value)
        except Misfit:
            with contextlib.suppress(*PACK_ERRORS):
                return Converted(_convert(codec, cls, value), value, cls)
            raise

    return codec._replace(write=write)


def _convert(codec: StateCodec, cls: type, value: Any) -> Any:
    if cls in COLLECTIONS and isinstance(value, COLLECTIONS) and not isinstance(value, cls):
        with contextlib.suppress(*PACK_ERRORS):  # the elements keep their tags
            return codec.write(cls(_sorted(value) if isinstance(value, SETS) else value))
    data = packers.unhinted(value)
    codec.read(decode(data))
    return decode(data)  # a constructor may have changed the first copy
