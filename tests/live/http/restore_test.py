"""An operator restores a backup as docs/operations/backup.md says, or forgets the store."""

import json
import os
import re
import subprocess
import urllib.request

from nodes import BUILD, SOURCE, eventually, plugin
from orders import OnPostgresql, OrdersTest

MANUAL = (SOURCE / 'docs/operations/backup.md').read_text()


class RestoreTest(OrdersTest):
    BACK_UP, RESTORE = 'sqlite3 shop.db "VACUUM', 'sqlite3 shop.db ".restore'

    def run_in_shell(self, command):
        file = self.store.removeprefix('sqlite:')
        subprocess.run(command.replace('shop.db', file), shell=True, check=True, cwd=self.folder)

    def contents(self):
        """A start may save a record again, and a delay runs down."""
        unstable = dict.fromkeys(('revision', 'saved_us', 'delay_us'))
        return [json.loads(line) | unstable for line in self.run_tool('hubctl', 'export').splitlines()]

    def upgrade(self):
        command = self.command('store', 'upgrade')
        eventually(lambda: subprocess.run(command, capture_output=True).returncode == 0)
        eventually(lambda: self.http('GET', 'views/order').status == 200)

    def check_restore(self, number, restore):
        self.store = self.new_store()
        if number < 3:
            self.fill_with_format(number)
        self.start_orders()
        self.hubctl('start', 'kept', '--type', 'counter', '--durable')
        self.hubctl('call', 'kept', 'add', '{"by": 7}')
        before = self.contents()
        (self.folder / 'copy.db').unlink(missing_ok=True)
        self.run_in_shell(re.search(f'`(umask 077; {self.BACK_UP}[^`]+)`', MANUAL)[1])
        self.upgrade()
        self.assertEqual(self.add(100, 'paid').value, 100)
        self.assertEqual(self.add(1, verb='send', id='later').status, 202)
        self.hubctl('call', 'kept', 'add', '{"by": 1}')
        self.stop_all()

        self.run_in_shell(restore)
        self.start_orders()
        self.assertEqual(self.hubctl('store')['format'], number)
        self.upgrade()
        self.assertEqual(self.contents(), before)
        self.assertEqual((self.views(), self.add(30, 'paid').value), ({}, 30))
        self.stop_all()

    def test_a_restored_store_has_nothing_from_after_its_backup(self):
        commands = re.findall(f'`({self.RESTORE}[^`]+)`', MANUAL)
        self.assertTrue(commands)
        for restore in commands:
            for number in 1, 2, 3:
                with self.subTest(format=number, command=restore):
                    self.check_restore(number, restore)


class PostgresqlRestoreTest(OnPostgresql, RestoreTest):
    BACK_UP, RESTORE = 'pg_dump ', 'pg_restore '

    def run_in_shell(self, command):
        database = re.search(r'/(hub_\w+)', self.store)[1]
        environment = {'PATH': f'{self.programs}:{os.environ["PATH"]}', 'PGHOST': self.server,
                       'PGUSER': 'hub'}
        subprocess.run(re.sub(r'shop(?!\.)', database, command), shell=True, check=True, cwd=self.folder,
                       env=environment)


class MissingStoreTest(OrdersTest):
    def test_each_durable_type_is_named(self):
        self.store = ''
        metrics = f'127.0.0.1:{self.reserve_port()}'
        self.start_orders(f'--metrics={metrics}')
        self.assertEqual(self.add(5).value['code'], 'refused')
        self.assertRegex(self.run_tool('zmq-monitor', 'doctor', check=False), 'are refused: order')
        with urllib.request.urlopen(f'http://{metrics}/metrics', timeout=20) as page:
            self.assertRegex(page.read().decode(), r'durable_without_store{.*type="order".* 1')
        checked = subprocess.run([BUILD / 'hubd', '--check', '--listen=tcp://127.0.0.1:0', plugin('orders')],
                                 capture_output=True, text=True, check=True)
        self.assertIn("the entity type 'order' is durable, but this node has no store", checked.stderr)
