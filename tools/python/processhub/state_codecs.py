"""Compiles the hints of a state into writers and readers: docs/reference/python-types.md.

A writer refuses a value that its reader would not return. Python does not enforce hints, so None is allowed
everywhere, and a scalar hint allows every plain value. state_conversions.py handles refused values.
"""

import collections.abc
import contextlib
import enum
import sys
import typing
from collections import deque
from datetime import datetime
from types import NoneType, UnionType
from typing import Any, Callable

from processhub.binding import (MAPPINGS, Misfit, Reader, Readers, _by_label, _collection, _converted, _enum,
                                _expected, _mapping, _optional, _quote, _read_datetime, _tuple, _unchanged,
                                fields_of, is_named_tuple, is_record, is_typed_dict, key_and_item,
                                unsupported)
from processhub.custom_types import Codec, codec_of, is_array_hint
from processhub.encoding import _hashable, decode
from processhub.state_attributes import other_attributes
from processhub.state_declarations import Doubt, renamed_fields
from processhub.state_findings import Findings
from processhub.state_forms import PLAIN, SCALARS, Converted, Key, StateCodec, Writer, pack
from processhub.state_records import Family, Record
from processhub.state_shapes import alternatives, is_stored_by_fields
from processhub.state_unions import Union
from processhub.times import _encode_time


def _codec(cls: type, write_exact: Writer, read: Reader, converts: tuple[type, ...] = ()) -> StateCodec:
    """`converts`: instances of these classes are loaded as `cls` instead of being refused."""
    def write(value: Any) -> Any:
        if type(value) is cls:
            return write_exact(value)
        if value is None:
            return None
        if isinstance(value, converts):
            return Converted(write_exact(value), value, cls)
        raise _expected(cls.__name__, value)

    return StateCodec(write, _optional(read), (cls, *converts))


def _write_elements(write_element: Writer) -> Writer:
    if write_element is _unchanged:
        return list

    def write(value: Any) -> Any:
        forms: list[Any] = []
        try:
            forms.extend(map(write_element, value))
        except Misfit as misfit:
            raise misfit.inside(f'[{len(forms)}]')
        return forms

    return write


def _tuples_as_lists(value: Any) -> Any:
    return list(map(_tuples_as_lists, value)) if type(value) is tuple else value


def _unmerged(read: Reader, read_key: Reader, findings: Findings) -> Reader:
    """For a set or a dict. Refuses keys that differ only in fields which their class does not have."""
    def read_all(form: Any) -> Any:
        result = read(form)
        if len(result) < len(form) and not findings.is_trial and _by_label(form) is None:
            before = len(findings.unknown)
            for key in form:
                read_key(key)
            for owner, fields in list(findings.unknown.values())[before:]:
                raise Doubt(f'some stored {type(owner).__name__} keys or set elements differ only in unknown '
                            f'fields, such as {_quote(next(iter(fields)))}; the state is kept. Run the '
                            'version that has these fields, or name them in ph_dropped to merge the keys')
        return result

    return read_all


def _set(cls: type, element: StateCodec, is_unhinted: bool, findings: Findings) -> StateCodec:
    def read_element(form: Any) -> Any:
        value = element.read(form)
        try:
            hash(value)
        except TypeError:  # a list without a hint was a tuple
            return element.read(_hashable(form))
        return value

    return _codec(cls, _write_elements(_tuples_as_lists if is_unhinted else element.write),
                  _unmerged(_collection(cls, read_element), read_element, findings), (set, frozenset))


def _deque(element: StateCodec) -> StateCodec:
    write_items, read_items = _write_elements(element.write), _collection(deque, element.read)

    def write(value: Any) -> Any:
        items = write_items(value)
        return items if value.maxlen is None else {'maxlen': value.maxlen, 'items': items}

    def read(form: Any) -> Any:
        if isinstance(form, dict) and form.keys() == {'maxlen', 'items'}:
            return deque(read_items(form['items']), form['maxlen'])
        return read_items(form)

    return _codec(deque, write, read)


def _fixed_tuple(elements: list[StateCodec]) -> StateCodec:
    write = _tuple([one.write for one in elements])
    return _codec(tuple, lambda value: list(write(tuple(value))), _tuple([one.read for one in elements]),
                  (tuple,))


def _may_be_equal(keys: list[Any]) -> bool:
    """For the forms of distinct keys. In a union, the 0 of an enum is equal to False, and the instances of a
    dataclass with `eq=False` may have equal fields."""
    with contextlib.suppress(TypeError):  # a form is not flat
        if len({tuple(one.values() if type(one) is dict else one) for one in keys}) == len(keys):
            return False
    try:
        return len(set(map(_hashable, decode(pack(keys))))) < len(keys)
    except Misfit:  # packing the whole state will report it
        return True


