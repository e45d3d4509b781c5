"""Generated hints and values: a state loads equal and with the same types, or its save warns or fails."""

import collections
import dataclasses
import enum
import functools
import itertools
import operator
import os
import tempfile
import typing
import unittest
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from uuid import UUID

import numpy
from hypothesis import HealthCheck, assume, configuration, given, settings
from hypothesis import strategies as st
from hypothesis.extra import numpy as numpy_st

from state_support import Keeper, saved, typed, wrapper
from processhub import register_codec
from processhub.encoding import decode
from processhub.state_forms import pack

CACHE = tempfile.TemporaryDirectory()  # Hypothesis would write its tables into the working directory
configuration.set_hypothesis_home_dir(CACHE.name)
SETTINGS = settings(max_examples=int(os.environ.get('PH_EXAMPLES', 200)), derandomize=True, database=None,
                    deadline=None, suppress_health_check=list(HealthCheck))
NUMBERS = itertools.count()


class Colour(enum.Enum):
    RED = 0
    BLUE = 'a'
    MIXED = 1, 2
    NONE = None


class Size(enum.IntEnum):
    SMALL = 0
    LARGE = 1


@dataclasses.dataclass(frozen=True)
class Weight:
    grams: int


class Parcel(Weight, enum.Enum):
    """Its members are dataclasses, but are stored as those of an enum."""

    LETTER = 20


class Kind(typing.NamedTuple):
    """A hint, and the values that fit it."""

    hint: typing.Any
    values: st.SearchStrategy


# Small values make the alternatives of a union collide.
INTEGERS = st.integers(0, 1) | st.integers(-2**63, 2**64 - 1)
TEXTS = st.sampled_from(['a', 'b', '1', 'RED', '2030-01-01', 'ph.type', 'ph.value', 'ph.fields', '\udcff'])
SCALARS = st.none() | st.booleans() | INTEGERS | st.floats(allow_nan=False) | TEXTS | st.binary(max_size=2)
PLAIN = st.recursive(SCALARS, lambda inner: st.lists(inner, max_size=2) | st.dictionaries(TEXTS, inner),
                     max_leaves=4)
ZONES = st.sampled_from([None, timezone.utc, timezone(timedelta(hours=2))])
HASHABLE_LEAVES = [
    Kind(int, INTEGERS), Kind(bool, st.booleans()), Kind(str, TEXTS), Kind(bytes, st.binary(max_size=2)),
    Kind(float, st.floats(allow_nan=False) | INTEGERS), Kind(type(None), st.none()),
    Kind(typing.Literal['a', Size.LARGE], st.sampled_from(['a', Size.LARGE])),
    Kind(typing.NewType('Name', str), TEXTS),
    Kind(Colour, st.sampled_from(Colour)), Kind(Size, st.sampled_from(Size)),
    Kind(Parcel, st.sampled_from(Parcel)),
    Kind(datetime, st.datetimes(timezones=ZONES)), Kind(date, st.dates()), Kind(UUID, st.uuids()),
    Kind(Decimal, st.decimals(allow_nan=False)), Kind(numpy.int8, st.integers(-128, 127).map(numpy.int8)),
    Kind(numpy.float32, st.floats(width=32, allow_nan=False).map(numpy.float32))]
ARRAYS = numpy_st.arrays(st.sampled_from(['?', 'u1', '>i4', 'f4', 'c8', 'M8[s]', 'S2']),
                         numpy_st.array_shapes(min_dims=0, min_side=0, max_side=2))
OTHER_LEAVES = [Kind(typing.Any, PLAIN), Kind(float, st.floats()), Kind(numpy.ndarray, ARRAYS),
                Kind(dict, st.dictionaries(SCALARS, PLAIN, max_size=2))]


def several(kind):
    return st.lists(kind.values, max_size=3)


def collection(cls, kind):
    return Kind(cls[kind.hint, ...] if cls is tuple else cls[kind.hint], several(kind).map(cls))


def bounded_deque(kind):
    return Kind(collections.deque[kind.hint], st.builds(collections.deque, several(kind), st.integers(0, 3)))


def mapping(cls, key, item):
    return Kind(cls[key.hint, item.hint], st.dictionaries(key.values, item.values, max_size=2).map(cls))


def fixed_tuple(kinds):
    return Kind(tuple[tuple(kind.hint for kind in kinds)], st.tuples(*(kind.values for kind in kinds)))


def union(kinds):
    return Kind(typing.Union[tuple(kind.hint for kind in kinds)], st.one_of([kind.values for kind in kinds]))


