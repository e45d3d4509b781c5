"""Transactional and reentrant handlers, call ids and saved(), through processhub.testing."""

import itertools
import unittest
from datetime import timedelta

import support  # noqa: F401
import processhub
from processhub.testing import START, Crash, Message, Node


def end_with(outcome):
    if outcome != 'return':
        raise processhub.Error.of('declined') if outcome == 'error' else KeyError('bug')


@processhub.worker('order', transactional=True)
class Order:
    def __init__(self):
        self.state = {'paid': 0, 'items': [{'name': 'tea'}, {'name': 'tin'}]}

    @processhub.handler
    async def pay(self, outcome: str = 'return'):
        self.state['paid'] += 1
        self.state['items'].pop(0)
        self.ctx.cast('log', 'paid')
        await self.ctx.blocking(int)
        await self.ctx.call('bank', 'charge', [self.ctx.call_id])
        await self.ctx.sleep(1)
        end_with(outcome)

    @processhub.handler
    def add(self, outcome: str = 'return'):
        self.state['paid'] += 10
        end_with(outcome)

    @processhub.handler
    def pay_later(self, outcome: str):
        self.ctx.remind('pay', timedelta(), 'pay', [outcome])

    @processhub.handler(reads=True)
    def get(self):
        return self.state['paid']

    @processhub.handler
    async def alone(self):
        return await self.script(self.ctx)

    @processhub.handler(reentrant=True)
    async def beside(self):
        return await self.script(self.ctx)


class TransactionTest(unittest.TestCase):
    def setUp(self):
        self.node, self.charges = Node(Order), []
        self.node.start('o', 'order', durable=True)
        self.node.mock('bank', lambda _, body: self.charges.append((*body, (self.node.now - START).seconds)))

    def begin(self, message, script):
        self.node.worker('o').script = script
        return self.node.begin_call('o', message, timeout=60)

    def pay(self, way, outcome):
        if way == 'reminder':
            return self.node.cast('o', 'pay_later', [outcome])
        return getattr(self.node, way)('o', 'pay', [outcome])

    def count_crashes(self):
        for crashes in range(10):
            try:
                self.node.advance(100)
                return crashes
            except Crash:
                continue

    def test_the_contract(self):
        for way, outcome in itertools.product(['begin_call', 'cast', 'send', 'reminder'],
                                              ['return', 'error', 'throw', 'death']):
            with self.subTest(way=way, outcome=outcome):
                self.setUp()
                answer = self.pay(way, 'return' if outcome == 'death' else outcome)
                self.assertEqual((len(self.charges), self.node.casts), (1, []))
                if outcome == 'death':
                    self.node.restart('o')
                crashes = self.count_crashes()
                repeated = outcome == 'death' and way != 'cast'
                dead = outcome in ('error', 'throw') and way in ('send', 'reminder')
                paid = int(outcome == 'return' or repeated)
                ids, times = zip(*self.charges)
                self.assertEqual(times, (0, 2, 5, 10, 19, 36) if dead else (0, 0) if repeated else (0,))
                self.assertEqual((len(set(ids)), bool(ids[0])), (1, way != 'cast'))
                self.assertEqual(crashes, len(times) * (outcome == 'throw'))
                self.assertEqual((self.node.call('o', 'get'), len(self.node.casts)), (paid, paid))
                self.assertEqual(self.node.dead_letters, [Message('o', 'pay', [outcome])] * dead)
                if answer:
                    self.assertEqual(getattr(answer.exception(0), 'code', None),
                                     {'error': 'invalid', 'throw': 'worker_crashed'}.get(outcome))

    def test_the_error_of_a_cast_is_listed(self):
        self.node.cast('o', 'add', ['error'])
        self.node.cast('o', 'add', [1])
        self.assertEqual([error.reason for error in self.node.errors], ['declined'])
        self.assertEqual([error.code for error in self.node.refusals], ['no_such_message'])

    def test_sent_messages_wait_behind_a_retry_but_calls_do_not(self):
        self.node.send('o', 'add', ['error'])
        self.node.send('o', 'add')
        self.node.advance(30)
        self.assertEqual(self.node.call('o', 'get'), 0)
        self.node.advance(1)
        self.assertEqual(self.node.call('o', 'get'), 10)

    def test_messages_timers_and_coroutines_wait(self):
        ticks = []

        async def script(ctx):
            ctx.every(0.3, lambda: ticks.append(1))
            await ctx.sleep(0.1)

        waiter = self.begin('beside', script)
        self.node.cast('o', 'pay')
        reader = self.node.begin_call('o', 'get')
        self.node.advance(0.9)
        self.assertEqual((ticks, waiter.done(), reader.done()), ([], False, False))
        self.node.advance(0.1)
        self.assertEqual((ticks, waiter.result(0), reader.result(0)), ([1], None, 1))

    def test_a_waiter_keeps_its_references_and_its_call_id(self):
        async def script(ctx):
            call_id, items = ctx.call_id, list(self.node.worker('o').state['items'])
            await ctx.sleep(2)
            for item in items:
                item['name'] += '!'
            return call_id == ctx.call_id != ''

        waiter = self.begin('beside', script)
        self.assertRaisesRegex(processhub.Error, 'declined', self.node.call, 'o', 'pay', ['error'])
        self.node.advance(1)
        self.assertTrue(waiter.result(0))
        self.node.restart('o')
        self.assertEqual(self.node.worker('o').state,
                         {'paid': 0, 'items': [{'name': 'tea!'}, {'name': 'tin!'}]})

    def test_the_timers_and_coroutines_of_a_failed_transaction_end(self):
        async def script(ctx):
            async def later():
                try:
                    await ctx.call('o', 'get')
                finally:
                    ctx.cast('log', 'coroutine')

            ctx.after(0, later)
            ctx.after(2, lambda: ctx.cast('log', 'timer'))
            await ctx.sleep(1)
            end_with('error')

        waiter = self.begin('beside', lambda ctx: ctx.sleep(5))
        self.begin('alone', script)
        self.node.advance(5)
        self.assertEqual((waiter.result(0), self.node.casts), (None, []))
        self.assertTrue(self.node.move('o'))

    def test_effects_wait_for_the_save(self):
        async def script(ctx):
            ctx.cast('log', 'released by the save')
            await ctx.saved()
            first = len(self.node.casts)
            ctx.cast('log', 'released by the save')
            return first, await ctx.blocking(len, self.node.casts)

        self.assertEqual(self.begin('beside', script).result(0), [1, 2])
        self.assertRaisesRegex(Crash, 'RuntimeError: saved', self.node.send, 'o', 'beside')
        self.assertRaisesRegex(Crash, 'RuntimeError: saved', self.begin, 'alone', script)

    def test_a_worker_that_is_not_durable_refuses(self):
        self.node.start('plain', 'order')
        self.assertRaisesRegex(processhub.Error, 'refused: .* not durable', self.node.call, 'plain', 'add')
        self.assertEqual(self.node.call('plain', 'get'), 0)

    def test_contradictory_marks(self):
        for marks in ('transactional', 'reentrant'), ('transactional', 'reads'), ('exclusive', 'reentrant'):
            method = processhub.handler(**dict.fromkeys(marks, True))(lambda self: None)
            cls = processhub.worker('w')(type('W', (), {'run': method}))
            self.assertRaisesRegex(TypeError, 'W.run: a handler cannot have both', Node, cls)
