"""Compares a state with what it is loaded as. A type may change, but no content may be lost."""

import dataclasses
import enum
import functools
import re
from collections import deque
from datetime import datetime, timedelta
from typing import Any, Collection, Iterator

from processhub.binding import Misfit, _by_label, _quote, is_named_tuple
from processhub.custom_types import codec_of, is_array_class
from processhub.encoding import TEXT_ERRORS, _field_names, decode
from processhub.state_attributes import other_attributes
from processhub.state_declarations import renamed_fields
from processhub.state_forms import SCALARS, packers
from processhub.times import EPOCH

SETS = set, frozenset
SEQUENCES = list, tuple, deque
CONTAINERS = dict, *SEQUENCES, *SETS
_LEAVES = str, bytes, bytearray, int, float, datetime
_MISSING = object()
_HEAP_TYPE, _IMMUTABLE_TYPE = 1 << 9, 1 << 8  # of `type.__flags__`
_BEYOND_MICROSECONDS = re.compile(r'[.,]\d{6}\d*[1-9]')


class Loss(Misfit):
    """Content that a load would not return."""


def type_changes(state: Any, loaded: Any) -> dict[Any, str]:
    """A text for each field and pair of types, so their number does not grow with the state. Raises Loss."""
    comparison = _Comparison()
    comparison.compare(state, loaded, None)
    return comparison.changes