def fields(kinds):
    return [(name, kind.hint) for name, kind in zip('abc', kinds)]


def instances(cls, kinds):
    return st.tuples(*(kind.values for kind in kinds)).map(lambda values: cls(*values))


def named_tuple(kinds):
    cls = typing.NamedTuple(f'Tuple{next(NUMBERS)}', fields(kinds))
    return Kind(cls, instances(cls, kinds))


def typed_dict(kinds):
    return Kind(typing.TypedDict(f'Dict{next(NUMBERS)}', dict(fields(kinds))),
                st.fixed_dictionaries({name: kind.values for name, kind in zip('abc', kinds)}))


def dataclass(kinds, frozen, slots, has_post_init):
    """Its values include those of a subclass, which has the last field."""
    options = {'frozen': frozen, 'slots': slots}
    members = {'__post_init__': lambda self: None} if has_post_init else {}
    base = dataclasses.make_dataclass(f'Base{next(NUMBERS)}', fields(kinds)[:-1], namespace=members,
                                      **options)
    derived = dataclasses.make_dataclass(f'Derived{next(NUMBERS)}', fields(kinds)[-1:], bases=(base,),
                                         **options)
    return Kind(base, instances(base, kinds[:-1]) | instances(derived, kinds))


def with_codec(kind: Kind, declared: dict[str, str]) -> Kind:
    """A dataclass that is stored as the value of its field."""
    cls = dataclasses.make_dataclass(f'Coded{next(NUMBERS)}', fields([kind]), frozen=True, namespace=declared)
    register_codec(cls, encode=lambda value: value.a, decode=cls, hint=kind.hint)
    return Kind(cls, kind.values.filter(lambda value: value is not None).map(cls))


def declaring(kinds: list[Kind], declared: dict[str, str]) -> Kind:
    cls = dataclasses.make_dataclass(f'Root{next(NUMBERS)}', fields(kinds), namespace=declared)
    return Kind(cls, instances(cls, kinds))


def composites(inner, frozen):
    some = st.lists(inner, min_size=1, max_size=3)
    return st.one_of(st.lists(inner, min_size=2, max_size=3).map(union),
                     st.builds(dataclass, some, frozen, st.booleans(), st.booleans()),
                     some.map(fixed_tuple), some.map(named_tuple),
                     st.builds(collection, st.just(tuple), inner))


HASHABLE = st.recursive(st.sampled_from(HASHABLE_LEAVES), max_leaves=3, extend=lambda inner: (
    composites(inner, st.just(True)) | st.builds(collection, st.just(frozenset), inner)))
KINDS = st.recursive(
    st.sampled_from(HASHABLE_LEAVES + OTHER_LEAVES) | st.builds(collection, st.just(set), HASHABLE),
    lambda inner: st.one_of(
        composites(inner, st.booleans()), st.lists(inner, min_size=1, max_size=3).map(typed_dict),
        st.builds(collection, st.sampled_from([list, collections.deque]), inner), inner.map(bounded_deque),
        st.builds(mapping, st.sampled_from([dict, collections.OrderedDict]), HASHABLE, inner)),
    max_leaves=5)
UNIONS = st.lists(KINDS, min_size=2, max_size=4).map(union)
DECLARATIONS = st.sampled_from([{}, {'ph_bare_value': 'a'}, {'ph_dropped': '*'}])
ROOTS = st.one_of(KINDS, UNIONS, st.builds(with_codec, KINDS, DECLARATIONS),
                  st.builds(declaring, st.lists(KINDS, min_size=1, max_size=3), DECLARATIONS))
FIELD_NAMES = Kind(str, st.sampled_from(['value', 'visits', 'a']))
BARE_VALUES = KINDS | st.builds(mapping, st.just(dict), st.just(FIELD_NAMES), KINDS)
# The class of each level of a nested dict. Only the last level can count.
DICT_LEVELS = st.builds(
    lambda outer, last: [*outer, last],
    st.lists(st.sampled_from([dict, collections.OrderedDict, collections.defaultdict]), max_size=3),
    st.sampled_from([dict, collections.Counter, collections.defaultdict]))
DICT_KEYS = 'ab'


def initial_dict(levels):
    """As a constructor builds it: a level without a factory has all of its inner dicts from the start."""
    cls, *inner = levels
    if cls is collections.defaultdict:
        return cls((lambda: initial_dict(inner)) if inner else int)
    return cls({key: initial_dict(inner) for key in DICT_KEYS} if inner else {})


