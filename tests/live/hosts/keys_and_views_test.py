"""Idempotency keys, views and expiry of Python workers and clients, on real nodes."""

import asyncio
import contextlib
import os
import signal
import sqlite3
import subprocess
import sys
from dataclasses import dataclass
from unittest import mock

import processhub
from nodes import SOURCE, NodesTest, eventually, plugin, python_host
from processhub_shared import SharedClient

sys.path.append(str(SOURCE / 'tests/python'))

from order_cases import REUSED, UNSUPPORTED, OrderCases  # noqa: E402
from order_workers import OrderView, Status  # noqa: E402

CONFIG = '[entity.order]\ndurable = true\n[entity.agent]\ndurable = true\n'


class KeysAndViewsTest(OrderCases, NodesTest):
    def setUp(self):
        super().setUp()
        self.wait_for = eventually
        self.start_node()

    def start_node(self, *flags, config=CONFIG):
        if earlier := self.processes.get('a'):
            self.client.close()
            earlier.terminate()
            earlier.wait()
        (self.folder / 'config').write_text(config)
        host = python_host('tests/python/order_workers.py')
        self.start('a', host, f'--config={self.folder}/config', *flags)
        self.client = self.enterContext(processhub.Client(self.addresses['a']))

    def start_child(self, child, type, durable):
        self.client.start({'id': child, 'type': type, 'durable': durable})

    def restart(self, _child):
        for host in self.monitor('hosts'):
            if host['pid']:
                os.kill(host['pid'], signal.SIGKILL)

    def test_another_process_retries_a_message_with_a_set(self):
        code = (f'import processhub\nwith processhub.Client("{self.addresses["a"]}") as client:\n'
                '    print(client.call("order/1", "pay", [5, set("abcdef")], idempotency_key="k"))')
        for seed in '12':
            self.assertEqual(subprocess.check_output([sys.executable, '-B', '-c', code],
                                                     env={**os.environ, 'PYTHONHASHSEED': seed}), b'5\n')

    def test_a_shared_client_on_a_node_without_the_class(self):
        async def pay_and_find():
            calls = (shared.call('o0', 'pay', [5], idempotency_key='k') for _ in range(3))
            self.assertEqual(await asyncio.gather(*calls), [5, 5, 5])
            page = await shared.find('order', {'status': Status.paid}, view=OrderView)
            self.assertEqual(page.rows[0].view, OrderView('ada', Status.paid, 5))
            await asyncio.gather(*(shared.send('o0', 'pay', [1], idempotency_key='k') for _ in range(3)))

        self.orders('ada')
        self.start('b')
        shared = self.enterContext(SharedClient(self.addresses['b']))
        asyncio.run(pay_and_find())
        self.assertEqual(self.error(shared.call('o0', 'pay', [6], idempotency_key='k').result), REUSED)
        self.assert_cents_after_sends(6)

    def test_clients_refuse_keys_and_queries_that_their_node_does_not_offer(self):
        self.orders('ada')
        self.enterContext(mock.patch('processhub_session.KEYS_AND_VIEWS', 0))
        client = self.enterContext(processhub.Client(self.addresses['a']))
        shared = self.enterContext(SharedClient(self.addresses['a']))
        self.assertEqual(self.error(client.send, 'o0', 'pay', [1], idempotency_key='k'), UNSUPPORTED)
        self.assertEqual(self.error(shared.call('o0', 'pay', [1], idempotency_key='k').result), UNSUPPORTED)
        self.assertEqual(self.error(client.find, 'order')[0], 'refused')
        self.assertEqual(client.call('o0', 'get'), 0)

    def test_masked_fields(self):
        self.start_node('--masked=customer', '--masked=cents', '--masked=fee')
        self.orders('ada')
        self.assertEqual(self.client.find('order', view=OrderView).rows[0].view,
                         OrderView('***', Status.open))
        self.assertEqual(self.error(self.ids, customer='ada')[0], 'refused')

    def test_entities_without_a_view_are_listed(self):
        self.client.call('agent/1', 'paid')
        self.assertEqual(self.client.find('agent').rows, [processhub.ViewRow('agent/1', None)])

    def test_a_missing_row_is_rebuilt(self):
        self.client.call('order/1', 'assign', ['ada'])
        with contextlib.closing(sqlite3.connect(self.folder / 'db')) as database, database:
            database.execute('DELETE FROM views')
        self.assertEqual(self.ids(), [])
        self.client.call_raw('order/1', 'ph.view')
        self.assertEqual(self.ids(), ['order/1'])

    def test_a_dormant_entity_expires(self):
        self.client.call('order/1', 'assign', ['ada'])
        self.pay(5, to='order/1')
        self.assertEqual(self.ids(), ['order/1'])
        self.start_node(config='[entity.order]\ndurable = true\nidle = 50ms\nexpire_after = 200ms\n')
        eventually(lambda: not self.ids())
        self.assertEqual(self.pay(0, to='order/1'), 0)


class NativeViewTest(NodesTest):
    def test_a_dataclass_reads_the_view_of_a_cpp_class(self):
        @dataclass
        class Part:
            status: Status
            seal: bytes
            parcels: dict[int, Status]

        self.start('a', plugin('orders'))
        client = self.enterContext(processhub.Client(self.addresses['a']))
        client.call('order/1', 'put', {'status': Status.paid})
        row, = client.find('order', {'status': Status.paid, 'note': None}, view=Part).rows
        self.assertEqual(row.view, Part(Status.paid, b'\0\xff', {7: Status.paid}))
