"""A state loads with all of its content, or its save fails and names the path and the cure."""

import collections
import dataclasses
import enum
import itertools
import os
import threading
import typing
import unittest
from dataclasses import dataclass, field, make_dataclass
from datetime import datetime, timezone
from functools import cached_property
from random import Random
from unittest import mock

from msgpack import packb, unpackb

from state_generator import Mixed, Point, Rank, Status, some_hint, some_value
from state_support import Keeper, leaves, loses_content, lost_leaves, reloaded, saved
import processhub
from processhub.testing import Crash, Node

SEEDS = int(os.environ.get('PH_EXAMPLES', 200)) * 10
T = typing.TypeVar('T')


@dataclass
class Line:
    item: str = ''
    ph_renamed = {'name': 'item'}


@dataclass
class Cart:
    lines: list[Line] = field(default_factory=list)
    paid: set[int] = field(default_factory=set)


@dataclass
class Hall:
    sold: list[int] = field(default_factory=list)

    def __post_init__(self):
        self.index = {seat: at for at, seat in enumerate(self.sold)}


class Lenient(enum.Enum):
    UNKNOWN = 'unknown'

    @classmethod
    def _missing_(cls, value):
        return cls.UNKNOWN


class Unique(str):
    __eq__, __hash__ = object.__eq__, object.__hash__


def marked(value, **attributes):
    """With attributes; of a built-in type, an instance of a subclass."""
    if not hasattr(value, '__dict__'):
        value = type('Marked', (type(value),), {})(value)
    vars(value).update(attributes)
    return value


