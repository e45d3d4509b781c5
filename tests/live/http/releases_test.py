"""What each release has stored opens whole. tests/compat/record.py shows what its dumps hold.

The dumps in the folders 0.* date from 2020. So what waits for an hour is overdue, and the rest is far away.
"""

import json

from nodes import SOURCE, eventually, plugin
from orders import OnPostgresql, OrdersTest

COMPAT = SOURCE / 'tests/compat'
RELEASES = sorted(int(folder.name.removeprefix('0.')) for folder in COMPAT.glob('0.*'))
CENTURY_US = 100 * 365 * 24 * 3600 * 10**6


def page(number, text):
    return {'number': number, 'text': text}


def cover(owner):
    return {'owner': owner, 'motto': page(0, f'of {owner}')}


class DumpsTest(OrdersTest):
    def call(self, id, message, body=None):
        return self.post('a', f'call/{id}/{message}?timeout=15s', body)

    def children(self):
        return sorted(child['id'] for child in self.hubctl('list') if '/' not in child['id'])

    def export(self):
        return [json.loads(line) for line in self.run_tool('hubctl', 'export').splitlines()]

    def check_specs(self):
        diary, annex = (self.hubctl('lookup', id) for id in ('diary', 'annex'))
        self.assertEqual((diary['tag'], diary['metadata'], annex['parent']), ('red', {'shelf': '3'}, 'diary'))
        self.assertEqual(self.call('diary', 'read')['cover'], cover('ada'))
        self.assertEqual(self.call('annex', 'read')['cover'], cover('bob'))


