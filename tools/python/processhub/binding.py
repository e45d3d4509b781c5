"""Checks decoded values against type hints, and binds the fields of a message to parameters.

Hints are compiled once into readers. A reader returns the value as the hint describes it, or raises Misfit.
"""

import collections.abc
import contextlib
import dataclasses
import enum
import inspect
import sys
import typing
from datetime import datetime
from types import GenericAlias, NoneType, UnionType
from typing import Any, Callable

from processhub.custom_types import codec_of, element_class, is_array_hint, to_array
from processhub.encoding import TEXT_ERRORS, decode, reason_of
from processhub.times import to_datetime

LABEL = 'ph.fields'  # C++ appends {LABEL: [names]} to the structs in args, sent messages and reminders
LONGEST_QUOTE = 60

Reader = Callable[[Any], Any]

_COLLECTIONS = {list: list, set: set, frozenset: frozenset, collections.abc.Sequence: list,
                collections.deque: collections.deque}
MAPPINGS = {dict: dict, collections.abc.Mapping: dict, collections.Counter: collections.Counter,
            collections.OrderedDict: collections.OrderedDict}


class Misfit(ValueError):
    """A value does not fit its hint. `path` leads to the value, such as `.items[2].price`."""

    def __init__(self, why: str) -> None:
        super().__init__(why)
        self.why, self.path = why, ''

    def inside(self, step: str) -> 'Misfit':
        self.path = step + self.path
        return self

    def __str__(self) -> str:
        return f"field '{self.path.removeprefix('.')}': {self.why}" if self.path else self.why


class Ambiguous(Misfit):
    """No other alternative of an outer union may take the value instead."""


if sys.version_info >= (3, 14):
    # An annotation without quotes may name what is imported only for type checkers.
    from annotationlib import Format

    def signature_of(function: Callable[..., Any]) -> inspect.Signature:
        return inspect.signature(function, annotation_format=Format.FORWARDREF)

    def annotations_of(cls: type) -> dict[str, Any]:
        return inspect.get_annotations(cls, format=Format.FORWARDREF)
else:
    signature_of, annotations_of = inspect.signature, inspect.get_annotations


def hints_of(owner: Any) -> dict[str, Any]:
    """Like typing.get_type_hints, which in Python 3.10 does not resolve the string in `list['Item']`."""
    def resolve(hint: Any) -> Any:
        if isinstance(hint, str):
            return resolve(eval(hint, vars(inspect.getmodule(owner))))
        origin: Any = typing.get_origin(hint)
        if isinstance(hint, GenericAlias):
            return GenericAlias(origin, tuple(map(resolve, typing.get_args(hint))))
        if origin in (typing.Union, UnionType):
            return typing.Union[tuple(map(resolve, typing.get_args(hint)))]
        return hint

    return {name: resolve(hint) for name, hint in typing.get_type_hints(owner).items()}


def is_named_tuple(cls: Any) -> bool:
    return isinstance(cls, type) and issubclass(cls, tuple) and hasattr(cls, '_fields')


def is_typed_dict(cls: Any) -> bool:
    """Unlike typing.is_typeddict, this also recognizes those of typing_extensions."""
    return isinstance(cls, type) and issubclass(cls, dict) and hasattr(cls, '__required_keys__')


def is_record(cls: Any) -> bool:
    return isinstance(cls, type) and (dataclasses.is_dataclass(cls) or is_named_tuple(cls))


def fields_of(cls: Any) -> tuple[dict[str, Any], list[str]]:
    """The hints of a dataclass, NamedTuple or TypedDict by field, and the fields that must be given."""
    hints = hints_of(cls)
    if is_typed_dict(cls):
        return hints, [name for name in hints if name in cls.__required_keys__]
    if is_named_tuple(cls):
        return ({name: hints.get(name, Any) for name in cls._fields},
                [name for name in cls._fields if name not in cls._field_defaults])
    members = dataclasses.fields(cls)
    return ({one.name: hints[one.name] for one in members},
            [one.name for one in members if one.init and one.default is dataclasses.MISSING
             and one.default_factory is dataclasses.MISSING])


def key_and_item(arguments: tuple[Any, ...]) -> tuple[Any, ...]:
    """The hints inside a mapping. A Counter names only its key."""
    return (*arguments, Any, Any)[:2]


