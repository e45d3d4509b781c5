"""Finds what an object holds besides the fields or elements that a state stores."""

import collections
import enum
import functools
from datetime import datetime
from types import MemberDescriptorType
from typing import Any

from processhub.encoding import _field_names
from processhub.state_declarations import omitted_attributes

# The classes that hold content outside attributes, each before its own bases.
BUILT_IN = (collections.Counter, collections.OrderedDict, dict, list, tuple, collections.deque, set,
            frozenset, str, bytes, bytearray, int, float, datetime)


@functools.cache
def accounted_names(cls: type) -> frozenset[str]:
    """The attributes that are saved as fields, or need not be saved."""
    cached = (name for base in cls.__mro__ for name, member in vars(base).items()
              if isinstance(member, functools.cached_property))
    return frozenset({*(_field_names(cls) or ()), *omitted_attributes(cls), *cached, '__orig_class__'})


@functools.cache
def other_slots(cls: type) -> tuple[str, ...]:
    return tuple(name for base in cls.__mro__ if '__slots__' in vars(base)
                 for name, member in vars(base).items()
                 if type(member) is MemberDescriptorType and name not in accounted_names(cls))


def other_attributes(value: Any) -> dict[str, Any]:
    """Those that are not saved, unless a constructor sets them again."""
    cls: type = type(value)
    found = {name: getattr(value, name) for name in other_slots(cls) if hasattr(value, name)}
    if cls.__dictoffset__:
        accounted = accounted_names(cls)
        found.update({name: item for name, item in vars(value).items() if name not in accounted})
    return found


@functools.cache
def _acts_as_base(cls: type) -> bool:
    """Otherwise it may hide elements, or its distinct instances may be loaded as equal keys."""
    base = next((one for one in BUILT_IN if issubclass(cls, one)), None)
    if base is None or issubclass(cls, enum.Enum):
        return False
    methods = '__eq__', '__iter__', '__len__', 'items'
    return all(getattr(cls, name, None) is getattr(base, name, None) for name in methods)


def is_whole_as_base(value: Any) -> bool:
    """For an instance of a subclass of a built-in type: whether that type certainly holds all its content."""
    cls: type = type(value)
    if not _acts_as_base(cls):
        return isinstance(value, enum.Enum)
    return not ((cls.__dictoffset__ and vars(value) or other_slots(cls)) and other_attributes(value))