class PropertyTest(unittest.TestCase):
    def save(self, hint, values):
        keeper = Keeper(list[hint])
        keeper.state = values
        return keeper.save(), keeper.type.warnings

    @SETTINGS
    @given(KINDS | UNIONS, st.data())
    def test_values_that_fit_are_loaded_unchanged(self, kind, data):
        values = data.draw(st.lists(kind.values, min_size=1, max_size=4))
        stored, warnings = self.save(kind.hint, values)
        self.assertEqual(typed(Keeper(list[kind.hint]).load(stored)), typed(values))
        self.assertEqual(warnings, [])

    @SETTINGS
    @given(KINDS | UNIONS, KINDS, st.data())
    def test_any_value_is_loaded_unchanged_or_is_reported(self, kind, other, data):
        values = [data.draw(other.values)]
        try:
            stored, warnings = self.save(kind.hint, values)
        except ValueError as refusal:
            return self.assertRegex(str(refusal), r'^cannot save state\[0\]')
        loaded = Keeper(list[kind.hint]).load(stored)
        if warnings:  # a documented conversion, such as of a tuple without a hint
            self.assertRegex(warnings[0], r'^state\[0\].* will be loaded ')
            if fits(kind.hint, values):
                self.assertEqual(without_types(loaded), without_types(values))
        else:
            self.assertEqual(typed(loaded), typed(values))

    @SETTINGS
    @given(ROOTS, st.data())
    def test_a_whole_state_is_loaded_unchanged(self, kind: Kind, data: st.DataObject) -> None:
        value = data.draw(kind.values)
        self.assertEqual(typed(Keeper(kind.hint).load(saved(kind.hint, value))), typed(value))

    @SETTINGS
    @given(DICT_LEVELS, st.data())
    def test_nested_dicts_keep_the_classes_of_the_constructor(self, levels, data):
        keeper = Keeper(None, initial_dict(levels))
        paths = st.lists(st.sampled_from(DICT_KEYS), min_size=len(levels), max_size=len(levels))
        for (*path, key), count in data.draw(st.lists(st.tuples(paths, st.integers(-2, 2)), max_size=5)):
            functools.reduce(operator.getitem, path, keeper.state)[key] = count
        self.assertEqual(typed(Keeper(None, initial_dict(levels)).load(keeper.save())), typed(keeper.state))

    @SETTINGS
    @given(BARE_VALUES, st.data())
    def test_a_bare_value_survives_an_upgrade(self, kind: Kind, data: st.DataObject) -> None:
        value, cls = data.draw(kind.values), wrapper(kind.hint)
        stored = saved(kind.hint, value)
        form = decode(stored)
        assume(form is not None)
        if isinstance(form, dict) and 'value' in form:  # a struct of release 0.4 may have this form too
            assume(not reads_as(kind.hint, form['value']))
        self.assertEqual(typed(Keeper(cls).load(stored)), typed(cls(value)))

    @SETTINGS
    @given(BARE_VALUES, st.data())
    def test_a_struct_is_loaded_only_by_its_class(self, kind: Kind, data: st.DataObject) -> None:
        cls = wrapper(kind.hint)
        state = cls(data.draw(kind.values), 1)
        as_in_release_0_4 = pack(Keeper().type.codecs.of(cls).write(state))
        for stored in saved(cls, state), as_in_release_0_4:
            self.assertEqual(typed(Keeper(cls).load(stored)), typed(state))
        dicts = Keeper(kind.hint if typing.get_origin(kind.hint) is dict else dict), Keeper(initial={})
        is_scalar = isinstance(decode(as_in_release_0_4)['value'], int | float | str | bytes)
        for old in [Keeper(kind.hint)] if is_scalar else dicts:  # no dict has become a scalar
            self.assertRaises(ValueError, old.load, saved(cls, state))


def reads_as(hint: typing.Any, form: typing.Any) -> bool:
    try:
        Keeper(hint).load(pack(form))
    except ValueError:
        return False
    return True


def fits(hint, values):
    try:
        pack(Keeper().type.codecs.of(list[hint]).write(values))
    except ValueError:
        return False
    return True


def without_types(value):
    if isinstance(value, dict):
        return {key: without_types(item) for key, item in value.items()}
    if isinstance(value, (list, tuple, collections.deque)):
        return list(map(without_types, value))
    return typed(value) if isinstance(value, numpy.ndarray) else value if value == value else 'NaN'
