"""Writes and reads the dataclasses and named tuples of a state, as maps of their fields."""

import collections
import contextlib
import dataclasses
from functools import cached_property
from typing import Any, Callable, Iterator

from processhub.binding import Misfit, _by_label, _expected, _quote, fields_of, is_named_tuple, signature_of
from processhub.encoding import decode
from processhub.state_forms import PLAIN, TAG, StateCodec, pack, tagged
from processhub.state_versions import MARK, dropped_fields

# By the id of a loaded object: the object, which keeps the id in use, and the stored fields that its class
# does not have. Readers add entries, and writers append these fields.
UnknownFields = dict[int, tuple[Any, dict[Any, Any]]]


class Record:
    """The writer and reader of exactly one class."""

    def __init__(self, cls: Any, unknown: UnknownFields, warn: Callable[..., None]) -> None:
        self.cls, self._unknown, self._warn = cls, unknown, warn
        self.hints, self._required = fields_of(cls)
        self._names, self._are_fields = tuple(self.hints), frozenset(self.hints).issuperset
        self._is_tuple, self._has_post_init = is_named_tuple(cls), hasattr(cls, '__post_init__')
        self._members = () if self._is_tuple else dataclasses.fields(cls)
        self._parameters = {one.name for one in self._members if one.init}
        self.can_construct = self._is_tuple or _accepts(cls, self._parameters)
        # __post_init__ may set other attributes, and sets them again in a loaded object.
        self._checks_attributes = cls.__dictoffset__ and not (self._has_post_init and self.can_construct)
        self._has_reported_constructor = False
        self._skipped = dropped_fields(cls) | {TAG, MARK}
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
        if self._checks_attributes and not self._are_fields(value.__dict__):
            self._report_attributes(value.__dict__.keys() - form.keys())
        if self._unknown and id(value) in self._unknown:
            form.update(self._unknown[id(value)][1])
        return form

    def _report_attributes(self, names: set[str]) -> None:
        """Of attributes that are not fields. The constructor or a cached_property may provide them again."""
        lost = [one for one in names if not isinstance(getattr(self.cls, one, None), cached_property)]
        if not lost:
            return
        if not self.can_construct:
            raise Misfit(f'is not a field, and {self.cls.__name__} cannot be constructed from its fields '
                         'alone').inside(f'.{min(lost)}')
        self._checks_attributes = False
        self._warn(f'{self.cls.__name__}.{min(lost)} is not saved with the state, because it is not a field; '
                   'to save it, annotate it in the dataclass')

    def read(self, form: Any) -> Any:
        stored = form if isinstance(form, dict) else _by_label(form)
        if stored is None:
            if type(form) not in (list, tuple):
                raise _expected('a map or a list of fields', form)
            stored = dict(zip(self._names, form))
        for name in self._required:
            if name not in stored:
                raise Misfit('is missing').inside(f'.{name}')
        values = {name: stored[name] for name in self._names if name in stored}
        for name in self._hinted:
            if name in values:
                values[name] = self._read_field(name, values[name])
        if self._is_tuple:  # _make bypasses a __new__ that converts or validates
            result = self.cls._make(map({**self.cls._field_defaults, **values}.get, self._names))
        else:
            result = self._construct(values)
        if len(values) < len(stored):
            unknown = {key: stored[key] for key in stored if key not in values and key not in self._skipped}
            if unknown:
                self._unknown[id(result)] = result, unknown
                self._report_renaming(next(iter(unknown)), values)
        return result

    def _report_renaming(self, unknown: Any, values: dict[str, Any]) -> None:
        missing = [name for name in self._names if name not in values]
        if missing:
            self._warn(f"a stored {self.cls.__name__} has the unknown field {_quote(unknown)} and lacks "
                       f"'{missing[0]}', which starts from its default; if the field was renamed, keep both "
                       'and copy it in on_start, or else name it in ph_dropped', (self.cls, 'renamed'))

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
