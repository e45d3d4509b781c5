"""Writes and reads the dataclasses and named tuples of a state, as maps of their fields."""

import collections
import contextlib
import dataclasses
from typing import Any, Callable, Iterator

from processhub.binding import Misfit, _by_label, _expected, _quote, fields_of, is_named_tuple, signature_of
from processhub.encoding import decode
from processhub.state_attributes import BUILT_IN, accounted_names, other_slots
from processhub.state_declarations import (Doubt, dropped_fields, omitted_attributes, renamed_fields,
                                           with_present_names)
from processhub.state_findings import Findings
from processhub.state_forms import PLAIN, TAG, StateCodec, pack, tagged
from processhub.state_versions import MARK


class Record:
    """The writer and reader of exactly one class."""

    def __init__(self, cls: Any, findings: Findings) -> None:
        self.cls, self._findings, self._unknown, self._warn = cls, findings, findings.unknown, findings.warn
        self.hints, self._required = fields_of(cls)
        self._names, self._are_accounted = tuple(self.hints), accounted_names(cls).issuperset
        self._is_tuple, self._has_post_init = is_named_tuple(cls), hasattr(cls, '__post_init__')
        self._members = () if self._is_tuple else dataclasses.fields(cls)
        self._parameters = {one.name for one in self._members if one.init}
        self.can_construct = self._is_tuple or _accepts(cls, self._parameters)
        self._has_dict = bool(cls.__dictoffset__)
        self._has_other_storage = bool(other_slots(cls)) or not self._is_tuple and issubclass(cls, BUILT_IN)
        if both := omitted_attributes(cls) & self.hints.keys():
            raise TypeError(f"ph_omitted of {cls.__name__} lists the field '{min(both)}', but every field is "
                            'saved; remove its annotation')
        self._has_reported_constructor = False
        self._skipped = dropped_fields(cls) | {TAG, MARK}
        self._has_renamed = bool(renamed_fields(cls))
        self._hinted: dict[str, StateCodec] = {}
        self._writers: list[tuple[str, Callable[[Any], Any]]] = []

    def set_fields(self, fields: dict[str, StateCodec]) -> None:
        self._hinted = {name: codec for name, codec in fields.items() if codec is not PLAIN}
        self._writers = [(name, codec.write) for name, codec in self._hinted.items()]

    def write(self, value: Any) -> dict[str, Any]:
        form = {}
        try:
            for name in self._names:
                form[name] = getattr(value, name)
        except AttributeError:
            raise Misfit('is not set').inside(f'.{name}') from None
        try:
            for name, write in self._writers:
                form[name] = write(form[name])
        except Misfit as misfit:
            raise misfit.inside(f'.{name}')
        if self._has_dict and not self._are_accounted(value.__dict__) or self._has_other_storage:
            self._findings.may_lose = True
        if self._unknown and id(value) in self._unknown:
            form.update(self._unknown[id(value)][1])
        return form

    def read(self, form: Any) -> Any:
        stored = form if isinstance(form, dict) else _by_label(form)
        if stored is None:
            if type(form) not in (list, tuple):
                raise _expected('a map or a list of fields', form)
            stored = dict(zip(self._names, form))
        elif self._has_renamed:
            stored = with_present_names(stored, self.cls)
        values = {name: stored[name] for name in self._names if name in stored}
        unknown = {} if len(values) == len(stored) else {
            key: stored[key] for key in stored if key not in values and key not in self._skipped}
        if len(values) < len(self._names):
            self._check_missing([name for name in self._names if name not in values], unknown)
        for name in self._hinted:
            if name in values:
                values[name] = self._read_field(name, values[name])
        if self._is_tuple:  # _make bypasses a __new__ that converts or validates
            result = self.cls._make(map({**self.cls._field_defaults, **values}.get, self._names))
        else:
            result = self._construct(values)
        if unknown:
            self._unknown[id(result)] = result, unknown
        return result

    def _check_missing(self, missing: list[str], unknown: dict[Any, Any]) -> None:
        """A field without a default is no Doubt: the form may be meant for another reader."""
        for name in missing:
            if name in self._required:
                former = self._former_name(name, unknown)
                cure = f'; if it was renamed, declare ph_renamed = { {former: name}!r}' if former else ''
                raise Misfit(f'is missing{cure}').inside(f'.{name}')
        for name in missing:
            if former := self._former_name(name, unknown):
                raise Doubt(f"a stored {self.cls.__name__} has the unknown field {former!r} and lacks "
                            f"'{name}'; it is kept. If the field was renamed, declare ph_renamed = "
                            f'{ {former: name}!r}; if it was deleted, name {former!r} in ph_dropped')

    def _former_name(self, name: str, unknown: dict[Any, Any]) -> str | None:
        """An unknown field whose value fits this one."""
        if self._findings.is_trial:
            return None
        return next((key for key, form in unknown.items()
                     if type(key) is str and self._findings.fits(form, self.hints[name])), None)

    def _read_field(self, name: str, form: Any) -> Any:
        try:
            return self._hinted[name].read(form) if name in self._hinted else form
        except Misfit as misfit:
            raise misfit.inside(f'.{name}')

    def _construct(self, values: dict[str, Any]) -> Any:
        """The constructor runs, because it may set attributes that are not fields. But it is written for
        new objects, so it may neither reject nor change a stored one."""
        result = self.cls.__new__(self.cls)
        if not self._has_post_init:
            self._initialize(result, values)
            for name, value in values.items():
                if getattr(result, name, dataclasses.MISSING) is not value:
                    object.__setattr__(result, name, value)  # the class may be frozen
            return result
        before = {name: self._encode_field(name, value) for name, value in values.items()}
        self._initialize(result, values)
        for name, data in before.items():
            # A value with the same encoding stays: __post_init__ may turn a dict into a defaultdict.
            if data is not None and self._encode_field(name, getattr(result, name, Ellipsis)) != data:
                object.__setattr__(result, name, self._read_field(name, decode(data)))
        return result

    def _initialize(self, result: Any, values: dict[str, Any]) -> None:
        if self.can_construct:
            try:
                return result.__init__(**{name: values[name] for name in values if name in self._parameters})
            except MemoryError:
                raise
            except Exception as error:
                if not self._has_reported_constructor:
                    self._has_reported_constructor = True
                    self._warn(f'the constructor of {self.cls.__name__} raised {error!r} for a stored state; '
                               'the fields are loaded, but other attributes may be missing')
        for one in self._members:
            if one.name in values:
                object.__setattr__(result, one.name, values[one.name])
            elif one.default is not dataclasses.MISSING:
                object.__setattr__(result, one.name, one.default)
            elif one.default_factory is not dataclasses.MISSING:
                object.__setattr__(result, one.name, one.default_factory())

    def _encode_field(self, name: str, value: Any) -> bytes | None:
        with contextlib.suppress(Misfit):
            return pack(self._hinted.get(name, PLAIN).write(value))
        with contextlib.suppress(Misfit):
            return pack(value, unhinted=True)
        return None


