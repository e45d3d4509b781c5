"""A state is loaded as it was saved, or its save warns or is refused."""

import enum
import unittest
from collections import Counter, OrderedDict, defaultdict, deque
from dataclasses import InitVar, dataclass, field, make_dataclass
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Any, Literal, NamedTuple, Optional, Sequence

import numpy
from msgpack import packb, unpackb

from state_support import Keeper, reloaded, saved, typed
import processhub
from processhub.testing import Crash, Node

NOON = datetime(2030, 1, 1, 12, tzinfo=timezone.utc)


@dataclass
class Deposit:
    cents: int


@dataclass
class Withdrawal:
    cents: int


@dataclass(slots=True)
class Item:
    name: str


@dataclass(slots=True)
class Gift(Item):
    to: str


@dataclass(frozen=True)
class Seat:
    row: int
    place: Any = 0


@dataclass
class Job:
    facts: dict[str, Any] = field(default_factory=dict)
    score: float = 0.0
    steps: list[int] = field(default_factory=list)


@dataclass
class Link:
    next: Optional['Link']


class Point(NamedTuple):
    x: int
    y: int


class Status(str, enum.Enum):
    OPEN = 'open'


class Planet(enum.Enum):
    EARTH = 6.0, 6.4
    UNKNOWN = None
    MARS = 4


class Rights(enum.Flag):
    READ = 1
    WRITE = 2


