"""Keeps the stored fields that a class does not have, so that a state survives a visit to an older version.

An object that was loaded writes its own unknown fields, wherever it is now (state_records.py). This module
passes them on to an object that has replaced it, as `dataclasses.replace` does: in the same field, under the
same key, or in a list with the same `id`, or at the same index with the same text as its first field. A
position alone is no evidence.
"""

import collections
from typing import Any, Callable

from processhub.binding import _by_label
from processhub.state_forms import TAG, tagged


def complete(full: Any, known: Any, now: Any, is_root: bool = False) -> Any:
    """Adds to `now` what `full` has beyond `known`. These two are forms of the same earlier value, in the
    same order, with and without its unknown fields."""
    if type(now) is not type(known) or not isinstance(now, (dict, list)) or full == known:
        return now
    if not is_root and _id_of(known) not in (None, 0, _id_of(now)):
        return now
    if isinstance(now, dict):
        return _complete_map(full, known, now)
    known_fields, fields = _by_label(known), _by_label(now)
    if known_fields is None and fields is None:
        origins = _origins(known, now)
        return [complete(full[origins[at]], known[origins[at]], item) if at in origins else item
                for at, item in enumerate(now)]
    if known_fields is None or fields is None or TAG not in fields:
        return now
    fields = _complete_map(_by_label(full) or {}, known_fields, fields)
    return tagged(fields.pop(TAG), fields)


def _complete_map(full: dict[Any, Any], known: dict[Any, Any], now: dict[Any, Any]) -> dict[Any, Any]:
    if now.get(TAG) != known.get(TAG):  # another alternative of a union
        return now
    full_keys = list(full)  # a key may have unknown fields too
    earlier = {name: (key, full_key) for key, full_key in zip(known, full_keys) for name in (key, full_key)}
    result = {}
    for name, item in now.items():
        if name in earlier:
            key, full_key = earlier[name]
            result[full_key] = complete(full[full_key], known[key], item)
        else:
            result[name] = item
    for key in full_keys[len(known):]:
        result.setdefault(key, full[key])
    return result


def _fields(form: Any) -> dict[Any, Any]:
    return form if isinstance(form, dict) else _by_label(form) or {}


def _id_of(form: Any) -> Any:
    """None if it has none."""
    value = _fields(form).get('id')
    return value if type(value) in (int, str, bytes) and value != '' else None


def _label_of(form: Any) -> Any:
    first = next((value for name, value in _fields(form).items() if name != TAG), None)
    return first if type(first) is str and first and 'id' not in _fields(form) else None


def _unique(forms: list[Any], key_of: Callable[[Any], Any]) -> dict[Any, int]:
    """The index of each element whose key no other has."""
    keys = list(map(key_of, forms))
    counts = collections.Counter(keys)
    return {key: at for at, key in enumerate(keys) if key is not None and counts[key] == 1}


def _origins(before: list[Any], now: list[Any]) -> dict[int, int]:
    """The earlier index of the elements that are recognized."""
    ids = _unique(now, _id_of)
    same_labels = _unique(before, _label_of).items() & _unique(now, _label_of).items()
    return ({ids[one]: at for one, at in _unique(before, _id_of).items() if one in ids}
            | {at: at for _, at in same_labels})
