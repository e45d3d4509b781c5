"""Durable subscriptions on real nodes, and publishing and subscribing with the tools."""

import json
import subprocess
import threading

import processhub
from nodes import BUILD, eventually, plugin, python_host
from orders import OnPostgresql, OrdersTest
from processhub_shared import SharedClient

TILL = python_host('tests/live/http/till_worker.py')
ENTITY = '[entity.till]\ndurable = true\n'
SECTIONS = """[subscription.orders]
topic = sales.{key}
message = add
to = order/{key}
[subscription.log]
topic = sales.>
message = add
to = till/log
"""


class SubscriptionsTest(OrdersTest):
    def config(self, text):
        file = self.folder / f'{len(text)}.ini'
        file.write_text(text)
        return f'--config={file}'

    def start_shop(self, *flags, name='a', sections=SECTIONS):
        self.start_orders(TILL, self.config(ENTITY + sections), *flags, name=name)

    def read(self, id):
        eventually(lambda: self.hubctl('messages') == [], 60)
        return self.hubctl('call', id, 'get')


class KillTest(SubscriptionsTest):
    def test_each_confirmed_publication_is_applied_once_and_in_order_after_kills(self):
        for name in 'ab':
            self.start_shop(name=name)
        confirmed, is_done = [], threading.Event()

        def retry(attempt):
            while not is_done.is_set():
                try:
                    with processhub.Client(list(self.addresses.values()), timeout=1) as client:
                        return attempt(client)
                except processhub.Error:
                    continue

        def publish_all(client):
            while not is_done.is_set():
                number = len(confirmed) + 1
                if number % 2:
                    client.publish('sales.tea', 'add', {'cents': number}, idempotency_key=str(number))
                else:
                    client.call('till/1', 'sell', {'item': 'tea', 'cents': number}, 15,
                                idempotency_key=str(number))
                confirmed.append(number)

        publisher = threading.Thread(target=retry, args=(publish_all,))
        publisher.start()
        self.addCleanup(publisher.join)
        self.addCleanup(is_done.set)
        for victims in 'a', 'ab':
            before = len(confirmed)
            eventually(lambda: len(confirmed) > before + 20, 60)
            for name in victims:
                self.processes[name].kill()
                self.processes[name].wait()
                del self.addresses[name]
            for name in victims:
                self.start_shop(name=name)
        before = len(confirmed)
        eventually(lambda: len(confirmed) > before + 20, 60)
        is_done.set()
        publisher.join()
        self.assertEqual(self.read('till/log'), confirmed)
        self.assertEqual(self.read('order/tea')['cents'], sum(confirmed))


class KillOnPostgresqlTest(OnPostgresql, KillTest):
    pass


