"""The behaviour of workers, through processhub.testing."""

import asyncio
import collections
import unittest
from dataclasses import dataclass, field
from datetime import timedelta

import support  # noqa: F401
import processhub
from processhub.testing import Crash, DurableSubscription, Message, Node


@dataclass
class Balance:
    cents: int = 0
    payees: set[str] = field(default_factory=set)


@processhub.worker('account')
class Account:
    def __init__(self, cents: int = 0):
        self.state = Balance(cents)
        self.busy, self.events = False, []

    def on_start(self, reason):
        self.events.append((reason, self.ctx.recovered))
        self.ctx.subscribe('interest.*')

    def on_stop(self, reason):
        self.ctx.cast('log', 'stopped', {'reason': reason})

    def may_move(self):
        return not self.busy

    @processhub.handler
    def deposit(self, cents: int):
        self.state.cents += cents
        return self.state.cents

    @processhub.handler
    def pay(self, to: str, cents: int):
        if cents > self.state.cents:
            raise processhub.Error.of('overdrawn', 'the balance is too low')
        self.state.cents -= cents
        self.state.payees.add(to)
        self.ctx.send(to, 'deposit', {'cents': cents})
        if to == 'bug':
            raise KeyError(to)

    @processhub.handler(exclusive=True)
    async def slowly(self):
        await self.ctx.sleep(1)
        return self.state.cents

    @processhub.handler
    async def run(self):
        return await self.script(self.ctx)