def _dict(cls: type, key: StateCodec, item: StateCodec, findings: Findings) -> StateCodec:
    write_key, write_item, has_plain_keys = key.write, item.write, key is PLAIN
    is_plain = has_plain_keys and item is PLAIN

    def write(value: Any) -> Any:
        forms = {}
        for one, content in value.items():
            try:
                form = one if has_plain_keys else write_key(one)
                forms[form if has_plain_keys or type(form) in SCALARS else Key(form)] = write_item(content)
            except Misfit as misfit:
                raise misfit.inside(f'[{_quote(one)}]')
        if not has_plain_keys and (len(forms) < len(value)
                                   or _may_be_equal([one.form for one in forms if type(one) is Key])):
            findings.may_lose = True
        return forms

    def write_subclass(value: Any) -> Any:
        if other_attributes(value):
            findings.may_lose = True
        return dict(value.items()) if is_plain else write(value)

    return _codec(cls, write_subclass if cls is not dict else _unchanged if is_plain else write,
                  _unmerged(_mapping(cls, key.read, item.read), key.read, findings),
                  (dict,) if cls is dict else ())


def _typed_dict(fields: dict[str, StateCodec]) -> StateCodec:
    """Keys that are not in `fields` are kept, as plain values."""
    def convert(value: Any, direction: Callable[[StateCodec], Writer]) -> Any:
        entries = value if isinstance(value, dict) else _by_label(value)
        if entries is None:
            raise _expected('a dict', value)
        result = {}
        for name, item in entries.items():
            try:
                result[name] = direction(fields[name])(item) if name in fields else item
            except Misfit as misfit:
                raise misfit.inside(f'.{name}')
        return result

    return _codec(dict, lambda value: convert(value, lambda field: field.write),
                  lambda form: convert(form, lambda field: field.read), (dict,))


def _datetime() -> StateCodec:
    read_text = _converted(_unchanged, datetime.fromisoformat, datetime)

    def read(form: Any) -> Any:
        return read_text(form) if type(form) is str else _read_datetime(form)

    def write(value: Any) -> Any:
        form: int | str
        try:
            form = _encode_time(value)
        except (TypeError, OverflowError):  # it is naive, or outside the range of C++
            form = datetime.isoformat(value)
        if type(value) is not datetime and read(form) != value:
            raise Misfit(f'this {type(value).__name__} cannot be loaded as an equal datetime')
        return form

    return _codec(datetime, write, read, (datetime,))


def _enumeration(cls: type[enum.Enum]) -> StateCodec:
    read = _enum(cls)

    def write(member: Any) -> Any:
        value = member._value_
        if value is not None and type(value) in SCALARS and value == value:
            return value
        if read(member.name) is not member:
            raise Misfit(f"'{member.name}' is also the value of another member of {cls.__name__}")
        return member.name

    return _codec(cls, write, read)


def _array() -> StateCodec:
    numpy = sys.modules['numpy']

    def write(array: Any) -> Any:
        if array.dtype.kind not in 'biufcmMSU':
            raise Misfit(f'an array of dtype {array.dtype} cannot be stored')
        return {'dtype': array.dtype.str, 'shape': list(array.shape), 'data': array.tobytes()}

    def read(form: Any) -> Any:
        if not isinstance(form, dict):  # the field was a list
            return numpy.array(form)
        return numpy.frombuffer(form['data'], form['dtype']).reshape(form['shape']).copy()

    return _codec(numpy.ndarray, write, _converted(_unchanged, read, numpy.ndarray))


def _custom(cls: type, codec: Codec, inner: StateCodec) -> StateCodec:
    encode, decode = _converted(_unchanged, codec.encode, cls), _converted(_unchanged, codec.decode, cls)

    def write(value: Any) -> Any:
        if value is None:
            return None
        if not isinstance(value, cls):
            raise _expected(cls.__name__, value)
        encoded = encode(value)
        if encoded is None:
            raise Misfit(f'the codec of {cls.__name__} returned None')
        if type(value) is not cls and type(decode(encoded)) is not type(value):  # a Path is a PosixPath
            raise _expected(cls.__name__, value)
        return inner.write(encoded)

    return StateCodec(write, _optional(lambda form: decode(inner.read(form))), cls)


def _or_longer_list(codec: StateCodec, length: int) -> StateCodec:
    """Without an annotation, a list may replace a named tuple. Its further elements must not be lost."""
    def read(form: Any) -> Any:
        is_longer = type(form) is list and len(form) > length and _by_label(form) is None
        return form if is_longer else codec.read(form)

    return codec._replace(read=read)