class LossTest(unittest.TestCase):
    def test_each_loss_is_refused_with_its_path_and_cure(self):
        slotted = make_dataclass('Slotted', [], bases=(type('Base', (), {'__slots__': ['n']}),), slots=True)
        with_slot, bag = slotted(), make_dataclass('Bag', [], bases=(list,))()
        with_slot.n = 1
        bag.append(1)
        node = make_dataclass('Node', [('n', int)], eq=False)
        swapped = collections.namedtuple('Swapped', 'b a')(1, 2)
        for hint, value, text in [
                (Cart, marked(Cart(), bonus=500), r'.bonus: is not a field of Cart.* Cart.ph_omitted'),
                (Cart, Cart([marked(Line(), n=1)]), r'.lines\[0\].n: .* Line.ph_omitted'),
                (Cart, Cart([{'item': 'tea', 'cents': 500}]), r'.lines\[0\].cents: .* fix the hint'),
                (Cart, Cart([{'iten': 'tea'}]), r'.lines\[0\].iten: .* fix the hint'),
                (Cart, Cart([('tea', 500)]), r'.lines\[0\]: Line has only 1 fields .* fix the hint'),
                (Cart, Cart(paid=[250, 250]), r'.paid: has 2 elements, .* set with 1; .* fix the hint'),
                (typing.Any, [marked(Line(), n=1)], r'\[0\].n: .* Line.ph_omitted'),
                (Hall, marked(Hall([7]), index={}), r'.index: .* Hall.ph_omitted'),
                (slotted, with_slot, '.n: is not a field'),
                (type(bag), bag, ': the elements of a Bag would be lost'),
                (None, {'a': marked([1], n=1)}, '.a.n: is not a field of Marked'),
                (list[str], [marked('a', n=1)], r'\[0\].n: '),
                (dict[str, int], marked({}, n=1), '.n: '),
                (collections.Counter[str], marked(collections.Counter(), n=1), '.n: '),
                (None, {Unique('a'): 1, Unique('a'): 2}, ': has 2 keys'),
                (None, {'é': 1, '\udcc3\udca9': 2}, ': has 2 keys'),
                (dict[Mixed, int], {1: 1, Mixed.ONE: 2}, ': has 2 keys'),
                (dict[Mixed | bool, int], {True: 1, Mixed.ONE: 2}, ': has 2 keys'),
                (dict[tuple[Mixed | bool], int], {(True,): 1, (Mixed.ONE,): 2}, ': has 2 keys'),
                (dict[node, int], {node(1): 1, node(1): 2}, ': has 2 keys'),
                (list[Lenient], ['paid'], r"\[0\]: 'paid' would be loaded as 'unknown'"),
                (list[datetime], [1500], r'\[0\]: 1500 would be loaded as '),
                (list[Point], [swapped], r'\[0\].b: 1 would be loaded as 2')]:
            with self.subTest(text):
                self.assertRaisesRegex(ValueError, f'^cannot save state{text}', Keeper(hint, value).save)

    def test_a_change_of_type_alone_is_saved(self):
        time = datetime.fromtimestamp(1, timezone.utc)
        for hint, value, loaded in [
                (Cart, Cart([{'item': 'tea'}, ('tin',), {}], [2, 1]),
                 Cart([Line('tea'), Line('tin'), Line()], {1, 2})),
                (list[Line], [['tea', {'ph.fields': ['item']}]], [Line('tea')]),
                (list[Line], [{'name': 'tea'}], [Line('tea')]),
                (set[Rank], ['HIGH', 1], {Rank.LOW, Rank.HIGH}),
                (list[datetime], [10**9, time.isoformat()], [time, time]),
                (None, {Unique('a'): marked([Status.OPEN])}, {'a': ['open']}),
                (None, ['\udcc3\udca9', '\udcff'], ['é', '\udcff'])]:
            with self.subTest(hint=hint, value=value):
                self.assertEqual(reloaded(hint, value), loaded)

    def test_an_attribute_that_the_constructor_sets_again_is_no_loss(self):
        class Seats:
            def __init__(self, owner):
                self.owner, self.count = owner, len(owner.sold)

        @dataclass
        class Theatre(Hall):
            def __post_init__(self):
                super().__post_init__()
                self.seats = Seats(self)

        keeper = Keeper(initial=Theatre([7]))
        keeper.state.sold.append(9)
        keeper.state.index = {9: 1, 7: 0}
        self.assertRaisesRegex(ValueError, 'state.seats: is not a field', keeper.save)
        keeper.state.seats.count += 1
        self.assertEqual((unpackb(keeper.save()), keeper.type.warnings), ({'sold': [7, 9]}, []))

    def test_a_declared_omission(self):
        @dataclass
        class Guarded:
            total: int = 0

            def __post_init__(self):
                self.lock = threading.Lock()

        @dataclass
        class Declared(Guarded):
            ph_omitted = 'lock, cache'

        @dataclass
        class Derived(Declared):
            ph_omitted = 'note',

        self.assertRaisesRegex(ValueError, 'Guarded.ph_omitted', saved, Guarded, Guarded())
        self.assertEqual(unpackb(saved(Derived, marked(Derived(), cache=1, note=2))), {'total': 0})
        mistaken = make_dataclass('State', [('total', int)], namespace={'ph_omitted': 'total'})
        self.assertRaisesRegex(TypeError, "lists the field 'total'", Keeper, mistaken)

    def test_a_usual_save_does_not_load_the_state(self):
        @dataclass
        class Box(typing.Generic[T]):
            items: list
            counts: dict[tuple[int, int], int]
            size = cached_property(lambda self: len(self.items))
            ph_omitted = 'cache'

        items = [(1,), Point(1, 2), collections.defaultdict(int), collections.Counter('a'), Rank.LOW,
                 Status.OPEN, collections.OrderedDict(a=1), marked('a'), '\udcff']
        box = marked(Box[int](items, collections.defaultdict(int, {(1, 2): 3})), cache=1)
        self.assertEqual(box.size, len(items))
        with mock.patch('processhub.state.type_changes', side_effect=AssertionError):
            stored = saved(Box, box)
        fields = {'items': items, 'counts': box.counts}
        self.assertEqual(stored, packb(fields, unicode_errors='surrogateescape'))


