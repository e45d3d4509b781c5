"""Each planted fault is named by one command, and `hubctl inspect` sees inside a child."""

import json
import sqlite3
import threading

import processhub
from nodes import NodesTest, eventually, plugin, python_host

KINDS = (('plain', []), ('hosted', ['--executor', 'process']), ('durable', ['--durable']))


class InsightTest(NodesTest):
    def setUp(self):
        super().setUp()
        for name in 'ab':
            self.start(name, plugin('planted'), plugin('counter'), '--masked=password',
                       python_host('examples/tally/tally.py'))
        self.hubctl('start', 'calm', '--count', '10', '--type', 'counter')

    def test_a_hot_child_is_named_on_each_executor(self):
        self.hubctl('start', 'blocked', '--type', 'counter', '--executor', 'dedicated')
        self.post('a', 'cast/blocked/sleep', {'ms': 20_000})
        for executor in ('pooled', 'dedicated', 'process'):
            self.hubctl('start', executor, '--type', 'planted', '--executor', executor)
            self.post('a', f'cast/{executor}/spin', {'ms': 2_500})
            rows = self.monitor('hot', '--by', 'cpu')
            self.assertEqual(rows[0]['child'], executor, rows)
            self.post('a', f'call/{executor}/spin')
            self.hubctl('stop', executor)

    def test_profiles_that_overlap_do_not_take_from_each_other(self):
        clients = [self.enterContext(processhub.Client(address)) for address in self.addresses.values()]

        def begin(watcher):
            return all([client.request('hot-begin', watcher=watcher)['is_open'] for client in clients])

        def messages(watcher):
            return sum(row['messages'] for client in clients
                       for row in client.request('hot', watcher=watcher)['children'])

        def call(times):
            for _ in range(times):
                self.post('a', 'call/calm-1/get')

        # A turn is counted when it ends, which may be after its answer has arrived.
        self.assertTrue(begin(1))
        call(20)
        self.assertTrue(begin(2))
        call(10)
        self.assertIn(messages(2), range(9, 12))
        self.assertIn(messages(1), range(29, 31))
        self.assertEqual(messages(1), 0)
        self.assertEqual([begin(watcher) for watcher in range(17)], [True] * 16 + [False])

    def test_a_deep_mailbox_and_a_large_state_are_named(self):
        self.post('a', 'cast/calm-3/sleep', {'ms': 20_000})
        for _ in range(30):
            self.post('a', 'cast/calm-3/add', {'by': 1})
        top = self.monitor('hot', '--by', 'mailbox')[0]
        self.assertEqual((top['child'], top['mailbox']), ('calm-3', 30))
        self.hubctl('start', 'p', '--count', '5', '--type', 'planted')
        self.post('a', 'call/p-2/keep', {'note': 'x' * 50_000})
        self.assertEqual(self.monitor('hot', '--by', 'state')[0]['child'], 'p-2')
        self.assertEqual(self.monitor('hot', 'types', '--by', 'state')[0]['type'], 'planted')

    def test_a_slow_handler_and_a_slow_store_are_named(self):
        self.post('a', 'call/calm-1/get')
        self.post('a', 'call/calm-2/sleep', {'ms': 400})
        slowest = self.monitor('slow')[0]
        self.assertEqual((slowest['child'], slowest['message']), ('calm-2', 'sleep'))
        self.assertGreaterEqual(slowest['handler_ms'], 400)
        self.assertEqual(self.monitor('hot', 'messages')[0]['message'], 'sleep')

        self.hubctl('start', 'durable', '--type', 'planted', '--durable')
        self.post('a', 'call/durable/spin')
        store = sqlite3.connect(self.folder / 'db', isolation_level=None, check_same_thread=False)
        store.execute('BEGIN IMMEDIATE')
        threading.Timer(2, store.close).start()
        self.post('a', 'call/durable/keep?timeout=20s')
        slowest = self.monitor('slow')[0]
        self.assertEqual(slowest['child'], 'durable')
        self.assertGreater(slowest['store_ms'], slowest['handler_ms'])

    def test_each_outlier_among_many_quick_messages_is_slow(self):
        self.hubctl('start', 'busy', '--type', 'planted')
        with processhub.Client(self.addresses['a']) as client:
            for _ in range(5):
                for _ in range(2_000):
                    client.cast('busy', 'spin', {'ms': 0})
                client.cast('busy', 'spin', {'ms': 150})
            client.call('busy', 'spin', {'ms': 0}, timeout=60)
        self.assertGreaterEqual(sum(row['handler_ms'] >= 140 for row in self.monitor('slow')), 5)

    def test_a_handler_that_awaits_is_seen(self):
        for child, flags in KINDS:
            self.hubctl('start', child, '--type', 'planted', *flags)
            self.post('a', f'cast/{child}/doze', {'ms': 600_000})
            waiting = eventually(lambda child=child: self.hubctl('inspect', child).get('waiting'))
            self.assertEqual([one['message'] for one in waiting], ['doze'])
            self.assertIn("'doze'", self.run_tool('hubctl', 'inspect', child))

    def test_inspect_shows_state_and_schedule_also_of_a_hung_or_dormant_child(self):
        shown = {'note': 'hello', 'password': '***'}
        for child, flags in KINDS:
            self.hubctl('start', child, '--type', 'planted', *flags)
            self.post('a', f'call/{child}/keep', {'note': 'hello', 'password': 'secret'})
            inside = self.hubctl('inspect', child)
            self.assertEqual((inside['state'], inside['state_from']), (shown, 'worker'))
            self.assertEqual(len(inside['timers']), 1)
        for _ in range(3):
            self.post('a', 'cast/durable/spin', {'ms': 20_000})
        hung = eventually(lambda: (one := self.hubctl('inspect', 'durable')).get('running') and one)
        self.assertEqual((hung['running']['message'], hung['mailbox']), ('spin', 2))
        self.assertEqual((hung['state'], hung['state_from']), (shown, 'store'))
        self.assertEqual([one['name'] for one in hung['reminders']], ['later'])
        self.assertRegex(self.run_tool('hubctl', 'inspect', 'durable'), "a handler of 'spin' for")
        eventually(lambda: 'inspect: 1 child (durable)' in self.log(hung['node']))

        self.post('a', 'call/sleeper/x/spin')
        eventually(lambda: self.hubctl('entities', 'sleeper')[0].get('node') is None)
        dormant = self.hubctl('inspect', 'sleeper/x')
        self.assertEqual((dormant['state']['note'], dormant['state_from']), ('', 'store'))
        unknown = json.loads(self.run_tool('hubctl', '--json', 'inspect', 'nobody', check=False))
        self.assertEqual(unknown['code'], 'no_such_child')

    def test_entries_of_a_table_have_names_and_are_masked(self):
        shown = {'7': {'password': '***', 'tier': 'gold'}}
        for child, flags in KINDS:
            self.hubctl('start', child, '--type', 'vault', *flags)
            self.post('a', f'call/{child}/login', {'password': 'secret', 'tier': 'gold'})
            self.assertEqual(self.hubctl('inspect', child)['state'], shown)

    def test_types_lists_the_messages_of_cpp_and_python(self):
        text = self.run_tool('hubctl', 'types')
        self.assertIn('sleeper (entity)\n  doze {ms: integer} -> null\n'
                      '  keep {note: string, password: string} -> null\n', text)
        self.assertIn('tally\n  add {by: integer} -> {*: integer}\n', text)
