"""Decimal, UUID, numpy and registered classes, in args, messages, answers, states and schemas."""

import subprocess
import sys
import unittest
from collections import deque
from dataclasses import dataclass
from datetime import date, datetime
from decimal import Decimal
from fractions import Fraction
from pathlib import Path
from typing import NamedTuple, TypedDict
from uuid import UUID

import numpy
from numpy.typing import NDArray

from state_support import saved, typed
from support import ENVIRONMENT
import processhub
from processhub.binding import Misfit, Readers
from processhub.encoding import decode, encoder
from processhub.schemas import schemas_of
from processhub.testing import Node


class Point(NamedTuple):
    x: int
    y: Decimal = Decimal(0)


class Sale(TypedDict):
    day: date


@dataclass(frozen=True)
class Money:
    amount: Decimal


processhub.register_codec(Fraction, lambda one: (one.numerator, one.denominator),
                          lambda pair: Fraction(*pair), tuple[int, int])
processhub.register_codec(Path, str, Path, str)
processhub.register_codec(Money, lambda money: money.amount, Money, Decimal)

# The hint, a value, what a caller receives, and the type in the schema.
CASES = [
    (Decimal, Decimal('1.50'), '1.50', None),
    (UUID, UUID(int=1), '00000000-0000-0000-0000-000000000001', 'string'),
    (date, date(2030, 1, 2), '2030-01-02', 'string'),
    (Point, Point(1, Decimal(2)), [1, '2'], 'array'),
    (dict[Point, int], {Point(1): 2}, {(1, '0'): 2}, 'object'),
    (Sale, {'day': date(2030, 1, 2)}, {'day': '2030-01-02'}, 'object'),
    (deque[int], deque([1]), [1], 'array'),
    (numpy.float32, numpy.float32(0.25), 0.25, 'number'),
    (numpy.uint64, numpy.uint64(2**64 - 1), 2**64 - 1, 'integer'),
    (numpy.bool_, numpy.bool_(True), True, 'boolean'),
    (numpy.ndarray, numpy.array([[1, 2]]), [[1, 2]], 'array'),
    (NDArray[numpy.float32], numpy.array([0.25], numpy.float32), [0.25], 'array'),
    (NDArray[numpy.uint64], numpy.array([1, 2**64 - 1], numpy.uint64), [1, 2**64 - 1], 'array'),
    (Fraction, Fraction(1, 3), [1, 3], 'array'),
    (Path, Path('/a'), '/a', 'string'),
    (Money, Money(Decimal(2)), '2', None),
]


def holder_of(hint):
    @processhub.worker('holder')
    class Holder:
        state: list[hint]

        def __init__(self, first: hint):
            self.state = [first]

        @processhub.handler
        def add(self, value: hint) -> hint:
            self.state.append(value)
            return value

    return Holder


class TypesTest(unittest.TestCase):
    def test_every_way_in_agrees(self):
        for hint, value, received, schema_type in CASES:
            with self.subTest(hint):
                holder = holder_of(hint)
                node = Node(holder)
                node.start('h', 'holder', {'first': value}, durable=True)
                self.assertEqual(typed(node.call('h', 'add', {'value': value})), typed(received))
                node.restart('h')
                self.assertEqual(typed(node.worker('h').state), typed([value, value]))
                self.assertEqual(node.warnings, [])
                self.assertEqual(typed(processhub.unpack(processhub.pack(value))), typed(received))
                self.assertEqual(schemas_of(holder.add)['answer'].get('type'), schema_type)

    def test_what_json_callers_write(self):
        for hint, given, value in [(Decimal, 9.99, Decimal('9.99')), (Decimal, 2, Decimal(2)),
                                   (Point, {'x': 1}, Point(1)), (numpy.float32, 1, numpy.float32(1))]:
            self.assertEqual(typed(Readers().of(hint)(given)), typed(value))

    def test_misfits(self):
        for hint, given in [(Decimal, 'x'), (Decimal, True), (UUID, 'x'), (date, '2030-13-01'), (Sale, {}),
                            (Sale, {'day': '2030-01-02', 'x': 1}), (Point, ['x']), (Fraction, [1, 0]),
                            (numpy.uint8, 256), (numpy.uint8, -1), (NDArray[numpy.int8], [1.5]),
                            (NDArray[numpy.float32], ['1']), (numpy.ndarray, [[1], [1, 2]]),
                            (numpy.ndarray, {'a': 1})]:
            with self.subTest(hint=hint, given=given), self.assertRaises(Misfit):
                Readers().of(hint)(given)

    def test_what_has_no_form_in_a_message(self):
        for value in datetime(2030, 1, 1), numpy.array([1], 'datetime64[ns]'), numpy.complex64(1), object():
            with self.subTest(value):
                self.assertRaises(TypeError, encoder(), value)

    def test_a_view_of_an_array_is_sent_by_its_elements(self):
        self.assertEqual(decode(encoder()(numpy.arange(4).reshape(2, 2).T[1])), [1, 3])

    def test_a_codec_does_not_store_a_subclass_as_its_base(self):
        class Percent(Fraction):
            pass

        self.assertRaisesRegex(ValueError, 'expected Fraction, not Percent', saved, Fraction, Percent(1))

    def test_a_codec_cannot_replace_the_form_of_a_native_type(self):
        self.assertRaisesRegex(TypeError, 'pass hint=str', processhub.register_codec,
                               type('Sku', (str,), {}), list, ''.join)

    def test_the_package_does_not_import_these_modules(self):
        script = ('import sys, processhub.host, processhub.encoding\n'
                  'processhub.encoding.encoder()({1})\n'
                  'print({"numpy", "decimal", "uuid"} & sys.modules.keys())')
        self.assertEqual(subprocess.check_output([sys.executable, '-c', script], env=ENVIRONMENT), b'set()\n')