class Hider(Random):
    """Copies a generated value, and puts further content where a save might overlook it."""

    def __init__(self, seed):
        super().__init__(seed)
        self.secrets = itertools.count(1001)

    def copy(self, value):
        cls = type(value)
        if dataclasses.is_dataclass(value):
            value = cls(**{name: self.copy(item) for name, item in vars(value).items()})
        elif cls is dict:
            value = {key: self.copy(item) for key, item in value.items()}
        elif cls in (list, tuple):
            value = cls(map(self.copy, value))
        elif cls in (set, frozenset):  # their own order differs between processes
            value = cls(map(self.copy, sorted(value, key=lambda one: sorted(map(repr, leaves(one))))))
        return self.hide(value) if self.random() < 0.12 else value

    def hide(self, value):
        cls, way = type(value), self.randrange(3)
        if cls is dict and way:
            return {**value, 'extra': next(self.secrets)}
        if cls in (list, tuple) and way:
            return cls([*value, *(value[:1] if way == 1 else [next(self.secrets)])])
        if dataclasses.is_dataclass(value) or cls in (dict, list, tuple, set, frozenset, str, int, float):
            return marked(value, **({'hidden': next(self.secrets)} if self.random() < 0.8 else {}))
        return value


class GeneratedTest(unittest.TestCase):
    def test_a_state_is_loaded_whole_or_its_save_fails(self):
        outcomes = collections.Counter()
        for seed in range(SEEDS):
            random = Hider(seed)
            hint = some_hint(random, random.randint(0, 3))
            try:
                value = random.copy(some_value(random, hint))
            except TypeError:  # a key is not hashable
                continue
            with self.subTest(seed=seed, hint=hint, value=value):
                outcomes[self.outcome(hint, value)] += 1
        self.assertGreater(outcomes['whole'], SEEDS / 2)
        self.assertGreater(outcomes['loss'], SEEDS / 20)

    def outcome(self, hint, value):
        try:
            stored = saved(hint, value)
        except ValueError as refusal:
            self.assertRegex(str(refusal), '^cannot save state')
            try:
                self.assertTrue(loses_content(hint, value), f'a whole state was refused: {refusal}')
            except ValueError:
                return 'unreadable'
            self.assertRegex(str(refusal), 'ph_omitted|fix the hint')
            return 'loss'
        self.assertEqual(lost_leaves(value, Keeper(hint).load(stored)), {})
        return 'whole'


@processhub.worker('shop')
class Shop:
    def __init__(self):
        self.state = Cart()

    @processhub.handler
    def pay(self, cents: int, bonus: int = 0):
        self.state.paid.add(cents)
        if bonus:
            self.state.bonus = bonus
        return sum(self.state.paid) + getattr(self.state, 'bonus', 0)


class WorkerTest(unittest.TestCase):
    def test_only_the_call_that_caused_it_fails(self):
        node = Node(Shop)
        node.start('s', 'shop', durable=True)
        node.call('s', 'pay', [1])
        self.assertRaisesRegex(Crash, 'state.bonus: .*ph_omitted', node.call, 's', 'pay', [2, 500])
        self.assertEqual(node.call('s', 'pay', [4]), 5)

    def test_an_ordinary_worker_does_not_move(self):
        node = Node(Shop)
        node.start('s', 'shop')
        node.call('s', 'pay', [2, 500])
        self.assertRaisesRegex(Crash, 'state.bonus: .*ph_omitted', node.move, 's')
        self.assertEqual(node.call('s', 'pay', [4]), 506)

    def test_a_durable_class_without_state_may_have_no_other_attribute(self):
        @processhub.worker('purse')
        class Purse:
            cents = 0

            @processhub.handler
            def add(self, is_intended: bool):
                self.cents += 1
                if is_intended:
                    self.state = None

        node = Node(Purse)
        node.start('ordinary', 'purse')
        node.call('ordinary', 'add', [False])
        self.assertTrue(node.move('ordinary'))
        node.start('p', 'purse', durable=True)
        self.assertRaisesRegex(Crash, 'self.cents would be lost; .* self.state = None', node.call, 'p', 'add',
                               [False])
        node.call('p', 'add', [True])
        self.assertEqual(node.warnings, [])
