"""Saves and loads states as a host does, and compares values with their types."""

import collections
import dataclasses
import enum
from datetime import datetime
from unittest import mock

import numpy

import support  # noqa: F401
from processhub.state import State, StateType


class Keeper:
    """A worker and the encoding of its state. `hint` is the annotation of `state`, if there is one."""

    def __init__(self, hint=None, initial=None):
        self.state, self.type = initial, StateType('Keeper', hint)
        self.encoding = State(self.type, self)

    def save(self):
        return self.encoding.encode(self)

    def load(self, data):
        self.encoding.load(self, data)
        return self.state


def saved(hint, value):
    keeper = Keeper(hint)
    keeper.state = value
    return keeper.save()


def reloaded(hint, value):
    return Keeper(hint).load(saved(hint, value))


def leaves(value, is_loaded=False):
    """The content of a value, whatever its types. A loaded member of an enum may stand for its name."""
    parts, keys = [], []
    if isinstance(value, enum.Enum):
        parts = [value.value, value.name] if is_loaded else [value.value]
    elif isinstance(value, datetime):
        yield int(value.timestamp()) * 10**9 + value.microsecond * 1000
    elif isinstance(value, dict):
        yield 'container'
        parts, keys = [*value.values()], [*value]
    elif isinstance(value, (list, tuple, set, frozenset)):
        yield 'container'
        parts = [*value]
    elif dataclasses.is_dataclass(value):
        yield 'container'
        keys = [field.name for field in dataclasses.fields(value)]
    else:
        yield value
    yield from (('key', leaf) for key in keys for leaf in leaves(key, is_loaded))
    if not isinstance(value, enum.Enum):
        parts += getattr(value, '__dict__', {}).values()
    for part in parts:
        yield from leaves(part, is_loaded)


def lost_leaves(value, loaded):
    return collections.Counter(leaves(value)) - collections.Counter(leaves(loaded, is_loaded=True))


def loses_content(hint, value):
    """Whether it would, if the save did not compare it."""
    with mock.patch('processhub.state.type_changes', return_value={}):
        return bool(lost_leaves(value, reloaded(hint, value)))


def wrapper(hint: object) -> type:
    """The dataclass that replaces a state of this hint."""
    return dataclasses.make_dataclass('State', [('value', hint), ('visits', int, 0)],
                                      namespace={'ph_bare_value': 'value'})


def typed(value):
    """Equal for two values only if they are equal and have the same types at every depth."""
    if dataclasses.is_dataclass(value):
        content = tuple(typed(getattr(value, field.name)) for field in dataclasses.fields(value))
    elif isinstance(value, dict):
        content = tuple((typed(key), typed(item)) for key, item in value.items())
    elif isinstance(value, (set, frozenset)):
        content = frozenset(map(typed, value))
    elif isinstance(value, (list, tuple, collections.deque)):
        content = getattr(value, 'maxlen', None), tuple(map(typed, value))
    elif isinstance(value, numpy.ndarray):
        content = value.dtype.str, value.shape, value.tobytes(), value.flags.writeable
    elif isinstance(value, (float, numpy.floating)) or type(value).__name__ == 'Decimal':
        content = repr(value)  # NaN, -0.0 and trailing zeros
    else:
        content = value
    return type(value), content
