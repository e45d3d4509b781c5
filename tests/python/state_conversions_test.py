"""A state that release 0.2 saved and loaded still loads. A save warns if a load changes its types."""

import dataclasses
import unittest
from collections.abc import Sequence
from datetime import datetime, timezone
from decimal import Decimal
from random import Random
from typing import Any, Literal, NamedTuple, Union, get_args, get_origin
from unittest import mock

from msgpack import packb, unpackb

from state_generator import COLLECTIONS, LEAVES, Mixed, Point, Rank, Rights, Status, some_hint, some_value
from state_support import Keeper, loses_content, reloaded, typed
from processhub.binding import Readers
from processhub.encoding import decode, encoder

TIME = datetime.fromtimestamp(1, timezone.utc)


@dataclasses.dataclass
class Bill:
    status: Status = Status.OPEN
    previous: Status = Status.OPEN


@dataclasses.dataclass
class Refund:
    status: Status = 'open'


class ConversionTest(unittest.TestCase):
    def test_smallest_cases(self):
        for hint, value, loaded, text in [
                (Bill, Bill('paid'), Bill(Status.PAID), 'state.status has the type str, but will be loaded '
                                                        'as Status'),
                (Rank, 2, Rank.HIGH, 'as Rank'),
                (Rank, 'LOW', Rank.LOW, 'as Rank'),
                (Literal[Rank.LOW], Mixed.TEXT, 'a', 'as str'),
                (list[int], (1,), [1], 'as list'),
                (tuple[int, int], [1, 2], (1, 2), 'as tuple'),
                (list[int] | str, {1}, [1], 'as list'),
                (datetime, 10**9, TIME, 'as datetime'),
                (Any, TIME, 10**9, 'as int'),
                (Any, {1}, [1], 'as list'),
                (Bill, {}, Bill(), 'as Bill'),
                (dict, Refund(), {'status': 'open'}, 'as dict'),
                (dict[Rank, int], {1: 1}, {Rank.LOW: 1}, 'state[1] has the type int')]:
            with self.subTest(hint=hint, value=value):
                keeper = Keeper(hint, value)
                self.assertEqual(typed(Keeper(hint).load(keeper.save())), typed(loaded))
                self.assertIn(text, keeper.type.warnings[-1])

    def test_each_field_is_reported_once(self):
        keeper = Keeper(list[Bill], [])
        for bill in Bill('paid'), Bill('open'), Bill('paid', 'open'), Bill('paid', 'open'):
            keeper.state.append(bill)
            keeper.save()
        self.assertEqual([one.split()[0] for one in keeper.type.warnings],
                         ['state[0].status', 'state[2].previous'])

    def test_the_rest_of_the_state_keeps_its_types(self):
        self.assertEqual(typed(reloaded(list[Bill | Refund | Decimal], (Refund('paid'), Decimal(1)))),
                         typed([Refund(Status.PAID), Decimal(1)]))

    def test_keys_stay_hashable(self):
        for hint, value in (list | set[set], {frozenset([1])}), (dict[Sequence[int], int], {(1,): 2}):
            self.assertEqual(typed(reloaded(hint, value)), typed(value))

    def test_unknown_fields_survive(self):
        keeper = Keeper(Refund)
        keeper.load(packb({'status': 'open', 'note': 1}))
        self.assertEqual(unpackb(keeper.save()), {'status': 'open', 'note': 1})

    def test_post_init_may_restore_the_type(self):
        @dataclasses.dataclass
        class Post:
            tags: Any

            def __post_init__(self):
                self.tags = set(self.tags)

        keeper = Keeper(initial=Post('abc'))
        self.assertEqual((keeper.load(keeper.save()), keeper.type.warnings), (Post('abc'), []))

    def test_an_initial_named_tuple_allows_plain_values(self):
        keeper = Keeper(initial=NamedTuple('Wave', [('phase', complex)])(0))
        self.assertEqual(keeper.load(keeper.save()), [0])
        self.assertIn('loaded as list', keeper.type.warnings[0])
        keeper = Keeper(initial=Point(1, 2))
        keeper.state = 'done'
        self.assertEqual(keeper.load(keeper.save()), 'done')
        self.assertRaisesRegex(ValueError, 'state.b: is missing', keeper.load, packb({'a': 1}))

    def test_a_dict_that_is_stored_like_another_version_of_a_named_tuple_needs_an_annotation(self) -> None:
        # If the other version were loaded as a dict, `a, b = self.state` would assign the keys.
        stored = Keeper(initial=NamedTuple('Point', [('a', int), ('c', int)])(1, 2)).save()
        unannotated, annotated = Keeper(initial=Point(0, 0)), Keeper(Any, Point(0, 0))
        self.assertRaisesRegex(ValueError, 'state.b: is missing', unannotated.load, stored)
        unannotated.state = {'a': 1, 'c': 2}
        self.assertRaisesRegex(ValueError, 'expected Point, not dict', unannotated.save)
        self.assertEqual(annotated.load(stored), unannotated.state)
        self.assertEqual(annotated.save(), stored)

    def test_a_list_that_is_longer_than_an_unannotated_named_tuple_stays_whole(self):
        keeper = Keeper(initial=Point(0, 0))
        self.assertEqual(keeper.load(packb([1, 2, 3])), [1, 2, 3])
        keeper.state = [4, 5, 6]
        self.assertEqual(keeper.load(keeper.save()), [4, 5, 6])

    def test_generated_states(self):
        converted = 0
        for seed in range(1000):
            random = Random(seed)
            hint = some_hint(random, random.randint(0, 3))
            try:
                value = some_value(random, hint)
                released = encoder()(value)
                read_as_released(hint, decode(released))
            except (TypeError, ValueError):
                continue
            with self.subTest(seed=seed, hint=hint, value=value):
                try:
                    Keeper(hint).load(released)
                except ValueError as doubt:  # a list in place of the dataclass, with values of other types
                    self.assertIn('ph_by_position', str(doubt))
                    self.assertIsInstance(value, COLLECTIONS)
                    with mock.patch.object(hint, 'ph_by_position', True, create=True):
                        Keeper(hint).load(released)
                keeper = Keeper(list[hint], [value])
                if loses_content(list[hint], [value]):
                    self.assertRaises(ValueError, keeper.save)
                    continue
                changed = typed(Keeper(list[hint]).load(keeper.save())) != typed([value])
                self.assertTrue(keeper.type.warnings or not changed)
                keeper.type.warnings.clear()
                keeper.save()
                self.assertEqual(keeper.type.warnings, [])
                converted += changed
        self.assertGreater(converted, 150)


def read_as_released(hint, form):
    """A model of release 0.2, which read a state like a message. Outside unions it allowed None, did not
    check scalars, and skipped unknown fields."""
    cls, hints = get_origin(hint), get_args(hint)
    if form is None or hint in LEAVES and hint not in (datetime, Status, Rank, Rights, Mixed):
        return form
    if cls is Union and len(present := set(hints) - {type(None)}) == 1:
        return read_as_released(*present, form)
    if dataclasses.is_dataclass(hint) and type(form) in (dict, list):
        fields = hint.__annotations__
        items = form.items() if type(form) is dict else zip(fields, form)
        return hint(**{name: read_as_released(fields[name], item) for name, item in items if name in fields})
    if cls is dict and type(form) is dict:
        return {read_as_released(hints[0], key): read_as_released(hints[1], form[key]) for key in form}
    if cls in (list, tuple, set, frozenset, Sequence) and type(form) in (list, tuple):
        hints = hints if cls is tuple and ... not in hints else hints[:1] * len(form)
        elements = [read_as_released(*pair) for pair in zip(hints, form, strict=True)]
        return elements if cls is Sequence else cls(elements)
    return Readers().of(hint)(form)
