"""Spans reach a collector, and form one tree across nodes, hosts and `send`."""

import http.server
import json
import re
import socket
import threading
import time
import urllib.request

import otlp_schema
from nodes import NodesTest, eventually, plugin, python_host

TRACE, CALLER = '0af7651916cd43dd8448eb211c80319c', 'b7ad6b7169203331'


class Collector(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        body = self.rfile.read(int(self.headers['Content-Length']))
        if (self.path, self.headers['Content-Type']) == ('/v1/traces', 'application/json'):
            self.server.requests.append(body)
        self.send_response(200)
        self.end_headers()

    def log_message(self, *_):
        pass


class TracesTest(NodesTest):
    def start_with_collector(self, *flags):
        self.collector = self.enterContext(http.server.HTTPServer(('127.0.0.1', 0), Collector))
        self.collector.requests = []
        threading.Thread(target=self.collector.serve_forever, daemon=True).start()
        self.addCleanup(self.collector.shutdown)
        for name in 'ab':
            self.start(name, plugin('tally'), plugin('bank'), python_host('examples/tally/tally.py'), *flags,
                       f'--otlp_endpoint=http://127.0.0.1:{self.collector.server_port}')

    def spans(self):
        resources = (json.loads(body)['resourceSpans'][0] for body in self.collector.requests)
        return [span for one in resources for span in one['scopeSpans'][0]['spans']]

    def tree(self, parent=CALLER):
        return {span['name']: self.tree(span['spanId']) for span in self.spans()
                if span.get('parentSpanId') == parent and span['traceId'] == TRACE}

    def expect(self, tree):
        self.addCleanup(lambda: self.assertEqual(self.tree(), tree))
        eventually(lambda: self.tree() == tree)

    def test_a_call_across_nodes_and_hosts(self):
        self.start_with_collector('--trace_sample=0')
        self.hubctl('start', 'sales', '--type', 'tally', '--durable')
        self.hubctl('start', 'till', '--type', 'cashier', '--executor', 'process',
                    '--args', '{"tally":"sales"}')
        self.hubctl('migrate', 'till', 'b')
        self.hubctl('migrate', 'sales', 'a')
        self.post('a', 'call/till/sell', {'price': 1})
        self.post('a', 'call/till/sell', {'price': 1}, {'traceparent': f'00-{"1" * 32}-{CALLER}-00'})
        self.post('a', 'call/till/sell', {'price': 1}, {'traceparent': f'00-{TRACE}-{CALLER}-01'})
        self.expect({'POST /v1/call': {'call sell': {'mailbox': {}, 'cashier/sell': {
            'call add': {'mailbox': {}, 'tally/add': {}, 'save': {}}}}}})
        self.assertEqual(len(self.spans()), 8)
        self.assertAlmostEqual(int(self.spans()[0]['startTimeUnixNano']) / 1e9, time.time(), delta=60)

    def test_sent_messages_and_the_schema(self):
        self.start_with_collector('--trace_sample=1')
        self.post('a', 'call/account/ada/deposit', {'cents': 5})
        self.post('a', 'send/account/ada/pay', {'to': 'bob', 'cents': 2},
                  {'traceparent': f'00-{TRACE}-{CALLER}-01'})
        self.expect({'POST /v1/send': {'send': {'mailbox': {}, 'save': {}, 'account/pay': {
            'mailbox': {}, 'account/deposit': {}, 'save': {}}}}})
        roots = [span['name'] for span in self.spans() if 'parentSpanId' not in span]
        self.assertEqual(roots, ['POST /v1/call'])
        for body in self.collector.requests:
            otlp_schema.check(json.loads(body))

    def test_an_absent_collector_costs_only_a_counter(self):
        closed = self.enterContext(socket.socket())
        closed.bind(('127.0.0.1', 0))
        self.start('a', plugin('bank'), '--trace_sample=1', '--metrics=127.0.0.1:0',
                   f'--otlp_endpoint=http://127.0.0.1:{closed.getsockname()[1]}')
        self.assertEqual(self.post('a', 'call/account/ada/deposit', {'cents': 5}), {'cents': 5})
        metrics = eventually(lambda: re.search(r'metrics: (http\S+)\n', self.log('a')))[1]
        opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        eventually(lambda: re.search(rb'spans_total.*dropped.* [1-9]', opener.open(metrics).read()))
        self.assertNotRegex(self.log('a'), 'warning|error')
