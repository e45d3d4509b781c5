"""Spans reach a collector, and form one tree across nodes, hosts and `send`."""

import json
import os
import re
import socket
import ssl
import subprocess
import time
import urllib.request
from unittest import mock

import otlp_schema
from collector import CALLER, TRACE, TRACED, CollectorTest
from nodes import eventually, plugin, python_host


class TracesTest(CollectorTest):
    def start_with_collector(self, *flags):
        url = self.start_collector()
        for name in 'ab':
            self.start(name, plugin('tally'), plugin('bank'), python_host('examples/tally/tally.py'), *flags,
                       f'--otlp_endpoint={url}')

    def expect(self, tree):
        self.addCleanup(lambda: self.assertEqual(self.tree(), tree))
        eventually(lambda: self.tree() == tree)
        for span in self.spans():
            state = 'shop=a:1,other@vendor=x y' if span['traceId'] == TRACE else None
            self.assertEqual(span.get('traceState'), state, span)

    def test_a_call_across_nodes_and_hosts(self):
        self.start_with_collector('--trace_sample=0')
        self.hubctl('start', 'sales', '--type', 'tally', '--durable')
        self.hubctl('start', 'till', '--type', 'cashier', '--executor', 'process',
                    '--args', '{"tally":"sales"}')
        self.hubctl('migrate', 'till', 'b')
        self.hubctl('migrate', 'sales', 'a')
        self.post('a', 'call/till/sell', {'price': 1})
        self.post('a', 'call/till/sell', {'price': 1}, {'traceparent': f'00-{"1" * 32}-{CALLER}-00'})
        self.post('a', 'call/till/sell', {'price': 1}, TRACED)
        self.expect({'POST /v1/call': {'call sell': {'mailbox': {}, 'cashier/sell': {
            'call add': {'mailbox': {}, 'tally/add': {}, 'save': {}}}}}})
        self.assertEqual(len(self.spans()), 8)
        self.assertAlmostEqual(int(self.spans()[0]['startTimeUnixNano']) / 1e9, time.time(), delta=60)

    def test_sent_messages_and_the_schema(self):
        self.start_with_collector('--trace_sample=1')
        self.post('a', 'call/account/ada/deposit', {'cents': 5})
        self.post('a', 'send/account/ada/pay', {'to': 'bob', 'cents': 2}, TRACED)
        self.expect({'POST /v1/send': {'send': {'mailbox': {}, 'save': {}, 'account/pay': {
            'mailbox': {}, 'account/deposit': {}, 'save': {}}}}})
        roots = [span['name'] for span in self.spans() if 'parentSpanId' not in span]
        self.assertEqual(roots, ['POST /v1/call'])
        for body in self.collector.requests:
            otlp_schema.check(json.loads(body))