class StateCodecs:
    """The compiled hints of one worker type. For one thread. Raises TypeError for an unsupported hint."""

    def __init__(self, findings: Findings) -> None:
        self._findings = findings
        self._records: dict[type, Record] = {}
        self._classes: dict[type, StateCodec] = {}
        self._readers = Readers()

    def of(self, hint: Any) -> StateCodec:
        if hint in SCALARS or hint is Any or hint is object:
            return PLAIN
        if isinstance(hint, typing.NewType):  # type: ignore[arg-type]
            return self.of(hint.__supertype__)
        cls, arguments = typing.get_origin(hint) or hint, typing.get_args(hint)
        if cls is typing.Literal and SCALARS.issuperset(map(type, arguments)):
            return PLAIN
        if cls in (typing.Union, UnionType, typing.Literal):
            return self._of_union(hint)
        if codec := codec_of(cls):
            return _custom(cls, codec, self.of(codec.hint))
        if cls is datetime:
            return _datetime()
        if is_array_hint(cls):
            return _array()
        if isinstance(cls, enum.EnumMeta):
            return _enumeration(typing.cast(type[enum.Enum], cls))
        if is_record(cls) or is_typed_dict(cls):
            return self._classes.get(cls) or self._of_class(cls)
        if cls in MAPPINGS:
            key, item = map(self.of, key_and_item(arguments))
            return _dict(MAPPINGS[cls], self._as_key(key), item, self._findings)
        if cls in (list, tuple, set, frozenset, deque, collections.abc.Sequence):
            return self._of_collection(cls, arguments)
        raise unsupported(hint)

    def of_initial(self, cls: Any) -> StateCodec:
        """For a state without an annotation, by the class of the constructor's state."""
        if is_named_tuple(cls):
            renamed_fields(cls)  # its TypeError must not pass for an unsupported hint
        try:
            if is_named_tuple(cls):
                return _or_longer_list(self.of(cls), len(cls._fields))
            return self.of(cls) if is_record(cls) else PLAIN
        except (TypeError, NameError) as error:
            if not is_named_tuple(cls):  # release 0.2 ignored the hints of a named tuple
                raise
            self._findings.warn(f'state has the type {cls.__name__}, but will be loaded as list: {error}')
            return PLAIN

    def _as_key(self, codec: StateCodec) -> StateCodec:
        """For a key of a dict or an element of a set. ConvertingCodecs overrides this."""
        return codec

    def _of_collection(self, cls: type, arguments: tuple[Any, ...]) -> StateCodec:
        if cls is tuple and arguments and arguments[-1] is not ...:
            return _fixed_tuple([self.of(one) for one in arguments])
        hint = arguments[0] if arguments else Any
        element = self.of(hint)
        if cls in (set, frozenset):
            return _set(cls, self._as_key(element), hint in (Any, object), self._findings)
        if cls is deque:
            return _deque(element)
        write = _write_elements(element.write)
        if cls is tuple:
            return _codec(tuple, write, _collection(tuple, element.read), (tuple,))
        return _codec(list, _unchanged if element is PLAIN else write, _collection(list, element.read),
                      (list,) if cls is list else (list, tuple))

    def _of_union(self, hint: Any) -> StateCodec:
        hints = [one for one in dict.fromkeys(alternatives(hint)) if one is not NoneType]
        codecs = [self.of(one) for one in hints]
        if all(one is PLAIN for one in codecs):
            return PLAIN
        if len(codecs) == 1:
            return codecs[0]
        classes = [one for one in hints if is_stored_by_fields(one)]
        return Union(hints, codecs, self._readers, Family(classes, self._record), self._findings).codec()

    def _of_class(self, cls: type) -> StateCodec:
        if is_typed_dict(cls):
            fields: dict[str, StateCodec] = {}
            self._classes[cls] = codec = _typed_dict(fields)  # before its fields, which may contain it
            fields.update(self._of_fields(fields_of(cls)[0]))
            return codec
        family = Family([cls], self._record)
        self._classes[cls] = codec = family.codec(self._record(cls))
        return codec

    def _record(self, cls: type) -> Record:
        if cls not in self._records:
            self._records[cls] = record = Record(cls, self._findings)  # its fields may contain it
            record.set_fields(self._of_fields(record.hints))
        return self._records[cls]

    def _of_fields(self, hints: dict[str, Any]) -> dict[str, StateCodec]:
        fields = {}
        for name, hint in hints.items():
            try:
                fields[name] = self.of(hint)
            except (TypeError, NameError) as error:
                self._records.clear()  # they may refer to an incomplete one
                self._classes.clear()
                raise TypeError(f"field '{name}': {error}") from None
        return fields