class RoundTripTest(unittest.TestCase):
    def test_values_load_with_their_types(self):
        for hint, value in [
                (list[Deposit | Withdrawal], [Withdrawal(3), Deposit(3), None]),
                (list[Item], [Gift('tea', 'ada'), Item('tin')]),
                (list[Item | int], [Gift('tea', 'ada'), Item('tin'), 1, True]),
                (list[dict | Item], [Item('a'), {'name': 'a'}, {'ph.type': 'Item', 'ph.value': ['a']}]),
                (dict[Seat, str], {Seat(1, (2, 3)): 'ada'}),
                (set[Seat], {Seat(1, (2, 3))}),
                (set, {(1, (2,))}),
                (list[int | datetime], [5, NOON, NOON.replace(tzinfo=None)]),
                (list[datetime | float], [5, 5.0, NOON]),
                (list[list[float] | set[int]], [[1], {1}]),
                (list[list[int] | list[Item]], [[Item('a')], [1]]),
                (list[str | Status | Decimal], ['open', Status.OPEN, Decimal('1.50'), '1.50']),
                (list[float], [1, 1.0, True, 'x']),
                (list[datetime], [datetime.max.replace(tzinfo=timezone.utc),
                                  NOON.astimezone(timezone(timedelta(hours=2)))]),
                (list[Planet], list(Planet)),
                (list[Rights], [Rights(0), Rights.READ | Rights.WRITE]),
                (Literal[Planet.MARS, 4], Planet.MARS),
                (deque[Point], deque([Point(1, 2)], maxlen=3)),
                (Counter[str], Counter('aab')),
                (OrderedDict[str, date], OrderedDict(a=date(2030, 1, 1)))]:
            with self.subTest(hint):
                self.assertEqual(typed(reloaded(hint, value)), typed(value))

    def test_a_refusal_names_the_path(self):
        cycle = []
        cycle.append(cycle)
        unset = Item('a')
        del unset.name
        for hint, value, text in [
                (Job, Job({'due': NOON.date()}), 'state.facts.due: date cannot be loaded without a hint'),
                (None, {'a b': [0, {1}]}, "state['a b'][1]: set"),
                (Job, Job(steps='1'), 'state.steps: expected list, not str'),
                (list[Decimal], [1.5], 'state[0]: expected Decimal, not float'),
                (Job, Job(steps=[2**64]), 'state.steps[0]: the integer has more than 64 bits'),
                (Job, Job(steps=['\ud800']), "state.steps[0]: 'utf-8' codec can't encode"),
                (Job, Job(steps=cycle), 'state: it contains itself'),
                (list[Deposit | Item], [Deposit(1j)], 'state[0].cents: complex'),
                (list[Deposit | Item], [Seat(1)], 'state[0]: expected Deposit or Item, not Seat'),
                (dict[str, Item], {'a': {'title': 'a'}}, "state['a']: expected Item, not dict"),
                (list[Item], [unset], 'state[0].name: is not set'),
                (list[Planet], [4, 5], 'state[1]: expected Planet, not int'),
                (list[date], [NOON], 'state[0]: '),
                (tuple[int, int], (1, 2, 3), 'state: expected a list of 2 elements'),
                (None, {'weights': numpy.zeros(2)}, 'state.weights: ndarray'),
                (None, {Seat(1): 1}, 'state[Seat(row=1, place=0)]: Seat'),
                (numpy.ndarray, numpy.array([None]), 'state: an array of dtype object')]:
            with self.subTest(text):
                with self.assertRaises(ValueError) as caught:
                    saved(hint, value)
                self.assertIn(f'cannot save {text}', str(caught.exception))

    def test_whatever_depth_is_saved_is_loaded(self):
        chain, depths = None, []
        for depth in range(1, 700):
            chain = Link(chain)
            if depth % 40 == 0:
                try:
                    data = saved(Link, chain)
                except ValueError as error:
                    self.assertIn('nested too deeply', str(error))
                    break
                self.assertEqual(saved(Link, Keeper(Link).load(data)), data)
                depths.append(depth)
        self.assertIn(max(depths), range(280, 520))

    def test_a_subclass_that_a_new_host_would_not_have_is_loaded_as_its_base(self):
        keeper = Keeper(initial=Seat(1))
        keeper.state = make_dataclass('Late', [], bases=(Seat,), frozen=True)(1)
        self.assertEqual(keeper.load(keeper.save()), Seat(1))
        self.assertIn('Late, but will be loaded as Seat', keeper.type.warnings[0])

    def test_classes_of_one_name_are_told_apart(self):
        one, other = make_dataclass('Event', [('n', int)]), make_dataclass('Event', [('n', int)])
        one.__module__, other.__module__ = 'orders', 'payments'
        self.assertEqual(reloaded(list[one | other], [other(1), one(1)]), [other(1), one(1)])

    def test_an_unknown_tag_is_not_loaded_as_another_class(self):
        data = saved(list[Deposit | Withdrawal], [Withdrawal(1)])
        self.assertRaisesRegex(ValueError, r"load state\[0\]: the stored class 'Withdrawal' is not one of",
                               Keeper(list[Deposit]).load, data)
        self.assertEqual(Keeper(list[Withdrawal | Item | Deposit]).load(data), [Withdrawal(1)])

    def test_the_hint_is_the_class_of_the_initial_state(self):
        for initial, text in (Deposit(0), 'loaded as Deposit'), ({}, 'loaded as dict'):
            keeper = Keeper(initial=initial)
            keeper.state = Withdrawal(1)
            keeper.save()
            self.assertIn(text, keeper.type.warnings[0])

    def test_none_needs_an_annotation_if_the_initial_state_is_not_none(self):
        keeper = Keeper(initial={'voucher': 50})
        self.assertEqual(keeper.load(packb(None)), {'voucher': 50})  # saved by a version without a state
        keeper.state = None
        self.assertRaisesRegex(ValueError, r'annotate `state: dict \| None`', keeper.save)
        keeper = Keeper(dict | None, {'voucher': 50})
        keeper.state = None
        self.assertIsNone(Keeper(dict | None, {'voucher': 50}).load(keeper.save()))


class ConstructorTest(unittest.TestCase):
    def test_validation_does_not_reject_a_stored_object(self):
        @dataclass
        class Stock:
            left: int
            log: list = field(default_factory=list, init=False)

            def __post_init__(self):
                if self.left < 1:
                    raise ValueError('a new stock needs an item')

        stock = Stock(1)
        stock.left = 0
        self.assertEqual(reloaded(Stock, stock), stock)
        keeper = Keeper(list[Stock])
        self.assertEqual(keeper.load(packb([{'left': 0}] * 2)), [stock] * 2)
        warning, = keeper.type.warnings
        self.assertIn("Stock raised ValueError('a new stock needs an item')", warning)

    def test_post_init_sets_other_attributes_but_changes_no_stored_field(self):
        @dataclass(frozen=True)
        class Price:
            cents: int
            log: list[str]
            counts: dict[str, int]
            factor: InitVar[int] = 100

            def __post_init__(self, factor):
                object.__setattr__(self, 'cents', self.cents * factor)
                object.__setattr__(self, 'counts', defaultdict(int, self.counts))
                object.__setattr__(self, 'cache', {})
                self.log.append('created')

        loaded = reloaded(Price, Price(2, [], {'a': 1}, 10))
        self.assertEqual((loaded.cents, loaded.log, loaded.cache), (20, ['created'], {}))
        self.assertEqual(typed(loaded.counts), typed(defaultdict(int, a=1)))

    def test_a_required_init_var(self):
        @dataclass
        class Login:
            password: InitVar[str]
            length: int = field(init=False)

            def __post_init__(self, password):
                self.length = len(password)

        login = Login('secret')
        self.assertEqual(reloaded(Login, login).length, 6)
        login.hint = 's'
        self.assertRaisesRegex(ValueError, 'state.hint: is not a field', saved, Login, login)

    def test_a_constructor_of_its_own(self):
        @dataclass
        class Price:
            cents: int

            def __init__(self, cents):
                self.cents = cents * 100

        self.assertEqual(reloaded(Price, Price(2)).cents, 200)