class ToolsTest(SubscriptionsTest):
    def subscribe(self, pattern):
        process = self.enterContext(subprocess.Popen(self.command('subscribe', pattern), text=True,
                                                     stdout=subprocess.PIPE, stderr=subprocess.PIPE))
        self.addCleanup(process.kill)
        self.assertEqual(process.stderr.readline(), f'hubctl: subscribed to {pattern}\n')
        return process

    def test_a_node_without_the_section_publishes_for_it(self):
        self.start_shop()
        self.start_shop(name='b', sections='')
        self.hubctl('publish', 'sales.tea', 'add', '{"cents": 1}')
        with processhub.Client(self.addresses['b']) as client:
            client.publish('sales.tea', 'add', {'cents': 2})
        eventually(lambda: self.read('till/log') in ([1, 2], [2, 1]))
        eventually(lambda: self.read('order/tea')['cents'] == 3)

    def test_hubctl_publishes_subscribes_and_lists_the_listeners(self):
        for name in 'ab':
            self.start_shop(name=name)
        self.hubctl('start', 'listener', '--type', 'till')
        subscriber = self.subscribe('sales.*')
        for _ in range(2):
            self.hubctl('publish', 'sales.tea', 'add', '{"cents": 2}', '--reliable', '--idempotency-key=k')
            self.assertEqual(json.loads(subscriber.stdout.readline()), {
                'topic': 'sales.tea', 'message': 'add', 'body': {'cents': 2}, 'publisher': 'b',
                'reliable': True})
        self.assertEqual(self.read('till/log'), [2])
        eventually(lambda: self.hubctl('call', 'listener', 'get') == [2, 2])
        nodes = self.hubctl('topics', 'sales.tea')
        rows = [row for node in nodes for row in node['patterns']]
        columns = 'workers', 'clients', 'delivered', 'missed'
        self.assertEqual([sum(row[key] for row in rows) for key in columns],
                         [1, 1, 4, 0])
        nodes = self.hubctl('topics', 'x')
        self.assertEqual([node['patterns'] + node['durable_subscriptions'] for node in nodes],
                         [[], []])
        self.assertRegex(self.run_tool('hubctl', 'topics'), r'log +sales.> +add +till/log +a, b')
        self.assertEqual(self.hubctl('inspect', 'listener')['subscriptions'], ['sales.*'])
        self.assertRegex(self.run_tool('hubctl', 'inspect', 'order/tea'), r'sales.{key} +add +yes')
        self.assert_fails(2, 'wildcard', 'publish', 'sales.*', 'add')
        self.assert_fails(2, 'empty token', 'subscribe', 'a..b')
        self.processes['b'].kill()
        self.assertEqual(json.loads(subscriber.stdout.readline()),
                         {'missed': 0, 'topic': '', 'publisher': '', 'reliable': False, 'exact': False})

    def test_python_publishes_any_text_and_overlaps_its_requests(self):
        self.start_shop()
        with SharedClient([self.addresses['a']]) as client:
            self.assertRaises(processhub.Error,
                              client.call('till/1', 'sell', {'item': 'J. R. R.', 'cents': -1}).result)
            client.call('till/1', 'sell', {'item': 'J. R. R.', 'cents': 5}).result()
            replies = [client.publish(f'sales.{n // 5}', 'add', {'cents': 1}, confirm=True)
                       for n in range(20)]
            replies += [client.send(f'order/{n // 5}', 'add', {'cents': 1}) for n in range(20)]
            self.assertEqual([reply.result() for reply in replies], [None] * 40)
        self.assertEqual(self.read('order/' + processhub.escape_key('J. R. R.'))['cents'], 5)
        self.assertEqual(self.read('order/3')['cents'], 10)

    def test_a_gateway_without_tokens_publishes_only_where_its_option_allows(self):
        self.start_shop('--gateway_publish=sales.*')
        self.start_shop(name='b')
        statuses = [self.http('POST', 'publish/' + path, body, key, node=node).status
                    for path, body, key, node in (
            ('sales.a%252Eb/add?reliable=true', {'cents': 3}, 'k', 'a'),
            ('sales.a%252Eb/add', {'cents': 3}, 'k', 'a'),
            ('sales.a%252Eb/add', {'cents': 4}, 'k', 'a'), ('sales.tea/add', {'cent': 1}, None, 'a'),
            ('sales.*/add', {}, None, 'a'), ('sales.tea/add?after=1s', {}, None, 'a'),
            ('sales.tea/ph.stop', {}, None, 'a'), ('other/add', {}, None, 'a'),
            ('sales.tea/add', {}, None, 'b'))]
        self.assertEqual(statuses, [202, 202, 422, 400, 400, 400, 400, 403, 403])
        self.assertEqual(self.read('order/a.b')['cents'], 3)
        self.assertIn('/v1/publish/{topic}/{message}', self.http('GET', 'openapi.json').value['paths'])

    def test_a_token_needs_its_line_to_publish(self):
        self.start_shop(self.tokens(x='rights = call, operate', y='rights = call\ntopics = sales.>',
                                    z='rights = read\npublish = sales.tea'))
        statuses = [self.http('POST', f'publish/sales.{item}/add', {'cents': 1}, token=token).status
                    for token, item in (('x', 'tea'), ('y', 'tea'), ('z', 'jam'), ('z', 'tea'))]
        self.assertEqual(statuses, [403, 403, 403, 202])
        answer = self.http('POST', 'call/any/ph.publish', ['sales.tea', 'add'], token='x')
        self.assertEqual(answer.status, 400)

    def test_check_names_a_wrong_section_with_its_line(self):
        def check(message, to):
            config = self.config(f'store = {self.store}\n[subscription.s]\n'
                                 f'topic = a\nmessage = {message}\nto = {to}\n')
            done = subprocess.run([BUILD / 'hubd', '--check', '--listen=tcp://127.0.0.1:0', config,
                                   plugin('orders')],
                                  capture_output=True, text=True)
            return f'{done.returncode != 0} {done.stdout}{done.stderr}'

        self.assertRegex(check('ad', 'order/1'),
                         r"(?s)^True .*\.ini:2: subscription 's': message: .* no handler")
        self.assertRegex(check('add', 'orders/1'),
                         r"(?s)^False .*\.ini:2: subscription 's': 'orders/1' is no entity")

    def test_check_knows_the_types_of_a_python_host(self):
        def check(sections):
            config = self.config(f'store = {self.store}\n{sections}')
            return subprocess.run([BUILD / 'hubd', '--check', '--listen=tcp://127.0.0.1:0', config, TILL],
                                  capture_output=True, text=True)

        section = '[subscription.s]\ntopic = a\nmessage = add\nto = till/log\n'
        for good in ENTITY, ENTITY + section:
            self.assertEqual(check(good).returncode, 0, check(good).stderr)
        self.assertIn('is not durable', check(ENTITY.replace('true', 'false') + section).stderr)
