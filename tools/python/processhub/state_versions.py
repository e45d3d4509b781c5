"""Fits a stored state to a class that has changed: `ph_bare_value` and `ph_dropped`, as in C++."""

from typing import Any, Callable

from processhub.binding import Misfit, _by_label, _quote, fields_of, is_record

DROPS_ALL = '*'


def dropped_fields(cls: type) -> frozenset[str]:
    return frozenset(name.strip() for name in getattr(cls, 'ph_dropped', '').split(',') if name.strip())


class RootClass:
    """The class of a whole state. Raises TypeError if its `ph_bare_value` names no field."""

    def __init__(self, cls: Any, warn: Callable[[str], None]) -> None:
        self._warn = warn
        self._cls = cls if is_record(cls) else None
        self._fields = tuple(fields_of(cls)[0]) if self._cls else ()
        self._bare_value = getattr(self._cls, 'ph_bare_value', None)
        self._dropped = dropped_fields(cls)
        if self._bare_value is not None and self._bare_value not in self._fields:
            raise TypeError(f'ph_bare_value of {cls.__name__} must be the name of a field')

    def fit(self, form: Any) -> Any:
        stored = form if isinstance(form, dict) else _by_label(form)
        if form is None or not self._fields:
            return form
        if self._bare_value is not None:
            if stored and self._bare_value in stored:
                return form
            if known := [name for name in self._fields if name in (stored or ())]:
                self._warn(f"a stored map is loaded into '{self._bare_value}' as a bare value, though "
                           f"'{known[0]}' is a field of its class")
            return {self._bare_value: form}
        if DROPS_ALL in self._dropped and not any(name in (stored or ()) for name in self._fields):
            return {}
        return form

    def check(self, form: Any, state: Any) -> None:
        """`state` is what the form was loaded as, or None if that has failed."""
        if not (self._cls and self._fields) or form is None or not isinstance(state, self._cls | None):
            return
        if isinstance(form, dict):
            strays = [key for key in form if key not in self._dropped]
            if not strays or any(name in form for name in self._fields):
                return
        elif _by_label(form) is not None:
            return
        elif state is not None and len(form) <= len(self._fields):
            if form and not isinstance(state, tuple):
                self._warn('the stored state is a list, whose elements are loaded into the fields in their '
                           'order; if the whole list belongs in one field, declare ph_bare_value')
            return
        found = _quote(strays[0]) if isinstance(form, dict) else 'a bare value'
        raise Misfit(f'the stored state has {found}, and none of the fields of {self._cls.__name__} '
                     f'({", ".join(self._fields)}); it is kept. To load it into a field, declare '
                     'ph_bare_value; to discard it, ph_dropped')