class StoresTest(DumpsTest):
    KIND, PREFIX = 'sqlite', ''
    # The totals of the counters in each dump beside the folders, and the number of messages for `nobody`.
    FORMATS = {'format-1': ({'till': 7, 'shelf': 0}, 0), 'format-2': ({'till': 7, 'shelf': 0}, 1),
               'format-3': ({'till': 7, 'shelf': 0}, 1)}

    def load(self, name):
        self.stop_all()
        self.store = self.new_store()
        self.run_script(self.read_dump(name))

    def test_each_release_goes_on_from_its_store(self):
        self.assertEqual(RELEASES[:5], [1, 2, 3, 4, 5])
        for minor in RELEASES:
            with self.subTest(release=f'0.{minor}'):
                self.load(f'0.{minor}/{self.KIND}')
                if minor >= 3:  # no release keeps a key for more than a year
                    self.run_script(f'UPDATE {self.PREFIX}keys SET expires = expires + {CENTURY_US}')
                self.check_release(minor)

    def test_an_upgrade_of_the_format_keeps_everything(self):
        for minor in 1, 2:
            with self.subTest(release=f'0.{minor}'):
                self.load(f'0.{minor}/{self.KIND}')
                self.start('a')  # without the classes, so that no worker saves before the upgrade
                self.assertEqual(self.hubctl('store', 'upgrade'), {'format': 3})
                self.stop_all()
                self.check_release(minor)

    def test_the_dump_of_each_format_opens(self):
        for name, (totals, messages) in self.FORMATS.items():
            with self.subTest(dump=name):
                self.load(name)
                self.start('a', plugin('counter'), plugin('shelf'))
                self.assertEqual({id: self.call(id, 'add', {'by': 1})['total'] - 1 for id in self.children()},
                                 totals)
                if messages:  # format 1 has neither messages nor entities
                    self.assertEqual(len(self.hubctl('messages', '--to', 'nobody')), messages)
                    self.assertEqual(self.call('shelf/1', 'sum'), 4)

    def check_release(self, minor):
        self.start('a', plugin('archive'))
        self.check_children(['annex', 'diary', 'safe'] if minor >= 2 else ['annex', 'diary'])
        if minor >= 2:
            self.check_entities_and_tables()
            self.check_messages()
        if minor >= 3:
            self.check_views_and_keys()
            self.check_workflows(minor)

    def check_children(self, ids):
        self.assertEqual(self.children(), ids)
        self.check_specs()
        self.assertEqual(self.call('annex', 'read')['pages'], [page(4, 'annexed')])
        eventually(lambda: self.call('diary', 'read')['latest'] == page(2, 'overdue'))
        self.assertEqual(self.call('diary', 'read')['pages'], [page(1, 'written'), page(2, 'overdue')])
        diary, = (line for line in self.export() if line.get('id') == 'diary')
        self.assertEqual([reminder['name'] for reminder in diary['reminders']], ['distant'])

    def assert_balance(self, id, bookings, cents):
        eventually(lambda: self.call(id, 'read')['bookings'] >= bookings)
        self.assertEqual(self.call(id, 'read'), {'bookings': bookings, 'cents': cents})

    def check_entities_and_tables(self):
        self.assertIn('account/ada', [row['id'] for row in self.hubctl('entities', 'account')])
        for id in 'safe', 'account/ada':
            self.assert_balance(id, 2, 21)
            self.assertEqual(self.call(id, 'book', {'item': 'tea', 'cents': 2}), {'bookings': 3, 'cents': 22})

    def check_messages(self):
        """Of three messages for the item `jug`, the one with 300 cents is the last."""
        self.hubctl('start', 'absent', '--type', 'account', '--durable')
        self.assert_balance('absent', 4, 4300)
        self.assert_balance('account/delayed', 1, 4000)
        dead, = self.hubctl('messages', '--dead', '--body')
        self.assertEqual((dead['to'], dead['body']), ('account/ada', {'cents': 7}))
        self.assertIn('the item is empty', dead['error'])
        lines = self.export()
        for id in 'absent', 'account/delayed':  # format 2 keeps a delayed message as a reminder
            rows = [line for line in lines if line.get('to') == id and line['delay_us'] == CENTURY_US]
            record, = (line for line in lines if id in (line.get('id'), line.get('entity')))
            self.assertEqual(len(rows + record.get('reminders', [])), 1, lines)

    def check_views_and_keys(self):
        rows = self.hubctl('entities', 'account', '--prefix', 'keys', '--view')
        self.assertEqual([row['view'] for row in rows], [{'bookings': 2, 'cents': 21}])
        answer = self.hubctl('call', 'account/keys', 'book', '{"item": "tea", "cents": 1}',
                             '--idempotency-key', 'called')
        self.assertEqual(answer, {'bookings': 1, 'cents': 1})
        self.hubctl('send', 'account/keys', 'book', '{"item": "jug", "cents": 20}',
                    '--idempotency-key', 'sent')
        eventually(lambda: not self.hubctl('messages', '--to', 'account/keys'))
        self.assert_balance('account/keys', 2, 21)

    def check_workflows(self, minor):
        expected = {'ended': ('slept', 'ada'), 'overdue': ('slept', 'ada'), 'early': ('slept', 'ada'),
                    'waiting': ('slept', 'bob'), 'cancelled': ('cancelled', 'bob'),
                    'distant': ('cancelled', 'bob')}
        eventually(lambda: len(self.hubctl('entities', 'trip', '--where', 'status=completed')) == 2)
        self.call('trip/early', 'plan')
        self.call('trip/distant', 'cancel_workflow')
        for key in 'waiting', 'cancelled', 'distant':
            self.call(f'trip/{key}', 'approve', {'by': 'bob'})
        if minor >= 4:  # its first cancel has decided a race, so this one ends the next wait
            self.call('trip/raced', 'cancel_workflow')
            expected['raced'] = 'winner 0', 'cancelled'
        self.hubctl('start', 'guide', '--type', 'account', '--durable')
        for key, (rest, approval) in expected.items():
            report = self.call(f'trip/{key}', 'workflow_result')
            self.assertEqual((key, report['rest'], report['approval']), (key, rest, approval))
            self.assertEqual(report['booked_in'] == minor, key != 'early', key)
        for id in 'account/fees', 'account/tips':  # no replay has repeated a step
            self.assert_balance(id, len(expected), 10 * len(expected))


class PostgresqlStoresTest(OnPostgresql, StoresTest):
    KIND, PREFIX = 'postgresql', 'processhub_'
    FORMATS = {'postgresql-1': ({'till': 7}, 0), 'postgresql-2': ({'till': 7}, 2)}


class RegistryFilesTest(DumpsTest):
    def test_each_release_restarts_the_children_of_its_file(self):
        for minor in RELEASES[2:]:
            with self.subTest(release=f'0.{minor}'):
                self.stop_all()
                self.store = self.new_store()
                # Like a backup by VACUUM INTO, which has no log.
                dump = self.read_dump(f'0.{minor}/registry')
                self.run_script(dump.replace('journal_mode = wal', 'journal_mode = delete'))
                file, self.store = self.store.removeprefix('sqlite:'), ''
                self.start('a', plugin('archive'), f'--registry_file={file}',
                           f'--config={COMPAT}/static_children.ini', '--discover_interval=100ms',
                           '--join_timeout=100ms')
                eventually(lambda: len(self.children()) >= 4)
                self.assertEqual(self.children(), ['annex', 'diary', 'static-running', 'static-temporary'])
                self.check_specs()
                self.assertEqual(self.call('static-running', 'read')['cover']['owner'], 'eve')
