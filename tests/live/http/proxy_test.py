"""Programs that call three nodes through nginx, with and without idempotency keys."""

import contextlib
import json
import threading
from concurrent.futures import ThreadPoolExecutor

from nodes import eventually, plugin
from proxy import SITE, BehindNginx

PAGE = {'Authorization': f'Bearer {"x" * 16}', 'Sec-Fetch-Site': 'same-origin'}


class ProxyTest(BehindNginx):
    def setUp(self):
        super().setUp()
        self.start_site(SITE, plugin('orders'), self.tokens(x='rights = call'),
                        '--gateway_origin=https://shop.example', '--gateway_json=plain')
        self.pool = self.enterContext(ThreadPoolExecutor(16))
        self.totals, self.callers = {}, {}

    def keep_adding(self, id, has_keys, done):
        with self.connect() as connection:
            while not done.wait(0.005):
                total = self.totals[id] + 1
                key = {'Idempotency-Key': str(total)} if has_keys else {}
                connection.request('POST', f'/v1/call/{id}/add?timeout=20s', json.dumps({'cents': 1}),
                                   PAGE | key | {'Origin': 'https://shop.example'})
                response = connection.getresponse()
                self.assertEqual((response.status, response.read()), (200, b'%d\n' % total), id)
                self.totals[id] = total

    @contextlib.contextmanager
    def load(self, numbers, has_keys):
        done, ids = threading.Event(), [f'order/{number}' for number in numbers]
        for id in ids:
            self.totals[id] = 0
            self.callers[id] = self.pool.submit(self.keep_adding, id, has_keys, done)
        try:
            self.await_progress()
            yield
            self.await_progress()
        finally:
            done.set()
        for id in ids:
            self.callers.pop(id).result()

    def await_progress(self):
        before = dict(self.totals)
        eventually(lambda: all(caller.result() if caller.done() else self.totals[id] > before[id] + 5
                               for id, caller in self.callers.items()), 70)

    def test_no_request_fails_or_counts_twice(self):
        stream = self.enterContext(self.connect())
        stream.request('GET', '/v1/topics/news', headers=PAGE)
        events = stream.getresponse()
        self.assertEqual(events.readline(), b'retry: 1000\n')
        with self.connect() as connection:
            connection.request('POST', '/v1/call/order/a/b%2Fget', '', PAGE | {'Idempotency-Key': 'k'})
            self.assertIn(b'b/get', connection.getresponse().read())
        with self.load(range(9), has_keys=True):
            with self.load(range(9, 12), has_keys=False):
                for name in 'abc':
                    self.restart(name)
                    self.await_progress()
            events.read()  # it raises unless the stream has ended properly
            self.processes['a'].kill()
