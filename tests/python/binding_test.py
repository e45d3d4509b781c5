"""Type hints against the bodies of C++, hubctl and Python callers, and mistakes in declarations."""

import enum
import unittest
from dataclasses import dataclass, field, make_dataclass
from datetime import datetime, timezone
from typing import Any, Literal, NewType, Optional

from msgpack import packb

import support  # noqa: F401
import processhub
from processhub.binding import MessageReaders, Misfit, Readers
from processhub.encoding import decode, encoder
from processhub.testing import Node


class Colour(enum.Enum):
    RED = 0
    BLUE = 1


@dataclass(frozen=True)
class Item:
    name: str
    price: float = 0.0
    parts: list['Item'] = field(default_factory=list)

    def __post_init__(self):
        if self.price < 0:
            raise ValueError('the price is negative')


def order(self, count: int, item: Optional[Item] = None, *, note: str = ''):
    pass


class UnionTest(unittest.TestCase):
    def test_a_message_that_fits_two_classes_equally_is_refused(self):
        deposit, withdrawal = (make_dataclass(name, [('cents', int)]) for name in ('Deposit', 'Withdrawal'))
        transfer = make_dataclass('Transfer', [('cents', int), ('to', str)])
        for hint, value in ((deposit | withdrawal, {'cents': 3}), (deposit | withdrawal | None, [3]),
                            (list[deposit] | list[withdrawal], [[3]])):
            with self.assertRaisesRegex(Misfit, 'fits both Deposit and Withdrawal'):
                MessageReaders().of(hint)(value)
        read = MessageReaders().of(deposit | transfer | str)
        self.assertEqual([read([3]), read([3, 'ada']), read('x')], [deposit(3), transfer(3, 'ada'), 'x'])


class BindingTest(unittest.TestCase):
    def bind(self, body):
        return Readers().of_parameters(order).bind_encoded(packb(body))

    def test_maps_arrays_and_labelled_arrays(self):
        labelled_item = [2, 'tea', {'ph.fields': ['price', 'name']}]
        for body in [{'item': {'name': 'tea', 'price': 2}, 'count': 3},
                     [3, ['tea', 2.0]],
                     [labelled_item, 'skipped', 3, {'ph.fields': ['item', 'newer', 'count']}]]:
            with self.subTest(body):
                self.assertEqual(self.bind(body), {'count': 3, 'item': Item('tea', 2.0)})

    def test_extra_array_elements_are_skipped(self):
        self.assertEqual(self.bind([3, None, 'n', 'newer']), {'count': 3, 'item': None, 'note': 'n'})

    def test_a_misfit_names_the_field(self):
        for body, text in [
                ([], "field 'count': is missing"),
                (None, "field 'count': is missing"),
                ([True], "field 'count': expected int, not bool"),
                ([2.5], "field 'count': expected int, not float"),
                ({'count': 1, 'cuont': 1}, "unknown field 'cuont'; there are: count, item, note"),
                ([1, ['a', 1, [['b'], [7]]]], "field 'item.parts[1].name': expected str, not int"),
                ([1, ['a', -1]], "field 'item': the price is negative"),
                (5, 'expected a map or a list of fields, not int')]:
            with self.subTest(body), self.assertRaises(Misfit) as caught:
                self.bind(body)
            self.assertEqual(str(caught.exception), text)

    def test_invalid_msgpack_is_a_misfit(self):
        for body in b'\xc1', b'\x92\x01', b'\x01\x02', b'\x81\x80\x01', b'\x91' * 5000, b'\xdd\xff\xff':
            with self.subTest(body[:8]), self.assertRaises(Misfit):
                Readers().of_parameters(order).bind_encoded(body)

    def test_deep_nesting_is_a_misfit(self):
        body = b'\x92\x01' + b'\x93\xa1a\x00\x91' * 400 + packb(['a'])
        self.assertRaises(Misfit, Readers().of_parameters(order).bind_encoded, body)

    def test_values_round_trip(self):
        for hint, value in [(bytes, b'\xff'), (str, 'a\udcff'), (Colour, Colour.BLUE), (set[int], {1, 2}),
                            (tuple[int, str], (1, 'a')), (tuple[int, ...], (1, 2)), (float | int, 2),
                            (dict[tuple[int, int], Item], {(1, 2): Item('a')}),
                            (Item | int | None, Item('a')),
                            (datetime, datetime(2030, 1, 1, tzinfo=timezone.utc)), (Literal['a'], 'a'),
                            (NewType('Id', int), 4), (Any, [{'a': None}]), (list, [1, 'a']), (dict, {1: 2})]:
            with self.subTest(hint=hint):
                read = Readers().of(hint)(decode(encoder()(value)))
                self.assertEqual((read, type(read)), (value, type(value)))

    def test_conversions(self):
        for hint, given, value in (int, 2.0, 2), (float, 2, 2.0), (bytes, 'a\udcff', b'a\xff'):
            read = Readers().of(hint)(given)
            self.assertEqual((read, type(read)), (value, type(value)))

    def test_refusals(self):
        for hint, given in [(bool, 1), (str, b'a'), (float, '1'), (Colour, 2), (Literal[1], True),
                            (list[int], {}), (dict[str, int], {1: 1}), (tuple[int, int], [1]), (set, [[]]),
                            (datetime, 'x'), (int | str, None), (int, float('inf'))]:
            with self.subTest(hint=hint), self.assertRaises(Misfit):
                Readers().of(hint)(given)


class DeclarationTest(unittest.TestCase):
    def test_mistakes_are_reported_when_the_class_is_loaded(self):
        def unsupported(self, when: complex): ...
        def variadic(self, *numbers): ...
        def generator(self): yield
        async def waits(self): ...
        async def reads(self): ...

        for members, text in [
                ({'f': processhub.handler(unsupported)}, "W.f: field 'when': .* not a supported type"),
                ({'f': processhub.handler(variadic)}, "'numbers' cannot be a field"),
                ({'f': processhub.handler(generator)}, 'cannot yield'),
                ({'f': processhub.handler(reads=True)(reads)}, 'reads=True cannot be `async def`'),
                ({'f': processhub.handler(lambda self: 1), 'g': processhub.handler(name='f')(lambda self: 2)},
                 "two handlers for the message 'f'"),
                ({'on_stop': waits}, 'on_stop cannot be `async def`')]:
            with self.subTest(text), self.assertRaisesRegex(TypeError, text):
                Node(processhub.worker('w')(type('W', (), members)))

    def test_misused_decorators(self):
        self.assertRaisesRegex(TypeError, 'name the worker type', processhub.worker, Item)
        self.assertRaisesRegex(TypeError, 'name=', processhub.handler, 'add')
        self.assertRaisesRegex(TypeError, 'needs the decorator', Node, Item)

    def test_handlers_are_inherited_and_can_be_overridden(self):
        class Base:
            @processhub.handler(name='who')
            def identify(self):
                return 'base'

        @processhub.worker('derived')
        class Derived(Base):
            def identify(self):
                return 'derived'

        node = Node(Derived)
        node.start('d', 'derived')
        self.assertEqual(node.call('d', 'who'), 'derived')