def _accepts(cls: Any, parameters: set[str]) -> bool:
    """False for a class with a required InitVar, or with a constructor of its own that needs other values."""
    try:
        signature_of(cls.__init__).bind(cls, **dict.fromkeys(parameters))
    except TypeError:
        return False
    return True


def _with_subclasses(cls: type) -> Iterator[type]:
    yield cls
    # `slots=True` makes a second class, and the first stays in the list until it is collected.
    for one in {(one.__module__, one.__qualname__): one for one in cls.__subclasses__()}.values():
        yield from _with_subclasses(one)


class Family:
    """The classes that a hint allows, by the names with which they are tagged. Subclasses that are defined
    later are refused, because a new host would not find them."""

    def __init__(self, bases: list[type], record_of: Callable[[type], Record]) -> None:
        self.bases, self._record_of = bases, record_of
        classes = list(dict.fromkeys(one for base in bases for one in _with_subclasses(base)))
        counts = collections.Counter(one.__name__ for one in classes)
        self._by_name = {f'{one.__module__}.{one.__qualname__}': one for one in classes}
        self._by_name.update({one.__name__: one for one in classes if counts[one.__name__] == 1})
        self._names = {one: name for name, one in self._by_name.items()}

    def write_tagged(self, value: Any) -> list[Any]:
        name = self._names.get(type(value))
        if name is None:
            if isinstance(value, tuple(self.bases)):
                raise Misfit(f'the class {type(value).__name__} must be defined before the worker starts')
            raise _expected(' or '.join(one.__name__ for one in self.bases), value)
        return tagged(name, self._record(type(value)).write(value))

    def find(self, form: Any) -> Record | None:
        """None if the form has no tag."""
        name = (_by_label(form) or {}).get(TAG)
        if name is None:
            return None
        if name not in self._by_name:
            raise Misfit(f'the stored class {_quote(name)} is not one of: {", ".join(self._names.values())}')
        return self._record(self._by_name[name])

    def _record(self, cls: type) -> Record:
        try:
            return self._record_of(cls)
        except (TypeError, NameError) as error:  # a subclass is compiled when it is first used
            raise Misfit(f'{cls.__name__}: {error}') from None

    def codec(self, base: Record) -> StateCodec:
        """For a hint that names one class. Only its subclasses are tagged."""
        cls, write_base = base.cls, base.write

        def write(value: Any) -> Any:
            if type(value) is cls:
                return write_base(value)
            return None if value is None else self.write_tagged(value)

        return StateCodec(write, lambda form: None if form is None else (self.find(form) or base).read(form),
                          cls)
