"""Idempotency keys in the gateway and in hubctl."""

from nodes import eventually
from orders import OrdersTest

IGNORED = 'Idempotency-Key-Ignored'


class KeysTest(OrdersTest):
    def total(self):
        eventually(lambda: 'order/1' not in self.run_tool('hubctl', 'messages'))
        return self.hubctl('call', 'order/1', 'get')['cents']

    def test_a_repeat_counts_once_on_any_node_in_either_spelling(self):
        self.start_orders()
        self.start_orders(name='b')
        for verb, expected in ('call', (200, 5, None)), ('send', (202, None, None)):
            for node, key in ('a', r'x"\y'), ('b', r'"x\"\\y"'), ('a', r'x"\y '):
                response = self.add(5, key, verb, node=node)
                self.assertEqual((response.status, response.value, response.headers[IGNORED]), expected)
                problem = self.add(6, key, verb, node=node).value
                self.assertEqual((problem['status'], problem['reason'], problem['delivered']),
                                 (422, 'key_reused', 'no'))
            for key in '', '""', 'k' * 256:
                self.assertIn('1 to 255 bytes', self.add(5, key, verb).value['detail'])
        self.assertEqual(self.total(), 10)
        self.assertNotIn('idempotency_key_ignored', self.run_tool('zmq-monitor', 'doctor', check=False))

    def test_each_token_has_its_own_keys(self):
        self.start_orders(self.tokens(x='rights = call', y='rights = call', z='rights = query'))
        self.assertEqual([self.add(1, 'k', token=token).value for token in 'xyxy'], [1, 2, 1, 2])
        self.assertEqual(self.add(1, 'k', token='z').status, 403)

    def test_a_key_that_cannot_be_stored_is_ignored_and_reported(self):
        self.start_orders()
        self.hubctl('start', 'plain', '--type', 'counter')
        for total, key in enumerate(('k', 'k', '', 'k' * 256), 1):
            response = self.http('POST', 'call/plain/add', {'by': 1}, key)
            self.assertEqual((response.value, response.headers[IGNORED]), ({'total': total}, 'true'))
        self.assertEqual(self.add(1, 'k', 'cast').headers[IGNORED], 'true')
        self.assertIsNone(self.add(1, None, 'cast').headers[IGNORED])
        eventually(lambda: self.total() == 2)
        self.assertRegex(self.run_tool('zmq-monitor', '--json', 'doctor', check=False),
                         'idempotency_key_ignored.*5 such requests')
        self.assertEqual(eventually(lambda: self.log('a').count('ignored the Idempotency-Key')), 1)

    def test_format_2_serves_requests_as_before_until_its_upgrade(self):
        self.fill_with_format(2)
        self.start_orders()
        for verb in 2 * ('call', 'send'):
            self.assertEqual(self.add(1, 'k', verb).headers[IGNORED], 'true')
        self.assertEqual(self.total(), 4)
        self.assertIn('store upgrade', self.http('GET', 'views/order').value['detail'])
        self.hubctl('store', 'upgrade')
        self.assertEqual([self.add(1, 'k').value for _ in range(2)], [5, 5])

    def test_pages_and_generated_clients_know_the_headers(self):
        origin = 'http://127.0.0.1:8000'
        self.start_orders(f'--gateway_origin={origin}', '--gateway_json=plain')
        preflight = self.http('OPTIONS', 'call/order/1/add', Origin=origin)
        self.assertIn('Idempotency-Key', preflight.headers['Access-Control-Allow-Headers'])
        self.assertIn(IGNORED, self.add(1, 'k', Origin=origin).headers['Access-Control-Expose-Headers'])
        paths = self.http('GET', 'openapi.json').value['paths']
        for verb in 'call', 'cast', 'send':
            parameters = paths[f'/v1/{verb}/order/{{key}}/add']['post']['parameters']
            self.assertEqual('idempotency_key' in str(parameters), verb != 'cast')

    def test_hubctl_never_drops_a_key(self):
        self.start_orders()
        for verb in 2 * ('call', 'send'):
            add = verb, 'order/1', 'add'
            self.hubctl(*add, '{"cents": 5}', '--idempotency-key', 'k')
            self.assert_fails(1, 'key_reused', *add, '{"cents": 6}', '--idempotency-key', 'k')
            self.assert_fails(2, '1 to 255 bytes', *add, '{"cents": 5}', '--idempotency-key', '')
        self.assertEqual(self.total(), 10)
        self.hubctl('start', 'plain', '--type', 'counter')
        self.assert_fails(1, 'key_unsupported', 'call', 'plain', 'add', '--idempotency-key=k')
        self.assert_fails(2, 'does not go with', 'call', 'plain', 'add', '--idempotency-key=k', '--all')