def unsupported(hint: Any) -> TypeError:
    return TypeError(f'{hint!r} is not a supported type; see processhub.register_codec and '
                     'docs/reference/python-types.md')


def _quote(value: Any) -> str:
    return repr(value)[:LONGEST_QUOTE]


def _expected(what: str, value: Any) -> Misfit:
    return Misfit(f'expected {what}, not {"None" if value is None else type(value).__name__}')


def _by_label(value: Any) -> dict[str, Any] | None:
    """The fields of a labelled C++ struct by name, or None for any other value."""
    if type(value) not in (list, tuple) or not value or not isinstance(value[-1], dict):
        return None
    names = value[-1].get(LABEL)
    if len(value[-1]) != 1 or not isinstance(names, (list, tuple)) or len(names) != len(value) - 1:
        return None
    if any(type(name) is not str for name in names):
        return None
    return dict(zip(names, value))


def _unchanged(value: Any) -> Any:
    return value


def _exactly(cls: type) -> Reader:
    def read(value: Any) -> Any:
        if type(value) is not cls:
            raise _expected('None' if cls is NoneType else cls.__name__, value)
        return value

    return read


def _read_int(value: Any) -> int:
    if type(value) is int or type(value) is float and value.is_integer():  # JSON may have 2.0 for 2
        return int(value)
    raise _expected('int', value)


def _read_float(value: Any) -> float:
    if type(value) in (float, int):
        return float(value)
    raise _expected('float', value)


def _read_bytes(value: Any) -> bytes:
    if type(value) is str:  # the Python client and ph::Bytes send bytes as msgpack strings
        return value.encode(errors=TEXT_ERRORS)
    if type(value) is not bytes:
        raise _expected('bytes', value)
    return value


def _read_datetime(value: Any) -> datetime:
    if type(value) is not int:
        raise _expected('nanoseconds since 1970', value)
    return to_datetime(value)


_SCALARS: dict[Any, Reader] = {int: _read_int, float: _read_float, bytes: _read_bytes, str: _exactly(str),
                               bool: _exactly(bool), NoneType: _exactly(NoneType)}


def _enum(cls: type[enum.Enum]) -> Reader:
    def read(value: Any) -> Any:
        try:
            return cls(value)
        except (ValueError, TypeError):
            if type(value) is str and value in cls.__members__:
                return cls[value]
            raise Misfit(f'{_quote(value)} is not a {cls.__name__}') from None

    return read


def _converted(read_form: Reader, convert: Callable[[Any], Any], cls: type) -> Reader:
    def read(value: Any) -> Any:
        form = read_form(value)
        try:
            return convert(form)
        except MemoryError:
            raise
        except Exception as error:  # such as decimal.InvalidOperation, or anything from a user's codec
            detail = error if isinstance(error, ValueError) else type(error).__name__
            raise Misfit(f'{_quote(value)} is not a valid {cls.__name__}: {detail}') from error

    return read


def _literal(allowed: tuple[Any, ...]) -> Reader:
    def read(value: Any) -> Any:
        if not any(type(value) is type(one) and value == one for one in allowed):
            raise Misfit(f'expected one of {", ".join(map(repr, allowed))}, not {_quote(value)}')
        return value

    return read


def _read_elements(value: Any, readers: collections.abc.Iterable[Reader]) -> list[Any]:
    elements: list[Any] = []
    try:
        for read, element in zip(readers, value):
            elements.append(read(element))
    except Misfit as misfit:
        raise misfit.inside(f'[{len(elements)}]')
    return elements


def _collection(cls: type, element: Reader) -> Reader:
    def read(value: Any) -> Any:
        if type(value) not in (list, tuple):
            raise _expected('a list', value)
        elements = value if element is _unchanged else _read_elements(value, [element] * len(value))
        try:
            return cls(elements)
        except TypeError as error:  # a set of lists
            raise Misfit(str(error)) from None

    return read


def _tuple(elements: list[Reader]) -> Reader:
    def read(value: Any) -> Any:
        if type(value) not in (list, tuple) or len(value) != len(elements):
            raise Misfit(f'expected a list of {len(elements)} elements')
        return tuple(_read_elements(value, elements))

    return read


def _mapping(cls: type, read_key: Reader, read_item: Reader) -> Reader:
    def read(value: Any) -> Any:
        entries = value if isinstance(value, dict) else _by_label(value)
        if entries is None:
            raise _expected('a dict', value)
        result = cls()
        for key, item in entries.items():
            try:
                result[read_key(key)] = read_item(item)
            except Misfit as misfit:
                raise misfit.inside(f'[{_quote(key)}]')
        return result

    return read


