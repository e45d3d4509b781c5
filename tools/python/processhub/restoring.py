"""Undoes changes to a worker's state in place, because suspended coroutines hold references into it."""

import dataclasses
from collections import deque
from typing import Any, Callable, Collection

from processhub.binding import is_named_tuple
from processhub.custom_types import is_array_class

_SCALARS = frozenset({int, float, str, bytes, bool, type(None)})


def _fields(value: Any) -> dict[str, Any]:
    return {field.name: getattr(value, field.name, None) for field in dataclasses.fields(value)}


def _attributes(value: Any) -> dict[str, Any]:
    """Of a dataclass: its fields, and the attributes that are not saved."""
    return {**getattr(value, '__dict__', {}), **_fields(value)}


def _have_equal_fields(one: Any, other: Any) -> bool:
    try:
        return _fields(one) == _fields(other)
    except ValueError:  # numpy compares arrays by element
        return False


def _fits_array(live: Any, wanted: Any) -> bool:
    return live.flags.writeable and (live.shape, live.dtype) == (wanted.shape, wanted.dtype)


def _refill(container: Any, content: Any) -> None:
    """A dict or set with the right keys is not cleared, because a coroutine may be iterating over it."""
    if isinstance(container, dict):
        if list(container) != list(content):
            container.clear()
        for key, value in content.items():  # Counter.update would add
            container[key] = value
    elif isinstance(container, list):
        container[:] = content
    elif isinstance(container, deque):
        if list(map(id, container)) != list(map(id, content)):
            container.clear()
            container.extend(content)
    elif is_array_class(type(container)):
        if _fits_array(container, content):
            container[...] = content
    elif isinstance(container, set):
        if container != content:
            container.clear()
            container.update(content)
    else:
        for name in _attributes(container).keys() - content.keys():
            object.__delattr__(container, name)
        for name, value in content.items():
            object.__setattr__(container, name, value)  # the dataclass may be frozen


class Snapshot:
    """Shallow copies of all containers of a state, taken before a transaction. The stored state has only
    values, so it cannot tell where an object belongs that the transaction has removed or moved."""

    def __init__(self, state: Any) -> None:
        self._state = state
        self._copies: dict[int, tuple[Any, Any]] = {}
        unvisited = [state]
        while unvisited:
            value = unvisited.pop()
            if type(value) not in _SCALARS and id(value) not in self._copies:
                unvisited += self._copy(value)

    def _copy(self, value: Any) -> Collection[Any]:
        """Returns the elements of the value."""
        if isinstance(value, (list, set, deque)):
            self._copies[id(value)] = value, value.copy()
            return value
        if is_array_class(type(value)):
            self._copies[id(value)] = value, value.copy()
            return ()
        if isinstance(value, dict) or dataclasses.is_dataclass(value):
            content = dict(value) if isinstance(value, dict) else _attributes(value)
            self._copies[id(value)] = value, content
            return content.values()
        return value if isinstance(value, tuple) else ()

    def roll_back(self) -> Any:
        """Returns the state."""
        for container, content in self._copies.values():
            _refill(container, content)
        return self._state


def assign(live: Any, wanted: Any, reused: set[int], results: dict[int, Any] | None = None) -> Any:
    """Returns a value equal to `wanted`, which reuses the containers of `live` by key, index and field.
    `reused` collects their ids: a container that is in two places can take only one value. `results` gets
    what stands for each part of `wanted`, by the part's id."""
    if type(live) in _SCALARS or id(live) in reused:
        return wanted
    reused.add(id(live))
    results = {} if results is None else results
    results[id(wanted)] = _assign_parts(live, wanted, lambda old, new: assign(old, new, reused, results))
    return results[id(wanted)]


def _assign_parts(live: Any, wanted: Any, assign_part: Callable[[Any, Any], Any]) -> Any:
    def elements() -> list[Any]:
        return [*map(assign_part, live, wanted), *list(wanted)[len(live):]]

    content: Any
    if isinstance(live, dict) and isinstance(wanted, dict):
        content = {key: assign_part(live.get(key), value) for key, value in wanted.items()}
    elif isinstance(live, (list, tuple)) and isinstance(wanted, (list, tuple)):
        content = elements()
        if isinstance(live, tuple) or isinstance(wanted, tuple):
            cls: Any = type(wanted)
            return cls._make(content) if is_named_tuple(cls) else cls(content)
    elif isinstance(live, deque) and isinstance(wanted, deque) and live.maxlen == wanted.maxlen:
        content = elements()
    elif type(live) is type(wanted) and is_array_class(type(live)) and _fits_array(live, wanted):
        content = wanted
    elif isinstance(live, set) and isinstance(wanted, set):
        content = wanted
    elif type(live) is type(wanted) and dataclasses.is_dataclass(live):
        if live.__dataclass_params__.frozen:  # it may be a shared constant
            return live if _have_equal_fields(live, wanted) else wanted
        fields = _fields(live)
        if unsaved := sorted(_attributes(live).keys() - fields.keys()):
            raise ValueError(f'{type(live).__name__}.{unsaved[0]} is not saved, so the worker is recreated')
        content = {name: assign_part(fields[name], value) for name, value in _fields(wanted).items()}
    else:
        return wanted
    _refill(live, content)
    return live
