"""The nginx configuration of the manual, with TLS in front of three nodes."""

import contextlib
import http.client
import json
import os
import re
import shutil
import ssl
import subprocess
import threading
import unittest
from concurrent.futures import ThreadPoolExecutor

from certificates import write_certificate
from nodes import SOURCE, eventually, plugin
from orders import OrdersTest

NGINX = shutil.which('nginx', path=f"{os.environ['PATH']}:{SOURCE}/build/nginx")
PAGE = {'Authorization': f'Bearer {"x" * 16}', 'Sec-Fetch-Site': 'same-origin'}


@unittest.skipUnless(NGINX, 'there is no nginx; tools/dev test gets it')
class ProxyTest(OrdersTest):
    def setUp(self):
        super().setUp()
        self.ports = {name: self.reserve_port() for name in ('a', 'b', 'c', 'nginx')}
        self.flags = plugin('orders'), self.tokens(x='rights = call'), '--gateway_origin=https://shop.example'
        for name in 'abc':
            self.start(name, *self.flags, port=self.ports[name])
        self.start_nginx()
        self.pool = self.enterContext(ThreadPoolExecutor(16))
        self.totals, self.callers = {}, {}

    def start_nginx(self):
        write_certificate(self.folder)
        self.trust = ssl.create_default_context(cafile=self.folder / 'certificate.pem')
        page = (SOURCE / 'docs/operations/reverse-proxy.md').read_text()
        site = re.search(r'```nginx\n(.*?)```', page, re.S)[1]
        ports = iter(self.ports.values())
        site, count = re.subn(r'(?m)^ +(server|listen) \S+',
                              lambda line: f'{line[1]} 127.0.0.1:{next(ports)}', site)
        self.assertEqual(count, len(self.ports))
        site = re.sub('/etc/nginx|/var/log/nginx|/var/www', str(self.folder), site)
        paths = ''.join(f'{kind}_temp_path {kind};\n'
                        for kind in ('client_body', 'proxy', 'fastcgi', 'uwsgi', 'scgi'))
        (self.folder / 'nginx.conf').write_text(
            'daemon off; master_process off; pid nginx.pid; events {}\n'
            f'http {{ access_log off; {paths}{site} }}')
        nginx = self.enterContext(
            subprocess.Popen([NGINX, '-p', self.folder, '-c', 'nginx.conf', '-e', self.folder / 'nginx.log']))
        self.addCleanup(nginx.kill)
        eventually((self.folder / 'nginx.pid').exists)

    def connect(self):
        return contextlib.closing(
            http.client.HTTPSConnection('127.0.0.1', self.ports['nginx'], timeout=70, context=self.trust))

    def keep_adding(self, id, has_keys, done):
        with self.connect() as connection:
            while not done.wait(0.005):
                total = self.totals[id] + 1
                key = {'Idempotency-Key': str(total)} if has_keys else {}
                connection.request('POST', f'/v1/call/{id}/add?timeout=20s', json.dumps({'cents': 1}),
                                   PAGE | key | {'Origin': 'https://shop.example'})
                response = connection.getresponse()
                self.assertEqual((response.status, response.read()), (200, b'%d\n' % total), id)
                self.assertIsNone(response.headers['Idempotency-Key-Ignored'])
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
                    self.processes[name].terminate()
                    self.assertEqual(self.processes[name].wait(40), 0)
                    self.start(name, *self.flags, port=self.ports[name])
                    self.await_progress()
            events.read()  # it raises unless the stream has ended properly
            self.processes['a'].kill()
