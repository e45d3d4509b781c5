"""A Python worker behind the gateway: its callers, and lossless JSON."""

import json
import urllib.request
from concurrent.futures import ThreadPoolExecutor

from nodes import eventually, python_host
from orders import OrdersTest


class PythonGatewayTest(OrdersTest):
    def setUp(self):
        super().setUp()
        self.start('a', python_host('tests/live/http/porter_worker.py'), '--gateway_json=lossless',
                   self.tokens(x='user_header = X-User\nrights = call, operate'))
        self.hubctl('start', 'p', '--type', 'porter')

    def call(self, message, body, user='ada'):
        return self.http('POST', f'call/p/{message}', body, token='x', **{'X-User': user}).value

    def test_handlers_that_overlap_keep_their_callers(self):
        first = self.enterContext(ThreadPoolExecutor()).submit(self.call, 'who', {'seconds': 1})
        eventually(lambda: first.done() or self.hubctl('inspect', 'p').get('waiting'))
        self.assertEqual(self.call('who', {}, 'bob'), ['token', 'x', 'bob'])
        self.assertEqual(first.result(), ['token', 'x', 'ada'])
        self.assertEqual(self.hubctl('call', 'p', 'who'), ['', '', ''])

    def test_values_follow_the_type_hints(self):
        parcel = {'sent': '2027-01-15T08:00:00Z', 'id': str(2**62 + 1), 'seal': '/w==', 'weights': {'7': 0.5}}
        stream = self.enterContext(urllib.request.urlopen(urllib.request.Request(
            self.urls['a'] + '/v1/topics/parcels',
            headers={'Authorization': 'Bearer ' + 'x' * 16, 'X-User': 'ada'}), timeout=20))
        self.assertEqual(self.call('weigh', {'parcel': parcel}), parcel)
        event = next(line for line in stream if line.startswith(b'data:') and b'body' in line)
        self.assertEqual(json.loads(event[5:])['body'], {'parcel': parcel})
        self.assertEqual(self.call('count', {'size': 'large'}), {'large': 'small'})
        for sent in '2027-01-15T08:00:00.123456789Z', '2300-12-31T00:00:00Z':
            self.assertEqual(self.call('weigh', {'parcel': parcel | {'sent': sent}})['status'], 400)
        document = self.http('GET', 'openapi.json', token='x', **{'X-User': 'ada'}).value
        self.assertEqual(document['components']['schemas']['Parcel']['properties']['id'],
                         {'type': 'string', 'format': 'int64', 'default': '0'})