class WarningTest(unittest.TestCase):
    def test_a_conversion_is_reported_once(self):
        for hint, value, loaded, text in [
                (Job, Job(score=numpy.float64(2)), Job(score=2.0), 'state.score has the type float64, but '
                                                                   'will be loaded as float'),
                (Job, Job({'a': (1,)}), Job({'a': [1]}), 'state.facts.a has the type tuple'),
                (Job, Job(Counter('a')), Job({'a': 1}), 'state.facts has the type Counter'),
                (list[tuple[int, int]], [Point(1, 2)], [(1, 2)], 'state[0] has the type Point'),
                (Sequence[int], (1,), [1], 'state has the type tuple'),
                (None, {'a': (Status.OPEN,)}, {'a': ['open']}, 'state.a[0] has the type Status'),
                (None, {'a': numpy.int8(1)}, {'a': 1}, 'state.a has the type int8')]:
            with self.subTest(text):
                keeper = Keeper(hint)
                keeper.state = value
                self.assertEqual(keeper.save(), keeper.save())
                self.assertEqual(typed(Keeper(hint).load(keeper.save())), typed(loaded))
                warning, = keeper.type.warnings
                self.assertIn(text, warning)

    def test_what_the_manual_allows_in_a_dict_is_not_reported(self):
        for hint, value, loaded in [
                (None, {'a': (1,), 'b': defaultdict(int), (1, 2): 3}, {'a': [1], 'b': {}, (1, 2): 3}),
                (dict[str, int], Counter('a'), Counter('a'))]:
            keeper = Keeper(hint, value)
            self.assertEqual(typed(Keeper(hint, type(value)()).load(keeper.save())), typed(loaded))
            self.assertEqual(keeper.type.warnings, [])

    def test_dicts_inside_a_state_keep_the_classes_that_the_constructor_gives_them(self):
        def initial():
            shared = Counter()
            return {'days': defaultdict(lambda: defaultdict(int)), 'in': shared, 'out': shared}

        keeper = Keeper(None, {**initial(), 'in': Counter('aa'), 'out': Counter('b')})
        keeper.state['days']['mon']['x'] += 1
        loaded = Keeper(None, initial()).load(keeper.save())
        self.assertEqual(typed(loaded), typed(keeper.state))
        self.assertEqual(loaded['days']['mon']['y'] + loaded['days']['tue']['x'], 0)


@processhub.worker('planner')
class Planner:
    def __init__(self):
        self.state = Job()

    @processhub.handler
    def plan(self, fits: bool):
        self.state.facts['due'] = 1 if fits else NOON.date()


class RefusalTest(unittest.TestCase):
    def test_a_durable_worker_does_not_answer(self):
        node = Node(Planner)
        node.start('p', 'planner', durable=True)
        node.call('p', 'plan', [True])
        self.assertRaisesRegex(Crash, 'cannot save state.facts.due', node.call, 'p', 'plan', [False])
        self.assertEqual(node.worker('p').state, Job({'due': 1}))

    def test_another_worker_does_not_move(self):
        node = Node(Planner)
        node.start('p', 'planner')
        node.call('p', 'plan', [False])
        self.assertRaisesRegex(Crash, 'cannot save state.facts.due', node.move, 'p')
        self.assertEqual(node.worker('p').state, Job({'due': NOON.date()}))

    def test_a_tag_is_a_field_of_a_labelled_array(self):
        self.assertEqual(unpackb(saved(Deposit | Withdrawal, Withdrawal(3))),
                         ['Withdrawal', 3, {'ph.fields': ['ph.type', 'cents']}])
