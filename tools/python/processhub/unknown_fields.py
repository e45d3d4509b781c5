"""Keeps the stored fields that a class does not have, so that a state survives a visit to an older version.

The rules are those of core/api/newer_state.cpp. They compare decoded forms, and not objects, so a field also
survives `dataclasses.replace`.
"""

import collections
from typing import Any

from processhub.binding import _by_label
from processhub.state_forms import TAG, tagged


def complete(full: Any, known: Any, now: Any) -> Any:
    """Adds to `now` what `full` has beyond `known`. These two are forms of the same earlier value, in the
    same order, with and without its unknown fields."""
    if type(now) is not type(known) or not isinstance(now, (dict, list)) or full == known:
        return now
    if isinstance(now, dict):
        return _complete_map(full, known, now)
    known_fields, fields = _by_label(known), _by_label(now)
    if known_fields is None and fields is None:
        return [item if at is None else complete(full[at], known[at], item)
                for item, at in zip(now, _origins(known, now))]
    if known_fields is None or fields is None or TAG not in fields:
        return now
    fields = _complete_map(_by_label(full) or {}, known_fields, fields)
    return tagged(fields.pop(TAG), fields)


def _complete_map(full: dict[Any, Any], known: dict[Any, Any], now: dict[Any, Any]) -> dict[Any, Any]:
    if now.get(TAG) != known.get(TAG):  # another alternative of a union
        return now
    full_keys = list(full)  # a key may have unknown fields too
    earlier = dict(zip(known, full_keys))
    result = {}
    for key, item in now.items():
        if key in earlier:
            result[earlier[key]] = complete(full[earlier[key]], known[key], item)
        else:
            result[key] = item
    for key in full_keys[len(known):]:
        result.setdefault(key, full[key])
    return result


def _origins(before: list[Any], now: list[Any]) -> list[int | None]:
    """The earlier index of each element. An unchanged element is found wherever it is. A changed one is the
    element that was in its place, unless others were removed."""
    origins: list[int | None] = [at if at < len(before) and before[at] == item else None
                                 for at, item in enumerate(now)]
    unmatched = set(range(len(before))).difference(origins)
    by_content = collections.defaultdict(list)
    for at in sorted(unmatched, reverse=True):
        by_content[repr(before[at])].append(at)
    for at, item in enumerate(now):
        if origins[at] is None and (same := by_content.get(repr(item))):
            origins[at] = same.pop()
            unmatched.difference_update([origins[at]])
    if len(unmatched) > origins.count(None):
        return origins
    return [at if origin is None and at in unmatched else origin for at, origin in enumerate(origins)]
