"""The tests of keys and views that the harness and real nodes must both pass."""

from dataclasses import dataclass, make_dataclass

import processhub
from order_workers import OrderView, Status
from processhub import ViewPage, ViewRow
from processhub.testing import Crash

REUSED, UNSUPPORTED = ['invalid', 'key_reused', 'no'], ['refused', 'key_unsupported', 'no']


class OrderCases:
    """Needs `client`, and the functions start_child, restart and wait_for."""

    def error(self, function, *arguments, **options):
        with self.assertRaises(processhub.Error) as caught:
            function(*arguments, **options)
        return [caught.exception.code, caught.exception.reason, caught.exception.delivered]

    def orders(self, *customers):
        for number, customer in enumerate(customers):
            self.start_child(f'o{number}', 'order', durable=True)
            self.client.call(f'o{number}', 'assign', [customer])

    def pay(self, cents, key=None, to='o0'):
        return self.client.call(to, 'pay', {'cents': cents}, idempotency_key=key)

    def ids(self, **equal):
        return [row.id for row in self.client.find('order', equal).rows]

    def assert_cents_after_sends(self, cents):
        self.client.send('o0', 'pay', [1000])
        self.wait_for(lambda: self.client.call('o0', 'get') >= 1000 + cents)
        self.assertEqual(self.client.call('o0', 'get'), 1000 + cents)

    def test_a_keyed_call_runs_once(self):
        self.orders('ada', 'bob')
        self.assertEqual([self.pay(5, 'k'), self.pay(5, b'\0\xff'), self.pay(5, 'k')], [5, 10, 5])
        self.restart('o0')
        self.assertEqual([self.pay(5, b'k'), self.pay(0), self.pay(7, 'k', 'o1')], [5, 10, 7])
        self.assertEqual(self.error(self.pay, 6, 'k'), REUSED)
        self.assertEqual(self.client.call('o0', 'get', idempotency_key='k'), 10)

    def test_a_key_is_never_ignored(self):
        self.start_child('o0', 'order', durable=False)
        self.assertEqual(self.error(self.pay, 1, 'k'), UNSUPPORTED)
        for key in '', 'é' * 128:
            self.assertEqual(self.error(self.pay, 1, key), ['invalid', '', 'no'])
        self.assertRaisesRegex(TypeError, 'str or bytes', self.pay, 1, 0)
        self.assertEqual(self.pay(0), 0)

    def test_the_error_of_a_transaction_is_kept_and_its_view_is_undone(self):
        self.orders('ada')
        for cents in 0, 9:
            self.assertEqual(self.error(self.client.call, 'o0', 'refund', [5], idempotency_key='k'),
                             ['invalid', 'unpaid', 'yes'])
            self.assertEqual(self.ids(cents=cents), ['o0'])
            self.pay(9)

    def test_a_crash_frees_the_key_unless_a_part_was_saved(self):
        self.orders('ada')
        for name in 'divide', 'pay_and_crash':
            self.assertRaises((Crash, processhub.Error), self.client.call, 'o0', name, idempotency_key=name)
        self.assertEqual(self.error(self.client.call, 'o0', name, idempotency_key=name)[0], 'unknown')
        self.assertEqual(self.client.call('o0', 'divide', idempotency_key='divide'), 100)

    def test_a_keyed_send_is_stored_once(self):
        self.orders('ada')
        self.pay(1, 'k')
        self.client.send('o0', 'pay', {'cents': 5, 'coupons': []}, idempotency_key='k')
        self.client.send('o0', 'pay', {'coupons': [], 'cents': 5}, idempotency_key='k')
        self.assertEqual(self.error(self.client.send, 'o0', 'pay', [6], idempotency_key='k'), REUSED)
        self.assert_cents_after_sends(6)

    def test_a_worker_calls_with_a_key_and_finds(self):
        self.orders('ada', 'bob')
        self.start_child('plain', 'order', durable=False)
        for agent, durable in ('a1', False), ('a2', True):
            self.start_child(agent, 'agent', durable=durable)
            calls = ('o0', 5, 'k'), ('o0', 5, 'k'), ('o0', 6, 'k'), ('plain', 1, 'k'), ('o0', 1, '')
            self.assertEqual([self.client.call(agent, 'call', one) for one in calls],
                             [5, 5, REUSED, UNSUPPORTED, ['invalid', '', 'no']])
            self.assertEqual(self.client.call(agent, 'paid'), {'o0': 5})

    def test_a_worker_sends_with_a_key(self):
        self.orders('ada')
        for agent, durable in ('a1', False), ('a2', True):
            self.start_child(agent, 'agent', durable=durable)
            for cents, key in (1, 'k'), (1, 'k'), (10, agent):
                self.assertIsNone(self.client.call(agent, 'send', ['o0', cents, key]))
            self.assertIn('1 to 255 bytes', self.client.call(agent, 'send', ['o0', 1, '']))
        self.assert_cents_after_sends(21)

    def test_a_view_comes_back_equal_and_each_scalar_is_a_filter(self):
        self.orders('17', 'bob')
        self.pay(5)
        view = OrderView('17', Status.paid, 5)
        scalars = dict(list(vars(view).items())[:8])
        self.assertEqual(self.client.find('order', scalars, view=OrderView),
                         ViewPage([ViewRow('o0', view)], ''))
        row, = self.client.find('order', {'status': 'open', 'weight': 2}).rows
        self.assertEqual((row.id, row.view['status'], row.view['place']),
                         ('o1', 'open', {'city': 'Oslo', 'floor': 3}))
        self.assertEqual(self.ids(note='null') + self.ids(is_gift=False), [])

    def test_pages_and_workers_without_a_row(self):
        self.orders('ada', None, 'ada', 'ada')
        first = self.client.find('order', limit=2)
        last = self.client.find('order', after=first.next, limit=2)
        self.assertEqual(([row.id for row in first.rows + last.rows], last.next), (['o0', 'o2', 'o3'], ''))
        self.client.call('o0', 'assign', [None])
        self.client.erase('o2')
        self.assertEqual(self.ids(), ['o3'])

    def test_another_version_of_the_dataclass_reads_a_row(self):
        @dataclass
        class Other:
            customer: str
            added: int = 7

        self.orders('ada')
        self.assertEqual(self.client.find('order', view=Other).rows[0].view, Other('ada'))
        with self.assertRaisesRegex(processhub.Error, "'o0' does not fit.*'added': is missing"):
            self.client.find('order', view=make_dataclass('Strict', [('added', int)]))

    def test_a_bad_view_fails_its_turn(self):
        self.orders('ada')
        for customer, why in (17, "'customer': expected str"), ('x' * 20_000, '16 KiB'):
            with self.assertRaisesRegex((Crash, processhub.Error), why):
                self.client.call('o0', 'assign', [customer])
            self.pay(1)
            self.assertEqual(self.ids(customer='ada'), ['o0'])

    def test_bad_queries(self):
        for name, options in (('nothing', {}), ('order', {'equal': {'colour': 1}}), ('order', {'limit': -1}),
                              ('agent', {'equal': {'cents': 1}}), ('agent', {'view': OrderView})):
            self.assertEqual(self.error(self.client.find, name, **options)[0], 'invalid', options)
        for options in {'equal': 'x'}, {'equal': {'tags': ['a']}}, {'view': dict}, {'after': None}:
            self.assertRaises(TypeError, self.client.find, 'order', **options)