def _optional(present: Reader) -> Reader:
    return lambda value: None if value is None else present(value)


def _first_that_fits(hints: list[Any], readers: list[Reader]) -> Reader:
    exact = [hint for hint in hints if hint in _SCALARS]  # so that `float | int` leaves an int as it is
    names = ' or '.join(getattr(hint, '__name__', str(hint)) for hint in hints)

    def read(value: Any) -> Any:
        if type(value) in exact:
            return value
        for reader in readers:
            try:
                return reader(value)
            except Ambiguous:
                raise
            except Misfit:
                continue
        raise _expected(names, value)

    return read


def _named_classes(value: Any) -> list[type]:
    """Those of the records and enums in it, which a message does not carry."""
    if isinstance(value, enum.Enum) or is_record(type(value)):
        return [type(value)]
    if isinstance(value, dict):
        value = [*value, *value.values()]
    is_container = isinstance(value, (list, tuple, set, frozenset, collections.deque))
    return [cls for part in value for cls in _named_classes(part)] if is_container else []


def _distance(value: Any, result: Any) -> int:
    """How many fields the record has more or fewer than were sent."""
    if not is_record(type(result)):
        return 0
    fields = result if isinstance(result, tuple) else dataclasses.fields(result)
    return abs(len(fields) - len(_by_label(value) or value))


def _only_one_that_fits(first: Reader, readers: list[Reader]) -> Reader:
    """Refuses a value that two classes fit equally well, because the sender may have meant either."""
    def read(value: Any) -> Any:
        result = first(value)
        if not _named_classes(result):
            return result
        fits = {tuple(_named_classes(result)): result}
        for reader in readers:
            with contextlib.suppress(Misfit, TypeError):  # TypeError: the constructor needs an InitVar
                if classes := tuple(_named_classes(other := reader(value))):
                    fits.setdefault(classes, other)
        best, *others = sorted(fits.values(), key=lambda one: _distance(value, one))
        if others and _distance(value, others[0]) == _distance(value, best):
            names = ' and '.join(_named_classes(one)[0].__name__ for one in (best, others[0]))
            raise Ambiguous(f'the value fits both {names}; give each class a Literal field, or other values')
        return best

    return read


class Fields:
    """The parameters of a function or the fields of a class, to which maps and arrays are bound."""

    def __init__(self, readers: 'Readers', hints: dict[str, Any], required: list[str]) -> None:
        self._readers = {name: readers.of_field(name, hint) for name, hint in hints.items()}
        self._required = required
        self._names = tuple(hints)
        # A value that has exactly its field's scalar type needs no reader, which is the common case.
        self._scalars = {name: hint for name, hint in hints.items() if hint in _SCALARS}

    def bind_encoded(self, body: bytes) -> dict[str, Any]:
        try:
            value = decode(body)
        except (ValueError, TypeError) as error:
            raise Misfit(f'the body is not valid msgpack: {reason_of(error)}') from None
        try:
            return self.bind({} if value is None else value)
        except RecursionError:
            raise Misfit('the body is nested too deeply') from None

    def bind(self, value: Any) -> dict[str, Any]:
        """Returns keyword arguments. May reuse `value` for them."""
        if type(value) in (list, tuple):
            labelled = _by_label(value) if value and isinstance(value[-1], dict) else None
            value = dict(zip(self._names, value)) if labelled is None else self._known(labelled)
        elif not isinstance(value, dict):
            raise _expected('a map or a list of fields', value)
        scalars = self._scalars
        for name, item in value.items():
            if type(item) is not scalars.get(name):
                value = self._read(value)
                break
        if len(value) < len(self._names):
            for name in self._required:
                if name not in value:
                    raise Misfit('is missing').inside(f'.{name}')
        return value

    def _known(self, fields: dict[str, Any]) -> dict[str, Any]:
        return {name: item for name, item in fields.items() if name in self._readers}

    def _read(self, fields: dict[Any, Any]) -> dict[str, Any]:
        result = {}
        for name, item in fields.items():
            if name not in self._readers:
                known = f'are: {", ".join(self._names)}' if self._names else 'is none'
                raise Misfit(f'unknown field {_quote(name)}; there {known}')
            try:
                result[name] = self._readers[name](item)
            except Misfit as misfit:
                raise misfit.inside(f'.{name}')
        return result