class ExportTest(CollectorTest):
    SPANS = 5  # of one call, and so of one batch

    def start_node(self, url, *flags, **variables):
        variables = {'EXPORTER_OTLP_ENDPOINT': url, 'TRACES_SAMPLER': 'parentbased_always_on',
                     'BSP_MAX_EXPORT_BATCH_SIZE': self.SPANS, 'BSP_SCHEDULE_DELAY': 600_000, **variables}
        with mock.patch.dict(os.environ, {f'OTEL_{name}': str(value) for name, value in variables.items()}):
            self.start('a', plugin('bank'), '--metrics=127.0.0.1:0', *flags)
        self.call()

    def call(self):
        self.post('a', 'call/account/ada/deposit', {'cents': 5})

    def counts(self):
        """Exported, dropped, failing."""
        url = eventually(lambda: re.search(r'metrics: (http\S+)\n', self.log('a')))[1]
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url) as response:
            text = response.read().decode()
        return tuple(int(re.search(rf'(?m)^processhub_span.*{name}.* (\d+)$', text)[1])
                     for name in ('exported', 'dropped', 'failing'))

    def expect(self, *counts):
        eventually(lambda: self.counts() == counts)

    def stop(self):
        self.processes['a'].terminate()
        self.assertEqual(self.processes['a'].wait(30), 0)

    def test_transient_failures_are_retried(self):
        self.start_node(self.start_collector((429, {'Retry-After': 1}, {}), (None, {}, {})))
        self.expect(5, 0, 0)
        self.assertEqual(self.collector.requests, self.collector.requests[:1] * 3)

    def test_refusals_are_reported_and_not_retried(self):
        partial = [(200, {}, {'partialSuccess': {'rejectedSpans': count, 'errorMessage': 'too old'}})
                   for count in ('2', 99, 0, [])]
        self.start_node(self.start_collector((401, {}, {'message': 'key tulip'}), (500, {}, []), *partial))
        self.expect(0, 5, 1)
        self.assertRegex(self.doctor('--json'), '(?s)otlp_collector.*HTTP status 401"')
        for counts in (0, 10, 1), (3, 12, 1):
            self.call()
            self.expect(*counts)
        self.assertIn('rejected 2 of 5 spans: too old', self.doctor('--json'))
        for counts in (3, 17, 1), (8, 17, 0), (13, 17, 0):
            self.call()
            self.expect(*counts)
        self.assertNotIn('otlp_collector', self.doctor('--json'))

    def test_a_throttled_node_bounds_its_queue_and_stops(self):
        self.start_node(self.start_collector((503, {'Retry-After': 'Fri, 31 Dec 2077 23:59:59 GMT'}, {})),
                        BSP_EXPORT_TIMEOUT=0, BSP_MAX_QUEUE_SIZE=7)
        self.expect(0, 0, 1)
        self.call()
        self.call()
        self.expect(0, 3, 1)
        self.stop()
        self.assertEqual(len(self.collector.requests), 1)

    def test_a_silent_collector_does_not_keep_a_node_from_stopping(self):
        silent = self.enterContext(socket.create_server(('127.0.0.1', 0)))
        self.start_node(f'http://127.0.0.1:{silent.getsockname()[1]}', EXPORTER_OTLP_TIMEOUT=0)
        self.stop()

    def test_spans_for_an_absent_collector_time_out(self):
        closed = self.enterContext(socket.socket())
        closed.bind(('127.0.0.1', 0))
        self.start_node(f'http://127.0.0.1:{closed.getsockname()[1]}', BSP_EXPORT_TIMEOUT=1)
        self.expect(0, 5, 1)
        self.assertIn('collector is unreachable', self.doctor('--json'))
        self.assertNotRegex(self.log('a'), 'warning|error')

    def test_variables_and_mutual_tls(self):
        key, certificate = self.folder / 'key', self.folder / 'certificate'
        subprocess.run(['openssl', 'req', '-x509', '-newkey', 'ed25519', '-nodes', '-subj', '/CN=test',
                        '-addext', 'subjectAltName=IP:127.0.0.1', '-keyout', key, '-out', certificate],
                       check=True, capture_output=True)
        tls = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=certificate)
        tls.load_cert_chain(certificate, key)
        tls.verify_mode = ssl.CERT_REQUIRED
        url = self.start_collector(path='/own/', tls=tls)
        self.start_node(url, EXPORTER_OTLP_TRACES_ENDPOINT=f'{url}/own/', EXPORTER_OTLP_HEADERS='other=1',
                        EXPORTER_OTLP_TRACES_HEADERS='Authorization = Basic%20a+b%2C==, empty=',
                        EXPORTER_OTLP_CERTIFICATE=certificate, EXPORTER_OTLP_CLIENT_CERTIFICATE=certificate,
                        EXPORTER_OTLP_CLIENT_KEY=key, SERVICE_NAME='shop',
                        RESOURCE_ATTRIBUTES='service.name=other,team=50%25')
        self.expect(5, 0, 0)
        self.assertEqual([self.collector.headers[name] for name in ('authorization', 'empty', 'other')],
                         ['Basic a+b,==', '', None])
        attributes = json.loads(self.collector.requests[0])['resourceSpans'][0]['resource']['attributes']
        self.assertEqual({one['key']: one['value']['stringValue'] for one in attributes},
                         {'service.name': 'shop', 'service.instance.id': 'a', 'team': '50%'})

    def test_options_win_invalid_variables_are_ignored_and_a_stop_flushes(self):
        url = self.start_collector()
        invalid = {'EXPORTER_OTLP_HEADERS': 'key=tulip%0Aother', 'RESOURCE_ATTRIBUTES': 'a=%',
                   'BSP_MAX_EXPORT_BATCH_SIZE': 0, 'EXPORTER_OTLP_TIMEOUT': '5s',
                   'EXPORTER_OTLP_COMPRESSION': 'gzip'}
        self.start_node(f'{url}/other', f'--otlp_endpoint={url}', '--trace_sample=1',
                        TRACES_SAMPLER='always_off', **invalid)
        self.stop()
        self.assertCountEqual(re.findall(r'OTEL_(\w+) is ignored', self.log('a')), invalid)
        self.assertNotIn('tulip', self.log('a'))
        eventually(lambda: self.collector.requests)

    def test_variables_turn_the_export_off(self):
        url = self.start_collector()
        self.start_node(url, f'--otlp_endpoint={url}', SDK_DISABLED='TRUE')
        self.stop()
        self.start_node(url, EXPORTER_OTLP_PROTOCOL='grpc')
        self.stop()
        self.assertEqual(self.collector.requests, [])