class _Comparison:
    """One walk through a state. A `field` is the nearest one above a value, as its class and name."""

    def __init__(self) -> None:
        self.changes: dict[Any, str] = {}
        self._keys: list[Any] = []  # the path
        self._seen: dict[tuple[int, int], Any] = {}  # an attribute may refer to an object above it

    def compare(self, value: Any, loaded: Any, field: Any) -> None:
        cls: type = type(value)
        if cls is not type(loaded) and (field, cls, type(loaded)) not in self.changes:
            self.changes[field, cls, type(loaded)] = (f'{self._path()} has the type {cls.__name__}, but will '
                                                      f'be loaded as {type(loaded).__name__}')
        if value is loaded or _are_equal_flat_records(value, loaded) or (id(value), id(loaded)) in self._seen:
            return
        if loaded is _MISSING:
            raise self._changed(value, None)
        if cls not in SCALARS and (codec := codec_of(cls)):
            if cls is not type(loaded):
                self._compare_quietly(codec.encode(value), loaded)
            elif not _is_equal(value, loaded):  # the class may lack __eq__
                self._compare_quietly(codec.encode(value), codec.encode(loaded))
        elif isinstance(value, enum.Enum) or isinstance(loaded, enum.Enum):
            self._compare_members(value, loaded)
        elif isinstance(value, (*CONTAINERS, *_LEAVES)) or _is_transparent(cls):
            self._compare_object(value, loaded, field)
        elif not _is_equal(value, loaded):
            raise self._changed(value, loaded)

    def _compare_members(self, value: Any, loaded: Any) -> None:
        """At least one is the member of an enum."""
        if type(value) is type(loaded):
            if value != loaded:
                raise self._changed(value, loaded)
        elif isinstance(value, enum.Enum):
            self._compare_quietly(decode(packers.unhinted(value)), loaded)
        elif isinstance(value, str) and type(loaded).__members__.get(value) is loaded:
            self._compare_attributes(value, loaded)
        else:
            self._compare_quietly(value, loaded.value)

    def _compare_object(self, value: Any, loaded: Any, field: Any) -> None:
        if isinstance(value, _LEAVES):
            if not _is_equal(value, loaded):
                raise self._changed(value, loaded)
        elif isinstance(value, CONTAINERS):
            self._compare_container(value, loaded, field)
        elif not dataclasses.is_dataclass(value) and type(value) is not type(loaded):
            raise self._changed(value, loaded)
        if type(value) in SCALARS or type(value) in CONTAINERS:
            return
        self._seen[id(value), id(loaded)] = value, loaded
        try:
            if dataclasses.is_dataclass(value):
                self._compare_named(_fields(value), type(value), loaded, field)
            self._compare_attributes(value, loaded)
        except Loss:
            del self._seen[id(value), id(loaded)]
            raise

    def _compare_container(self, value: Any, loaded: Any, field: Any) -> None:
        is_record = _names(loaded) is not None
        if dataclasses.is_dataclass(value) and is_record:  # it derives from a container
            try:
                self._compare_quietly(_contents(value), _contents(loaded))
            except Loss:
                raise self._lost(f'the elements of a {type(value).__name__} would be lost, because only its '
                                 'fields are saved; keep them in a field') from None
        elif isinstance(value, dict) and is_record:
            self._compare_named(dict(_items(value)), None, loaded, field)
        elif isinstance(value, dict) and isinstance(loaded, dict):
            self._compare_dicts(value, loaded, field)
        elif (is_record or isinstance(loaded, dict)) and (labelled := _by_label(value)) is not None:
            self._compare_named(labelled, None, loaded, field)
        elif not isinstance(value, dict) and (is_record or isinstance(loaded, (*SEQUENCES, *SETS))):
            self._compare_elements(value, loaded, field)
        else:
            raise self._changed(value, loaded)

    def _compare_dicts(self, value: dict[Any, Any], loaded: dict[Any, Any], field: Any) -> None:
        """A load may convert the keys, but keeps their order. A constructor may use another order."""
        items, keys = _items(value), {key: key for key in loaded}
        self._check_count(len(items), loaded, 'keys')
        has_same_keys = all(key in keys for key, _ in items)
        for (key, item), in_order in zip(items, keys):
            other = keys[key] if has_same_keys else in_order
            self._compare_part(key, key, other, field)
            self._compare_part(key, item, loaded[other], field)

    def _compare_elements(self, value: Any, loaded: Any, field: Any) -> None:
        elements, names = _elements(value), _names(loaded)
        if names is None:
            self._check_count(len(elements), loaded, 'elements')
        others = list(loaded) if names is None else list(_fields(loaded).values())
        if len(elements) > len(others):
            raise self._lost(f'{type(loaded).__name__} has only {len(others)} fields for its '
                             f'{len(elements)} elements; fix the hint')
        if isinstance(value, SETS) or isinstance(loaded, SETS):
            return self._compare_unordered(elements, others, field)
        own_names = _names(value)
        for at, (element, other) in enumerate(zip(elements, others)):
            if own_names and names and own_names[at] in names:  # it is stored by position
                other = getattr(loaded, own_names[at])
            name = own_names[at] if own_names else at
            self._compare_part(name, element, other, (type(value), name) if own_names else field)

    def _compare_unordered(self, elements: list[Any], others: list[Any], field: Any) -> None:
        if SCALARS.issuperset(map(type, elements + others)) and set(elements) == set(others):
            return
        candidates = deque(sorted(others, key=_sort_key))  # so that the first one usually matches
        for at, element in sorted(enumerate(elements), key=lambda pair: _sort_key(pair[1])):
            losses = []
            for index, other in enumerate(candidates):
                changes = dict(self.changes)
                try:
                    self._compare_part(at, element, other, field)
                except Loss as loss:
                    self.changes = changes
                    losses.append(loss)
                else:
                    del candidates[index]
                    break
            else:
                raise losses[0]

    def _compare_named(self, parts: dict[Any, Any], cls: type | None, loaded: Any, field: Any) -> None:
        others = loaded if isinstance(loaded, dict) and _names(loaded) is None else _fields(loaded)
        if others is not loaded:
            renamed = renamed_fields(loaded.__class__)
            others.update({former: others[present] for former, present in renamed.items()})
        for name, part in parts.items():
            if name not in others:
                raise self._lost(f'would be lost, because it is loaded into a {type(loaded).__name__}, which '
                                 'has no such field; add the field, or fix the hint', name)
            self._compare_part(name, part, others[name], (cls, name) if cls else field)

    def _compare_attributes(self, value: Any, loaded: Any) -> None:
        """A constructor may have set them again."""
        for name, attribute in other_attributes(value).items():
            try:
                self._compare_quietly(attribute, getattr(loaded, name, _MISSING))
            except Loss:
                cls = type(value).__name__
                cure = 'annotate it as a field' if dataclasses.is_dataclass(value) else 'use a dataclass'
                raise self._lost(f'is not a field of {cls}, so a load would not restore its value; {cure}, '
                                 f'or list it in {cls}.ph_omitted', name) from None

    def _compare_part(self, key: Any, value: Any, loaded: Any, field: Any) -> None:
        if type(value) is type(loaded) and type(value) in SCALARS and value == loaded:
            return
        self._keys.append(key)
        try:
            self.compare(value, loaded, field)
        finally:
            self._keys.pop()

    def _compare_quietly(self, value: Any, loaded: Any) -> None:
        """For what stands for a value, or is not stored. Its types do not matter."""
        changes, self.changes = self.changes, {}
        try:
            self.compare(value, loaded, None)
        finally:
            self.changes = changes

    def _check_count(self, count: int, loaded: Collection[Any], what: str) -> None:
        if count != len(loaded):
            raise self._lost(f'has {count} {what}, but would be loaded as a {type(loaded).__name__} with '
                             f'{len(loaded)}; remove the duplicates, or fix the hint')

    def _changed(self, value: Any, loaded: Any) -> Misfit:
        return self._lost(f'{_quote(value)} would be loaded as {_quote(loaded)}; convert it, or fix the hint')

    def _lost(self, why: str, *keys: Any) -> Misfit:
        return Loss(why).inside(self._path(*keys))

    def _path(self, *keys: Any) -> str:
        return ''.join(f'.{key}' if type(key) is str and key.isidentifier() else f'[{_quote(key)}]'
                       for key in (*self._keys, *keys))


