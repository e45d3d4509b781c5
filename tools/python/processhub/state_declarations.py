"""Reads the attributes `ph_dropped`, `ph_omitted` and `ph_renamed` of a class in a state."""

import functools
from typing import Any

from processhub.binding import Misfit, fields_of


class Doubt(Misfit):
    """A stored value has two plausible readings, so no other reader may be tried instead."""


def _names(declared: Any) -> frozenset[str]:
    names = declared.split(',') if isinstance(declared, str) else declared
    return frozenset(name.strip() for name in names if name.strip())


def dropped_fields(cls: type) -> frozenset[str]:
    return _names(getattr(cls, 'ph_dropped', ()))


def omitted_attributes(cls: type) -> frozenset[str]:
    """Also those of its base classes."""
    return frozenset(name for base in cls.__mro__ for name in _names(vars(base).get('ph_omitted', ())))


@functools.cache
def renamed_fields(cls: type) -> dict[str, str]:
    """The present name by each former name. Raises TypeError for a mistake in the declaration."""
    renamed = getattr(cls, 'ph_renamed', {})
    if not isinstance(renamed, dict):
        raise TypeError(f"ph_renamed of {cls.__name__} must be a dict, such as {{'old': 'new'}}")
    for former, present in renamed.items():
        fields = fields_of(cls)[0]
        if former in fields or present not in fields:
            raise TypeError(f'ph_renamed of {cls.__name__} must map a name that is no longer a field to a '
                            f'field, not {former!r} to {present!r}')
    return renamed


def with_present_names(stored: dict[Any, Any], cls: type) -> dict[Any, Any]:
    """Applies `ph_renamed`. A field that is stored under two names has no certain value, unless `ph_dropped`
    discards one of them."""
    renamed = renamed_fields(cls)
    if renamed.keys().isdisjoint(stored):
        return stored
    origins: dict[Any, Any] = {}
    for name in stored:
        present = renamed.get(name, name)
        other = origins.setdefault(present, name)
        if other == name or name in dropped_fields(cls):
            continue
        if other not in dropped_fields(cls):
            raise Doubt(f"a stored {cls.__name__} has both '{other}' and '{name}', which ph_renamed makes "
                        'one field; it is kept. Name the one to discard in ph_dropped')
        origins[present] = name
    return {present: stored[name] for present, name in origins.items()}
