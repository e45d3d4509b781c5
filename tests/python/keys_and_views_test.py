"""Idempotency keys and views in the harness, and their frames in a real host."""

import enum
import subprocess
import sys
import unittest
from dataclasses import dataclass
from datetime import timedelta

from msgpack import unpackb

from support import ENVIRONMENT, HERE, FakeNode
import processhub
from order_cases import UNSUPPORTED, OrderCases
from order_workers import Agent, Order, OrderView
from processhub.testing import Node
from processhub.views import row_reader, row_value


class HarnessTest(OrderCases, unittest.TestCase):
    def setUp(self):
        self.client = Node(Order, Agent)
        self.start_child, self.restart = self.client.start, self.client.restart

    def wait_for(self, condition):
        self.assertTrue(condition())

    def test_a_key_outlives_an_erase_and_expires(self):
        self.orders('ada')
        self.pay(5, 'k')
        self.client.erase('o0')
        self.orders('ada')
        self.assertEqual([self.pay(5, 'k'), self.pay(0)], [5, 0])
        self.client.advance(timedelta(hours=25))
        self.assertEqual(self.pay(6, 'k'), 6)

    def test_a_retry_joins_the_call_that_has_timed_out(self):
        @processhub.worker('slow')
        class Slow(Order):
            async def pay(self, cents: int):
                await self.ctx.sleep(8)
                return super().pay(cents)

        self.client = Node(Slow)
        self.client.start('o0', 'slow', durable=True)
        self.assertEqual(self.error(self.pay, 5, 'k')[0], 'timeout')
        self.assertEqual(self.pay(5, 'k'), 5)


class TypesTest(unittest.TestCase):
    def test_sets_are_encoded_alike_in_every_process(self):
        code = ('from processhub.encoding import encoder; '
                'print(encoder()([set("abcdef"), {frozenset("abc"), frozenset("xy"), None, 1, ("a", "b")}]))')
        outputs = {subprocess.check_output([sys.executable, '-c', code],
                                           env={**ENVIRONMENT, 'PYTHONHASHSEED': seed}) for seed in '123'}
        self.assertEqual(len(outputs), 1)

    def test_mistakes_in_the_declaration_of_a_view(self):
        async def waits(self) -> OrderView:
            pass

        def plain(self) -> dict:
            pass

        for name, method, why in (('row', waits, 'async def'), ('row', plain, 'needs a dataclass'),
                                  ('row', lambda self, other: 0, 'no parameter'),
                                  ('other', plain, 'more than one view')):
            with self.assertRaisesRegex(TypeError, why):
                Node(processhub.worker('bad')(type('Bad', (Order,), {name: processhub.view(method)})))

    def test_similar_values_are_not_confused(self):
        swapped, rights = enum.Enum('Swapped', {'a': 'b', 'b': 'a'}), enum.Flag('Rights', 'read write')

        @dataclass
        class Deposit:
            cents: int

        @dataclass
        class Withdrawal(Deposit):
            fee: int

        @dataclass
        class View:
            last: Deposit | Withdrawal
            access: dict[swapped, rights]

        view = View(Withdrawal(1, 2), {swapped.a: rights.read | rights.write})
        self.assertEqual(row_reader(View)(row_value(view)), view)


class FramesTest(unittest.TestCase):
    def create(self, type, *durable):
        self.node = FakeNode(HERE / 'order_workers.py')
        self.addCleanup(self.node.close)
        self.node.greet()  # as a node of release 0.2
        self.node.step('create', 7, 'x', type, b'', False, *durable)

    def test_an_old_node_gets_neither_a_keyed_request_nor_a_query(self):
        self.create('agent')
        call, send = (unpackb(self.node.message(7, name, ['o', 1, 'k'])[0][3]) for name in ('call', 'send'))
        self.assertEqual(call, UNSUPPORTED)
        self.assertIn('newer than release 0.2', send)
        self.assertIn('newer than release 0.2', self.node.message(7, 'paid')[0][2][1])

    def test_a_save_carries_the_view_unless_it_fails(self):
        def views(*with_view):
            (kind, _, _, *rest), = self.node.step('save', 7, True, False, False, *with_view)
            self.assertEqual(kind, 'done')
            return rest

        self.create('order', True)
        self.assertEqual((views(), views(True)), ([], [b'']))
        self.node.message(7, 'assign', ['ada'])
        self.assertEqual(unpackb(*views(True), strict_map_key=False)['status'], 'open')
        self.node.message(7, 'assign', [17])
        self.assertEqual((views(True), self.node.step('view', 7)[0][0]), ([], 'threw'))