def _are_equal_flat_records(value: Any, loaded: Any) -> bool:
    """A shortcut for most of the objects in a large state."""
    cls: type = type(value)
    if cls is not type(loaded) or not _has_only_dict(cls):
        return False
    own, other = vars(value), vars(loaded)
    return SCALARS.issuperset(map(type, (*own.values(), *other.values()))) and own == other


@functools.cache
def _has_only_dict(cls: type) -> bool:
    return (dataclasses.is_dataclass(cls) and not issubclass(cls, (*CONTAINERS, *_LEAVES))
            and not any('__slots__' in vars(base) for base in cls.__mro__))


def _names(value: Any) -> tuple[str, ...] | None:
    return value._fields if is_named_tuple(type(value)) else _field_names(value.__class__)


def _fields(value: Any) -> dict[str, Any]:
    return {name: getattr(value, name, _MISSING) for name in _names(value) or ()}


def _contents(value: Any) -> list[Any]:
    if isinstance(value, dict):
        return _items(value)
    return _elements(value) if isinstance(value, CONTAINERS) else []


def _items(value: dict[Any, Any]) -> list[tuple[Any, Any]]:
    """A subclass may show fewer than it holds."""
    shown = list(value.items())
    return shown if len(shown) >= dict.__len__(value) else list(dict.items(value))


def _elements(value: Any) -> list[Any]:
    """A subclass may show fewer than it holds."""
    base: Any = next(one for one in CONTAINERS if isinstance(value, one))
    return list(base.__iter__(value))


def _is_transparent(cls: type) -> bool:
    """Whether the attributes of an instance are all of its content, and the way to compare it."""
    is_python = all(base.__flags__ & (_HEAP_TYPE | _IMMUTABLE_TYPE) == _HEAP_TYPE
                    and (base.__dictoffset__ or '__slots__' in vars(base)) for base in cls.__mro__[:-1])
    has_no_eq = getattr(cls, '__eq__') is object.__eq__
    return dataclasses.is_dataclass(cls) or cls is not object and is_python and has_no_eq


def _is_equal(value: Any, loaded: Any) -> bool:
    """For values without parts."""
    if isinstance(value, datetime) or isinstance(loaded, datetime):
        return _is_same_time(value, loaded)
    if isinstance(value, str) and isinstance(loaded, str):  # escaped bytes may be loaded as a character
        return str.__eq__(value, loaded) or (value.encode(errors=TEXT_ERRORS)
                                             == loaded.encode(errors=TEXT_ERRORS))
    if is_array_class(type(value)) and is_array_class(type(loaded)):
        return (value.dtype, value.shape, value.tobytes()) == (loaded.dtype, loaded.shape, loaded.tobytes())
    base: Any = next((one for one in (int, float, bytes) if isinstance(value, one)), None)
    if base:  # a subclass may have its own __eq__
        value = base.__getnewargs__(value)[0]
    try:
        return bool(value == loaded or value != value and loaded != loaded)
    except (TypeError, ValueError):  # such as of a table that is compared by element
        return False


def _is_same_time(value: Any, loaded: Any) -> bool:
    if isinstance(value, str):
        try:
            return not _BEYOND_MICROSECONDS.search(value) and datetime.fromisoformat(value) == loaded
        except ValueError:
            return False
    times = [one if not isinstance(one, int) or one % 1000 else EPOCH + timedelta(microseconds=one // 1000)
             for one in (value, loaded)]
    try:
        return not times[0] - times[1]  # `==` is false across time zones in an hour that is repeated
    except TypeError:
        return False


def _leaves(value: Any) -> Iterator[str]:
    if isinstance(value, enum.Enum):
        yield from _leaves(value.value)
    elif isinstance(value, SETS):
        yield from sorted(leaf for one in value for leaf in _leaves(one))
    elif isinstance(value, CONTAINERS) or dataclasses.is_dataclass(value):
        parts = value if isinstance(value, CONTAINERS) else _fields(value)
        for one in parts.values() if isinstance(parts, dict) else parts:
            yield from _leaves(one)
    elif isinstance(value, datetime) and value.utcoffset() is not None:
        yield str((value - EPOCH) // timedelta(microseconds=1) * 1000)
    else:
        yield str(value)


def _sort_key(value: Any) -> list[str]:
    return list(_leaves(value))
