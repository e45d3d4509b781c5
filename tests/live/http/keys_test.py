"""Idempotency keys in the gateway and in hubctl."""

from nodes import eventually
from orders import OrdersTest


class KeysTest(OrdersTest):
    def total(self):
        eventually(lambda: 'order/1' not in self.run_tool('hubctl', 'messages'))
        return self.hubctl('call', 'order/1', 'get')['cents']

    def assert_key_refused(self, response, cure):
        problem = response.value
        self.assertEqual((response.status, problem['reason'], problem['delivered']),
                         (403, 'key_unsupported', 'no'))
        self.assertIn(cure, problem['detail'])

    def test_a_repeat_counts_once_on_any_node_in_either_spelling(self):
        self.start_orders()
        self.start_orders(name='b')
        for verb, expected in ('call', (200, 5)), ('send', (202, None)):
            for node, key in ('a', r'x"\y'), ('b', r'"x\"\\y"'), ('a', r'x"\y '):
                response = self.add(5, key, verb, node=node)
                self.assertEqual((response.status, response.value), expected)
                problem = self.add(6, key, verb, node=node).value
                self.assertEqual((problem['status'], problem['reason'], problem['delivered']),
                                 (422, 'key_reused', 'no'))
            for key in '', '""', 'k' * 256:
                self.assertIn('1 to 255 bytes', self.add(5, key, verb).value['detail'])
        self.assertEqual(self.total(), 10)

    def test_each_token_has_its_own_keys(self):
        self.start_orders(self.tokens(x='rights = call', y='rights = call', z='rights = query'))
        self.assertEqual([self.add(1, 'k', token=token).value for token in 'xyxy'], [1, 2, 1, 2])
        self.assertEqual(self.add(1, 'k', token='z').status, 403)

    def test_a_key_that_cannot_be_stored_is_refused(self):
        self.start_orders()
        self.start_orders(name='b')
        self.hubctl('start', 'plain', '--type', 'counter')
        for node in 'ab':
            self.assert_key_refused(self.http('POST', 'call/plain/add', {'by': 1}, 'k', node=node),
                                    'make it durable, or drop the header Idempotency-Key')
        self.assertEqual(self.http('POST', 'call/plain/add', {'by': 1}).value, {'total': 1})
        self.assert_key_refused(self.add(5, 'k', 'cast'), 'drop the header Idempotency-Key')
        self.assertEqual(self.add(1, None, 'cast').status, 202)
        eventually(lambda: self.total() == 1)

    def test_format_2_refuses_keys_until_its_upgrade(self):
        self.fill_with_format(2)
        self.start_orders()
        for verb in 'call', 'send':
            self.assert_key_refused(self.add(1, 'k', verb), 'hubctl store upgrade')
        self.assertEqual(self.add(4).value, 4)
        self.assertIn('store upgrade', self.http('GET', 'views/order').value['detail'])
        self.hubctl('store', 'upgrade')
        self.assertEqual([self.add(1, 'k').value for _ in range(2)], [5, 5])

    def test_pages_and_generated_clients_know_the_headers(self):
        origin = 'http://127.0.0.1:8000'
        self.start_orders(f'--gateway_origin={origin}', '--gateway_json=plain')
        preflight = self.http('OPTIONS', 'call/order/1/add', Origin=origin)
        self.assertIn('Idempotency-Key', preflight.headers['Access-Control-Allow-Headers'])
        self.assertIn('Retry-After', self.add(1, 'k', Origin=origin).headers['Access-Control-Expose-Headers'])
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