class AccountTest(unittest.TestCase):
    def setUp(self):
        self.node = Node(Account)
        self.node.start('ada', 'account', {'cents': 100}, durable=True, metadata={'k': 'v'})
        self.node.start('bob', 'account', tag='savers')

    def cents(self, child):
        return self.node.worker(child).state.cents

    def run_in(self, child, script):
        """Runs `await script(ctx)` in a handler."""
        self.node.worker(child).script = script
        return self.node.call(child, 'run')

    def do_in(self, child, action):
        async def script(ctx):
            return action(ctx)

        return self.run_in(child, script)

    def test_an_error_is_an_answer(self):
        worker = self.node.worker('ada')
        with self.assertRaises(processhub.Error) as caught:
            self.node.call('ada', 'pay', ['bob', 101])
        error = caught.exception
        self.assertEqual((error.code, error.reason, error.delivered), ('invalid', 'overdrawn', 'yes'))
        self.assertIs(self.node.worker('ada'), worker)

    def test_an_unknown_code_becomes_the_reason(self):
        async def script(ctx):
            raise processhub.Error('closed', 'no')

        self.assertRaisesRegex(processhub.Error, 'invalid: closed: no', self.run_in, 'ada', script)

    def test_a_crash_undoes_the_changes_and_the_sends(self):
        self.node.call('ada', 'pay', ['bob', 30])
        self.assertRaisesRegex(Crash, "(?s)KeyError: 'bug'.*in pay", self.node.call, 'ada', 'pay', ['bug', 5])
        self.assertEqual(self.node.sends, [Message('bob', 'deposit', {'cents': 30})])
        self.assertEqual((self.node.worker('ada').state, self.cents('bob')), (Balance(70, {'bob'}), 30))
        self.assertEqual(self.node.worker('ada').events, [('restart', True)])

    def test_state_moves_but_only_durable_state_survives_a_restart(self):
        self.node.cast('bob', 'deposit', [5])
        self.node.worker('bob').busy = True
        self.assertFalse(self.node.move('bob'))
        self.node.worker('bob').busy = False
        self.assertTrue(self.node.move('bob'))
        self.assertEqual((self.cents('bob'), self.node.worker('bob').events), (5, [('move', False)]))
        self.assertEqual(self.node.casts, [Message('log', 'stopped', {'reason': 'move'})])
        self.node.restart('bob')
        self.assertEqual(self.cents('bob'), 0)

    def test_a_cast_that_does_not_fit_is_listed(self):
        self.node.cast('bob', 'deposit', {'cent': 1})
        self.node.cast('bob', 'slowly', {'x': 1})
        self.node.cast('bob', 'nothing')
        self.assertEqual([error.code for error in self.node.refusals], ['no_such_message'] * 3)

    def test_calls_run_at_once(self):
        async def script(ctx):
            calls = [ctx.call(child, 'slowly') for child in ('bob', 'eve')]
            return [await call for call in calls]

        self.node.start('eve', 'account', [7])
        began = self.node.now
        self.assertEqual(self.run_in('ada', script), [0, 7])
        self.assertEqual(self.node.now - began, timedelta(seconds=1))

    def test_failed_calls_raise_in_the_coroutine(self):
        def refuse(message, body):
            raise processhub.Error.of('closed')

        async def script(ctx):
            errors = []
            for child in 'nobody', 'bob', 'bank':
                try:
                    await ctx.call(child, 'slowly', timeout=0.5)
                except processhub.Error as error:
                    errors.append(error.reason or error.code)
            return errors, await ctx.call('rates', 'get', {'of': 'tin'})

        self.node.mock('bank', refuse)
        self.node.mock('rates', lambda message, body: [message, body])
        self.assertEqual(self.run_in('ada', script),
                         [['no_such_child', 'timeout', 'closed'], ['get', {'of': 'tin'}]])

    def test_only_an_exclusive_handler_holds_messages_back(self):
        self.node.worker('bob').script = lambda ctx: ctx.sleep(1)
        for child, message, cents in ('ada', 'slowly', 100), ('bob', 'run', 1):
            answer = self.node.begin_call(child, message)
            self.node.cast(child, 'deposit', [1])
            self.assertEqual(self.cents(child), cents)
            self.assertFalse(self.node.move(child))
            self.node.advance(1)
            self.assertTrue(answer.done())
        self.assertEqual(self.cents('ada'), 101)

    def test_timers(self):
        fired = []

        async def later():
            await self.node.worker('bob').ctx.sleep(1)
            fired.append('async')

        timer = self.do_in('bob', lambda ctx: ctx.every(2, lambda: fired.append('every')))
        self.do_in('bob', lambda ctx: ctx.after(timedelta(seconds=2), later))
        self.node.advance(2.5)
        self.assertFalse(self.node.move('bob'))
        self.node.advance(2)
        self.do_in('bob', lambda ctx: ctx.cancel(timer))
        self.do_in('bob', lambda ctx: ctx.after(1, lambda: fired.append('lost in the move')))
        self.assertTrue(self.node.move('bob'))
        self.node.advance(10)
        self.assertEqual(fired, ['every', 'async', 'every'])

    def test_reminders_survive_a_restart(self):
        day = timedelta(days=1)
        for name, cents in ('a', 1), ('a', 2), ('b', 4):
            self.do_in('ada', lambda ctx: ctx.remind(name, ctx.now() + day, 'deposit', {'cents': cents}))
        self.do_in('ada', lambda ctx: ctx.forget_reminder('b'))
        self.node.restart('ada')
        self.node.advance(day / 2)
        self.assertEqual(self.cents('ada'), 100)
        self.node.advance(day / 2)
        self.assertEqual(self.cents('ada'), 102)
        self.assertRaisesRegex(Crash, 'not durable', self.do_in, 'bob', lambda ctx: ctx.remind('a', day, 'x'))
        self.assertRaisesRegex(Crash, 'cannot begin', self.do_in, 'ada',
                               lambda ctx: ctx.remind('ph.running/5/a', day, 'x'))

    def test_topics_and_broadcasts(self):
        self.do_in('ada', lambda ctx: ctx.publish('interest.daily', 'deposit', [1]))
        self.do_in('ada', lambda ctx: ctx.broadcast('savers', 'deposit', [10]))
        self.do_in('ada', lambda ctx: ctx.unsubscribe('interest.*'))
        self.node.publish('interest.daily', 'deposit', [100])
        self.assertEqual((self.cents('ada'), self.cents('bob')), (101, 111))
        self.assertEqual(self.node.publications, [Message('interest.daily', 'deposit', [1])])

    def test_durable_subscriptions(self):
        self.node.subscriptions += [DurableSubscription('gifts.{key}', 'deposit', '{key}'),
                                    DurableSubscription('*.{key}.now', 'deposit', '{key}')]
        self.do_in('ada', lambda ctx: ctx.publish('gifts.bob', 'deposit', [5]))
        self.node.publish('late.bob.now', 'deposit', [2])
        self.node.publish('gifts.bob', 'other')
        self.node.publish('gifts.' + processhub.escape_topic_part('J. R.') + '.x', 'deposit', [1])
        self.assertEqual(self.cents('bob'), 7)
        self.assertEqual([one.to for one in self.node.sends], ['bob', 'bob', 'J.%20R..x'])
        self.assertEqual(processhub.escape_topic_part('J. R. R.'), 'J%2E%20R%2E%20R%2E')
        self.assertEqual(processhub.unescape_topic_part('J%2E%20R%2E%20R%2E'), 'J. R. R.')
        self.assertEqual(processhub.unescape_topic_part('caf%C3%A9%'), 'café%')

    def test_context_properties(self):
        self.node.restart('ada')
        seen = self.do_in('ada', lambda c: [c.id, c.role, c.generation, c.metadata, bool(c.call_id)])
        self.assertEqual(seen, ['ada', 'none', [1, 1], {'k': 'v'}, True])

    def test_finish_and_stop_self(self):
        self.do_in('bob', lambda ctx: ctx.finish())
        self.assertEqual(self.node.worker('bob').events, [('restart', False)])
        self.do_in('bob', lambda ctx: ctx.stop_self())
        self.assertRaisesRegex(processhub.Error, 'no_such_child', self.node.call, 'bob', 'deposit', [1])

    def test_blocking(self):
        async def script(ctx):
            first, second = ctx.blocking(int, '11', base=2), ctx.blocking(int, 'x')
            with self.assertRaises(ValueError):
                await second
            return await first, await ctx.blocking(lambda: asyncio.run(asyncio.sleep(0, 'slept')))

        self.assertEqual(self.run_in('ada', script), [3, 'slept'])

    def test_misuse_is_explained(self):
        foreign = []
        self.do_in('bob', lambda ctx: foreign.append(ctx.sleep(60)))
        for script, text in [(lambda ctx: asyncio.sleep(1), 'no asyncio event loop'),
                             (lambda ctx: asyncio.sleep(0), 'no asyncio event loop'),
                             (lambda ctx: foreign[0], 'belongs to another worker'),
                             (lambda ctx: ctx.blocking(ctx.cast, 'bob', 'x'), 'not on other threads'),
                             (lambda ctx: ctx.call(7, 'x'), 'are strings, not int'),
                             (lambda ctx: ctx.every(0, print), 'must be positive'),
                             (lambda ctx: ctx.remind('a', 60, 'x'), 'a datetime or a timedelta'),
                             (lambda ctx: ctx.blocking(object), "can not serialize 'object'")]:
            with self.subTest(text):
                self.assertRaisesRegex(Crash, text, self.run_in, 'ada', script)
        self.assertRaisesRegex(AttributeError, 'from on_start on', getattr, Account(), 'ctx')

    def test_stopping_closes_the_waiting_coroutines(self):
        closed = []

        async def script(ctx):
            try:
                await ctx.sleep(1)
            finally:
                ctx.cast('log', 'dropped')
                closed.append(True)

        self.node.worker('bob').script = script
        answer = self.node.begin_call('bob', 'run')
        self.node.stop('bob')
        self.assertEqual((closed, answer.exception().code), ([True], 'unknown'))
        self.assertEqual([cast.name for cast in self.node.casts], ['stopped'])