class Readers:
    """Compiles hints. Raises TypeError for a hint that msgpack cannot carry."""

    def __init__(self) -> None:
        self._classes: dict[type, Reader] = {}

    def of_parameters(self, method: Callable[..., Any]) -> Fields:
        parameters = list(signature_of(method).parameters.values())[1:]
        for one in parameters:
            if one.kind not in (one.POSITIONAL_OR_KEYWORD, one.KEYWORD_ONLY):
                raise TypeError(f"the {one.kind.description} parameter '{one.name}' cannot be a field")
        hints = hints_of(method)
        return Fields(self, {one.name: hints.get(one.name, Any) for one in parameters},
                      [one.name for one in parameters if one.default is one.empty])

    def of_field(self, name: str, hint: Any) -> Reader:
        try:
            return self.of(hint)
        except TypeError as error:
            raise TypeError(f"field '{name}': {error}") from None

    def of(self, hint: Any) -> Reader:
        if hint in _SCALARS:
            return _SCALARS[hint]
        if hint is Any or hint is object:
            return _unchanged
        if isinstance(hint, typing.NewType):  # type: ignore[arg-type]
            return self.of(hint.__supertype__)
        reader = self._of_structure(typing.get_origin(hint) or hint, typing.get_args(hint))
        if reader is None:
            raise unsupported(hint)
        return reader

    def _of_structure(self, cls: Any, arguments: tuple[Any, ...]) -> Reader | None:
        if cls in (typing.Union, UnionType):
            return self._of_union(arguments)
        if cls is typing.Literal:
            return _literal(arguments)
        if codec := codec_of(cls):
            return _converted(self.of(codec.hint), codec.decode, cls)
        if is_array_hint(cls):
            element = element_class(arguments)
            return _converted(_unchanged, lambda value: to_array(value, element), cls)
        if cls is tuple and arguments and arguments[-1] is not ...:
            return _tuple([self.of(one) for one in arguments])
        if cls is tuple or cls in _COLLECTIONS:
            return _collection(_COLLECTIONS.get(cls, tuple), self.of(arguments[0] if arguments else Any))
        if cls in MAPPINGS:
            return _mapping(MAPPINGS[cls], *map(self.of, key_and_item(arguments)))
        if cls is datetime:
            return _read_datetime
        if isinstance(cls, enum.EnumMeta):
            return _enum(typing.cast(type[enum.Enum], cls))
        if is_record(cls) or is_typed_dict(cls):
            return self._classes.get(cls) or self._of_class(cls)
        return None

    def _of_union(self, arguments: tuple[Any, ...]) -> Reader:
        hints = [one for one in arguments if one is not NoneType]
        if len(hints) == 1:
            return _optional(self.of(hints[0]))
        reader = self._of_alternatives(hints, [self.of(one) for one in hints])
        return reader if len(hints) == len(arguments) else _optional(reader)

    def _of_alternatives(self, hints: list[Any], readers: list[Reader]) -> Reader:
        return _first_that_fits(hints, readers)

    def _of_class(self, cls: Any) -> Reader:
        members = dataclasses.fields(cls) if dataclasses.is_dataclass(cls) else ()
        assigned_later = [one.name for one in members if not one.init]

        def read(value: Any) -> Any:
            arguments = dict(fields.bind(value))
            later = {name: arguments.pop(name) for name in assigned_later if name in arguments}
            try:
                result = cls(**arguments)
            except ValueError as error:  # __post_init__ validates
                raise Misfit(str(error)) from error
            for name, item in later.items():
                object.__setattr__(result, name, item)  # the class may be frozen
            return result

        self._classes[cls] = read  # before its fields are compiled, because they may contain the class
        try:
            fields = Fields(self, *fields_of(cls))
        except Exception:
            self._classes.clear()  # other readers may refer to the incomplete one
            raise
        return read


class MessageReaders(Readers):
    """A message has no tags, unlike a state."""

    def _of_alternatives(self, hints: list[Any], readers: list[Reader]) -> Reader:
        first = super()._of_alternatives(hints, readers)
        others = [reader for hint, reader in zip(hints, readers) if hint not in _SCALARS]
        return _only_one_that_fits(first, others) if len(others) > 1 else first
