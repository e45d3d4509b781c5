"""The request and the answer of `find`: docs/guide/views.md."""

import dataclasses
import json
from typing import Any, Generic, Mapping, TypeVar

from processhub.binding import Misfit
from processhub.errors import Error
from processhub.views import is_view_class, row_reader, row_value

V = TypeVar('V')
Filter = Mapping[str, Any] | None

FIND = 'ph.find'
MOST_ROWS = 1_000
AS_JSON, TYPED = 0, 1  # the forms of an answer


@dataclasses.dataclass(frozen=True)
class ViewRow(Generic[V]):
    """`view` is a dict unless `find` was given a dataclass, and None if the worker type has no view."""

    id: str
    view: V


@dataclasses.dataclass(frozen=True)
class ViewPage(Generic[V]):
    """`rows` are sorted by id. `next` is the `after` of the next page, or '' on the last page."""

    rows: list[ViewRow[V]]
    next: str


def find_unsupported() -> Error:
    return Error('refused', 'find needs a node newer than release 0.2')


def _filter_text(field: str, wanted: Any) -> str | None:
    """The node converts the text to the type of the field."""
    value = row_value(wanted)
    if value is None or isinstance(value, str):
        return value
    if isinstance(value, (int, float)):
        return json.dumps(value)
    raise TypeError(f"find: the field '{field}' can be compared with a scalar, not {type(wanted).__name__}")


class Query(Generic[V]):
    """One `find`: the call FIND to `id` with `body`."""

    def __init__(self, type_name: str, equal: Filter, after: str, limit: int, view: type[V] | None) -> None:
        if equal is not None and not isinstance(equal, Mapping):
            raise TypeError(f'find: equal is a dict of fields and values, not {type(equal).__name__}')
        if not all(isinstance(one, str) for one in (type_name, after, *(equal or ()))):
            raise TypeError('find: the type, `after` and the names of fields are strings')
        if view is not None and not is_view_class(view):
            raise TypeError(f'find: view is a dataclass, not {view!r}')
        if type(limit) is not int or not 1 <= limit <= MOST_ROWS:
            raise Error('invalid', f'find: the limit is 1 to {MOST_ROWS}, not {limit!r}')
        cls: Any = view
        self._read = row_reader(cls) if view else None
        conditions = [[field, _filter_text(field, wanted)] for field, wanted in (equal or {}).items()]
        self.id = f'the views of {type_name}'
        self.body = [type_name, conditions, after, limit, TYPED if view else AS_JSON]

    def page(self, answer: dict[str, Any]) -> ViewPage[V]:
        return ViewPage([ViewRow(row['id'], self._view(row)) for row in answer['rows']], answer['next'])

    def _view(self, row: dict[str, Any]) -> Any:
        try:
            return self._read(row.get('view')) if self._read else row.get('view')
        except Misfit as misfit:
            raise Error('invalid', f"find: the row of '{row['id']}' does not fit the view's type ({misfit}); "
                                   'after a change of the type, run `hubctl views rebuild`') from None