class StateTest(unittest.TestCase):
    def moved(self, initial, state, **members):
        def construct(self):
            self.state = initial()

        node = Node(processhub.worker('w')(type('W', (), {'__init__': construct, **members})))
        node.start('w1', 'w')
        node.worker('w1').state = state
        self.assertTrue(node.move('w1'))
        return node.worker('w1').state

    def test_plain_values(self):
        state = {'bytes': b'\xff', 7: [None, 1.5], (1, 2): 'tuple key'}
        self.assertEqual(self.moved(dict, state), state)

    def test_a_counter_keeps_its_class(self):
        counter = self.moved(collections.Counter, collections.Counter('aab'))
        self.assertEqual(counter.most_common(1), [('a', 2)])

    def test_objects_need_a_hint(self):
        state = {'ada': Balance(1)}
        self.assertRaisesRegex(Crash, 'state.ada: Balance', self.moved, dict, state)
        self.assertEqual(self.moved(dict, state, __annotations__={'state': 'dict[str, Balance]'}), state)

    def test_a_saved_state_loads_even_if_it_contradicts_its_hints(self):
        self.assertEqual(self.moved(Balance, Balance(1.5, None)), Balance(1.5, None))

    def test_an_endless_on_start_does_not_defer_a_move(self):
        @processhub.worker('clock')
        class Clock:
            async def on_start(self, reason):
                while True:
                    await self.ctx.sleep(60)
                    self.ctx.cast('minutes', 'add')

        node = Node(Clock)
        node.start('c', 'clock')
        self.assertTrue(node.move('c'))
        node.advance(180)
        self.assertEqual(len(node.casts), 3)
        self.assertFalse(hasattr(node.worker('c'), 'state'))
