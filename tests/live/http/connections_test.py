"""Connections of the gateway while clients leave, tokens and certificates change, and the node stops."""

import contextlib
import http.client
import re
import signal
import socket
import ssl
import urllib.request
import warnings
from pathlib import Path

from certificates import write_certificate
from nodes import eventually, plugin
from orders import OrdersTest


class ConnectionsTest(OrdersTest):
    def start_orders(self, *flags):
        self.metrics = f'127.0.0.1:{self.reserve_port()}'
        super().start_orders(f'--metrics={self.metrics}', *flags)

    def address(self):
        return '127.0.0.1', int(self.urls['a'].rpartition(':')[2])

    def connect(self, trust=None):
        connection = (http.client.HTTPSConnection(*self.address(), timeout=20, context=trust) if trust else
                      http.client.HTTPConnection(*self.address(), timeout=20))
        self.addCleanup(connection.close)
        return connection

    def ask(self, connection, method='GET', path='openapi.json', **headers):
        connection.request(method, f'/v1/{path}', headers=headers)
        response = connection.getresponse()
        response.body = response.read()
        return response

    def subscribe(self, connection, token=''):
        connection.request('GET', f'/v1/topics/room.lobby?access_token={token * 16}')
        events = connection.getresponse()
        self.assertEqual(events.read(13), b'retry: 1000\n\n')
        return events

    def metric(self, name):
        with urllib.request.urlopen(f'http://{self.metrics}/metrics', timeout=20) as page:
            return float(re.search(rf'(?m)^processhub_gateway_{name}\b.* (\S+)$', page.read().decode())[1])

    def port_is_closed(self):
        with socket.socket() as probe:
            return probe.connect_ex(self.address()) != 0

    def trust(self):
        return ssl.create_default_context(cafile=self.folder / 'certificate.pem')

    def test_requests_that_arrive_together_are_answered_whatever_their_number(self):
        self.start_orders()
        node = self.processes['a']
        threads = Path(f'/proc/{node.pid}/task')
        pool = [self.connect() for _ in range(256)]
        for connection in pool:
            self.assertEqual(self.ask(connection, path='nothing').status, 404)
        for count in 127, 128, 129, 256:  # libmicrohttpd takes events from epoll in batches of 128
            node.send_signal(signal.SIGSTOP)
            try:
                eventually(lambda: all(') T ' in stat.read_text() for stat in threads.glob('*/stat')))
                for connection in pool[:count]:
                    connection.request('GET', '/v1/nothing')
            finally:
                node.send_signal(signal.SIGCONT)
            for connection in pool[:count]:
                with connection.getresponse() as response:
                    self.assertEqual((response.status, bool(response.read())), (404, True), count)

    def test_many_streams_are_spread_over_small_daemons(self):
        """A daemon of libmicrohttpd visits all of its waiting connections to resume one of them."""
        self.start_orders(plugin('chat'))
        node = self.processes['a']

        def epolls():
            count = 0
            for descriptor in Path(f'/proc/{node.pid}/fd').iterdir():
                with contextlib.suppress(FileNotFoundError):
                    count += descriptor.readlink().name == 'anon_inode:[eventpoll]'
            return count

        before = epolls()
        streams = [self.subscribe(self.connect()) for _ in range(2 * 256 + 1)]
        self.assertEqual(epolls() - before, 2)
        self.post('a', 'call/room/lobby/say', {'key': '1', 'name': 'ada', 'text': 'hello'})
        for stream in streams:
            self.assertTrue(any(line.startswith(b'data: {"body') for line in stream))
        node.terminate()
        for stream in streams:
            stream.read()
        self.assertEqual(node.wait(20), 0)

    def test_head_and_the_headers_of_browsers(self):
        self.start_orders()
        connection = self.connect()
        for path, status in (('openapi.json', 200), ('topics/news', 200), ('views/order', 200),
                             ('topics/a..b', 400), ('call/order/1/get', 405)):
            self.assertEqual(self.ask(connection, 'HEAD', path).status, status, path)
        with socket.create_connection(self.address(), 20) as raw, raw.makefile('rb') as response:
            raw.sendall(b'HEAD /v1/topics/news HTTP/1.1\r\nHost: localhost\r\n\r\n')
            self.assertEqual(response.read().partition(b'\r\n\r\n')[2], b'')
        self.assertIn('baggage', self.ask(connection, 'OPTIONS').headers['Access-Control-Allow-Headers'])
        for site, status in ('same-origin', 200), ('same-site', 403), ('cross-site', 403):
            self.assertEqual(self.ask(connection, **{'Sec-Fetch-Site': site}).status, status)

    def test_a_stopping_node_answers_a_last_request_on_each_connection(self):
        self.start_orders()
        connection = self.connect()
        self.assertFalse(self.ask(connection, 'POST', 'call/order/1/get').will_close)
        events = self.subscribe(self.connect())
        unfinished = self.connect()  # it extends the drain, in case this test is slow
        unfinished.request('POST', '/v1/call/order/1/get', headers={'Content-Length': 2})
        self.processes['a'].terminate()
        eventually(self.port_is_closed)
        response = self.ask(connection, 'POST', 'call/order/1/get')
        self.assertEqual((response.status, response.will_close), (200, True))
        unfinished.send(b'{}')
        self.assertEqual(unfinished.getresponse().status, 200)
        self.assertIn(b'event: position', events.read())
        self.assertEqual(self.processes['a'].wait(20), 0)

    def test_a_full_gateway_is_reported_and_reuses_the_places_of_clients_that_left(self):
        self.start_orders('--gateway_connections=4', *write_certificate(self.folder))
        self.hubctl('start', 'stuck', '--type', 'counter', '--executor', 'dedicated')
        self.run_tool('hubctl', 'cast', 'stuck', 'sleep', '{"ms": 100000}')
        reader, *callers = (self.connect(self.trust()) for _ in range(4))
        self.subscribe(reader)
        for caller in callers:
            self.ask(caller)
            caller.request('POST', '/v1/call/stuck/get?timeout=2m')
        self.assertNotIn('gateway_full', self.doctor('--json'))
        self.assertRaises(OSError, self.ask, self.connect(self.trust()))
        self.assertIn('gateway_full', self.doctor('--json'))
        self.assertEqual(self.metric('refused_connections_total'), 1)
        for connection in reader, *callers:
            connection.close()
        for _ in range(4):
            self.subscribe(self.connect(self.trust()))
        eventually(lambda: self.metric('connections') == 4)

    def test_a_changed_token_ends_only_its_own_streams(self):
        self.start_orders(plugin('chat'),
                          self.tokens(k='rights = call', x='rights = call', y='rights = call',
                                      z='rights = call, read', w='rights = call'))
        streams = {name: self.subscribe(self.connect(), name) for name in 'kwxyz'}
        file, new = self.folder / 'tokens', self.folder / 'new'
        for name, old, text, status, is_broken in (('z', 'call, read', 'read', 403, False),
                                                   ('y', 'token = y', '# token = y', 401, False),
                                                   ('x', '[x]\n', '# [x]\n# ', 401, True),
                                                   ('w', 'token = ' + 'w' * 16, '', 401, True)):
            new.touch(0o600)
            new.write_text(file.read_text().replace(old, text))
            new.replace(file)
            eventually(lambda: self.http('POST', 'call/order/1/get', token=name).status == status)
            streams[name].read()
            self.assertEqual('gateway_tokens' in self.doctor('--json'), is_broken)
            self.assertEqual(self.metric('token_file_broken'), is_broken)
        self.http('POST', 'call/room/lobby/say', {'key': '1', 'name': 'ada', 'text': 'hello'}, token='k')
        self.assertTrue(any(line.startswith(b'data: {"body') for line in streams['k']))
        self.tokens(k='rights = call')
        eventually(lambda: 'gateway_tokens' not in self.doctor('--json'))

    def test_a_certificate_is_renewed_without_a_restart(self):
        self.start_orders(*write_certificate(self.folder, days=2))
        self.assertIn('expires on', self.doctor('--json'))
        expiry = self.metric('certificate_expiry_timestamp_seconds')
        write_certificate(self.folder / 'new')
        (self.folder / 'new/key.pem').replace(self.folder / 'key.pem')
        eventually(lambda: 'does not match' in self.doctor('--json'))
        earlier = self.connect(self.trust())
        self.assertEqual(self.ask(earlier).status, 200)
        (self.folder / 'new/certificate.pem').replace(self.folder / 'certificate.pem')
        eventually(lambda: 'gateway_certificate' not in self.doctor('--json'))
        for connection in earlier, self.connect(self.trust()):
            self.assertEqual(self.ask(connection).status, 200)
        self.assertGreater(self.metric('certificate_expiry_timestamp_seconds'), expiry)

    def accepts(self, version):
        trust = self.trust()
        trust.set_ciphers('DEFAULT:@SECLEVEL=0')
        with warnings.catch_warnings(action='ignore'):
            trust.minimum_version = trust.maximum_version = ssl.TLSVersion[version]
        try:
            return self.ask(self.connect(trust), Connection='close').status == 200
        except OSError:
            return False

    def test_old_versions_of_tls_need_an_option(self):
        versions = ['TLSv1', 'TLSv1_1', 'TLSv1_2', 'TLSv1_3']
        for flags, first in ([], 2), (['--gateway_min_tls=1.0'], 0), (['--gateway_min_tls=1.3'], 3):
            self.start_orders(*write_certificate(self.folder), *flags)
            self.assertEqual(list(filter(self.accepts, versions)), versions[first:])
            self.stop_all()

    def test_the_gateway_sleeps_while_a_handshake_waits(self):
        self.start_orders(*write_certificate(self.folder))
        hello = ssl.MemoryBIO()
        with self.assertRaises(ssl.SSLWantReadError):
            self.trust().wrap_bio(ssl.MemoryBIO(), hello, server_hostname='127.0.0.1').do_handshake()
        connection = self.enterContext(socket.create_connection(self.address(), 20))
        connection.sendall(hello.read())
        self.assertTrue(connection.recv(1))
        threads = Path(f'/proc/{self.processes["a"].pid}/task')
        loops = [stat for stat in threads.glob('*/stat') if '(MHD' in stat.read_text()]
        eventually(lambda: loops and all(') S ' in loop.read_text() for loop in loops))
